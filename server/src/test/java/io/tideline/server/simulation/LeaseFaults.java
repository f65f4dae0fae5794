package io.tideline.server.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import java.time.Duration;
import java.util.Collection;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.random.RandomGenerator;

/**
 * Decides when partitions freeze, and when users read from them. It has dice and devices of its
 * own, and between steps it only reads. So it changes no other draw of a seed.
 */
final class LeaseFaults {
  /** On average. Views must grow old enough to miss joins, removals and deliveries. */
  private static final int STEPS_PER_FREEZE = 30;

  private static final int STEPS_PER_READ =
      Integer.getInteger("tideline.simulation.stepsPerLag", 4);

  private static final List<Check> READS =
      List.of(
          Check.LAGGING_SYNC,
          Check.LAGGING_SYNC,
          Check.LAGGING_SYNC,
          Check.LAGGING_LIST,
          Check.LAGGING_OWN_WRITES,
          Check.LAGGING_BADGE,
          Check.LAGGING_FEED);

  private final Simulation run;
  private final RandomGenerator dice;

  /** One for each user. */
  private final Map<String, Device> devices = new TreeMap<>();

  LeaseFaults(Simulation run, long seed) {
    this.run = run;
    this.dice = new SplittableRandom(Long.reverse(seed));
    Device.Kind[] kinds = Device.Kind.values();
    for (String user : Simulation.USERS) {
      Device.Kind kind = kinds[Math.floorMod(seed + devices.size(), kinds.length)];
      devices.put(user, new Device(user, "roaming", kind));
    }
  }

  Collection<Device> devices() {
    return devices.values();
  }

  Device deviceOf(String user) {
    return Objects.requireNonNull(devices.get(user));
  }

  void afterStep() {
    run.drawingFrom(
        dice,
        () -> {
          if (!run.lease.isFrozen() || run.oneIn(STEPS_PER_FREEZE)) {
            run.transcript.add("freeze some partitions");
            run.lease.freeze(SimulatedNode.STORES, () -> !run.oneIn(4));
          } else if (run.oneIn(STEPS_PER_READ)) {
            run.check(run.anyUser(), run.any(READS));
          }
        });
  }

  /** With a whole lease, a device that has met stale views equals the model. */
  void checkDevice(String user) {
    run.drawingFrom(dice, () -> deviceOf(user).check(run));
  }

  /**
   * Reaches the rare cases whatever the seed. After a freeze, one user takes the place of another
   * in a conversation, sends there, and pulls that. Then both read from the deposed leader.
   *
   * <p>It comes last, because a tail's reads have no fixed place among the steps.
   */
  void actBehindABrokenLease() {
    MessageSteps.setCap(run, 0);
    ConversationModel conversation = new ConversationModel("late");
    run.conversations.put(conversation.name, conversation);
    String former = run.anyUser();
    String newcomer = run.any(Simulation.USERS.stream().filter(it -> !it.equals(former)).toList());
    MemberSteps.join(run, conversation, former);
    deliver(conversation);
    run.transcript.add("freeze all partitions");
    run.lease.freeze(SimulatedNode.STORES, () -> true);

    MemberSteps.join(run, conversation, newcomer);
    MemberSteps.leave(run, conversation, former);
    MemberSteps.rename(run, conversation);
    deliver(conversation);
    ClusterSteps.rest(run);
    checkDevice(newcomer);
    for (String user : List.of(former, newcomer)) {
      run.check(user, Check.When.LEASE_BROKEN);
      run.check(user, Check.DELIVERED_LIST);
      run.check(user, Check.SYNC_AFTER_LAG);
    }
    tail(deviceOf(newcomer), conversation);
  }

  /** Sends a message as a member, and awaits its delivery. */
  private MessageModel deliver(ConversationModel conversation) {
    Optional<MessageModel> sent = Optional.empty();
    while (sent.isEmpty()) {
      run.advance(2);
      sent = MessageSteps.send(run, conversation);
    }
    run.awaitDelivery(conversation);
    return sent.get();
  }

  /** A tail begins on the deposed leader, which then catches up. The device has all before. */
  private void tail(Device device, ConversationModel conversation) {
    run.transcript.add("tail", device);
    SyncInboxRequest request = device.tailRequest(run);
    InboxServiceGrpc.InboxServiceBlockingStub inbox =
        InboxServiceGrpc.newBlockingStub(run.node.as(device.user))
            .withDeadlineAfter(Duration.ofMinutes(1));
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      call.run(
          () -> {
            Iterator<SyncInboxResponse> pages =
                run.lease.whileBroken(
                    () -> {
                      Iterator<SyncInboxResponse> opened = inbox.tailInbox(request);
                      take(device, request, opened.next());
                      deliver(conversation);
                      return opened;
                    });
            MessageModel missed = conversation.retained().getLast();
            MessageModel last = deliver(conversation);
            while (!device.has(conversation, last)) {
              take(device, request, pages.next());
            }
            assertThat(device.has(conversation, missed))
                .as("%s has what was sent while its tail lagged", device)
                .isTrue();
          });
    }
  }

  private void take(Device device, SyncInboxRequest request, SyncInboxResponse page) {
    assertThat(Setbacks.of(run, device.position(), page.getPosition(), page))
        .as("what a stale view has set back in the tail of %s", device)
        .isEmpty();
    device.take(run, request, page);
  }
}
