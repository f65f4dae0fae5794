package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ConversationChange;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.ErasureSpec;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.RetryPolicy;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.ReactionSets;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestCluster.Machine;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** With all disks at their reserve, every removal completes, and ordinary writes are refused. */
@NullMarked
@Tag("slow")
final class DiskReserveTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  /** Between the reserve and its quarter. */
  private static final long FULL_BYTES = 200L << 20;

  private static final class Disk extends DelegatingFileSystem {
    private final FileSystem real = new RealFileSystem();
    volatile boolean isFull;

    @Override
    protected FileSystem delegate() {
      return real;
    }

    @Override
    public long usableBytes(Path directory) throws IOException {
      return isFull ? FULL_BYTES : real.usableBytes(directory);
    }
  }

  @Test
  void removalsCompleteOnOneNode(@TempDir Path directory) throws Exception {
    removeAtTheReserve(directory, 1);
  }

  @Test
  @Tag("long")
  void removalsCompleteOnFiveNodes(@TempDir Path directory) throws Exception {
    removeAtTheReserve(directory, 5);
  }

  @Test
  @Tag("long")
  void aFollowerThatNeedsASnapshotCatchesUpAtTheReserve(@TempDir Path directory) throws Exception {
    Disk disk = new Disk();
    TimelineKey ana = TimelineKey.of("notes", "ana");
    try (TestCluster cluster =
            TestCluster.start(
                    directory,
                    3,
                    _ -> new Machine(InstantSource.system(), MonotonicClock.SYSTEM, disk),
                    "disk.reserve_bytes=256MiB")
                .manual();
        TidelineClient client =
            TidelineClient.builder().addresses(cluster.grpcAddress(0)).deadline(PATIENCE).build();
        TidelineClient ofFollower =
            TidelineClient.builder().addresses(cluster.grpcAddress(2)).deadline(PATIENCE).build()) {
      var _ =
          client
              .stores()
              .create(
                  StoreSpec.builder("notes")
                      .identifierField("user", IdentifierType.STRING)
                      .build());
      var _ = client.append(ana, Message.of("text", "one"));
      assertThat(ofFollower.head(ana).lastSequenceId()).isEqualTo(1);
      cluster.stop(2);
      var _ = client.append(ana, Message.of("text", "two"));
      var _ = client.admin().compact("notes"); // Cuts the log that the follower lacks.
      disk.isFull = true;

      cluster.start(2);

      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(client.admin().replicas("notes").replicas())
                      .hasSize(3)
                      .map(replica -> replica.appliedIndex())
                      .satisfies(applied -> assertThat(Set.copyOf(applied)).hasSize(1)));
    }
  }

  private static void removeAtTheReserve(Path directory, int nodes) throws Exception {
    Disk disk = new Disk();
    try (TestCluster cluster =
        TestCluster.start(
            directory,
            nodes,
            _ -> new Machine(InstantSource.system(), MonotonicClock.SYSTEM, disk),
            "disk.reserve_bytes=256MiB")) {
      cluster.awaitNewestVersion();
      try (TidelineClient client =
          TidelineClient.builder()
              .addresses(cluster.grpcAddress(nodes - 1))
              .deadline(PATIENCE)
              .build()) {
        Messenger chat = client.messenger("chat").createStores();
        if (nodes > 1) {
          split(client, chat.store(), Identifier.of("m"));
          split(client, "chat_inboxes", Identifier.of("m"));
          split(client, "chat_memberships", Identifier.of("m", "a"));
        }
        fill(client, chat);
        DeviceState phone = new DeviceState("ana");
        sync(chat, phone);

        // The disk fills between a send and its delivery.
        var _ = client.stores().drop("chat_inboxes");
        var _ = chat.send("team", "zoe", Message.of("text", "late"));
        disk.isFull = true;
        awaitFull(client, nodes);
        var _ = client.stores().recover("chat_inboxes");
        assertWritesAreRefused(client);

        remove(client, chat);

        assertThat(sync(chat, phone))
            .isEqualTo(sync(chat, new DeviceState("ana")))
            .isEqualTo(
                Map.of("team", List.of("liked", "(recalled)", "imported", "(recalled)", "late")));
        assertThat(chat.members("team")).containsExactly("ana", "zoe");
        assertThat(chat.history("ana", "team").entries().toString())
            .contains("+1 1 zoe")
            .doesNotContain("eve");
        assertWritesAreRefused(client);
      }
    }
  }

  private static void split(TidelineClient client, String store, Identifier point) {
    long id = client.admin().replicas(store).replicas().getFirst().partition().partitionId();
    var _ = client.admin().splitPartition(id, point);
  }

  private static void fill(TidelineClient client, Messenger chat) {
    var _ =
        client
            .stores()
            .alter(chat.store(), StoreAlteration.builder().changes(Duration.ofDays(1)).build());
    client.changes(chat.store()).consumer("push").setOwner("pusher");
    var _ = chat.join("team", "ana", "bob", "eve", "zoe");
    for (String text : List.of("trimmed", "liked", "deleted", "recalled")) {
      var _ = chat.send("team", "ana", Message.of("text", text));
    }
    var _ =
        chat.send(
            "team",
            "ana",
            Message.builder()
                .put("text", "imported")
                .put("reactions", List.of("+1 2 eve zoe"))
                .build());
    var _ = chat.send("team", "eve", Message.of("text", "private"));
    ReactionSets.add(client, chat.conversation("team"), 2, "eve", "like");
    var _ = chat.addReaction("team", 2, "eve", "star");
    var _ = chat.markRead("team", "eve", 2);
    chat.updateMember("team", "zoe", Message.of("muted", "yes"));
    for (String name : List.of("dissolved", "dropped", "erased")) {
      var _ = chat.join(name, "ana", "zoe");
      var _ = chat.send(name, "ana", Message.of("text", "gone"));
      var _ = client.meta().put(chat.conversation(name), Message.of("title", name));
    }
    awaitDelivered(chat);
  }

  private static void remove(TidelineClient client, Messenger chat) {
    TimelineKey team = chat.conversation("team");
    var _ = client.trim(team, 1);
    var _ = client.delete(team, 3, true);
    var _ = chat.recall("team", 4);
    var _ = chat.leave("team", "bob");
    var _ = client.meta().delete(chat.conversation("dropped"));
    var _ = client.meta().delete(TimelineKey.of("chat_memberships", "zoe", "team"));
    var _ = client.deleteTimeline(chat.conversation("dropped"));
    var _ =
        chat.change(
            "dissolved",
            ConversationChange.by("ana").end(ConversationChange.Ending.DISSOLVE).build());
    awaitDelivered(chat);
    var _ = client.stores().erase(ErasureSpec.of(chat.store()).withTimeline("erased"));
    var _ = chat.eraseUser("eve", true);
    assertThat(client.changes(chat.store()).deleteConsumer("push")).isTrue();
    awaitDelivered(chat);
  }

  private static void awaitFull(TidelineClient client, int nodes) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(
            () ->
                assertThat(client.admin().health(Long.MAX_VALUE).problems())
                    .filteredOn(problem -> problem.what().contains("kept in reserve"))
                    .hasSize(nodes));
  }

  private static void assertWritesAreRefused(TidelineClient client) {
    TidelineClient once = client.withRetryPolicy(RetryPolicy.never());
    Messenger chat = once.messenger("chat");
    List<ThrowingCallable> writes =
        List.of(
            () -> chat.send("team", "ana", Message.of("text", "more")),
            () -> chat.edit("team", 2, Message.of("text", "more")),
            () -> ReactionSets.add(once, chat.conversation("team"), 2, "zoe", "like"),
            () -> chat.addReaction("team", 2, "zoe", "like"),
            () -> chat.join("team", "cyd"),
            () -> once.append(TimelineKey.of("chat_inboxes", "ana"), Message.of("text", "more")));
    for (ThrowingCallable write : writes) {
      // The full leaders try to hand over, and are unavailable meanwhile.
      await()
          .pollDelay(Duration.ZERO)
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThatThrownBy(write)
                      .isInstanceOfSatisfying(
                          TidelineException.class,
                          refused -> assertThat(refused.code()).isEqualTo(ErrorCode.DISK_FULL)));
    }
  }

  private static void awaitDelivered(Messenger chat) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(chat.backlog()).allMatch(PartitionBacklog::isDelivered));
  }

  /** Returns the texts of the conversations that have any. */
  private static Map<String, List<String>> sync(Messenger chat, DeviceState device) {
    for (boolean hasMore = true; hasMore; ) {
      var page = chat.sync("ana", device.position(), DeviceOptions.defaults().withState());
      device.apply(page);
      hasMore = page.hasMore();
    }
    Map<String, List<String>> texts = new TreeMap<>();
    device
        .conversations()
        .forEach(
            one ->
                texts.put(
                    one.name(),
                    device.messages(one.name()).stream().map(DiskReserveTest::text).toList()));
    texts.values().removeIf(List::isEmpty);
    return texts;
  }

  private static String text(Entry entry) {
    return entry.message().getString("text").orElse("(recalled)");
  }
}
