package io.tideline.lab.torture;

import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.PartitionInfo;
import io.tideline.client.Scan;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.lab.torture.History.Content;
import io.tideline.lab.torture.History.Hit;
import io.tideline.lab.torture.History.Value;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;

/** One run on a cluster that serves: a new store, workload, faults, verdict. */
final class Torture {

  private static final Duration FINAL_DEADLINE = Duration.ofSeconds(120);

  /** The progress that is shown while only an errand or a missing fault keeps the run going. */
  private static final double ALMOST_DONE = 0.99;

  /**
   * What came of a run.
   *
   * @param unknown appends whose fate their writers never learned
   * @param recognisedRetries appends whose retry found that an earlier attempt had been written
   * @param reads entries that readers were given
   * @param sessionReads reads that sessions made
   * @param indexRebuilds indexes of replicas that were built from their rows
   * @param injected how many faults of each kind
   * @param changes how many splits, merges and moves were done beside them
   * @param replicaMismatches partitions whose replicas differ in the end
   * @param wrongAnswers splits, merges, moves and large appends that ended as no trouble of nodes
   *     explains
   * @param unexpectedExits nodes that ended by themselves, not for want of disk
   */
  record Result(
      long acknowledged,
      long unknown,
      long refused,
      long recognisedRetries,
      long reads,
      long sessionReads,
      Verdict verdict,
      SearchVerdict searches,
      long indexRebuilds,
      int replicaMismatches,
      int wrongAnswers,
      int unexpectedExits,
      Map<Fault, Integer> injected,
      Map<Reshaping.Change, Integer> changes,
      long worstGapMillis,
      List<String> findings) {

    boolean isGood() {
      return verdict.isGood()
          && searches.isGood()
          && replicaMismatches == 0
          && wrongAnswers == 0
          && unexpectedExits == 0
          && whyInconclusive().isEmpty();
    }

    /** For people; empty if it has checked something of each kind. */
    Optional<String> whyInconclusive() {
      return acknowledged > 0 && reads > 0 && searches.checked() > 0
          ? Optional.empty()
          : Optional.of(
              ("The run proves too little to pass, with %d appends, %d entries read and %d searches"
                      + " checked. On a busy machine, give it more --seconds.")
                  .formatted(acknowledged, reads, searches.checked()));
    }
  }

  /** Told how far a run is, 0 to 1. */
  interface OnProgress {
    void at(long acknowledged, double fraction);
  }

  /** Work of an operator, a step between each two faults. The run goes on until it is done. */
  interface Errand {
    Errand NONE = new Errands(List.of());

    boolean goesOn();

    /** Returns when all nodes serve again. */
    void step() throws IOException, InterruptedException;

    /** Ends its writes; returns what went wrong, for people. */
    List<String> finish() throws IOException, InterruptedException;

    /** Ids of the partitions that it has written to. Every node has them, and all must agree. */
    default List<Long> partitions() {
      return List.of();
    }
  }

  /** Errands that take their steps, and finish, in this order. */
  record Errands(List<Errand> all) implements Errand {
    @Override
    public boolean goesOn() {
      return all.stream().anyMatch(Errand::goesOn);
    }

    @Override
    public void step() throws IOException, InterruptedException {
      for (Errand errand : all) {
        if (errand.goesOn()) {
          errand.step();
        }
      }
    }

    @Override
    public List<String> finish() throws IOException, InterruptedException {
      List<String> findings = new ArrayList<>();
      for (Errand errand : all) {
        findings.addAll(errand.finish());
      }
      return findings;
    }

    @Override
    public List<Long> partitions() {
      return all.stream().flatMap(errand -> errand.partitions().stream()).toList();
    }
  }

  /** Of each partition, where copies are to move to other nodes; else each node has one. */
  static final int COPIES = 3;

  private final TortureCluster cluster;
  private final Duration length;
  private final long seed;
  private final TortureWorld world;
  private final boolean leaseReads;
  private final int changes;
  private final Pace pace;
  private final Nemesis.Observer observer;
  private final LongSupplier nanoClock;

  /**
   * @param changes splits, merges and moves beside the faults; the run goes on until they are done
   * @param leaseReads whether readers ask for leases, which the cluster must be configured for
   */
  Torture(
      TortureCluster cluster,
      Duration length,
      long seed,
      TortureWorld world,
      boolean leaseReads,
      int changes,
      Pace pace,
      Nemesis.Observer observer,
      LongSupplier nanoClock) {
    this.observer = observer;
    this.pace = pace;
    this.changes = changes;
    this.cluster = cluster;
    this.length = length;
    this.seed = seed;
    this.world = world;
    this.leaseReads = leaseReads;
    this.nanoClock = nanoClock;
  }

  /**
   * @param faults what may be injected; empty for none
   * @param eachFault whether the run goes on until each of them was injected
   * @param diary told what happens, for people
   * @param endEarly once it is open no further fault begins
   */
  Result run(
      List<Fault> faults,
      boolean eachFault,
      Errand errand,
      Consumer<String> diary,
      OnProgress progress,
      CountDownLatch endEarly)
      throws IOException, InterruptedException {
    boolean canMove =
        cluster.size() > COPIES
            && (changes > 0 || faults.stream().anyMatch(Fault::needsSpareNodes));
    createStore(canMove ? COPIES : cluster.size());
    diary.accept(
        "the cluster serves; partitions "
            + partitions().stream().map(PartitionInfo::partitionId).toList());
    diary.accept(world.toString());
    History history = new History(world.timelines(), world.keepEntries());
    ChatCalls calls = new ChatCalls(cluster, world, history, nanoClock);
    Function<Random, Identifier> anyTimeline =
        random -> world.timeline(random.nextInt(world.timelines())).identifier();
    PartitionChanges partitionChanges = cluster.changes(TortureWorld.STORE, diary);
    LargeWriter large = new LargeWriter(calls, cluster.endpoints(), pace.crowd().allThatWrite());
    Nemesis nemesis =
        new Nemesis(
            cluster,
            faults,
            seed,
            pace.isForHours(),
            partitionChanges,
            anyTimeline,
            large::append,
            observer,
            diary);
    Map<Reshaping.Change, Integer> done;
    long begun = nanoClock.getAsLong();
    try (Workload workload =
            new Workload(calls, cluster.clientEndpoints(), leaseReads, pace.restMillis());
        Reshaping reshaping =
            new Reshaping(partitionChanges, anyTimeline, changes, canMove, seed, nanoClock)) {
      workload.start(pace.crowd(), seed, cluster.relays().isPresent());
      long passed = 0;
      BooleanSupplier hasWorkLeft =
          () -> errand.goesOn() || (eachFault && !nemesis.hasInjectedEach());
      while ((passed < length.toNanos() || reshaping.goesOn() || hasWorkLeft.getAsBoolean())
          && endEarly.getCount() > 0) {
        if (errand.goesOn()) {
          errand.step();
        }
        if (faults.isEmpty()) {
          Thread.sleep(Math.clamp((length.toNanos() - passed) / 1_000_000, 1, 1_000));
        } else {
          nemesis.step();
          var _ = endEarly.await(pace.calmMillis(), TimeUnit.MILLISECONDS);
        }
        passed = nanoClock.getAsLong() - begun;
        progress.at(
            history.acknowledged(),
            Math.min(
                (double) passed / length.toNanos(),
                Math.min(reshaping.fractionDone(), hasWorkLeft.getAsBoolean() ? ALMOST_DONE : 1)));
      }
      diary.accept("all is healed; the writers finish");
      reshaping.stop();
      done = reshaping.done();
      workload.stopWriting();
    }
    List<String> wrongAnswers = new ArrayList<>(partitionChanges.findings());
    wrongAnswers.addAll(large.findings());
    wrongAnswers.addAll(errand.finish());
    wrongAnswers.addAll(observer.finish());
    int doneInAll = done.values().stream().mapToInt(Integer::intValue).sum();
    if (doneInAll < changes) {
      wrongAnswers.add("after " + doneInAll + " changes partitions could not be changed any more");
    }
    return judge(calls, nemesis, done, wrongAnswers, errand.partitions(), diary);
  }

  private void createStore(int copies) {
    // Creating waits for elections.
    try (TidelineClient client = patientClient()) {
      var _ = client.stores().create(world.spec(copies));
    }
  }

  /** The store's partitions, which may have been split. */
  private List<PartitionInfo> partitions() {
    try (TidelineClient client = patientClient()) {
      return client.stores().describe(TortureWorld.STORE).partitions();
    }
  }

  /** Of the nodes with a copy; all have the catalog, which is no partition of the store. */
  private List<String> endpoints(long partitionId) {
    return partitions().stream()
        .filter(partition -> partition.partitionId() == partitionId)
        .findFirst()
        .map(cluster::endpoints)
        .orElseGet(cluster::endpoints);
  }

  private TidelineClient patientClient() {
    return cluster.client(cluster.endpoints().getFirst()).deadline(FINAL_DEADLINE).build();
  }

  private Result judge(
      ChatCalls calls,
      Nemesis nemesis,
      Map<Reshaping.Change, Integer> done,
      List<String> wrongAnswers,
      List<Long> errandPartitions,
      Consumer<String> diary)
      throws IOException, InterruptedException {
    diary.accept("reading everything on every node");
    History history = calls.history();
    List<String> findings = new ArrayList<>();
    List<Content> content = new ArrayList<>();
    for (String endpoint : cluster.endpoints()) {
      List<Content> there = readAll(calls, endpoint, findings);
      if (content.isEmpty()) {
        content.addAll(there);
      } else if (!content.equals(there)) {
        findings.add(
            "node " + endpoint + " shows other content than " + cluster.endpoints().getFirst());
      }
    }
    int unequalReads = findings.size();
    Verdict verdict = HistoryChecker.check(history, content);
    findings.addAll(verdict.examples());
    findings.addAll(wrongAnswers);
    int mismatches = unequalReads;
    ReplicaComparison hashes =
        new ReplicaComparison(this::endpoints, cluster.peerTransport(), nanoClock);
    List<Long> all = new ArrayList<>(List.of(0L));
    partitions().forEach(partition -> all.add(partition.partitionId()));
    all.addAll(errandPartitions);
    for (long partition : all) {
      String difference = hashes.difference(partition);
      if (!difference.isEmpty()) {
        mismatches++;
        findings.add(difference);
      }
    }
    diary.accept("searching for everything on every node");
    SearchVerdict searches = SearchChecker.check(history, content, searchAll(calls));
    // An append of unknown outcome can wait in a connection for seconds after a cut is healed.
    // A first read that lacked an acknowledged one stays a finding.
    if (verdict.examples().isEmpty()
        && hasGrown(content, readAll(calls, cluster.endpoints().getFirst(), new ArrayList<>()))) {
      diary.accept("a late append has arrived meanwhile");
      return judge(calls, nemesis, done, wrongAnswers, errandPartitions, diary);
    }
    findings.addAll(searches.examples());
    return new Result(
        history.acknowledged(),
        history.appends().stream().filter(a -> a.outcome() == History.Outcome.UNKNOWN).count(),
        history.appends().stream().filter(a -> a.outcome() == History.Outcome.REFUSED).count(),
        calls.recognisedRetries(),
        history.pages().stream().mapToLong(page -> page.entries().size()).sum(),
        history.sessionSteps().stream().filter(History.SessionRead.class::isInstance).count(),
        verdict,
        searches,
        cluster.indexRebuilds(),
        mismatches,
        wrongAnswers.size(),
        nemesis.unexpectedExits(),
        nemesis.injected(),
        done,
        history.worstGapNanos() / 1_000_000,
        findings);
  }

  /** Whether there are more rows, and all the former ones too. */
  private static boolean hasGrown(List<Content> before, List<Content> after) {
    for (int timeline = 0; timeline < before.size(); timeline++) {
      Content old = before.get(timeline);
      Content now = after.get(timeline);
      if (now.firstRetained() != old.firstRetained()
          || now.end() < old.end()
          || !now.values().subList(0, old.values().size()).equals(old.values())) {
        return false;
      }
    }
    return !before.equals(after);
  }

  /** What each node finds. It asks its own indexes, once they are built. */
  private Map<String, List<Hit>> searchAll(ChatCalls calls) {
    try (TidelineClient client = patientClient()) {
      var _ = client.stores().awaitIndexes(TortureWorld.STORE, FINAL_DEADLINE);
    }
    SearchCalls searches = new SearchCalls(world, calls.history());
    Map<String, List<Hit>> found = new TreeMap<>();
    for (String endpoint : cluster.endpoints()) {
      try (TidelineClient client = calls.client(List.of(endpoint), FINAL_DEADLINE)) {
        found.put(endpoint, searches.everything(client));
      }
    }
    return found;
  }

  /** Every timeline as one node shows it; what is not dense is a finding. */
  private static List<Content> readAll(ChatCalls calls, String endpoint, List<String> findings) {
    List<Content> content = new ArrayList<>();
    try (TidelineClient client = calls.client(List.of(endpoint), FINAL_DEADLINE)) {
      for (int timeline = 0; timeline < calls.history().timelines(); timeline++) {
        List<Value> values = new ArrayList<>();
        Scan scan = client.scan(ScanSpec.of(calls.world().timeline(timeline)));
        long first = 0;
        for (Entry entry : scan) {
          first = values.isEmpty() ? entry.sequenceId() : first;
          if (entry.sequenceId() != first + values.size()) {
            findings.add(
                "timeline "
                    + timeline
                    + " has a hole before id "
                    + entry.sequenceId()
                    + " on "
                    + endpoint);
          }
          values.add(ChatCalls.value(entry));
        }
        long retained = scan.coverage().firstRetainedSequenceId();
        if (!values.isEmpty() && first != retained) {
          findings.add(
              "timeline "
                  + timeline
                  + " begins at id "
                  + first
                  + ", but says that it does at "
                  + retained
                  + " on "
                  + endpoint);
        }
        content.add(new Content(retained, values));
      }
    }
    return content;
  }
}
