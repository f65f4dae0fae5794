package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.AppendItem;
import io.tideline.client.CursorRemoval;
import io.tideline.client.Entry;
import io.tideline.client.ErasureSpec;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.MetaListSpec;
import io.tideline.client.NodeInfo;
import io.tideline.client.PartitionInfo;
import io.tideline.client.PartitionStatus;
import io.tideline.client.RetryPolicy;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.SyncResult;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.Indexes;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.server.failpoint.Failpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * After an erasure a search through all files of three nodes finds neither text nor identifier,
 * whatever happened to partitions and nodes before and meanwhile. All other timelines are whole.
 */
@Tag("slow")
class ErasureIT {

  private static final String STORE = "mail";
  private static final List<String> FOLDERS = List.of("inbox", "sent");
  private static final int USERS = 24;
  private static final int ROUNDS = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(120);

  @RegisterExtension final Nodes nodes = new Nodes();

  private final List<ServerProcess> cluster = new ArrayList<>();
  private final Set<Integer> erased = new TreeSet<>();

  @Test
  void nothingOfAnErasedUserIsLeftInAnyFile() throws Exception {
    start(3);
    try (TidelineClient client = client(0, 1, 2)) {
      fill(client);
      withAnOpenTail(client, 3);
      afterASplit(client, 5, 8);
      ofAReader(client);
      atABoundary(client, 8);
      whileANodeIsAway(client, 13);
      assertOthersAreWhole(client);
      writtenAgain(client, 3);
    }
  }

  @Test
  @Tag("long")
  void anErasureOutlastsTheDeathOfANode() throws Exception {
    start(3);
    try (TidelineClient client = client(0, 1, 2)) {
      fill(client);
      afterASplit(client, 5, 8);
      whenTheCalledNodeDies(client, 15, Failpoint.ERASURE_BEGUN);
      whenANodeDiesBeforeItHasCleared(client, 17);
      assertOthersAreWhole(client);
    }
  }

  /** One node, because in a cluster either of two may come to these steps. Nobody asks again. */
  @Test
  @Tag("long")
  void aNodeThatDiesAtALaterStepFinishesAfterItsRestart() throws Exception {
    start(1);
    try (TidelineClient client = client(0)) {
      fill(client);
      for (Failpoint point : List.of(Failpoint.ERASURE_DELIVERED, Failpoint.ERASURE_CLEARED)) {
        int user = erased.size();
        Path arming = Files.createFile(armed(0).resolve(point.name()));
        assertThatThrownBy(
                () -> client.withRetryPolicy(RetryPolicy.never()).stores().erase(prefix(user)))
            .isInstanceOf(TidelineException.class);
        assertThat(cluster.get(0).process().awaitExit(PATIENCE)).isEqualTo(Failpoint.EXIT_CODE);
        Files.delete(arming);

        cluster.set(0, cluster.get(0).restart());

        assertGone(client, user);
        client.stores().erase(ErasureSpec.of(STORE).withPrefix("nobody")); // None is open now.
      }
      assertOthersAreWhole(client);
    }
  }

  private void start(int size) throws IOException {
    List<String> members = Nodes.members(size);
    for (int i = 0; i < size; i++) {
      NodeConfig config =
          NodeConfig.shortLived()
              .with("engine.compression", "none")
              .withFailpoints(Files.createDirectories(armed(i)));
      cluster.add(nodes.launchMember(i, members, config, nodes.directory().resolve("data-" + i)));
    }
    cluster.forEach(ServerProcess::awaitReady);
  }

  /** Part of each timeline is in tables and part in the log. */
  private void fill(TidelineClient client) {
    await().atMost(PATIENCE).until(() -> client.admin().nodes().stream().allMatch(NodeInfo::alive));
    client
        .stores()
        .create(
            StoreSpec.builder(STORE)
                .identifierField("user", IdentifierType.STRING)
                .identifierField("folder", IdentifierType.STRING)
                .replicas(cluster.size())
                .messageIndex(Indexes.OF_TEXT)
                .metaIndex(Indexes.OF_TEXT)
                .build());
    client.admin().setBalance(false);
    Indexes.awaitReady(client, STORE);
    for (int round = 0; round < ROUNDS; round++) {
      List<AppendItem> items = new ArrayList<>();
      for (int user = 0; user < USERS; user++) {
        for (String folder : FOLDERS) {
          items.add(AppendItem.of(key(user, folder), message(user)));
        }
      }
      client.appendAll(items).forEach(outcome -> outcome.orThrow());
      if (round == 0) {
        for (int user = 0; user < USERS; user++) {
          client.meta().put(key(user, "inbox"), message(user));
          client.cursors().commit(key(user, "inbox"), "phone", 1);
          client.trim(key(user, "sent"), 1);
        }
      }
      if (round < ROUNDS - 1) {
        flushAll();
      }
    }
  }

  /** A follower applies a write only after it is acknowledged, and cannot flush it before. */
  private void flushAll() {
    await("all replicas have applied the same")
        .atMost(PATIENCE)
        .until(
            () ->
                IntStream.range(0, cluster.size()).mapToObj(this::appliedIndexes).distinct().count()
                    == 1);
    IntStream.range(0, cluster.size()).forEach(this::flush);
  }

  private Map<Long, Long> appliedIndexes(int node) {
    try (TidelineClient own = client(node)) {
      return own.admin().partitions(STORE).stream()
          .collect(
              Collectors.toMap(
                  replica -> replica.partition().partitionId(), PartitionStatus::appliedIndex));
    }
  }

  private void flush(int node) {
    try (TidelineClient own = client(node)) {
      own.admin().flushPartitions();
    }
  }

  private void withAnOpenTail(TidelineClient client, int user) throws Exception {
    for (String text : List.of(name(user), text(user))) {
      assertThat(filesWith(text, 0)).as("before").anyMatch(file -> file.endsWith(".sst"));
      assertThat(filesWith(text, 0)).as("before").anyMatch(file -> file.contains("/log/"));
    }
    assertThat(filesWith(name(user), 0)).as("before").anyMatch(file -> file.contains("/index"));
    TimelineKey inbox = key(user, "inbox");
    try (Tail tail = client.tail(TailSpec.builder(STORE).after(inbox.identifier(), 0).build())) {
      assertThat(next(tail).entries()).hasSize(ROUNDS);

      client
          .stores()
          .erase(
              ErasureSpec.of(STORE)
                  .withTimeline(name(user), "inbox")
                  .withTimeline(name(user), "sent"));

      assertGone(client, user);
      assertThat(next(tail).coverage().timelineExists()).isFalse();
    }
  }

  private static SyncResult next(Tail tail) throws InterruptedException {
    while (true) {
      if (tail.next(PATIENCE).orElseThrow() instanceof TailEvent.Entries(SyncResult result)) {
        return result;
      }
    }
  }

  /** The other part shares the tables and segments that have the user. */
  private void afterASplit(TidelineClient client, int user, int splitAt) {
    client
        .admin()
        .splitPartition(
            partitions(client).getFirst().partitionId(), key(splitAt, "sent").identifier());

    client.stores().erase(prefix(user));

    assertGone(client, user);
    assertThat(partitions(client)).hasSize(2);
  }

  /** In both partitions, which share tables, and in more timelines than one call takes. */
  private void ofAReader(TidelineClient client) {
    String reader = "gone-READEREND";
    List<TimelineKey> groups =
        IntStream.range(0, 300)
            .mapToObj(i -> TimelineKey.of(STORE, i % 2 == 0 ? "a" : "z", "g" + i))
            .toList();
    client
        .appendAll(
            groups.stream().map(group -> AppendItem.of(group, Message.of("text", "hi"))).toList())
        .forEach(outcome -> outcome.orThrow());
    Map<Identifier, Long> positions =
        groups.stream().collect(Collectors.toMap(TimelineKey::identifier, _ -> 1L));
    client.cursors().setAll(STORE, reader, positions).forEach(result -> result.orThrow());
    flushAll();
    client.cursors().commit(key(0, "inbox"), reader + "/phone", 1);
    client.cursors().set(key(1, "inbox"), reader, 0); // It is remembered, but makes no cursor.
    assertThat(filesWith("READEREND", 0)).anyMatch(file -> file.endsWith(".sst"));

    assertThat(client.cursors().remove(CursorRemoval.everywhere(STORE, reader).withDevices()))
        .isEqualTo(301);
    client.admin().compact(STORE);

    for (int node = 0; node < cluster.size(); node++) {
      assertThat(filesWith("READEREND", node)).isEmpty();
    }
  }

  /** The user's two timelines lie on both sides, and the boundary is one of their identifiers. */
  private void atABoundary(TidelineClient client, int user) {
    client.stores().erase(prefix(user));

    assertGone(client, user);
    assertThat(partitions(client)).hasSize(1);
  }

  private void whileANodeIsAway(TidelineClient client, int user) {
    cluster.get(2).kill9();

    assertThatThrownBy(() -> client.stores().erase(prefix(user)))
        .isInstanceOfSatisfying(
            TidelineException.class, e -> assertThat(e.code()).isEqualTo(ErrorCode.ERASURE_BLOCKED))
        .hasMessageContaining("node-3 is away");

    assertFilesAreClear(user, 0, 1);
    assertThat(filesWith(text(user), 2)).isNotEmpty();
    cluster.set(2, cluster.get(2).restart());
    assertFilesAreClear(user, 2);
    client.stores().erase(prefix(user));
    assertGone(client, user);
  }

  /** Nobody asks again. */
  private void whenTheCalledNodeDies(TidelineClient client, int user, Failpoint point)
      throws IOException {
    Path arming = Files.createFile(armed(1).resolve(point.name()));
    try (TidelineClient once = client(1)) {
      assertThatThrownBy(
              () -> once.withRetryPolicy(RetryPolicy.never()).stores().erase(prefix(user)))
          .isInstanceOf(TidelineException.class);
    }
    await().atMost(PATIENCE).until(() -> !cluster.get(1).isAlive());
    Files.delete(arming);

    await().atMost(PATIENCE).untilAsserted(() -> assertFilesAreClear(user, 0, 2));
    cluster.set(1, cluster.get(1).restart());

    assertGone(client, user);
  }

  private void whenANodeDiesBeforeItHasCleared(TidelineClient client, int user) throws IOException {
    client
        .stores()
        .erase(ErasureSpec.of(STORE).withPrefix("nobody")); // No earlier one is open now.
    Path arming = Files.createFile(armed(0).resolve(Failpoint.ERASURE_CLEARING.name()));
    try (TidelineClient others = client(1, 2)) {
      assertThatThrownBy(() -> others.stores().erase(prefix(user)))
          .hasMessageContaining("node-1 is away");
    }
    Files.delete(arming);

    cluster.set(0, cluster.get(0).restart());

    assertGone(client, user);
  }

  private void writtenAgain(TidelineClient client, int user) {
    TimelineKey inbox = key(user, "inbox");

    long id = client.append(inbox, Message.of("text", "again")).sequenceId();

    assertThat(id).isGreaterThan(ROUNDS);
    assertThat(client.head(inbox).epoch()).isPositive();
    assertThat(texts(client, inbox)).containsExactly("again");
    assertThat(client.cursors().list(inbox)).isEmpty();
    assertThat(
            client
                .cursors()
                .unread(STORE, "phone", List.of(inbox.identifier()))
                .getFirst()
                .orThrow()
                .count())
        .isEqualTo(1);
  }

  private void assertGone(TidelineClient client, int user) {
    erased.add(user);
    assertFilesAreClear(user, IntStream.range(0, cluster.size()).toArray());
    assertThat(client.timelines(TimelineListSpec.of(STORE).withPrefix(name(user)))).isEmpty();
    assertThat(client.meta().list(MetaListSpec.of(STORE).withPrefix(name(user)))).isEmpty();
    assertThat(client.search().allMessages(search(user))).isEmpty();
    assertThat(client.search().allMeta(search(user))).isEmpty();
  }

  private void assertFilesAreClear(int user, int... which) {
    for (int node : which) {
      assertThat(filesWith(text(user), node)).as("files with the text").isEmpty();
      // Without the part that prefix compression may have taken.
      assertThat(filesWith(name(user).substring(4), node)).as("files with the name").isEmpty();
      assertThat(cluster.get(node).log()).doesNotContain(name(user));
    }
  }

  private void assertOthersAreWhole(TidelineClient client) {
    Indexes.awaitReady(client, STORE);
    for (int user = 0; user < USERS; user++) {
      if (!erased.contains(user)) {
        assertThat(texts(client, key(user, "inbox"))).hasSize(ROUNDS).containsOnly(text(user));
        assertThat(texts(client, key(user, "sent"))).hasSize(ROUNDS - 1).containsOnly(text(user));
        assertThat(client.meta().get(key(user, "inbox"))).isPresent();
        assertThat(client.cursors().list(key(user, "inbox"))).hasSize(1);
        assertThat(client.search().allMessages(search(user))).hasSize(2 * ROUNDS - 1);
        assertThat(client.search().allMeta(search(user))).hasSize(1);
      }
    }
    cluster.forEach(Indexes::assertNoneHasFailed);
  }

  private List<String> filesWith(String text, int node) {
    return FileSearch.filesWith(text, cluster.get(node).dataDirectory());
  }

  private static List<String> texts(TidelineClient client, TimelineKey timeline) {
    return client.scanPage(ScanSpec.of(timeline)).entries().stream()
        .map(Entry::message)
        .map(message -> message.getString("text").orElseThrow())
        .toList();
  }

  private static List<PartitionInfo> partitions(TidelineClient client) {
    return client.stores().describe(STORE).partitions();
  }

  private static SearchSpec search(int user) {
    return SearchSpec.of(STORE, Query.match("text", text(user)));
  }

  private static ErasureSpec prefix(int user) {
    return ErasureSpec.of(STORE).withPrefix(name(user));
  }

  private static TimelineKey key(int user, String folder) {
    return new TimelineKey(STORE, Identifier.of(name(user), folder));
  }

  private static String name(int user) {
    return String.format(Locale.ROOT, "u%02d-NAME%02dEND", user, user);
  }

  /** One word, whose first letter no other has: the index stores it whole. */
  private static String text(int user) {
    return (char) ('a' + user) + "secret" + user + "word";
  }

  private static Message message(int user) {
    return Message.of("text", text(user));
  }

  private Path armed(int node) {
    return nodes.directory().resolve("failpoints-" + node);
  }

  private TidelineClient client(int... which) {
    return TidelineClient.builder()
        .addresses(
            IntStream.of(which).mapToObj(i -> cluster.get(i).endpoint()).toArray(String[]::new))
        .deadline(Duration.ofSeconds(30))
        .build();
  }
}
