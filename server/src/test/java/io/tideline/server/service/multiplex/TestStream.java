package io.tideline.server.service.multiplex;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexRequest;
import io.tideline.proto.v1.MultiplexResponse;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.node.TestNode;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** The caller's side of a Multiplex stream. One thread sends. */
public final class TestStream implements AutoCloseable {

  /** Ends only what hangs. */
  private static final long PATIENCE_SECONDS = 60;

  private final ClientCall<byte[], MultiplexResponse> call;
  private final Map<Long, CompletableFuture<MultiplexReply>> replies = new ConcurrentHashMap<>();
  private final CompletableFuture<Boolean> accepted = new CompletableFuture<>();
  private final CompletableFuture<Boolean> goingAway = new CompletableFuture<>();
  private final CompletableFuture<StatusRuntimeException> end = new CompletableFuture<>();
  private volatile Metadata responseHeaders = new Metadata();
  private long lastId;

  /** Opens one that takes all replies. */
  public static TestStream open(Channel channel) {
    TestStream stream = new TestStream(channel, CallOptions.DEFAULT);
    stream.read();
    return stream;
  }

  /** Takes no reply before {@link #read}. */
  TestStream(Channel channel, CallOptions options) {
    var method = TimelineServiceGrpc.getMultiplexMethod();
    call =
        channel.newCall(
            method.toBuilder(PeerCalls.BYTES, method.getResponseMarshaller()).build(), options);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onHeaders(Metadata headers) {
            responseHeaders = headers;
            accepted.complete(true);
          }

          @Override
          public void onMessage(MultiplexResponse message) {
            for (MultiplexReply reply : message.getRepliesList()) {
              assertThat(replyTo(reply.getId()).complete(reply)).as("the first reply").isTrue();
            }
            if (message.getGoingAway()) {
              goingAway.complete(true);
            }
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            accepted.complete(false);
            goingAway.complete(false);
            end.complete(status.asRuntimeException(trailers));
          }
        },
        new Metadata());
  }

  void read() {
    call.request(Integer.MAX_VALUE);
  }

  /** Sends calls in one message, with ids of its own; returns their replies in order. */
  public List<CompletableFuture<MultiplexReply>> send(List<MultiplexCall> calls) {
    MultiplexRequest.Builder message = MultiplexRequest.newBuilder();
    List<CompletableFuture<MultiplexReply>> due = new ArrayList<>();
    for (MultiplexCall one : calls) {
      message.addCalls(one.toBuilder().setId(++lastId));
      due.add(replyTo(lastId));
    }
    sendRaw(message.build().toByteArray());
    return due;
  }

  void sendRaw(byte[] message) {
    call.sendMessage(message);
  }

  CompletableFuture<MultiplexReply> replyTo(long id) {
    return replies.computeIfAbsent(id, _ -> new CompletableFuture<>());
  }

  /** Sends calls in one message, and waits for their replies. */
  public List<MultiplexReply> callAll(List<MultiplexCall> calls) {
    return send(calls).stream().map(TestStream::patiently).toList();
  }

  public MultiplexReply call(MultiplexCall one) {
    return callAll(List.of(one)).getFirst();
  }

  /** Waits for the node's headers, or for the end. */
  public boolean isAccepted() {
    return patiently(accepted);
  }

  /** Those that the node says it carries. */
  List<String> methods() {
    assertThat(isAccepted()).isTrue();
    var key = Metadata.Key.of("tideline-multiplex-methods", Metadata.ASCII_STRING_MARSHALLER);
    return List.of(responseHeaders.get(key).split(",", -1));
  }

  /** Waits until the node says so, or for the end. */
  public boolean isGoingAway() {
    return patiently(goingAway);
  }

  public void halfClose() {
    call.halfClose();
  }

  /** Waits for the status and the trailers. */
  public StatusRuntimeException end() {
    return patiently(end);
  }

  static <T> T patiently(CompletableFuture<T> future) {
    return future.orTimeout(PATIENCE_SECONDS, TimeUnit.SECONDS).join();
  }

  @Override
  public void close() {
    call.cancel("the test is over", null);
  }

  public static MultiplexCall append(String store, String timeline, String text) {
    return MultiplexCall.newBuilder().setAppend(TestNode.appending(store, timeline, text)).build();
  }

  public static MultiplexCall scan(String store, String timeline) {
    MultiplexCall.Builder call = MultiplexCall.newBuilder();
    call.getScanBuilder().setStore(store).setTimeline(TestNode.timeline(timeline));
    return call.build();
  }

  public static <Q extends MessageLite> MultiplexCall of(MethodDescriptor<Q, ?> method, Q request) {
    return MultiplexCall.newBuilder()
        .setMethod(method.getFullMethodName())
        .setRequest(request.toByteString())
        .build();
  }

  /** Of whole timelines. */
  static MultiplexCall sync(String store, List<String> timelines) {
    MultiplexCall.Builder call = MultiplexCall.newBuilder();
    call.getSyncBuilder().setStore(store);
    for (String name : timelines) {
      call.getSyncBuilder().addPositionsBuilder().setTimeline(TestNode.timeline(name));
    }
    return call.build();
  }

  /** The sum of the series whose lines begin so. */
  static double metric(TestNode node, String start) throws Exception {
    return node.metrics()
        .lines()
        .filter(line -> line.startsWith(start))
        .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
        .sum();
  }
}
