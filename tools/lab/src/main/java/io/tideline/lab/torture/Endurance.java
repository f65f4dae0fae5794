package io.tideline.lab.torture;

import io.tideline.client.PartitionInfo;
import io.tideline.client.RetryPolicy;
import io.tideline.client.TidelineClient;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CountDownLatch;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;

/**
 * Hours on one cluster, in rounds. A round is a {@link Torture} in a new world, whose history is
 * judged and forgotten and whose store is dropped. A {@link SteadyChat} and {@link Operating} go on
 * through all rounds. After each round they rest, for their replicas to be compared and a {@link
 * Sample} to be taken, and after some rounds for idle hours.
 *
 * <p>With the messenger, each round also has a {@link MessengerWorkload}, and a {@link
 * SteadyMessenger} goes on through all. The nodes then have HDDs and backups; see {@link Upkeep}.
 *
 * <p>Threading: confined.
 */
final class Endurance {

  /**
   * What is asked for.
   *
   * @param round how long faults are injected before a history is judged
   * @param directory of the cluster; it also gets the samples, each a line of JSON, and backups
   */
  record Plan(
      Duration length,
      Duration round,
      long seed,
      List<Fault> faults,
      boolean withMessenger,
      Path directory) {

    Path samples() {
      return directory.resolve("samples.jsonl");
    }

    Path backups() {
      return directory.resolve("backups");
    }

    /** Of the nodes, beside those of every torture. */
    List<String> settings() {
      List<String> settings = new ArrayList<>(SETTINGS);
      if (withMessenger) {
        settings.addAll(Upkeep.settings(backups()));
      }
      return settings;
    }
  }

  private static final List<String> SETTINGS =
      List.of(
          // Shorter than most faults, and long enough for a busy machine.
          "raft.election_timeout_ms=2s",
          // So that the files of dropped stores go within the run.
          "store.drop_grace_ms=1s");

  /** Longer than any fault, and shorter than the chat's dedup window. */
  private static final Duration DEADLINE = Duration.ofSeconds(90);

  /** A node that stands still costs a call this much. */
  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(10);

  /** Idle hours follow the first round, and then each fifth. */
  private static final int IDLE_ROUNDS = 5;

  /** With the messenger, whose backups are pruned only after idle hours. */
  private static final int MESSENGER_IDLE_ROUNDS = 3;

  private static final int IDLE_HOURS = 12;
  private static final Duration IDLE_HOUR_TAKES = Duration.ofSeconds(1);

  /**
   * Nodes follow a step when they have asked each other, after a second or two; what is written
   * before is an hour old at once. Shorter than the 10 s between their usual questions.
   */
  private static final Duration IDLE_HOURS_SETTLE = Duration.ofSeconds(4);

  /** After so many rounds in a row that broke off the cluster will not recover. */
  private static final int BROKEN_ROUNDS_MAX = 3;

  /** Counts of the tally. Even the shortest run has some of each. */
  private static final List<String> FREQUENT_WORK =
      List.of("acked", "entries_read", "searches_checked", "tail_entries");

  private static final List<String> OTHER_WORK =
      List.of("fan_outs", "cursors_and_meta", "alters", "stores_created", "splits", "merges");

  /** After shorter rounds idle hours may come before any entry is old enough to be checked. */
  private static final Duration EXPIRY_ROUND_MIN = Duration.ofMinutes(1);

  private final TortureCluster cluster;
  private final Plan plan;
  private final Tally tally;
  private final Consumer<String> diary;
  private final CountDownLatch endEarly;
  private final InstantSource wallClock;
  private final LongSupplier nanoClock;
  private final long begunNanos;
  private final Random seeds;
  private final Upkeep upkeep;
  private final List<Sample> samples = new ArrayList<>();

  /**
   * @param diary told what happens, for people
   * @param endEarly once it is open the round under way is judged, and is the last
   */
  Endurance(
      TortureCluster cluster,
      Plan plan,
      Tally tally,
      Consumer<String> diary,
      CountDownLatch endEarly,
      InstantSource wallClock,
      LongSupplier nanoClock) {
    this.cluster = cluster;
    this.plan = plan;
    this.seeds = new Random(plan.seed());
    this.tally = tally;
    this.upkeep = new Upkeep(cluster, plan.backups(), tally);
    this.diary = diary;
    this.endEarly = endEarly;
    this.wallClock = wallClock;
    this.nanoClock = nanoClock;
    this.begunNanos = nanoClock.getAsLong();
  }

  /** Returns the samples; all else is in the tally. */
  List<Sample> run() throws IOException, InterruptedException {
    if (plan.withMessenger()) {
      cluster.addHdds();
    }
    cluster.startAll();
    try (TidelineClient client =
            TidelineClient.builder()
                .addresses(cluster.endpoints().toArray(String[]::new))
                .deadline(DEADLINE)
                .retryPolicy(RetryPolicy.defaults().withAttemptTimeout(ATTEMPT_TIMEOUT))
                .build();
        SteadyChat chat = new SteadyChat(client, tally, plan.seed(), nanoClock);
        SteadyMessenger messenger = new SteadyMessenger(client, tally, plan.seed());
        Actors actors = new Actors(tally)) {
      Operating operating = new Operating(cluster, client, tally, plan.seed(), diary);
      chat.start(actors);
      if (plan.withMessenger()) {
        messenger.start(actors);
      }
      operating.start(actors);
      Stalls stalls = new Stalls(tally, work());
      int broken = 0;
      for (int round = 0; goesOn() && broken < BROKEN_ROUNDS_MAX; round++) {
        int number = round;
        try {
          restartDead();
          // What a round that broke off has left.
          deleteWorld(operating);
          torture(number);
          deleteWorld(operating);
          actors.inQuiet(() -> rest(number, client, chat, messenger));
          broken = 0;
        } catch (IOException | RuntimeException e) {
          tally.find("round " + round + " broke off: " + e);
          broken++;
        }
        stalls.look(passed());
      }
    }
    cluster.dead().forEach(this::findDead);
    findLoggedErrors();
    for (String work : frequentWork()) {
      if (tally.count(work) == 0) {
        tally.find("the run proves nothing: " + work + " is 0");
      }
    }
    return List.copyOf(samples);
  }

  private List<String> frequentWork() {
    List<String> work = new ArrayList<>(FREQUENT_WORK);
    if (plan.withMessenger()) {
      work.addAll(SteadyMessenger.WORK);
    }
    return work;
  }

  private List<String> work() {
    List<String> work = frequentWork();
    work.addAll(OTHER_WORK);
    if (cluster.size() > Torture.COPIES) {
      work.add("moves");
    }
    if (plan.round().compareTo(EXPIRY_ROUND_MIN) >= 0) {
      work.add("expiries_checked");
    }
    if (plan.withMessenger()) {
      work.addAll(Upkeep.WORK);
    }
    return work;
  }

  private Duration passed() {
    return Duration.ofNanos(nanoClock.getAsLong() - begunNanos);
  }

  private boolean goesOn() {
    return endEarly.getCount() > 0 && passed().compareTo(plan.length()) < 0;
  }

  private void restartDead() throws IOException {
    for (int node : cluster.dead()) {
      findDead(node);
      cluster.start(node);
      cluster.awaitServing(node);
    }
  }

  private void findDead(int node) {
    tally.find(LocalCluster.nodeId(node) + " has ended by itself");
  }

  private static void deleteWorld(Operating operating) throws InterruptedException {
    operating.delete(TortureWorld.STORE);
    for (String store : MessengerWorld.STORES) {
      operating.delete(store);
    }
  }

  private void torture(int round) throws IOException, InterruptedException {
    long seed = seeds.nextInt(Integer.MAX_VALUE);
    if (!plan.withMessenger()) {
      torture(round, seed, Torture.Errand.NONE);
      return;
    }
    // Its findings come with the round's result.
    Tally ofRound = new Tally(_ -> {});
    try (MessengerWorkload workload =
        new MessengerWorkload(cluster, Torture.Errand.NONE, seed, ofRound, wallClock, nanoClock)) {
      workload.start(Pace.STEADY.restMillis(), diary);
      torture(round, seed, workload);
    }
    ofRound.counts().forEach((what, count) -> tally.add("messenger_" + what, count));
  }

  private void torture(int round, long seed, Torture.Errand errand)
      throws IOException, InterruptedException {
    Torture.Result result =
        new Torture(
                cluster,
                plan.round(),
                seed,
                TortureWorld.draw(seed),
                false,
                0,
                Pace.STEADY,
                Nemesis.Observer.NONE,
                nanoClock)
            .run(plan.faults(), false, errand, diary, (_, _) -> {}, endEarly);
    result.findings().forEach(finding -> tally.find("round " + round + ": " + finding));
    if (result.unexpectedExits() > 0) {
      tally.find("round " + round + ": " + result.unexpectedExits() + " nodes ended by themselves");
    }
    tally.add("rounds", 1);
    tally.add("acked", result.acknowledged());
    tally.add("unknown", result.unknown());
    tally.add("refused", result.refused());
    tally.add("entries_read", result.reads());
    tally.add("searches_checked", result.searches().checked());
    result
        .injected()
        .forEach(
            (fault, count) -> tally.add("fault_" + fault.name().toLowerCase(Locale.ROOT), count));
  }

  private void rest(int round, TidelineClient client, SteadyChat chat, SteadyMessenger messenger)
      throws IOException, InterruptedException {
    // First, for the inboxes expire while the chat rests.
    long liveBytes = chat.liveBytes();
    if (plan.withMessenger()) {
      liveBytes += messenger.liveBytes();
      for (String store : SteadyMessenger.STORES) {
        compareReplicas(client, store);
      }
      upkeep.look();
    }
    compareReplicas(client, SteadyChat.CONVERSATIONS);
    compareReplicas(client, SteadyChat.INBOXES);
    sample(liveBytes);
    if (round % (plan.withMessenger() ? MESSENGER_IDLE_ROUNDS : IDLE_ROUNDS) == 0 && goesOn()) {
      diary.accept(IDLE_HOURS + " idle hours pass");
      for (int hour = 0; hour < IDLE_HOURS; hour++) {
        cluster.clocks().skip(Duration.ofHours(1));
        Thread.sleep(IDLE_HOUR_TAKES);
      }
      Thread.sleep(IDLE_HOURS_SETTLE);
      tally.add("idle_hours", IDLE_HOURS);
      chat.awaitExpiry();
      long left = plan.withMessenger() ? messenger.liveBytes() : 0;
      if (left > 0) {
        tally.find("after idle hours the messenger still has " + left + " bytes of messages");
      }
    }
  }

  private void compareReplicas(TidelineClient client, String store) throws InterruptedException {
    ReplicaComparison hashes =
        new ReplicaComparison(
            id ->
                partition(client, store, id).map(cluster::endpoints).orElseGet(cluster::endpoints),
            cluster.peerTransport(),
            nanoClock);
    for (PartitionInfo partition : client.stores().describe(store).partitions()) {
      String difference = hashes.difference(partition.partitionId());
      if (difference.isEmpty()) {
        tally.add("partitions_compared", 1);
      } else if (partition(client, store, partition.partitionId()).isPresent()) {
        // Else a merge that was waiting has ended it.
        tally.find(difference);
      }
    }
  }

  private static Optional<PartitionInfo> partition(TidelineClient client, String store, long id) {
    return client.stores().describe(store).partitions().stream()
        .filter(partition -> partition.partitionId() == id)
        .findFirst();
  }

  private void sample(long liveBytes) throws IOException, InterruptedException {
    List<Sample.Node> nodes = new ArrayList<>();
    for (int node = 0; node < cluster.size(); node++) {
      nodes.add(Sample.Node.of(cluster.processes(), node));
    }
    Sample sample =
        new Sample(passed().toSeconds(), liveBytes, Sample.bytesBelow(plan.backups()), nodes);
    samples.add(sample);
    Files.writeString(
        plan.samples(),
        sample.toJson() + "\n",
        StandardOpenOption.CREATE,
        StandardOpenOption.APPEND);
    diary.accept(
        Arrays.stream(Measure.values())
            .map(one -> String.format(Locale.ROOT, "%s %.1f", one.word(), one.of(sample)))
            .collect(
                Collectors.joining(
                    ", ", "SAMPLE " + samples.size() + ": ", "; findings " + tally.findings())));
  }

  private void findLoggedErrors() throws IOException {
    for (int node = 0; node < cluster.size(); node++) {
      String id = LocalCluster.nodeId(node);
      // A kill may have cut a character in two.
      LoggedErrors.in(Files.readString(cluster.processes().log(node), StandardCharsets.ISO_8859_1))
          .forEach((error, times) -> tally.find(id + " logged " + times + " times: " + error));
    }
  }
}
