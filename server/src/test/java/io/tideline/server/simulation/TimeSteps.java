package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;

import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.SetMessageTimerRequest;
import io.tideline.server.node.TestNode;
import java.util.List;
import java.util.function.Predicate;

/**
 * TTLs, timers, and the time that ends them. Times are even and TTLs odd, so no read falls on a
 * message's last millisecond.
 */
final class TimeSteps {

  private TimeSteps() {}

  /** About 20 to 120 steps. */
  static long anyTtl(Simulation run) {
    return run.random.nextInt(1_000, 6_000) | 1;
  }

  /** The courier stands still between the expiry and the reads. */
  static void passTime(Simulation run) {
    run.transcript.add("pass time");
    run.advance(anyTtl(run) + 1);
    run.check(run.anyUser());
  }

  static void switchTimer(Simulation run) {
    ConversationModel conversation = likely(run, it -> it.timerMillis > 0);
    conversation.timerMillis = conversation.timerMillis == 0 || run.oneIn(4) ? anyTtl(run) : 0;
    run.transcript.add("set the timer", conversation, conversation.timerMillis);
    SetMessageTimerRequest request =
        SetMessageTimerRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setTimerMs(conversation.timerMillis)
            .build();
    var _ = MemberServiceGrpc.newBlockingStub(run.application.channel()).setMessageTimer(request);
  }

  static void switchConversationTtl(Simulation run) {
    ConversationModel conversation = likely(run, it -> it.ttlMillis > 0);
    conversation.ttlMillis = conversation.ttlMillis == 0 || run.oneIn(4) ? anyTtl(run) : 0;
    run.transcript.add("set the TTL", conversation, conversation.ttlMillis);
    SetConversationTtlRequest request =
        SetConversationTtlRequest.newBuilder()
            .setStore(CONVERSATIONS)
            .setTimeline(timeline(conversation.name))
            .setTtlMs(conversation.ttlMillis)
            .setRemoveOlder(true)
            .build();
    var _ =
        MemberServiceGrpc.newBlockingStub(run.application.channel()).setConversationTtl(request);
    run.expire();
  }

  private static ConversationModel likely(Simulation run, Predicate<ConversationModel> isWanted) {
    return run.conversations.values().stream()
        .filter(isWanted)
        .findFirst()
        .orElseGet(run::anyConversation);
  }

  /**
   * The TTL lasts for one step, and most devices are offline meanwhile. If it stayed, a timer would
   * move the partitions' time at moments that no seed fixes.
   */
  static void expireByStoreTtl(Simulation run) {
    String user = run.anyUser();
    long ttlMillis = 3 * anyTtl(run);
    alter(run, SimulatedNode.INBOXES, ttlMillis); // Theirs may be no longer.
    Simulation.USERS.forEach(run::inboxHasLostRows);
    setStoreTtl(run, ttlMillis);
    run.checkDelivered(List.of(user));

    run.advance(anyTtl(run) + 1);
    ClusterSteps.moveTimeOfInboxes(run);
    for (String name : run.conversations.keySet()) {
      // A write to a neighbour moves the partition's time, and tells no device.
      PutMetaRequest request =
          PutMetaRequest.newBuilder()
              .setStore(CONVERSATIONS)
              .setTimeline(timeline(name + "!"))
              .setFields(TestNode.message("tick"))
              .build();
      var _ = run.application.metas().putMeta(request);
    }
    run.check(user);
    run.deviceOf(user, Device.Kind.STATE).checkMessages(run);
    run.restIfNeeded();
    run.check(user, Check.SYNC_AT_REST);

    setStoreTtl(run, 0);
    alter(run, SimulatedNode.INBOXES, SimulatedNode.INBOX_TTL_MILLIS);
    run.changes.restart(); // It has no events for this expiry.
  }

  private static void setStoreTtl(Simulation run, long ttlMillis) {
    alter(run, CONVERSATIONS, ttlMillis);
    run.storeTtlMillis = ttlMillis;
    run.expire();
  }

  private static void alter(Simulation run, String store, long ttlMillis) {
    run.transcript.add("set the TTL of the store", store, ttlMillis);
    AlterStoreRequest.Builder request =
        AlterStoreRequest.newBuilder().setName(store).addUpdateFields("ttl_ms");
    request.getOptionsBuilder().setTtlMs(ttlMillis);
    var _ = run.application.stores().alterStore(request.build());
  }
}
