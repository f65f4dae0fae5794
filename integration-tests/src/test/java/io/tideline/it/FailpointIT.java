package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.grpc.Status;
import io.tideline.client.IdentifierType;
import io.tideline.client.PartitionInfo;
import io.tideline.client.PartitionStatus;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Indexes;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.harness.Wire;
import io.tideline.proto.internal.v1.HashRequest;
import io.tideline.proto.internal.v1.HashResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.server.Transient;
import io.tideline.server.failpoint.Failpoint;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/**
 * A node ends at each step of a split, a merge, a move and a join, as in a power cut. Whatever was
 * begun is carried out or undone, nobody's writes are lost, the index has them all, and nothing is
 * left lying about.
 */
@Tag("long")
class FailpointIT {

  private static final String STORE = "chats";
  private static final int SIZE = 4;
  private static final int COPIES = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(90);

  private static final NodeConfig CONFIG = NodeConfig.shortLived();

  private static final boolean FULL = "full".equals(System.getProperty("tideline.scale"));

  /** How often a node ends at each step; {@code -Dtideline.rounds=N} chooses. */
  private static final int ROUNDS = Integer.getInteger("tideline.rounds", FULL ? 5 : 1);

  private static final List<TimelineKey> TIMELINES =
      IntStream.range(0, 100).mapToObj(i -> TimelineKey.of(STORE, "t%03d".formatted(i))).toList();

  /** Which node ends. */
  private enum Victim {
    /** The one that is asked for the change, and carries it out; it leads the partition. */
    ASKED_LEADER,
    /** The same, but it follows another one. */
    ASKED_FOLLOWER,
    LEADER,
    FOLLOWER,
    /** The node that gets a copy. */
    TARGET,
    /** The node that loses one; it leads. */
    SOURCE,
    CATALOG_LEADER,
    CATALOG_FOLLOWER
  }

  private enum Change {
    SPLIT,
    MERGE,
    MOVE,
    /** Of all partitions on a node: for the catalog, that is its snapshot. */
    FLUSH,
    /** A further node joins, and is removed again. */
    JOIN
  }

  private record Step(Failpoint point, Change change, Victim victim) {

    /** Whether another node may do this: the catalog's leader, if copies have to move first. */
    boolean mayPass() {
      return change == Change.MERGE
          && (victim == Victim.ASKED_LEADER || victim == Victim.ASKED_FOLLOWER);
    }
  }

  // Nodes that come to a step, as leader and as follower.
  private static final Victim[] ASKED = {Victim.ASKED_LEADER, Victim.ASKED_FOLLOWER};
  private static final Victim[] HOLDERS = {Victim.LEADER, Victim.FOLLOWER};
  private static final Victim[] CATALOG = {Victim.CATALOG_LEADER, Victim.CATALOG_FOLLOWER};

  /** Only a leader comes to the steps of a move, whether its own copy leaves or another one. */
  private static final Victim[] MOVERS = {Victim.SOURCE, Victim.LEADER};

  private static final List<Step> STEPS =
      Stream.of(
              at(Failpoint.SPLIT_PLANNED, Change.SPLIT, ASKED),
              at(Failpoint.SPLIT_PREPARED, Change.SPLIT, ASKED),
              at(Failpoint.SPLIT_COMMITTED, Change.SPLIT, HOLDERS),
              at(Failpoint.SPLIT_PART_MADE, Change.SPLIT, HOLDERS),
              at(Failpoint.SPLIT_PARTS_MADE, Change.SPLIT, HOLDERS),
              at(Failpoint.SPLIT_GROUP_BEGUN, Change.SPLIT, HOLDERS),
              at(Failpoint.SPLIT_MADE, Change.SPLIT, HOLDERS),
              at(Failpoint.SPLIT_OPENED, Change.SPLIT, HOLDERS),
              at(Failpoint.SPLIT_SERVING, Change.SPLIT, ASKED),
              at(Failpoint.SPLIT_ENDED, Change.SPLIT, ASKED),
              at(Failpoint.SPLIT_FORGOTTEN, Change.SPLIT, Victim.CATALOG_LEADER),
              at(Failpoint.CATALOG_WRITTEN, Change.SPLIT, CATALOG),
              at(Failpoint.FILES_DELETED, Change.MERGE, HOLDERS),
              at(Failpoint.MERGE_SEAL_APPLIED, Change.MERGE, HOLDERS),
              at(Failpoint.MERGE_SEALED, Change.MERGE, ASKED),
              at(Failpoint.MERGE_DECIDED, Change.MERGE, ASKED),
              at(Failpoint.MERGE_FILES_MADE, Change.MERGE, HOLDERS),
              at(Failpoint.MERGE_MADE, Change.MERGE, HOLDERS),
              at(Failpoint.MOVE_OPENED, Change.MOVE, Victim.TARGET),
              at(Failpoint.MOVE_LEARNER_ADDED, Change.MOVE, MOVERS),
              at(Failpoint.MOVE_SENDING, Change.MOVE, MOVERS),
              at(Failpoint.MOVE_RECEIVING, Change.MOVE, Victim.TARGET),
              at(Failpoint.MOVE_FILES_ARRIVED, Change.MOVE, Victim.TARGET),
              at(Failpoint.MOVE_COPIED, Change.MOVE, MOVERS),
              at(Failpoint.MOVE_SERVING, Change.MOVE, MOVERS),
              at(Failpoint.MOVE_HANDING_OVER, Change.MOVE, Victim.SOURCE),
              at(Failpoint.HAND_OVER_ASKED, Change.MOVE, Victim.SOURCE),
              at(Failpoint.MOVE_LEARNER_REMOVED, Change.MOVE, Victim.LEADER),
              at(Failpoint.MOVE_JOINT, Change.MOVE, HOLDERS),
              at(Failpoint.MOVE_REPLACED, Change.MOVE, Victim.LEADER),
              at(Failpoint.MOVE_ENDED, Change.MOVE, Victim.SOURCE),
              at(Failpoint.FILES_DELETED, Change.MOVE, Victim.SOURCE),
              // Of neighbours whose copies are on different nodes by now.
              at(Failpoint.MERGE_PLANNED, Change.MERGE, ASKED),
              at(Failpoint.FLUSHED, Change.FLUSH, CATALOG),
              at(Failpoint.JOIN_RECORDED, Change.JOIN, CATALOG),
              // A leader whose own copy leaves gives the new one its vote.
              at(Failpoint.MOVE_LEARNER_REMOVED, Change.MOVE, Victim.SOURCE),
              at(Failpoint.MOVE_JOINT, Change.MOVE, Victim.SOURCE),
              at(Failpoint.SPLIT_PROPOSED, Change.SPLIT, Victim.LEADER))
          .flatMap(steps -> steps)
          .toList();

  private static Stream<Step> at(Failpoint point, Change change, Victim... victims) {
    return Stream.of(victims).map(victim -> new Step(point, change, victim));
  }

  @RegisterExtension final Nodes nodes = new Nodes();

  private final List<ServerProcess> cluster = new ArrayList<>();

  /** At which of the timelines partitions begin, in their order. */
  private final TreeSet<Integer> starts = new TreeSet<>(Set.of(0));

  /** Steps that another node did than the one that was to end. */
  private int passed;

  private int guests;

  @Test
  void splitsAreCarriedOutOrUndone() throws Exception {
    takeAll(0, STEPS.stream().takeWhile(step -> step.change() == Change.SPLIT));
  }

  @Test
  void mergesAreCarriedOutOrUndone() throws Exception {
    List<Step> merges =
        STEPS.stream()
            .dropWhile(step -> step.change() == Change.SPLIT)
            .takeWhile(step -> step.change() == Change.MERGE)
            .toList();
    takeAll(merges.size() * ROUNDS, merges.stream());
  }

  /** Two of these steps merge neighbours. */
  @Test
  void movesAndTheOtherStepsAreCarriedOutOrUndone() throws Exception {
    takeAll(2 * ROUNDS, STEPS.stream().dropWhile(step -> step.change() != Change.MOVE));
  }

  /**
   * {@code -Dtideline.failpoint=SPLIT_} chooses those whose names begin so.
   *
   * @param splits made before the first step, so that there is something to merge
   */
  private void takeAll(int splits, Stream<Step> all) throws Exception {
    String only = System.getProperty("tideline.failpoint", "");
    List<Step> steps = all.filter(step -> step.point().name().startsWith(only)).toList();
    assumeFalse(steps.isEmpty(), "no step of this test begins with " + only);
    start();
    try (TidelineClient client = client();
        ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      client
          .stores()
          .create(
              StoreSpec.builder(STORE)
                  .identifierField("name", IdentifierType.STRING)
                  .replicas(COPIES)
                  .messageIndex(Indexes.OF_TEXT)
                  .build());
      // No copy moves but those that are asked for.
      client.admin().setBalance(false);
      for (int i = 0; i < splits; i++) {
        splitWidest(client);
      }
      Map<String, KeyedWriter.Ack> acks = new TreeMap<>();
      int number = 0;
      for (int round = 0; round < ROUNDS; round++) {
        for (Step step : steps) {
          String name = "w" + number++;
          KeyedWriter writer = new KeyedWriter(client, name, TIMELINES, 400, new AtomicLong());
          Future<Void> writing = threads.submit(writer);
          try {
            take(step, client, threads);
          } catch (Exception | AssertionError e) {
            throw new AssertionError("at " + step + ", round " + round, e);
          }
          writing.get();
          System.out.printf("%tT round %d: %s%n", LocalTime.now(ZoneOffset.UTC), round, step);
          acks.putAll(writer.acks());
          assertIndexesHave(acks.size(), step, client);
        }
      }
      assertThat(passed).as("steps at which no node ended").isLessThan(number / 8 + 1);
      KeyedWriter.assertWritten(client, TIMELINES, acks);
      Indexes.assertAgreesWithRows(client, TIMELINES);
      assertEqualReplicas(client);
    }
  }

  private void start() throws IOException {
    List<String> members = Nodes.members(SIZE);
    for (int i = 0; i < SIZE; i++) {
      Files.createDirectories(armed(i));
      cluster.add(nodes.launchMember(i, members, CONFIG.withFailpoints(armed(i)), data(i)));
    }
    cluster.forEach(ServerProcess::awaitReady);
  }

  private Path armed(int node) {
    return nodes.directory().resolve("failpoints-" + (node + 1));
  }

  private Path data(int node) {
    return nodes.directory().resolve("data-of-node-" + (node + 1));
  }

  private TidelineClient client() {
    return TidelineClient.builder()
        .addresses(cluster.stream().map(ServerProcess::endpoint).toArray(String[]::new))
        .deadline(Duration.ofSeconds(30))
        .build();
  }

  private static List<PartitionInfo> partitions(TidelineClient client) {
    return client.stores().describe(STORE).partitions().stream()
        .sorted(Comparator.comparing(PartitionInfo::startKey))
        .toList();
  }

  private void splitWidest(TidelineClient client) {
    int start = widest();
    int middle = (start + end(start)) / 2;
    long id = partitions(client).get(starts.headSet(start).size()).partitionId();
    var _ = client.admin().splitPartition(id, TIMELINES.get(middle).identifier());
    starts.add(middle);
    await("the split is over").atMost(PATIENCE).until(() -> isSettled(client));
  }

  /** Has a partition changed, a node end on the way, and waits until all is well again. */
  private void take(Step step, TidelineClient client, ExecutorService threads) throws Exception {
    List<PartitionInfo> partitions = partitions(client);
    int start = step.change() == Change.MERGE ? leftOfDue(partitions, step) : widest();
    int middle = (start + end(start)) / 2;
    PartitionInfo partition = partitions.get(starts.headSet(start).size());
    PartitionStatus leading = replica(client, STORE, partition.partitionId(), "LEADER");
    int leader = place(leading.nodeId());
    List<Integer> holders =
        leading.partition().replicas().stream().map(copy -> place(copy.nodeId())).toList();
    int follower = holders.stream().filter(node -> node != leader).findFirst().orElseThrow();
    int target =
        IntStream.range(0, SIZE).filter(node -> !holders.contains(node)).findFirst().orElseThrow();
    int victim =
        switch (step.victim()) {
          case ASKED_LEADER, LEADER, SOURCE -> leader;
          case ASKED_FOLLOWER, FOLLOWER -> follower;
          case TARGET -> target;
          case CATALOG_LEADER -> ofCatalog(client, "LEADER");
          case CATALOG_FOLLOWER -> ofCatalog(client, "FOLLOWER");
        };
    int asked =
        step.victim() == Victim.ASKED_FOLLOWER || step.change() == Change.FLUSH ? victim : leader;
    int source =
        step.victim() == Victim.SOURCE
            ? leader
            : holders.stream()
                .filter(node -> node != leader && node != victim)
                .findFirst()
                .orElseThrow();
    Path arming = Files.createFile(armed(victim).resolve(step.point().name()));
    long id = partition.partitionId();
    Future<?> change =
        threads.submit(
            () -> {
              try (TidelineClient operator =
                  TidelineClient.builder()
                      .addresses(cluster.get(asked).endpoint())
                      .deadline(Duration.ofSeconds(20))
                      .build()) {
                switch (step.change()) {
                  case SPLIT ->
                      operator.admin().splitPartition(id, TIMELINES.get(middle).identifier());
                  case MERGE ->
                      merge(
                          operator, client, id, partitions.get(partitions.indexOf(partition) + 1));
                  case MOVE ->
                      move(operator, id, cluster.get(source).name(), cluster.get(target).name());
                  case FLUSH -> flushUntilEnd(operator, client, cluster.get(victim));
                  case JOIN -> joinAndLeave(cluster.get(victim), client);
                }
              } catch (TidelineException ended) {
                // With the node that was asked, as a rule; what becomes of it is seen below.
                assertThat(ended.isRetryable() || ended.isOutcomeUnknown())
                    .as("%s", ended)
                    .isTrue();
              }
            });
    await("the end of " + cluster.get(victim).name())
        .atMost(PATIENCE)
        .failFast(
            () -> {
              if (change.state() == Future.State.FAILED) {
                throw change.exceptionNow();
              }
            })
        .until(() -> !cluster.get(victim).isAlive() || (step.mayPass() && change.isDone()));
    Files.delete(arming);
    if (cluster.get(victim).isAlive()) {
      passed++;
    } else {
      assertThat(cluster.get(victim).process().awaitExit(PATIENCE)).isEqualTo(Failpoint.EXIT_CODE);
      cluster.get(victim).restart();
    }
    change.get();
    switch (step.change()) {
      case SPLIT -> starts.add(middle);
      case MERGE -> starts.remove(end(start));
      case MOVE, FLUSH, JOIN -> {}
    }
    await("no change is under way").atMost(PATIENCE).until(() -> isSettled(client));
  }

  /** A flush does nothing unless a change has reached the node since the last one. */
  private static void flushUntilEnd(
      TidelineClient operator, TidelineClient others, ServerProcess node) {
    ChildProcess life = node.process();
    await("a flush ends " + node.name())
        .atMost(PATIENCE)
        .until(
            () -> {
              others.admin().pauseBalance(Duration.ofDays(1));
              operator.admin().flushPartitions();
              return !life.isAlive();
            });
  }

  /** The new node asks the same one until that is back. */
  private void joinAndLeave(ServerProcess asked, TidelineClient client) {
    String name = "guest-" + ++guests;
    try (ServerProcess _ =
        nodes.start(CONFIG.with("node.id", name).with("cluster.join", asked.endpoint()))) {
      await(name + " is listed once")
          .atMost(PATIENCE)
          .until(
              () ->
                  client.admin().nodes().stream().filter(n -> n.nodeId().equals(name)).count()
                      == 1);
      await(name + " is removed")
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(
              failed ->
                  failed instanceof TidelineException e
                      && (e.isRetryable() || e.isOutcomeUnknown()))
          .until(() -> client.admin().removeNode(name).size() == SIZE);
    }
  }

  /** Asks again while the node still deletes the copy that it had until the step before. */
  private static void move(TidelineClient operator, long id, String from, String to) {
    await("the move of " + id + " to " + to)
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(
            refused -> refused.getMessage().contains("has yet to delete an old copy"))
        .until(
            () -> {
              operator.admin().moveReplica(id, from, to);
              return true;
            });
  }

  /** Asks again and again: without the node that ends, both partitions stay as they are. */
  private static void merge(
      TidelineClient operator, TidelineClient others, long leftId, PartitionInfo right) {
    await("the merge of " + leftId + " and " + right.partitionId())
        .atMost(PATIENCE)
        .until(
            () -> {
              try {
                return operator.admin().mergePartitions(leftId, right.partitionId()).merged()
                    != null;
              } catch (TidelineException refused) {
                // If the answer was lost, the two may be gone meanwhile.
                return others.stores().describe(STORE).partitions().stream()
                    .noneMatch(one -> one.partitionId() == right.partitionId());
              }
            });
  }

  /**
   * Where the left one of two neighbours begins. For the first step of a merge they are on
   * different nodes, if any are. For the others on the same: else the copy of the node that is to
   * end may move away before.
   */
  private int leftOfDue(List<PartitionInfo> partitions, Step step) {
    boolean together = step.point() != Failpoint.MERGE_PLANNED;
    return starts.headSet(starts.last()).stream()
        .min(
            Comparator.comparing((Integer start) -> areTogether(partitions, start) != together)
                .thenComparing(start -> end(end(start)) - start))
        .orElseThrow();
  }

  /** Whether the partition that begins there is on the same nodes as the next one. */
  private boolean areTogether(List<PartitionInfo> partitions, int start) {
    int place = starts.headSet(start).size();
    return nodes(partitions.get(place)).equals(nodes(partitions.get(place + 1)));
  }

  private static Set<String> nodes(PartitionInfo partition) {
    Set<String> nodes = new HashSet<>();
    partition.replicas().forEach(copy -> nodes.add(copy.nodeId()));
    return nodes;
  }

  /** Where the partition with the most timelines begins. */
  private int widest() {
    return starts.stream().max(Comparator.comparingInt(start -> end(start) - start)).orElseThrow();
  }

  private int end(int start) {
    Integer next = starts.higher(start);
    return next == null ? TIMELINES.size() : next;
  }

  private int place(String nodeId) {
    return Integer.parseInt(nodeId.substring(nodeId.indexOf('-') + 1)) - 1;
  }

  private int ofCatalog(TidelineClient client, String role) {
    return place(replica(client, "", 0, role).nodeId());
  }

  /** Asks again if its node is late, or an election is under way. */
  private static PartitionStatus replica(
      TidelineClient client, String store, long partitionId, String role) {
    return await("a " + role + " of partition " + partitionId)
        .atMost(PATIENCE)
        .until(
            () ->
                client.admin().replicas(store).replicas().stream()
                    .filter(replica -> replica.partition().partitionId() == partitionId)
                    .filter(replica -> replica.role().equals(role))
                    .findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** Each partition has its copies and a leader, and no node has anything else. */
  private boolean isSettled(TidelineClient client) throws IOException {
    try {
      List<PartitionInfo> partitions = client.stores().describe(STORE).partitions();
      Map<Long, List<String>> roles = new TreeMap<>();
      client
          .admin()
          .replicas(STORE)
          .replicas()
          .forEach(
              copy ->
                  roles
                      .computeIfAbsent(copy.partition().partitionId(), id -> new ArrayList<>())
                      .add(copy.role()));
      if (partitions.size() != starts.size()
          || roles.size() != partitions.size()
          || !roles.values().stream()
              .allMatch(
                  all ->
                      all.stream()
                          .sorted()
                          .toList()
                          .equals(List.of("FOLLOWER", "FOLLOWER", "LEADER")))) {
        return false;
      }
      for (int node = 0; node < SIZE; node++) {
        Set<String> placed = new HashSet<>(Set.of("0"));
        String name = cluster.get(node).name();
        partitions.stream()
            .filter(one -> one.replicas().stream().anyMatch(copy -> copy.nodeId().equals(name)))
            .forEach(one -> placed.add(Long.toString(one.partitionId())));
        if (!placed.equals(directories(node))) {
          return false;
        }
      }
      return true;
    } catch (TidelineException notYet) {
      return false;
    }
  }

  private Set<String> directories(int node) throws IOException {
    try (Stream<Path> all = Files.list(data(node).resolve("partitions"))) {
      Set<String> names = new HashSet<>();
      all.map(path -> path.getFileName().toString())
          .filter(name -> name.matches("[0-9]+"))
          .forEach(names::add);
      return names;
    }
  }

  /** Each node answers from its own copies. An index that was cut off may be built again. */
  private void assertIndexesHave(int messages, Step step, TidelineClient client) {
    Indexes.awaitReady(client, STORE);
    SearchSpec all = SearchSpec.builder(STORE, Query.all()).limit(0).exactTotal().build();
    for (ServerProcess node : cluster) {
      try (TidelineClient asked =
          TidelineClient.builder().addresses(node.endpoint()).deadline(PATIENCE).build()) {
        assertThat(asked.search().messages(all).total())
            .as("found on %s after %s", node.name(), step)
            .hasValue(messages);
      }
      Indexes.assertNoneHasFailed(node);
    }
  }

  private void assertEqualReplicas(TidelineClient client) {
    for (PartitionInfo partition : client.stores().describe(STORE).partitions()) {
      await("equal copies of partition " + partition.partitionId())
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(
              Transient.withoutReason(Status.Code.UNAVAILABLE, Status.Code.NOT_FOUND)
                  .or(Transient.FAILOVER))
          .until(
              () -> {
                Set<HashResponse> hashes = new HashSet<>();
                for (PartitionInfo.Replica copy : partition.replicas()) {
                  Wire wire = cluster.get(place(copy.nodeId())).wire();
                  hashes.add(
                      ReplicaServiceGrpc.newBlockingStub(wire.channel())
                          .hash(
                              HashRequest.newBuilder()
                                  .setPartitionId(partition.partitionId())
                                  .build()));
                }
                return hashes.size() == 1;
              });
    }
  }
}
