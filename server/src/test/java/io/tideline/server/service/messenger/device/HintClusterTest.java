package io.tideline.server.service.messenger.device;

import static io.tideline.proto.v1.DeviceEventKind.DEVICE_EVENT_KIND_LIST_ENDED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Context;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.courier.SimulatedCourier;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.simulation.Transcript;
import io.tideline.server.tls.TestCertificates;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Predicate;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Five secured nodes whose couriers stand still. Two have no replica of the inbox. A hint may be
 * lost or expire, so each wait writes again until one has come through.
 */
@Tag("slow")
final class HintClusterTest {
  private Chat chat;
  private long lastId;

  @Test
  void syncsAndTailsOnEveryNodeAreAheadOfTheInbox(@TempDir Path directory) throws Exception {
    try (TestCluster cluster =
            TestCluster.startSecure(
                    directory,
                    5,
                    new TestCertificates(directory.resolve("certs")),
                    real -> new SimulatedCourier(real, new SplittableRandom(1), new Transcript()))
                .manual();
        Context.CancellableContext calls = Context.current().withCancellation()) {
      chat = new Chat(cluster.node(0), "chat", 10, 3);
      cluster.awaitSettled();
      chat.join("team", "ana");
      send();
      chat.awaitDelivery("team");

      for (TestNode node : cluster.nodes()) {
        SyncInboxRequest.Builder device = chat.device("ana");
        assertThat(Chat.pull(node.channel(), device)).hasSize((int) lastId);
        List<String> sent = new ArrayList<>();
        List<String> got = new ArrayList<>();
        await("a sync has what was just sent")
            .until(
                () -> {
                  sent.add(send());
                  got.addAll(Chat.pull(node.channel(), device));
                  return got.equals(sent);
                });

        SyncInboxRequest request = chat.device("ana").setWithState(true).build();
        List<DeviceEvent> events = new CopyOnWriteArrayList<>();
        calls.run(
            () -> InboxServiceGrpc.newStub(node.channel()).tailInbox(request, collector(events)));
        await().until(() -> events, any(event -> event.getKind() == DEVICE_EVENT_KIND_LIST_ENDED));
        long listedId = lastId;
        await("a tail has a new message")
            .until(
                () -> {
                  send();
                  return events;
                },
                any(event -> event.hasEntry() && event.getSequenceId() > listedId));
        await("a tail has a read mark")
            .until(
                () -> {
                  chat.markRead("team", "ana", lastId);
                  return events;
                },
                any(event -> event.getState().getRow().getCursorSequenceId() == lastId));
      }
      assertThat(chat.inbox("ana")).hasSize(1);
    }
  }

  /** Returns its event. */
  private String send() {
    chat.send("team", "hello");
    return "team " + ++lastId + " MESSAGE hello";
  }

  private static Predicate<List<DeviceEvent>> any(Predicate<DeviceEvent> isWanted) {
    return events -> events.stream().anyMatch(isWanted);
  }

  private static StreamObserver<SyncInboxResponse> collector(List<DeviceEvent> events) {
    return new StreamObserver<>() {
      @Override
      public void onNext(SyncInboxResponse page) {
        events.addAll(page.getEventsList());
      }

      @Override
      public void onError(Throwable cancelledOrAwaitedInVain) {}

      @Override
      public void onCompleted() {}
    };
  }
}
