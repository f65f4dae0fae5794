package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.InProcessCli;
import io.tideline.it.harness.PreviousRelease;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.EnumSet;
import java.util.List;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * The messenger of each release opens whole: from its nodes' directories, its backups and its
 * dumps. {@code -Dtideline.kept=V0_7} first lets that release write its {@link KeptMessenger}.
 */
@Tag("slow")
final class KeptMessengerTest {

  @TempDir private Path directory;

  @BeforeAll
  static void makeIfAsked(@TempDir Path scratch) throws Exception {
    String release = System.getProperty("tideline.kept");
    if (release != null) {
      new KeptMessenger(PreviousRelease.valueOf(release)).make(scratch);
    }
  }

  /** A new release fails here until it has its sample. */
  static List<KeptMessenger> messengers() {
    return EnumSet.range(PreviousRelease.V0_5, PreviousRelease.newest()).stream()
        .map(KeptMessenger::new)
        .toList();
  }

  @ParameterizedTest
  @MethodSource("messengers")
  void threeNodesOfAReleaseGoOnAfterAFullStop(KeptMessenger kept) throws Exception {
    InstantSource clock = kept.unpack(directory);
    TestCluster.Machine machine =
        new TestCluster.Machine(clock, MonotonicClock.SYSTEM, new RealFileSystem());
    try (TestCluster cluster =
            TestCluster.start(directory, 3, _ -> machine, "cluster.auto_finalize=false").manual();
        TidelineClient client = connect(cluster.grpcAddress(2))) {
      kept.assertWhole(client);

      var _ = client.admin().finalizeUpgrade();
      cluster.awaitNewestVersion();

      kept.assertWhole(client);
      assertDelivers(client);
      byte[] position =
          Base64.getUrlDecoder()
              .decode(Files.readString(directory.resolve(KeptMessenger.POSITION)));
      assertThat(synced(client.messenger("chat"), "bob", DevicePosition.fromBytes(position)))
          .containsExactly("four", "five", "six");
    }
  }

  @ParameterizedTest
  @MethodSource("messengers")
  void theBackupOfAReleasesMessengerIsRestored(KeptMessenger kept) throws Exception {
    assertMoved(kept, List.of("restore --from " + directory.resolve(KeptMessenger.BACKUPS)));
  }

  @ParameterizedTest
  @MethodSource("messengers")
  void theDumpsOfAReleasesMessengerAreLoaded(KeptMessenger kept) throws Exception {
    List<String> commands = new ArrayList<>();
    for (String store : KeptMessenger.DUMPED) {
      commands.add(
          "store load " + directory.resolve(KeptMessenger.DUMPS).resolve(store + ".jsonl"));
    }
    commands.add("messenger create chat");
    assertMoved(kept, commands);
  }

  private void assertMoved(KeptMessenger kept, List<String> commands) throws Exception {
    InstantSource clock = kept.unpack(directory);
    try (TestNode node = TestNode.start(TestNode.config(directory.resolve("new")), clock)) {
      String endpoint = node.server().info().address().grpcAddress();
      commands.forEach(
          command -> InProcessCli.run(0, command + " --timeout 2m --endpoint " + endpoint));
      try (TidelineClient client = connect(endpoint)) {
        kept.assertWhole(client);
        assertDelivers(client);
      }
    }
  }

  private static TidelineClient connect(String endpoint) {
    return TidelineClient.builder().addresses(endpoint).deadline(Duration.ofMinutes(1)).build();
  }

  private static void assertDelivers(TidelineClient client) {
    Messenger chat = client.messenger("chat");
    chat.awaitDelivery("team", chat.send("team", "ana", Message.of("text", "six")).sequenceId());

    assertThat(synced(chat, "dan", DevicePosition.START)).containsExactly("four", "five", "six");
    assertThat(synced(chat, "cy", DevicePosition.START)).containsExactly("two");
  }

  /** The texts of the messages that a device gets. */
  private static List<String> synced(Messenger chat, String user, DevicePosition from) {
    List<String> texts = new ArrayList<>();
    DevicePosition position = from;
    DevicePage page;
    do {
      page = chat.sync(user, position);
      page.events().stream()
          .filter(event -> event.kind() == DeviceEvent.Kind.MESSAGE)
          .flatMap(event -> event.entry().orElseThrow().message().getString("text").stream())
          .forEach(texts::add);
      position = page.position();
    } while (page.hasMore());
    return texts;
  }
}
