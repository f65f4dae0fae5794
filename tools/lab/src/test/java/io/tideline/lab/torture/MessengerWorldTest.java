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
        assertThat(tally.counts()).containsKeys("sent", "left", "edited", "recalled", "deleted");

        long lost = loseADelivery(client, "talk-3", "user-0");

        assertThat(world.judge())
            .containsExactly(
                "a device of user-0 lacks id " + lost + " of talk-3",
                "the inbox of user-0 lacks the ids [" + lost + "] of talk-3");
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
                  client, world, random, tally, InstantSource.system(), System::nanoTime)) {
        for (int step = 0; step < 600; step++) {
          var _ = world.anyTalk(random).step(random);
          state.step(random);
          state
              .devices()
              .get(random.nextInt(state.devices().size()))
              .step(random, state.hasState());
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
    String group = "town-fading";
    try (TortureCluster node = oneNode(directory, Fault.CLOCK)) {
      node.startAll();
      InstantSource clock = node.clocks().right(InstantSource.system());
      try (TidelineClient client = node.processes().connect(Duration.ofMinutes(1));
          MessengerWorld world = new MessengerWorld(client, tally);
          StateWorld state =
              new StateWorld(client, world, random, tally, clock, System::nanoTime)) {
        Messenger messenger = client.messenger(MessengerWorld.PREFIX);
        StateDevice tailing = state.devices().getFirst();
        String user = tailing.user();
        messenger.join(group, user);
        messenger.setTimer(group, Duration.ofMinutes(30));
        MemberChange leaving =
            MemberChange.builder().leave(user).message(Message.of(Talk.LEFT, user)).build();
        long id = messenger.changeMembers(group, leaving).sequenceId().orElseThrow();
        messenger.awaitDelivery(group);
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> tailing.catchUp(List.of(group)).messages(group).containsKey(id));

        node.clocks().skip(Duration.ofHours(1));
        await()
            .atMost(Duration.ofMinutes(1))
            .until(() -> !Screen.ofServer(messenger, user).messages(group).containsKey(id));

        assertThat(state.judge(random)).isEmpty();
      }
    }
  }

  private static TortureCluster oneNode(Path directory, Fault... faults) throws Exception {
    Network network = Network.readyFor(List.of(), 1, _ -> {});
    return new TortureCluster(
        directory, 1, network, List.of(faults), List.of(), Pace.STEADY, System::nanoTime);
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
