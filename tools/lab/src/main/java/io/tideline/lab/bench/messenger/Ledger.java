package io.tideline.lab.bench.messenger;

import java.time.Instant;
import java.util.Arrays;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** What one system has acknowledged, against which its answers are checked. Thread-safe. */
final class Ledger {
  private final Population people;
  private final List<Transcript> transcripts;

  /** By user and slot. */
  private final List<AtomicLongArray> readMarks;

  /** The same with the marks that are under way. */
  private final List<AtomicLongArray> askedMarks;

  Ledger(Population people) {
    this.people = people;
    this.transcripts = Stream.generate(Transcript::new).limit(people.conversations()).toList();
    this.readMarks = noMarks(people);
    this.askedMarks = noMarks(people);
  }

  private static List<AtomicLongArray> noMarks(Population people) {
    return IntStream.range(0, people.users())
        .mapToObj(user -> new AtomicLongArray(people.conversationsOf(user).length))
        .toList();
  }

  void acknowledge(Line line) {
    transcripts.get(line.conversation()).acknowledge(line);
  }

  /** Checks a message that a user was given, and returns its {@link Population#slot}. */
  int witness(int user, Line line) {
    int slot = people.slot(user, line.conversation());
    transcripts.get(line.conversation()).witness(line);
    return slot;
  }

  void willMarkRead(int user, Line line) {
    askedMarks
        .get(user)
        .accumulateAndGet(people.slot(user, line.conversation()), line.id(), Math::max);
  }

  void markedRead(int user, Line line, long answer) {
    int slot = people.slot(user, line.conversation());
    if (answer < line.id() || answer > askedMarks.get(user).get(slot)) {
      throw new WrongAnswerException("user %d has read %s, but is at %d", user, line, answer);
    }
    readMarks.get(user).accumulateAndGet(slot, answer, Math::max);
  }

  /** Of each of the user's conversations. */
  long[] lastIds(int user) {
    int[] conversations = people.conversationsOf(user);
    long[] ids = new long[conversations.length];
    Arrays.setAll(ids, slot -> transcripts.get(conversations[slot]).lastId());
    return ids;
  }

  /** Asks for a list, which must show all that was acknowledged before. */
  void checkList(int user, IntFunction<List<Backend.Listed>> call) {
    var _ = checkList(user, /* mayLag= */ false, call);
  }

  /** Returns whether the list shows all that was acknowledged before. */
  boolean checkList(int user, boolean mayLag, IntFunction<List<Backend.Listed>> call) {
    boolean isFresh = true;
    long[] lastIds = lastIds(user);
    long[] marks = new long[lastIds.length];
    Arrays.setAll(marks, readMarks.get(user)::get);
    List<Backend.Listed> rows = call.apply(user);
    BitSet slots = new BitSet();
    Instant previous = Instant.MAX;
    for (Backend.Listed row : rows) {
      int slot = people.slot(user, row.last().conversation());
      isFresh &= row.last().id() >= lastIds[slot] && row.readThrough() >= marks[slot];
      if ((!isFresh && !mayLag)
          || row.readThrough() > askedMarks.get(user).get(slot)
          || row.time().isAfter(previous)) {
        throw new WrongAnswerException(
            "%s of user %d is stale, read too far or out of order", row, user);
      }
      transcripts.get(row.last().conversation()).checkUnread(user, row);
      slots.set(slot);
      previous = row.time();
    }
    if (rows.size() != lastIds.length || slots.cardinality() != lastIds.length) {
      throw new WrongAnswerException(
          "user %d has %d conversations, not %s", user, lastIds.length, rows);
    }
    return isFresh;
  }

  /** Asks for a page of history, which must begin with the newest message and have no gap. */
  void checkHistory(int user, int conversation, Supplier<List<Line>> call) {
    long lastId = transcripts.get(conversation).lastId();
    List<Line> page = call.get();
    long newest = page.isEmpty() ? 0 : page.getFirst().id();
    boolean isWhole = newest >= lastId && page.size() == Math.min(Backend.PAGE, newest);
    for (int i = 0; i < page.size(); i++) {
      Line line = page.get(i);
      var _ = witness(user, line);
      isWhole &= line.conversation() == conversation && line.id() == newest - i;
    }
    if (!isWhole) {
      throw new WrongAnswerException(
          "%s is not the newest page of conversation %d, which has %d", page, conversation, lastId);
    }
  }

  /** No send may be under way. */
  void checkDense() {
    transcripts.forEach(Transcript::checkDense);
  }

  Population people() {
    return people;
  }

  long messages() {
    return transcripts.stream().mapToLong(Transcript::lastId).sum();
  }
}
