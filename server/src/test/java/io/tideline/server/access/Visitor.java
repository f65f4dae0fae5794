package io.tideline.server.access;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServiceDescriptor;
import io.grpc.Status;
import io.grpc.protobuf.StatusProto;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServiceResponse;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SignalServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.node.TestNode;
import java.io.DataInputStream;
import java.io.InputStream;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Somebody with certain credentials, who calls any method of a node in any way that there is. */
final class Visitor {
  /** Ends only what hangs. */
  private static final Duration PATIENCE = Duration.ofSeconds(30);

  private static final Pattern CODE = Pattern.compile("\"code\":\"([a-z_]+)\"");

  /** How a request travels. */
  enum Way {
    GRPC,
    /** JSON by HTTP: a plain call, or a stream of Connect if the method has many replies. */
    CONNECT,
    /** A tail as server-sent events. */
    EVENTS;

    static List<Way> of(MethodDescriptor<?, ?> method) {
      return method.equals(TimelineServiceGrpc.getTailMethod())
              || method.equals(CursorServiceGrpc.getTailCursorsMethod())
              || method.equals(SignalServiceGrpc.getTailSignalsMethod())
              || method.equals(InboxServiceGrpc.getTailInboxMethod())
          ? List.of(values())
          : List.of(GRPC, CONNECT);
    }
  }

  /**
   * Of a stream, its beginning.
   *
   * @param text the headers and the whole error; of a reply by HTTP also its body, but for a stream
   */
  record Answer(Status.Code code, String text) {}

  private final Channel channel;
  private final HttpClient http;
  private final URI root;
  private final @Nullable String token;

  /** See {@link Callers#visitor}. */
  Visitor(TestNode node, Channel channel, HttpClient http, @Nullable String token) {
    this.channel = channel;
    this.http = http;
    this.root = URI.create("https://" + node.server().info().address().httpAddress());
    this.token = token;
  }

  /** All methods, as the node itself lists them, so that no new service is overlooked. */
  static List<MethodDescriptor<?, ?>> served(TestNode node) throws Exception {
    var reflection = ServerReflectionGrpc.newBlockingV2Stub(node.channel()).serverReflectionInfo();
    reflection.write(ServerReflectionRequest.newBuilder().setListServices("*").build());
    reflection.halfClose();
    List<MethodDescriptor<?, ?>> methods = new ArrayList<>();
    for (ServiceResponse service : reflection.read().getListServicesResponse().getServiceList()) {
      String type = "io." + service.getName().replace("tideline.", "tideline.proto.") + "Grpc";
      Object descriptor = Class.forName(type).getMethod("getServiceDescriptor").invoke(null);
      methods.addAll(((ServiceDescriptor) descriptor).getMethods());
    }
    return methods;
  }

  /** Whether HTTP serves a method: it is of the contract with applications, and has one request. */
  static boolean isPublic(MethodDescriptor<?, ?> method) {
    return method.getFullMethodName().startsWith("tideline.v1.")
        && method.getType().clientSendsOneMessage();
  }

  static Message.Builder requestOf(MethodDescriptor<?, ?> method) {
    var marshaller = (MethodDescriptor.PrototypeMarshaller<?>) method.getRequestMarshaller();
    return ((Message) marshaller.getMessagePrototype()).toBuilder();
  }

  Answer call(Way way, MethodDescriptor<?, ?> method, Message request) throws Exception {
    return send(
        way,
        method,
        way == Way.GRPC
            ? request.toByteArray()
            : JsonFormat.printer().print(request).getBytes(UTF_8));
  }

  /**
   * @param request need not be one. Methods for nodes get none at all by gRPC
   */
  Answer send(Way way, MethodDescriptor<?, ?> method, byte[] request) throws Exception {
    if (way == Way.GRPC) {
      return byGrpc(method, request);
    }
    boolean isFramed = way == Way.CONNECT && !method.getType().serverSendsOneMessage();
    byte[] body =
        isFramed
            ? ByteBuffer.allocate(5 + request.length)
                .put((byte) 0)
                .putInt(request.length)
                .put(request)
                .array()
            : request;
    return byHttp(
        to("/" + method.getFullMethodName())
            .header("Content-Type", isFramed ? "application/connect+json" : "application/json")
            .header("Accept", way == Way.EVENTS ? "text/event-stream" : "*/*")
            .POST(HttpRequest.BodyPublishers.ofByteArray(body)));
  }

  Answer get(String path) throws Exception {
    return byHttp(to(path));
  }

  HttpRequest.Builder to(String path) {
    HttpRequest.Builder request = HttpRequest.newBuilder(root.resolve(path)).timeout(PATIENCE);
    return token == null ? request : request.header("Authorization", "Bearer " + token);
  }

  /** The body of a reply, as it comes. */
  Stream<String> lines(HttpRequest request) throws Exception {
    return http.send(request, HttpResponse.BodyHandlers.ofLines()).body();
  }

  Answer byHttp(HttpRequest.Builder request) throws Exception {
    HttpResponse<InputStream> response =
        http.send(request.build(), HttpResponse.BodyHandlers.ofInputStream());
    String type = response.headers().firstValue("Content-Type").orElse("");
    String text = response.headers().map().toString();
    try (DataInputStream body = new DataInputStream(response.body())) {
      boolean isError = response.statusCode() != 200;
      if (type.startsWith("application/connect+")) {
        boolean isEnd = body.readByte() != 0;
        String first = new String(body.readNBytes(body.readInt()), UTF_8);
        isError = isEnd && first.startsWith("{\"error\"");
        text += isError ? first : "";
      } else if (!type.startsWith("text/event-stream")) {
        text += new String(body.readAllBytes(), UTF_8);
      }
      return new Answer(isError ? codeIn(text) : Status.Code.OK, text);
    }
  }

  private static Status.Code codeIn(String error) {
    Matcher code = CODE.matcher(error);
    assertThat(code.find()).as(error).isTrue();
    return Status.Code.valueOf(code.group(1).toUpperCase(Locale.ROOT));
  }

  private Answer byGrpc(MethodDescriptor<?, ?> method, byte[] request) throws Exception {
    CompletableFuture<Answer> answer = new CompletableFuture<>();
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            method.toBuilder(PeerCalls.BYTES, PeerCalls.BYTES).build(), CallOptions.DEFAULT);
    call.start(
        new ClientCall.Listener<>() {
          @Override
          public void onMessage(byte[] reply) {
            answer.complete(new Answer(Status.Code.OK, ""));
          }

          @Override
          public void onClose(Status status, Metadata trailers) {
            byte[] details = StatusProto.fromStatusAndTrailers(status, trailers).toByteArray();
            answer.complete(
                new Answer(status.getCode(), trailers + new String(details, ISO_8859_1)));
          }
        },
        new Metadata());
    call.request(1);
    if (MethodRule.of(method).audience() != MethodRule.Audience.NODES) {
      call.sendMessage(request);
    }
    call.halfClose();
    try {
      return answer.get(PATIENCE.toSeconds(), TimeUnit.SECONDS);
    } finally {
      call.cancel("the answer is known", null);
    }
  }
}
