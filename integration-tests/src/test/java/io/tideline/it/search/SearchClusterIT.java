package io.tideline.it.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.PartitionInfo;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.Indexes;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.Seed;
import io.tideline.it.harness.ServerProcess;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * Whichever node is asked, and whatever has become of the partitions, a search finds what reading
 * all rows finds. Three nodes have the copies; a fourth has none until one moves there.
 */
@Tag("long")
class SearchClusterIT {

  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));

  private static final int MESSAGES = FULL ? 20_000 : 1_000;

  /** After each change. */
  private static final int QUERIES = FULL ? 500 : 15;

  /** During each change, and as many before it: those are in no flush or commit yet. */
  private static final int WRITES = FULL ? 200 : 20;

  private static final int FRESH_APPENDS = FULL ? 10_000 : 120;
  private static final int FRESH_WRITERS = 4;
  private static final int APPENDS_PER_LEADER = 40;
  private static final String FRESH = "fresh";

  private static final int MEMBERS = 3;
  private static final Duration PATIENCE = Duration.ofMinutes(2);

  private static final NodeConfig CONFIG = NodeConfig.shortLived();

  @RegisterExtension static final Nodes NODES = new Nodes();

  private static final List<ServerProcess> CLUSTER = new ArrayList<>();

  /** One for each node. They only read, and so learn of no other. */
  private static final List<TidelineClient> READERS = new ArrayList<>();

  private static TidelineClient client;
  private static Chat chat;

  private final Dice dice = new Dice(Seed.random("SearchClusterIT"));

  @BeforeAll
  static void start() {
    List<String> members = Nodes.members(MEMBERS);
    for (int i = 0; i < MEMBERS; i++) {
      CLUSTER.add(NODES.launchMember(i, members, CONFIG, NODES.directory().resolve("data-" + i)));
    }
    chat = Chat.read(MESSAGES, NODES.directory());
    CLUSTER.forEach(ServerProcess::awaitReady);
    client = connect(CLUSTER);
    client.admin().setBalance(false);
    createStores();
    String first = CLUSTER.getFirst().endpoint();
    CLUSTER.add(NODES.start(CONFIG.with("node.id", "node-4").with("cluster.join", first)));
    CLUSTER.forEach(node -> READERS.add(connect(List.of(node))));
    Indexes.awaitReady(client, Chat.STORE);
    Indexes.awaitReady(client, FRESH);
  }

  private static void createStores() {
    client
        .stores()
        .create(
            StoreSpec.builder(Chat.STORE)
                .identifierField("tenant", IdentifierType.STRING)
                .identifierField("room", IdentifierType.INT64)
                .splitPoint(Chat.TIMELINES.get(20).identifier())
                .replicas(MEMBERS)
                .messageIndex(Chat.SCHEMA)
                .metaIndex(Chat.SCHEMA)
                .build());
    client
        .stores()
        .create(
            StoreSpec.builder(FRESH)
                .identifierField("writer", IdentifierType.INT64)
                .replicas(MEMBERS)
                .messageIndex(Indexes.OF_TEXT)
                .build());
  }

  private static TidelineClient connect(List<ServerProcess> nodes) {
    return TidelineClient.builder()
        .addresses(nodes.stream().map(ServerProcess::endpoint).toArray(String[]::new))
        .deadline(PATIENCE)
        .build();
  }

  @AfterAll
  static void closeClients() {
    READERS.forEach(TidelineClient::close);
    client.close();
  }

  @Test
  void theIndexEqualsBruteForceAfterEachChangeAndWhileWriting() throws Exception {
    ChatWriter writer = new ChatWriter(client, chat, dice.split());
    SearchCheck check = new SearchCheck(chat, READERS, dice.split());
    writer.fill(MESSAGES);

    assertTakenAlong("the start", () -> {}, writer, check);
    assertTakenAlong("a kill", this::killLeader, writer, check);
    assertTakenAlong("a split", SearchClusterIT::splitLast, writer, check);
    assertTakenAlong("a merge", SearchClusterIT::mergeFirstTwo, writer, check);
    assertTakenAlong("a move", this::moveToFourth, writer, check);

    long rebuilds = rebuilds();
    assertEqualAfter("a rebuild", SearchClusterIT::rebuild, writer, check);
    assertThat(rebuilds() - rebuilds)
        .as("rebuilds: one of each index")
        .isEqualTo(client.stores().describeIndexes(Chat.STORE).replicas().size());

    searchWhileWriting(writer, check);
    assertEqualAfter("the end", () -> {}, writer, check);
  }

  @Test
  void whatWasAcknowledgedIsFoundAtOnceOnAnotherNodeWhileLeadersChange() throws Exception {
    long partition = partitions(FRESH).getFirst().partitionId();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int done = 0; done < FRESH_APPENDS; done += APPENDS_PER_LEADER) {
        String next = CLUSTER.get(done / APPENDS_PER_LEADER % MEMBERS).name();
        List<Future<?>> writers = new ArrayList<>();
        for (int i = 0; i < FRESH_WRITERS; i++) {
          TimelineKey timeline = TimelineKey.of(FRESH, i);
          Dice own = dice.split();
          writers.add(threads.submit(() -> appendAndFind(timeline, own)));
        }
        insist(() -> client.admin().transferLeader(partition, next).equals(next));
        for (Future<?> writer : writers) {
          writer.get();
        }
      }
    }
    CLUSTER.forEach(Indexes::assertNoneHasFailed);
    System.out.printf(
        "%,d appends found at once, through %d changes of the leader%n",
        FRESH_APPENDS, FRESH_APPENDS / APPENDS_PER_LEADER);
  }

  /** Any node is asked; three of the four do not lead, and one has no copy. */
  private static void appendAndFind(TimelineKey timeline, Dice dice) {
    for (int i = 0; i < APPENDS_PER_LEADER / FRESH_WRITERS; i++) {
      Message message = Message.of("text", "news " + dice.random().nextLong(Long.MAX_VALUE));
      SearchSpec search =
          SearchSpec.builder(FRESH, Query.match("text", message.getString("text").orElseThrow()))
              .scope(
                  dice.oneIn(2)
                      ? SearchScope.timeline(timeline.identifier())
                      : SearchScope.wholeStore())
              .build();
      int asked = dice.below(READERS.size());

      long id = client.append(timeline, message).sequenceId();

      assertThat(READERS.get(asked).search().messages(search).hits())
          .as("%s on %s", search, CLUSTER.get(asked).name())
          .extracting(hit -> hit.entry().sequenceId())
          .containsExactly(id);
    }
  }

  private static void assertTakenAlong(
      String name, Runnable change, ChatWriter writer, SearchCheck check) throws Exception {
    assertEqualAfter(name, change, writer, check);
    try {
      Indexes.assertNoneWasBuilt(CLUSTER);
    } catch (AssertionError e) {
      throw new AssertionError("after " + name, e);
    }
  }

  private static void assertEqualAfter(
      String name, Runnable change, ChatWriter writer, SearchCheck check) throws Exception {
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      writer.write(WRITES);
      Future<?> writing = threads.submit(() -> writer.write(WRITES));
      change.run();
      writing.get();
      await().atMost(PATIENCE).until(() -> client.admin().operators().isEmpty());
      Indexes.awaitReady(client, Chat.STORE);
      check.assertEqualsBruteForce(QUERIES);
      CLUSTER.forEach(Indexes::assertNoneHasFailed);
    } catch (AssertionError e) {
      throw new AssertionError("after " + name, e);
    }
    System.out.printf("%tT after %s: %s%n", LocalTime.now(ZoneOffset.UTC), name, check);
  }

  private static void searchWhileWriting(ChatWriter writer, SearchCheck check) throws Exception {
    AtomicBoolean isOver = new AtomicBoolean();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> writing =
          threads.submit(
              () -> {
                while (!isOver.get()) {
                  writer.write(1);
                }
              });
      try {
        check.assertHoldsWhileWriting(QUERIES, writer);
      } finally {
        isOver.set(true);
      }
      writing.get();
    }
  }

  // --- Changes ---

  /** After a flush of one partition: its index goes on from that commit, the other's from none. */
  private void killLeader() {
    PartitionInfo partition = dice.pick(partitions(Chat.STORE));
    client.admin().flushPartition(partition.partitionId());
    ServerProcess node =
        CLUSTER.stream()
            .filter(one -> one.name().equals(partition.leaderNodeId()))
            .findAny()
            .orElse(CLUSTER.getFirst());
    node.kill9();
    node.restart();
  }

  private static void splitLast() {
    long id = partitions(Chat.STORE).getLast().partitionId();
    Identifier point = Chat.TIMELINES.get(40).identifier();
    insist(() -> isGone(id) || !client.admin().splitPartition(id, point).isEmpty());
  }

  /** One of them is a part of the split, and may still have the files of the other part. */
  private static void mergeFirstTwo() {
    List<PartitionInfo> partitions = partitions(Chat.STORE);
    long left = partitions.get(0).partitionId();
    long right = partitions.get(1).partitionId();
    insist(() -> isGone(left) || client.admin().mergePartitions(left, right).merged() != null);
  }

  private void moveToFourth() {
    long id = partitions(Chat.STORE).getFirst().partitionId();
    String from = CLUSTER.get(dice.below(MEMBERS)).name();
    String to = CLUSTER.getLast().name();
    insist(
        () ->
            holders().contains(to)
                || !client.admin().moveReplica(id, from, to).replicas().isEmpty());
    insist(() -> !holders().contains(from));
  }

  /** Of the first partition. */
  private static List<String> holders() {
    return partitions(Chat.STORE).getFirst().replicas().stream()
        .map(PartitionInfo.Replica::nodeId)
        .toList();
  }

  private static void rebuild() {
    for (IndexKind kind : IndexKind.values()) {
      client.stores().rebuildIndex(Chat.STORE, kind);
    }
  }

  private static long rebuilds() {
    return CLUSTER.stream().mapToLong(Indexes::rebuilds).sum();
  }

  private static boolean isGone(long partitionId) {
    return partitions(Chat.STORE).stream().noneMatch(one -> one.partitionId() == partitionId);
  }

  private static List<PartitionInfo> partitions(String store) {
    return client.stores().describe(store).partitions();
  }

  /** On a busy machine an election may come in between. */
  private static void insist(Callable<Boolean> isDone) {
    await()
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(
            failed ->
                failed instanceof TidelineException e && (e.isRetryable() || e.isOutcomeUnknown()))
        .until(isDone);
  }
}
