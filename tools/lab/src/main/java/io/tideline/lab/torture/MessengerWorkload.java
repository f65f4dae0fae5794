package io.tideline.lab.torture;

import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionInfo;
import io.tideline.client.RetryPolicy;
import io.tideline.client.TidelineClient;
import java.io.IOException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongSupplier;
import java.util.function.Supplier;

/**
 * Runs a {@link MessengerWorld} and its {@link StateWorld} beside the faults: writers, senders who
 * go away in the middle of a call, devices, and splits and merges of its three stores.
 *
 * <p>Lifetime: {@link #start}, {@link #finish}, {@link #close}.
 */
final class MessengerWorkload implements Torture.Errand, AutoCloseable {
  /** Far longer than any fault. */
  private static final Duration DEADLINE = Duration.ofSeconds(120);

  private static final Duration ATTEMPT_TIMEOUT = Duration.ofSeconds(5);
  private static final Duration WRITER_PAUSE = Duration.ofMillis(10);
  private static final Duration DEVICE_PAUSE = Duration.ofMillis(50);
  private static final Duration LIVE_PAUSE = Duration.ofMillis(500);
  private static final Duration SENDER_PAUSE = Duration.ofSeconds(1);
  private static final Duration RESHAPE_PAUSE = Duration.ofSeconds(5);

  /** A new connection or a split costs many calls, so those who make them rest that much longer. */
  private static final int COSTLY_REST_FACTOR = 10;

  /** Devices with state are many, and their pulls read conversations. */
  private static final int STATE_REST_FACTOR = 4;

  private static final int WRITERS = 4;
  private static final int STATE_WRITERS = 3;

  /** About as long as a send takes, so that a sender ends before, during or after it. */
  private static final int SENDER_LIFE_MILLIS_MAX = 20;

  private record Store(
      String name, PartitionChanges changes, Function<Random, Identifier> anyTimeline) {}

  private final TortureCluster cluster;
  private final Torture.Errand beside;
  private final Tally tally;
  private final LongSupplier nanoClock;
  private final TidelineClient client;
  private final MessengerWorld world;
  private final StateWorld state;
  private final LiveWorld live;
  private final Random seeds;
  private final Actors actors;

  /** In the order of their next split or merge. */
  private final List<Store> stores = new ArrayList<>();

  /**
   * @param beside takes the steps between faults, because the messenger has threads of its own
   */
  MessengerWorkload(
      TortureCluster cluster,
      Torture.Errand beside,
      long seed,
      Tally tally,
      InstantSource wallClock,
      LongSupplier nanoClock) {
    this.cluster = cluster;
    this.beside = beside;
    this.tally = tally;
    this.nanoClock = nanoClock;
    this.seeds = new Random(seed);
    this.client = connect();
    try {
      this.world = new MessengerWorld(client, tally);
      this.state =
          new StateWorld(client, world, seeds, tally, cluster.clocks(), wallClock, nanoClock);
      this.live =
          new LiveWorld(
              client, cluster.adminFolder().isPresent(), cluster.clocks().right(wallClock), tally);
      live.begin();
    } catch (RuntimeException e) {
      client.close();
      throw e;
    }
    this.actors = new Actors(tally);
  }

  private TidelineClient connect() {
    return cluster
        .client(cluster.clientEndpoints())
        .deadline(DEADLINE)
        .retryPolicy(RetryPolicy.defaults().withAttemptTimeout(ATTEMPT_TIMEOUT))
        .build();
  }

  /**
   * @param restMillis lengthens the pauses of all actors
   */
  void start(long restMillis, Consumer<String> diary) {
    for (int i = 0; i < WRITERS; i++) {
      Random random = new Random(seeds.nextLong());
      actors.start(
          "messenger-" + i,
          WRITER_PAUSE.plusMillis(restMillis),
          () -> tally.add(world.anyTalk(random).step(random), 1));
    }
    for (ModelDevice device : world.devices()) {
      Random random = new Random(seeds.nextLong());
      actors.start(
          device.toString(), DEVICE_PAUSE.plusMillis(restMillis), () -> device.step(random));
    }
    startState(restMillis);
    startLive(restMillis);
    long longRestMillis = COSTLY_REST_FACTOR * restMillis;
    Random ofSenders = new Random(seeds.nextLong());
    actors.start(
        "killed-sender", SENDER_PAUSE.plusMillis(longRestMillis), () -> killSender(ofSenders));
    BiConsumer<String, Function<Random, Identifier>> add =
        (name, anyTimeline) ->
            stores.add(
                new Store(
                    name,
                    cluster.changes(name, line -> diary.accept(name + ": " + line)),
                    anyTimeline));
    add.accept(
        client.messenger(MessengerWorld.PREFIX).store(),
        random -> Identifier.of(world.anyTalk(random).name()));
    add.accept(MessengerWorld.INBOXES, random -> Identifier.of(anyUser(random)));
    add.accept(
        MessengerWorld.MEMBERSHIPS,
        random -> Identifier.of(anyUser(random), world.anyTalk(random).name()));
    Random ofChanges = new Random(seeds.nextLong());
    actors.start(
        "reshaping-messenger",
        RESHAPE_PAUSE.plusMillis(longRestMillis),
        () -> reshapeNext(ofChanges));
  }

  private void startState(long restMillis) {
    for (int i = 0; i < STATE_WRITERS; i++) {
      Random random = new Random(seeds.nextLong());
      actors.start("state-" + i, WRITER_PAUSE.plusMillis(restMillis), () -> state.step(random));
    }
    for (StateDevice device : state.devices()) {
      Random random = new Random(seeds.nextLong());
      actors.start(
          device.toString(),
          DEVICE_PAUSE.plusMillis(restMillis).multipliedBy(STATE_REST_FACTOR),
          () -> device.step(random));
    }
  }

  private void startLive(long restMillis) {
    Duration pause = LIVE_PAUSE.plusMillis(COSTLY_REST_FACTOR * restMillis);
    Random ofGuests = new Random(seeds.nextLong());
    Random ofActions = new Random(seeds.nextLong());
    actors.start("bot", pause, live::answer);
    actors.start("drafts", WRITER_PAUSE, live::watch);
    actors.start("guests", pause, () -> live.removeAGuest(ofGuests));
    actors.start("own-actions", pause, () -> live.act(ofActions));
  }

  private static String anyUser(Random random) {
    return MessengerWorld.USERS.get(random.nextInt(MessengerWorld.USERS.size()));
  }

  /** To the cluster, this is a sender that was killed: its call and its connection end. */
  private void killSender(Random random) {
    try (TidelineClient doomed = connect()) {
      var _ = doomed.stores().describe(MessengerWorld.INBOXES); // Connects.
      Duration life = Duration.ofMillis(1 + random.nextInt(SENDER_LIFE_MILLIS_MAX));
      Messenger messenger = doomed.withDeadline(life).messenger(MessengerWorld.PREFIX);
      tally.add(world.anyTalk(random).sendOnce(messenger, random), 1);
    }
  }

  private void reshapeNext(Random random) throws InterruptedException {
    Store store = stores.removeFirst();
    stores.addLast(store);
    if (random.nextBoolean() && store.changes().merge(random.nextInt())) {
      tally.add("merges", 1);
    } else if (store.changes().split(store.anyTimeline().apply(random))) {
      tally.add("splits", 1);
    }
  }

  @Override
  public boolean goesOn() {
    return beside.goesOn();
  }

  @Override
  public void step() throws IOException, InterruptedException {
    beside.step();
    live.checkVersion();
  }

  @Override
  public List<String> finish() throws IOException, InterruptedException {
    actors.close();
    beside.finish().forEach(tally::find);
    world.judge().forEach(tally::find);
    state.judge(seeds).forEach(tally::find);
    live.judge().forEach(tally::find);
    if (tally.count("sent") == 0) {
      tally.find("the messenger has sent nothing; give the run more --seconds");
    }
    for (Store store : stores) {
      store.changes().findings().forEach(tally::find);
      compareReplicas(store.name());
    }
    return tally.examples();
  }

  private void compareReplicas(String store) throws InterruptedException {
    Supplier<List<PartitionInfo>> partitions = () -> client.stores().describe(store).partitions();
    ReplicaComparison comparison =
        new ReplicaComparison(
            id ->
                partitions.get().stream()
                    .filter(partition -> partition.partitionId() == id)
                    .findFirst()
                    .map(cluster::endpoints)
                    .orElseGet(cluster::endpoints),
            cluster.peerTransport(),
            nanoClock);
    for (PartitionInfo partition : partitions.get()) {
      String difference = comparison.difference(partition.partitionId());
      if (!difference.isEmpty()) {
        tally.find(difference);
      }
    }
  }

  /** Not its own, which need not be on every node. {@link #finish} compares them. */
  @Override
  public List<Long> partitions() {
    return beside.partitions();
  }

  @Override
  public void close() {
    actors.close();
    live.close();
    state.close();
    world.close();
    client.close();
  }
}
