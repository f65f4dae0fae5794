package io.tideline.server.raft.frame;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.alipay.remoting.Connection;
import com.alipay.remoting.ProtocolCode;
import com.alipay.remoting.rpc.HeartbeatCommand;
import com.alipay.remoting.rpc.RpcCodec;
import com.alipay.remoting.rpc.RpcRemoting;
import com.alipay.remoting.rpc.protocol.RpcProtocolV2;
import com.alipay.sofa.jraft.error.InvokeTimeoutException;
import com.alipay.sofa.jraft.error.RemotingException;
import com.alipay.sofa.jraft.rpc.InvokeCallback;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.server.raft.jraft.JRaftProcess;
import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodHandles;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

final class FramesTest {
  private static final Duration PATIENCE = Duration.ofMinutes(1);

  private final Random random = new Random(Long.getLong("seed", 1));
  private final List<Message> requests = new ArrayList<>();
  private final List<RpcContext> open = new ArrayList<>();
  private final LongAdder writes = new LongAdder();
  private final EmbeddedChannel caller = connected();
  private final FrameCalls calls = FrameCalls.on(caller, writes);
  private final EmbeddedChannel server = accepted();

  @BeforeAll
  static void registerProtocols() throws IllegalAccessException {
    JRaftProcess.initialize();
    MethodHandles.lookup().ensureInitialized(RpcRemoting.class);
  }

  @Test
  void requestsShareAWriteAndEachIsAnsweredOnItsOwn() {
    CompletableFuture<Object> slow = send(request(10));
    CompletableFuture<Object> quick = send(request(20));
    feed(server, sent(caller), 1_000);
    assertThat(writes.sum()).isOne();

    Message stored = AppendEntriesResponse.newBuilder().setTerm(3).setSuccess(true).build();
    open.getLast().sendResponse(stored);
    feed(caller, sent(server), 1);

    assertThat(quick).isCompletedWithValue(stored);
    assertThat(slow).isNotDone();
  }

  @Test
  void requestsArriveInOrderBetweenBoltsMessagesHoweverTheStreamIsCut() {
    List<Message> all = new ArrayList<>();
    for (int pieceMax : List.of(1, 100, 50_000)) {
      ByteArrayOutputStream stream = new ByteArrayOutputStream();
      for (int i = 0; i < 10; i++) {
        all.add(request(random.nextInt(5_000)));
        var _ = send(all.getLast());
        caller.writeOutbound(new HeartbeatCommand());
        stream.writeBytes(sent(caller));
      }
      feed(server, stream.toByteArray(), pieceMax);
    }

    assertThat(requests).isEqualTo(all);
    assertThat(
            server.inboundMessages().stream()
                .mapToInt(read -> read instanceof List<?> several ? several.size() : 1)
                .sum())
        .isEqualTo(all.size());
  }

  @Test
  void aRequestMayBeLongerThanIsAllocatedAhead() {
    Message huge = request(2 * FrameDecoder.AHEAD_BYTES_MAX + 1);
    var _ = send(huge);
    feed(server, sent(caller), 1 << 20);
    assertThat(requests.equals(List.of(huge))).isTrue();
  }

  @Test
  void hintsShareTheWriteOfRequests() {
    Message append = request(10);
    HintBatch hints = HintBatch.newBuilder().setStamp(7).build();
    calls.tell(hints);
    var _ = send(append);
    calls.tell(hints);
    feed(server, sent(caller), 1_000);

    assertThat(writes.sum()).isOne();
    assertThat(requests).containsExactly(hints, append, hints);
  }

  @Test
  void theFormatStays() {
    var _ = send(PingRequest.newBuilder().setSendTimestamp(7).build());
    assertThat(HexFormat.of().formatHex(sent(caller)))
        .isEqualTo("540200000001000000020807d6941d27");
  }

  @Test
  void noDamagedFrameIsTaken() {
    var _ = send(request(10));
    byte[] frame = sent(caller);
    for (int at = 1; at < frame.length; at++) {
      byte[] damaged = Arrays.copyOf(frame, 1 << 17);
      damaged[at] ^= (byte) (at == 6 ? 0x80 : 1);
      assertThatThrownBy(() -> feed(accepted(), damaged, 10_000))
          .hasMessageContaining("a frame has");
    }
    assertThat(requests).isEmpty();
  }

  @Test
  void aCallFailsWithItsTimeOrItsConnection() {
    Answer late = new Answer();
    calls.send(request(1), late, 1, null);
    assertThat(late.outcome).succeedsWithin(PATIENCE).isInstanceOf(InvokeTimeoutException.class);

    CompletableFuture<Object> before = send(request(1));
    caller.finishAndReleaseAll();
    assertThat(List.of(before, send(request(1))))
        .allMatch(call -> call.getNow(null) instanceof RemotingException);
  }

  private static final class Answer implements InvokeCallback {
    final CompletableFuture<Object> outcome = new CompletableFuture<>();

    @Override
    public void complete(Object result, Throwable error) {
      assertThat(outcome.complete(error == null ? result : error)).isTrue();
    }

    @Override
    public Executor executor() {
      return Runnable::run;
    }
  }

  private CompletableFuture<Object> send(Message request) {
    Answer answer = new Answer();
    calls.send(request, answer, PATIENCE.toMillis(), null);
    return answer.outcome;
  }

  private AppendEntriesRequest request(int bytes) {
    byte[] data = new byte[bytes];
    random.nextBytes(data);
    return AppendEntriesRequest.newBuilder()
        .setGroupId("group")
        .setServerId("node-1:0")
        .setPeerId("node-2:0")
        .setTerm(3)
        .setPrevLogTerm(2)
        .setPrevLogIndex(9)
        .setCommittedIndex(5)
        .setData(ByteString.copyFrom(data))
        .build();
  }

  private static byte[] sent(EmbeddedChannel from) {
    from.runPendingTasks();
    ByteArrayOutputStream all = new ByteArrayOutputStream();
    for (ByteBuf next = from.readOutbound(); next != null; next = from.readOutbound()) {
      all.writeBytes(ByteBufUtil.getBytes(next));
      next.release();
    }
    return all.toByteArray();
  }

  private void feed(EmbeddedChannel to, byte[] stream, int pieceMax) {
    for (int at = 0, count; at < stream.length; at += count) {
      count = Math.min(1 + random.nextInt(pieceMax), stream.length - at);
      to.writeInbound(Unpooled.copiedBuffer(stream, at, count));
    }
  }

  private EmbeddedChannel accepted() {
    EmbeddedChannel channel = connected();
    channel
        .pipeline()
        .addLast(new FrameService(this::arrived, this::arrived, this::arrived).installer());
    return channel;
  }

  private void arrived(RpcContext call, Message request) {
    open.add(call);
    requests.add(request);
  }

  private static EmbeddedChannel connected() {
    EmbeddedChannel channel =
        new EmbeddedChannel(new RpcCodec().newDecoder(), new RpcCodec().newEncoder());
    channel.attr(Connection.PROTOCOL).set(ProtocolCode.fromBytes(RpcProtocolV2.PROTOCOL_CODE));
    channel.attr(Connection.VERSION).set(RpcProtocolV2.PROTOCOL_VERSION_2);
    return channel;
  }
}
