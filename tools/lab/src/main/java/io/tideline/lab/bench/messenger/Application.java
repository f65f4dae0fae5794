package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Callers;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;
import org.HdrHistogram.Histogram;
import org.jspecify.annotations.Nullable;

/**
 * The messenger on one backend: it makes the operations of the workloads, and has each answer
 * checked. An operation follows from its number, so all systems get the same ones.
 *
 * <p>Threading: {@link #operate} is for many threads; the rest runs between turns.
 */
final class Application {
  private static final int GROUP_EVERY = 10;
  private static final int LIST_EVERY = 10;
  private static final int SEARCH_EVERY = 100;

  /** After bare sends, reading all inboxes would take longer than the rounds. */
  private static final int AUDITED_USERS = 32;

  /**
   * How late the mix's messages and read marks were.
   *
   * @param freshPulls those that had the message just sent
   * @param freshLists those that showed every acknowledged write
   */
  record Lateness(Histogram toDeviceMicros, Share freshPulls, Share freshLists) {
    Lateness() {
      this(new Histogram(3), new Share(), new Share());
    }
  }

  private final Backend backend;
  private final Population people;
  private final List<Question> questions;
  private final LongSupplier nanoClock;
  private final Ledger ledger;
  private final Device[] devices;
  private final Device[] devicesBehind;

  /** The last send of each audited user. Racing senders may leave either's. */
  private final @Nullable Line[] lastSent = new Line[AUDITED_USERS];

  private final Tails tails;

  private Lateness lateness = new Lateness();
  private int connectedDevices;
  private int expiredDays;

  Application(
      Backend backend, Population people, List<Question> questions, LongSupplier nanoClock) {
    this.backend = backend;
    this.people = people;
    this.questions = questions;
    this.nanoClock = nanoClock;
    this.ledger = new Ledger(people);
    this.tails = new Tails(ledger, nanoClock);
    this.devices = new Device[people.users()];
    this.devicesBehind = new Device[people.users()];
  }

  void load(Collection<Workload> workloads, Callers callers) throws InterruptedException {
    backend.create(people, callers);
    if (workloads.contains(Workload.PULL)) {
      callers.forEach(
          people.users(), user -> devicesBehind[user] = new Device(backend, ledger, user));
    }
    if (workloads.contains(Workload.MIXED_EXPIRING)) {
      backend.loadByDay(people);
    } else {
      backend.load(people);
    }
    people.history().forEach(ledger::acknowledge);
    backend.settle();
  }

  /** Puts the devices that these workloads need at the ends of their inboxes. */
  void connectDevices(Collection<Workload> workloads, Callers callers) throws InterruptedException {
    connectedDevices =
        workloads.stream().anyMatch(Workload::isMix) ? people.users() : AUDITED_USERS;
    callers.forEach(connectedDevices, user -> devices[user] = new Device(backend, ledger, user));
    if (workloads.stream().anyMatch(Workload::hasTails)) {
      tails.open(backend, callers);
    }
  }

  void beginTurn(Workload workload) {
    if (workload == Workload.MIXED_EXPIRING) {
      backend.expire(expiredDays++);
    }
  }

  void operate(Workload workload, long number) {
    RandomGenerator random = new SplittableRandom(number);
    switch (workload) {
      case SEND_2 -> send(people.pair(random), random);
      case SEND_50 -> send(people.group(random), random);
      case PULL -> devicesBehind[(int) (number % people.users())].pullHistory();
      case HISTORY -> readHistory(people.group(random), random);
      case LIST -> ledger.checkList(random.nextInt(people.users()), backend::list);
      case LIST_FROM_INBOX ->
          ledger.checkList(random.nextInt(people.users()), backend::listFromInbox);
      case SEARCH, SEARCH_256 -> search(random);
      case FIRST_MINUTE,
          MIXED,
          MIXED_256,
          MIXED_1,
          MIXED_PACED,
          MIXED_TENTH,
          MIXED_THIRD,
          MIXED_EXPIRING,
          THREE_CALLS ->
          mix(number, random);
    }
  }

  private Line send(int conversation, RandomGenerator random) {
    int sender = people.member(conversation, random);
    String text = people.text(random);
    Line line = new Line(conversation, backend.send(conversation, sender, text), sender, text);
    ledger.acknowledge(line);
    if (sender < AUDITED_USERS) {
      lastSent[sender] = line;
    }
    return line;
  }

  private void readHistory(int conversation, RandomGenerator random) {
    int user = people.member(conversation, random);
    ledger.checkHistory(user, conversation, () -> backend.history(user, conversation));
  }

  private void search(RandomGenerator random) {
    ask(questions.get(random.nextInt(questions.size())));
  }

  private void ask(Question question) {
    List<Line> hits = backend.search(question.user(), question.word());
    hits.forEach(hit -> ledger.witness(question.user(), hit));
    question.check(hits);
  }

  /** The remainders differ, so that the dear parts fall into different operations. */
  private void mix(long number, RandomGenerator random) {
    long start = nanoClock.getAsLong();
    Line line =
        send(number % GROUP_EVERY == 1 ? people.group(random) : people.pair(random), random);
    int reader;
    do {
      reader = people.member(line.conversation(), random);
    } while (reader == line.sender());
    tails.expect(line, start);
    lateness.freshPulls.add(devices[reader].catchesUpWith(line));
    ledger.willMarkRead(reader, line);
    ledger.markedRead(reader, line, backend.markRead(line.conversation(), reader, line.id()));
    if (number % LIST_EVERY == 2) {
      lateness.freshLists.add(ledger.checkList(reader, /* mayLag= */ true, backend::listFromInbox));
    }
    if (number % SEARCH_EVERY == 3) {
      search(random);
    }
  }

  void settle() throws InterruptedException {
    backend.settle();
    tails.await(lateness.toDeviceMicros);
  }

  /** Since the last call of this. */
  Lateness takeLateness() {
    Lateness taken = lateness;
    lateness = new Lateness();
    return taken;
  }

  /** An acknowledgement alone does not show that anything was delivered or indexed. */
  void audit(Callers callers) throws InterruptedException {
    tails.close();
    ledger.checkDense();
    callers.forEach(connectedDevices, user -> devices[user].checkComplete());
    callers.forEach(AUDITED_USERS, user -> ledger.checkList(user, backend::listFromInbox));
    callers.forEach(
        AUDITED_USERS,
        user -> Optional.ofNullable(lastSent[user]).flatMap(Question::about).ifPresent(this::ask));
  }

  long messages() {
    return ledger.messages();
  }
}
