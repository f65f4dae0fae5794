package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;

import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.courier.SimulatedCourier;
import io.tideline.server.failpoint.SmallLimit;
import io.tideline.server.node.TestNode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * One run: a seed draws limits, {@link Step}s and the courier's faults, and {@link Check}s compare
 * what users see with the model.
 *
 * <p>The node is real, but gets one call at a time, and its clock and courier move only between or
 * within those calls. So a seed repeats its run. Raft, splits, erasures and repair keep their own
 * threads, and a step waits until they are done.
 */
final class Simulation {

  static final List<String> USERS = List.of("ana", "bob", "cy", "dora", "eve");

  private static final List<String> BUSY = List.of("club", "home", "team");

  /** Steps seldom draw these. They make lists long enough to need the user's index. */
  private static final List<String> QUIET = List.of("desk", "walk");

  /** Names of steps and checks to leave out, with commas, to narrow a failure down. */
  private static final List<String> WITHOUT =
      List.of(System.getProperty("tideline.simulation.without", "").split(",", -1));

  private static final int SHOWN_LINES = 30;

  final long seed;
  final Path directory;
  final SimulatedNode node;
  final TestNode application;
  final SimulatedCourier courier;
  final SimulatedHints hints;
  final SimulatedLease lease;
  final LeaseFaults leaseFaults;
  final Transcript transcript;

  /** Changes only within {@link #drawingFrom}. */
  RandomGenerator random;

  /** The model, by name. */
  final Map<String, ConversationModel> conversations = new TreeMap<>();

  final List<Device> devices = new ArrayList<>();
  final OwnActions own;
  final ChangeCopy changes = new ChangeCopy();

  /** The model at the last backup; empty if none may be restored. */
  final List<ConversationModel> backup = new ArrayList<>();

  /** Of the conversation store; 0 for none. */
  long storeTtlMillis;

  /** The conversations that have lost messages while their store had a TTL. */
  final Set<ConversationModel> cutByStoreTtl = new HashSet<>();

  /**
   * Whether the courier may have work that AwaitDelivery does not cover: member fields or expiry.
   */
  boolean needsRest;

  private final Set<Check> leftOut;
  private int textCount;

  private Simulation(
      long seed,
      Path directory,
      SimulatedNode node,
      RandomGenerator random,
      Transcript transcript,
      Set<Check> leftOut) {
    this.leftOut = leftOut;
    this.seed = seed;
    this.directory = directory;
    this.node = node;
    this.application = node.application();
    this.courier = node.courier();
    this.hints = new SimulatedHints(application.server().hints(), new SplittableRandom(~seed));
    this.lease = node.lease();
    this.leaseFaults = new LeaseFaults(this, seed);
    this.random = random;
    this.transcript = transcript;
    this.own = new OwnActions(this, seed);
    Stream.concat(BUSY.stream(), QUIET.stream())
        .forEach(name -> conversations.put(name, new ConversationModel(name)));
    for (String user : USERS) {
      for (Device.Kind kind : Device.Kind.values()) {
        devices.add(new Device(user, "old", kind));
      }
    }
  }

  /** Runs in a new folder of {@code parent}. A failure prints the whole transcript. */
  static Transcript run(long seed, Path parent) throws Exception {
    return run(seed, parent, _ -> {});
  }

  /** As {@link #run(long, Path)}, with a further step in the middle and before the last ones. */
  static Transcript run(long seed, Path parent, Consumer<Simulation> further) throws Exception {
    return run(seed, parent, further, Set.of());
  }

  /** As {@link #run(long, Path, Consumer)}, without some checks. */
  static Transcript run(long seed, Path parent, Consumer<Simulation> further, Set<Check> leftOut)
      throws Exception {
    SplittableRandom random = new SplittableRandom(seed);
    Transcript transcript = new Transcript();
    Path directory = Files.createTempDirectory(parent, "run");
    Map<SmallLimit, Integer> limits = drawLimits(random.split());
    transcript.add("limits", limits);
    SmallLimit.lower(limits);
    try (SimulatedNode node = new SimulatedNode(directory, random.split(), transcript)) {
      new Simulation(seed, directory, node, random, transcript, leftOut).play(further);
      return transcript;
    } catch (RuntimeException | AssertionError e) {
      List<String> lines = transcript.lines();
      lines.forEach(System.out::println);
      List<String> last = lines.subList(Math.max(0, lines.size() - SHOWN_LINES), lines.size());
      throw new AssertionError(
          "%s%n%s; it ended with:%n%s"
              .formatted(e.getMessage(), Seeds.describe(seed), String.join("\n", last)),
          e);
    } finally {
      SmallLimit.lower(Map.of());
    }
  }

  private static Map<SmallLimit, Integer> drawLimits(RandomGenerator random) {
    Map<SmallLimit, Integer> limits = new EnumMap<>(SmallLimit.class);
    for (SmallLimit limit : SmallLimit.values()) {
      if (random.nextInt(4) > 0) {
        int highest =
            switch (limit) {
              case HOT_MARKS, MOVED_CURSORS, FORMER_MEMBERS, EXPIRED_MESSAGES -> 3;
              default -> 5;
            };
        limits.put(limit, random.nextBoolean() ? 1 : random.nextInt(2, highest + 1));
      }
    }
    return limits;
  }

  private void play(Consumer<Simulation> further) {
    for (String name : QUIET) {
      for (int i = 0; i < 3; i++) {
        advance(2);
        MemberSteps.join(this, conversation(timeline(name)), anyUser());
      }
    }
    List<Step> deck = new ArrayList<>();
    for (Step step : Step.values()) {
      deck.addAll(Collections.nCopies(step.count, step));
    }
    Collections.shuffle(deck, random);
    deck.addAll(0, Collections.nCopies(6, Step.JOIN));
    play(deck.subList(0, deck.size() / 2));
    further.accept(this);
    play(deck.subList(deck.size() / 2, deck.size()));
    further.accept(this);
    play(
        List.of(
            Step.CHECK_ALL,
            Step.RESTORE_IN_PLACE,
            Step.SEND,
            Step.CHECK_ALL,
            Step.CHECK_CHANGES,
            Step.CAP));
    take(Step.ACT_BEHIND_A_BROKEN_LEASE);
  }

  private void play(List<Step> deck) {
    for (Step step : deck) {
      take(step);
      leaseFaults.afterStep();
      for (int i = random.nextInt(3); i > 0; i--) {
        courier.step();
      }
    }
  }

  void take(Step step) {
    if (!WITHOUT.contains(step.name())) {
      advance(2L * random.nextInt(1, 50));
      hints.deliverSome();
      step.take(this);
    }
  }

  /** Runs what must change no other draw of a seed. */
  void drawingFrom(RandomGenerator dice, Runnable action) {
    RandomGenerator usual = random;
    random = dice;
    try {
      action.run();
    } finally {
      random = usual;
    }
  }

  void advance(long byMillis) {
    node.advance(byMillis);
    expire();
  }

  /** Applies the TTLs to the model. */
  void expire() {
    for (ConversationModel conversation : conversations.values()) {
      List<Long> expired = conversation.expire(node.millis(), storeTtlMillis);
      if (!expired.isEmpty()) {
        transcript.add("  expired", conversation, expired);
        needsRest = true;
        if (storeTtlMillis != 0) {
          cutByStoreTtl.add(conversation);
        }
      }
    }
  }

  /** Runs the checks that hold however far delivery has come. */
  void check(String user) {
    check(user, Check.When.ALWAYS);
  }

  void check(String user, Check.When when) {
    Stream.of(Check.values())
        .filter(check -> check.when == when)
        .forEach(check -> check(user, check));
  }

  void check(String user, Check check) {
    if (WITHOUT.contains(check.name()) || leftOut.contains(check)) {
      return;
    }
    try {
      check.run(this, user);
    } catch (AssertionError e) {
      throw new AssertionError(check + " of " + user + ": " + e.getMessage(), e);
    }
  }

  /** Runs all checks, once AwaitDelivery has said that delivery is complete. */
  void checkDelivered(List<String> users) {
    conversations.values().forEach(this::awaitDelivery);
    if (oneIn(2)) {
      courier.applyLateWrites();
    }
    hints.deliverSome();
    transcript.add("check", users);
    for (String user : users) {
      check(user);
      check(user, Check.When.DELIVERED);
    }
    restIfNeeded();
    users.forEach(user -> check(user, Check.When.RESTED));
    check(any(users), Check.When.RESTED_ONE_USER);
  }

  void restIfNeeded() {
    if (needsRest) {
      ClusterSteps.rest(this);
    }
  }

  void awaitDelivery(ConversationModel conversation) {
    var _ =
        DeliveryServiceGrpc.newBlockingStub(application.channel())
            .awaitDelivery(
                AwaitDeliveryRequest.newBuilder()
                    .setStore(CONVERSATIONS)
                    .setTimeline(timeline(conversation.name))
                    .build());
  }

  Device deviceOf(String user, Device.Kind kind) {
    return devicesOf(user).stream().filter(device -> device.kind == kind).findFirst().orElseThrow();
  }

  /** Also those that meet broken leases, which no other step draws. */
  List<Device> allDevices() {
    return Stream.concat(devices.stream(), leaseFaults.devices().stream()).toList();
  }

  List<Device> devicesOf(String user) {
    return devices.stream().filter(device -> device.user.equals(user)).toList();
  }

  /** The user's inbox may lack any row that was due so far. */
  void inboxHasLostRows(String user) {
    conversations
        .values()
        .forEach(
            conversation ->
                conversation.messages.values().forEach(message -> message.inboxes.remove(user)));
  }

  ConversationModel conversation(TimelineId timeline) {
    return Objects.requireNonNull(conversations.get(timeline.getFields(0).getStringValue()));
  }

  ConversationModel anyConversation() {
    return conversation(timeline(any(oneIn(8) ? QUIET : BUSY)));
  }

  /** The busy ones, and now and then a quiet one. */
  List<ConversationModel> mostConversations() {
    return conversations.values().stream()
        .filter(it -> BUSY.contains(it.name) || oneIn(4))
        .toList();
  }

  String anyUser() {
    return any(USERS);
  }

  /** Mostly a member, but sometimes anybody. */
  String likelyMember(ConversationModel conversation) {
    return conversation.members.isEmpty() || oneIn(8) ? anyUser() : any(conversation.members);
  }

  <T> T any(Collection<T> choices) {
    return List.copyOf(choices).get(random.nextInt(choices.size()));
  }

  boolean oneIn(int count) {
    return random.nextInt(count) == 0;
  }

  int pageSize() {
    return oneIn(4) ? random.nextInt(1, 8) : 100;
  }

  /** Each is different, and has the word "text". */
  String newText() {
    return "text " + ++textCount;
  }
}
