package io.tideline.lab.torture;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.lab.torture.StateDevice.Habit;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Adds changes of state to a {@link MessengerWorld}, and devices that must end with the server's
 * {@link Screen}. Those that ask for nothing must end with its messages. Messages are removed only
 * in conversations of its own, because the model of the others needs every announcement.
 *
 * <p>Threading: {@link #step} by many threads.
 */
final class StateWorld implements AutoCloseable {
  private static final List<String> USERS =
      Stream.concat(MessengerWorld.USERS.stream(), StateWriter.GUESTS.stream()).sorted().toList();

  /**
   * Before it, only devices with state hear of all removals. Versions of one digit sort as texts.
   */
  private static final String WITH_ALL_REMOVALS = "0.8";

  static final String FADING = "-fading";
  private static final int FIRST_STEPS = 6;
  private static final Duration POLL = Duration.ofMillis(50);

  /** Less than the minute after which a node reads a tail that nothing has woken. */
  private static final Duration PATIENCE = Duration.ofSeconds(40);

  private final TidelineClient client;
  private final Messenger messenger;
  private final Tally tally;
  private final InstantSource deviceClock;
  private final LongSupplier nanoClock;
  private final StateWriter writer;

  /** Two small groups, and last a large one. */
  private final List<Talk> fading = new ArrayList<>();

  private final List<Talk> all;
  private final List<StateDevice> devices = new ArrayList<>();
  private final List<ModelDevice> plainDevices;

  /**
   * Writes a little, and saves positions. In an upgrade, the earlier release still serves that.
   *
   * @param clocks the nodes'. Devices must skip time with them: no expiry wakes a former member's
   *     tail, so their device hides the message by its own clock.
   */
  StateWorld(
      TidelineClient client,
      MessengerWorld world,
      Random random,
      Tally tally,
      Clocks clocks,
      InstantSource wallClock,
      LongSupplier nanoClock) {
    this.client = client;
    this.messenger = client.messenger(MessengerWorld.PREFIX);
    this.tally = tally;
    this.deviceClock = clocks.right(wallClock);
    this.nanoClock = nanoClock;
    this.plainDevices = world.devices();
    this.writer = new StateWriter(client, messenger);
    int half = USERS.size() / 2;
    open("talk-0" + FADING, USERS.subList(0, half), random);
    open("talk-2" + FADING, USERS.subList(half, USERS.size()), random);
    open("town" + FADING, USERS, random);
    this.all = Stream.concat(world.talks().stream(), fading.stream()).toList();
    for (int i = 0; i < USERS.size(); i++) {
      String user = USERS.get(i);
      devices.add(device(user, i < half ? Habit.TAILING : Habit.SYNCING));
      devices.add(device(user, i % 3 == 0 ? Habit.UPDATED : Habit.RETURNING));
    }
  }

  private StateDevice device(String user, Habit habit) {
    return new StateDevice(messenger, user, habit, new Rewinds(client), tally, deviceClock);
  }

  private void open(String name, List<String> users, Random random) {
    Talk talk = new Talk(client, messenger, name, users, /* isTrimmed= */ true);
    messenger.join(name, users);
    for (int step = 0; step < FIRST_STEPS; step++) {
      var _ = talk.step(random);
    }
    messenger.awaitDelivery(name);
    fading.add(talk);
  }

  /** Whether the cluster's version tells a device without state of every removal. */
  static boolean hasAllRemovals(TidelineClient client) {
    return client.admin().versions().active().compareTo(WITH_ALL_REMOVALS) >= 0;
  }

  List<StateDevice> devices() {
    return devices;
  }

  /** Makes one write. */
  void step(Random random) {
    if (random.nextInt(5) < 3) {
      tally.add("fading_" + any(fading, random).step(random), 1);
    } else {
      StateChange change = StateChange.draw(random);
      Talk talk = any(change.keepsMessages() ? all : fading, random);
      make(change, talk, talk.anyUser(random), random);
    }
  }

  private static Talk any(List<Talk> talks, Random random) {
    return talks.get(random.nextInt(talks.size()));
  }

  private void make(StateChange change, Talk talk, String user, Random random) {
    tally.add(writer.make(change, talk.name(), user, random) ? change.toString() : "refused", 1);
  }

  /** What is wrong for the first user who has a finding. Writers and devices have stopped. */
  List<String> judge(Random random) throws InterruptedException {
    all.forEach(talk -> messenger.awaitDelivery(talk.name()));
    for (String user : USERS) {
      List<String> findings = awaitEqual(user);
      if (!findings.isEmpty()) {
        return findings;
      }
    }
    return judgeEachChange(random);
  }

  /**
   * Any later STATE makes up for a lost one. So each change is made once more, in a small and in a
   * large group, and compared before the next.
   */
  private List<String> judgeEachChange(Random random) throws InterruptedException {
    // A guest would have no old device without state.
    List<String> users =
        fading.getFirst().users().stream().filter(MessengerWorld.USERS::contains).toList();
    String user = users.get(random.nextInt(users.size()));
    List<Talk> talks = List.of(fading.getFirst(), fading.getLast());
    talks.forEach(talk -> refill(talk.name(), user));
    List<String> findings = awaitEqual(user);
    for (StateChange change : StateChange.values()) {
      if (findings.isEmpty() && change.isOnlyAtTheEnd()) {
        talks.forEach(talk -> refill(talk.name(), user));
        findings = awaitEqual(user);
      }
      if (!findings.isEmpty()) {
        break;
      }
      // A second erasure would find nothing, and yet rewrite the stores' files on all nodes.
      List<Talk> targets = change.isOfAllConversations() ? talks.subList(0, 1) : talks;
      targets.forEach(talk -> make(change, talk, user, random));
      talks.forEach(talk -> messenger.awaitDelivery(talk.name()));
      findings = awaitEqual(user).stream().map(what -> "after " + change + ", " + what).toList();
    }
    return findings;
  }

  private void refill(String talk, String user) {
    messenger.join(talk, user, StateWriter.AUTHOR);
    messenger.setTimer(talk, Duration.ZERO);
    messenger.send(talk, StateWriter.AUTHOR, Message.of(Talk.TEXT, "by the author"));
    AppendItem item = AppendItem.of(messenger.conversation(talk), Message.of(Talk.TEXT, "last"));
    client
        .appendAll(Collections.nCopies(3 * StateWriter.REACH, item))
        .forEach(AppendOutcome::orThrow);
    messenger.awaitDelivery(talk);
  }

  /** No call waits for tails, for members' fields or for expiry, so a difference must last. */
  private List<String> awaitEqual(String user) throws InterruptedException {
    List<String> findings = compare(user);
    long start = nanoClock.getAsLong();
    while (!findings.isEmpty() && nanoClock.getAsLong() - start < PATIENCE.toNanos()) {
      Thread.sleep(POLL);
      findings = compare(user);
    }
    return findings;
  }

  private List<String> compare(String user) throws InterruptedException {
    List<String> findings = new ArrayList<>();
    List<String> talks = all.stream().map(Talk::name).toList();
    Screen server = Screen.ofServer(messenger, user);
    for (String talk : talks) {
      server.messages(talk).keySet().stream()
          .filter(id -> writer.hasRemoved(user, talk, id))
          .forEach(id -> findings.add(user + " can read the removed id " + id + " of " + talk));
    }
    server
        .with(ListOptions.defaults().fromInbox(), messenger, user)
        .difference(server)
        .ifPresent(what -> findings.add("from the inbox, the list of " + user + " " + what));
    List<StateDevice> owned = new ArrayList<>(devices);
    owned.removeIf(device -> !device.user().equals(user));
    owned.add(device(user, Habit.NEW));
    for (StateDevice device : owned) {
      device
          .catchUp(talks)
          .withEditsAfterLeaving(server)
          .difference(server)
          .ifPresent(what -> findings.add(device + " " + what));
    }
    if (hasAllRemovals(client)) {
      List<ModelDevice> plain = new ArrayList<>(plainDevices);
      plain.removeIf(device -> !device.user().equals(user));
      plain.add(new ModelDevice(messenger, user, false, new Rewinds(client), tally));
      for (ModelDevice device : plain) {
        new Screen(server.list(), server.badge(), device.messages(talks, deviceClock.instant()))
            .withEditsAfterLeaving(server)
            .difference(server)
            .ifPresent(what -> findings.add(device + " without state " + what));
      }
    }
    return findings;
  }

  @Override
  public void close() {
    devices.forEach(StateDevice::close);
  }
}
