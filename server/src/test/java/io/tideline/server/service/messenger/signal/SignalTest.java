package io.tideline.server.service.messenger.signal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.NodeSignalServiceGrpc;
import io.tideline.proto.internal.v1.SignalWrite;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.SendSignalRequest;
import io.tideline.proto.v1.Signal;
import io.tideline.proto.v1.SignalServiceGrpc;
import io.tideline.proto.v1.TailSignalsRequest;
import io.tideline.proto.v1.TailSignalsResponse;
import io.tideline.server.Transient;
import io.tideline.server.cluster.Member;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.messenger.device.Chat;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Pieces, late changes and erasures, on one node. */
final class SignalTest {
  @TempDir private static Path directory;
  private static TestNode node;
  private static Chat chat;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    chat = new Chat(node, "chat", 10);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static SendSignalRequest.Builder draft(String conversation) {
    return SendSignalRequest.newBuilder()
        .setStore("chat")
        .setTimeline(TestNode.timeline(conversation))
        .setUser(IdentifierValue.newBuilder().setStringValue("bot"))
        .setName("draft");
  }

  private static int send(SendSignalRequest.Builder request) {
    request.setTtlMs(request.getClear() ? 0 : 60_000);
    return SignalServiceGrpc.newBlockingStub(node.channel())
        .sendSignal(request.build())
        .getNextOffset();
  }

  private static Iterator<TailSignalsResponse> tail(String conversation) {
    return SignalServiceGrpc.newBlockingStub(node.channel())
        .withDeadlineAfter(50, TimeUnit.SECONDS)
        .tailSignals(
            TailSignalsRequest.newBuilder()
                .setStore("chat")
                .addTimelines(TestNode.timeline(conversation))
                .build());
  }

  private static List<String> next(Iterator<TailSignalsResponse> tail) {
    TailSignalsResponse event;
    do {
      event = tail.next();
    } while (event.hasHeartbeat());
    return event.getChanged().getSignalsList().stream().map(SignalTest::describe).toList();
  }

  private static String describe(Signal signal) {
    return signal.getEnded() ? "ended" : (signal.getAppends() ? "+" : "=") + signal.getText();
  }

  @Test
  void aTailGetsOnlyTheAddedTextAndAPieceThatDoesNotFitIsIgnored() {
    chat.join("grown", "bot");
    assertThat(send(draft("grown").setText("天"))).isEqualTo(3);
    Iterator<TailSignalsResponse> tail = tail("grown");
    assertThat(next(tail)).containsExactly("=天");
    assertThat(send(draft("grown").setOffset(1).setText("lost"))).isZero();
    assertThat(send(draft("grown").setOffset(3).setText("气"))).isEqualTo(6);
    assertThat(next(tail)).containsExactly("+气");
    send(draft("grown").setText("天气 is"));
    assertThat(next(tail)).containsExactly("+ is");
    send(draft("grown").setText("another long text"));
    assertThat(next(tail)).containsExactly("=another long text");
  }

  @Test
  void noLateChangeRevivesAClearedSignal() {
    chat.join("late", "bot");
    send(draft("late").setText("a"));
    Iterator<TailSignalsResponse> tail = tail("late");
    assertThat(next(tail)).containsExactly("=a");
    send(draft("late").setClear(true));
    assertThat(next(tail)).containsExactly("ended");

    assertThat(send(draft("late").setOffset(1).setText("b"))).isZero();
    long storeId =
        node.stores()
            .describeStore(DescribeStoreRequest.newBuilder().setName("chat").build())
            .getStore()
            .getStoreId();
    SignalWrite ofAnotherReplica =
        SignalWrite.newBuilder()
            .setStoreId(storeId)
            .setConversation(encoded("late"))
            .setUser(encoded("bot"))
            .setName("draft")
            .setText("ab")
            .setTtlMs(60_000)
            .setStamp(1)
            .build();
    var replica = NodeSignalServiceGrpc.newBlockingStub(node.channel());
    var _ = replica.putSignal(ofAnotherReplica);
    assertThat(next(tail("late"))).isEmpty();
    var _ = replica.putSignal(ofAnotherReplica.toBuilder().setStamp(Long.MAX_VALUE / 2).build());
    assertThat(next(tail)).containsExactly("=ab");
    send(draft("late").setText("after a clock that is ahead"));
    assertThat(next(tail)).containsExactly("=after a clock that is ahead");
  }

  private static ByteString encoded(String name) {
    return ByteString.copyFrom(IdentifierCodec.encode(TestNode.timeline(name).getFieldsList()));
  }

  @Tag("slow")
  @Test
  void anErasureDropsTheSignals() {
    chat.join("erased", "bot");
    send(draft("erased").setText("secret"));
    EraseRequest erase =
        EraseRequest.newBuilder()
            .setStore("chat")
            .addTimelines(TestNode.timeline("erased"))
            .setRequestId("e")
            .build();
    await()
        .atMost(Duration.ofMinutes(1))
        .ignoreExceptionsMatching(Transient.reasons(ErrorReason.ERROR_REASON_ERASURE_RUNNING))
        .untilAsserted(() -> ErasureServiceGrpc.newBlockingStub(node.channel()).erase(erase));
    chat.join("erased", "bot");
    assertThat(next(tail("erased"))).isEmpty();
  }

  @Test
  void aReplicaThatHangsCollectsNoQueue() {
    List<CompletableFuture<byte[]>> calls = new ArrayList<>();
    SignalSpread spread =
        new SignalSpread(
            (_, _, _, _, _, _) -> {
              calls.add(new CompletableFuture<>());
              return calls.getLast();
            });
    List<Member> replica = List.of(new Member("n2", "localhost:1", "localhost:2"));
    SignalWrite write = SignalWrite.newBuilder().setText("x".repeat(60_000)).build();
    for (int i = 0; i < 1_000; i++) {
      spread.spread(write, replica);
    }
    int pending = calls.size();
    assertThat(pending).isBetween(1, 40);
    calls.getFirst().completeExceptionally(new TimeoutException());
    spread.spread(write, replica);
    assertThat(calls).hasSize(pending + 1);
  }
}
