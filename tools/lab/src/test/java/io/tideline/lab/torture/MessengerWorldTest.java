package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Entry;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.torture.StateDevice.Habit;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("slow")
final class MessengerWorldTest {
  private static final String LARGE = "town-fading";

  /** Longer than the minute after which a node reads a tail that nothing has woken. */
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  @Test
  void devicesEqualTheModelUntilADeliveryIsLost(@TempDir Path directory) throws Exception {
    Tally tally = new Tally(_ -> {});
    try (TortureCluster node = oneNode(directory)) {
      node.startAll();
      try (TidelineClient client = node.processes().connect(Duration.ofMinutes(1));
          MessengerWorld world = new MessengerWorld(client, tally)) {
        Random random = new Random(Long.getLong("seed", 1));
        for (int step = 0; step < 300; step++) {
          tally.add(world.anyTalk(random).step(random), 1);
          if (step % 4 == 0) {
            world.devices().get(random.nextInt(world.devices().size())).step(random);
          }
        }
        assertThat(world.judge()).isEmpty();
        assertThat(tally.examples()).isEmpty();
        assertThat(tally.counts())
            .containsKeys("sent", "left", "edited", "recalled", "deleted", "removed_from_set");

        long lost = loseADelivery(client, "talk-3", "user-0");

        // The notice of the join has the device read the conversation, so it lacks nothing.
        assertThat(world.judge())
            .containsExactly("the inbox of user-0 lacks the ids [" + lost + "] of talk-3");
      }
    }
  }

  @Test
  @Tag("long")
  void devicesWithStateEqualTheServerAfterEachKindOfChange(@TempDir Path directory)
      throws Exception {
    Tally tally = new Tally(_ -> {});
    Random random = new Random(Long.getLong("seed", 1));
    try (TortureCluster node = oneNode(directory)) {
      node.startAll();
      try (TidelineClient client = node.processes().connect(Duration.ofMinutes(1));
          MessengerWorld world = new MessengerWorld(client, tally);
          StateWorld state =
              new StateWorld(
                  client,
                  world,
                  random,
                  tally,
                  node.clocks(),
                  InstantSource.system(),
                  System::nanoTime)) {
        for (int step = 0; step < 600; step++) {
          var _ = world.anyTalk(random).step(random);
          state.step(random);
          state.devices().get(random.nextInt(state.devices().size())).step(random);
        }
        assertThat(world.judge()).isEmpty();
        assertThat(state.judge(random)).isEmpty();
      }
    }
    assertThat(tally.examples()).isEmpty();
    assertThat(StateChange.values()).allMatch(change -> tally.count(change.toString()) > 0);
  }

  @Test
  @Tag("long")
  void aFormerMembersDeviceHidesWhatHasExpiredAfterIdleHours(@TempDir Path directory)
      throws Exception {
    Tally tally = new Tally(_ -> {});
    Random random = new Random(1);
    String user = MessengerWorld.USERS.getFirst();
    try (TortureCluster node = oneNode(directory, Fault.CLOCK)) {
      node.startAll();
      InstantSource machine = InstantSource.system();
      try (TidelineClient client = node.processes().connect(Duration.ofMinutes(1));
          MessengerWorld world = new MessengerWorld(client, tally);
          StateWorld state =
              new StateWorld(
                  client, world, random, tally, node.clocks(), machine, System::nanoTime);
          StateDevice behind =
              new StateDevice(
                  client.messenger(MessengerWorld.PREFIX),
                  user,
                  Habit.TAILING,
                  new Rewinds(client),
                  tally,
                  machine)) {
        Messenger messenger = client.messenger(MessengerWorld.PREFIX);
        StateDevice tailing = state.devices().getFirst();
        messenger.join(LARGE, user);
        messenger.setTimer(LARGE, Duration.ofMinutes(30));
        MemberChange leaving =
            MemberChange.builder().leave(user).message(Message.of(Talk.LEFT, user)).build();
        long id = messenger.changeMembers(LARGE, leaving).sequenceId().orElseThrow();
        messenger.awaitDelivery(LARGE);
        await().atMost(PATIENCE).until(() -> shows(tailing, id) && shows(behind, id));

        node.clocks().skip(Duration.ofHours(1));

        assertThat(shows(tailing, id)).isFalse();
        // A device whose clock is behind gets the removal from the node.
        await().atMost(PATIENCE).until(() -> !shows(behind, id));
        assertThat(state.judge(random)).isEmpty();
      }
    }
  }

  private static boolean shows(StateDevice device, long id) throws InterruptedException {
    return device.catchUp(List.of(LARGE)).messages(LARGE).containsKey(id);
  }

  private static TortureCluster oneNode(Path directory, Fault... faults) throws Exception {
    Network network = Network.readyFor(List.of(), 1, _ -> {});
    return new TortureCluster(
        directory,
        Layout.of(1),
        network,
        List.of(faults),
        List.of(),
        Pace.STEADY,
        System::nanoTime);
  }

  /** Has a stranger join, and deletes the copy of the announcement. */
  private static long loseADelivery(TidelineClient client, String talk, String user) {
    Messenger messenger = client.messenger(MessengerWorld.PREFIX);
    // Else the stranger might make it a large group.
    String leaver = messenger.members(talk).iterator().next();
    var _ =
        messenger.changeMembers(
            talk,
            MemberChange.builder()
                .leave(leaver)
                .message(Message.builder().put(Talk.LEFT, leaver).build())
                .build());
    long id =
        messenger
            .changeMembers(
                talk,
                MemberChange.builder()
                    .join(user)
                    .message(Message.builder().put(Talk.JOINED, user).build())
                    .build())
            .sequenceId()
            .orElseThrow();
    messenger.awaitDelivery(talk);
    TimelineKey inbox = TimelineKey.of(MessengerWorld.INBOXES, user);
    Entry copy =
        client.scanPage(ScanSpec.builder(inbox).backward().build()).entries().stream()
            .filter(row -> row.message().getString(Talk.JOINED).isPresent())
            .findFirst()
            .orElseThrow();
    var _ = client.delete(inbox, copy.sequenceId(), false);
    return id;
  }
}
