package io.tideline.tools.demo;

import io.tideline.client.Coverage;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Page;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Compares timelines with what must be in them, entry by entry, and keeps count of what is wrong.
 */
final class TimelineCheck {
  private static final int PAGE_ENTRIES = 1_000;
  private static final int PROBLEMS_SHOWN = 10;

  /** The fields by which an inbox entry names its original. */
  private static final String CONVERSATION = "conversation";

  private static final String SEQUENCE_ID = "conversation_sequence_id";

  private final TidelineClient client;
  private final List<String> problems = new ArrayList<>();
  private long problemCount;
  private long timelines;
  private long entries;

  TimelineCheck(TidelineClient client) {
    this.client = client;
  }

  /**
   * Checks one timeline: ids 1 to n without a hole, contents equal and in order, nothing more.
   *
   * @param expected the n contents, in order
   */
  void check(TimelineKey timeline, List<Message> expected) {
    timelines++;
    long next = 1;
    Coverage coverage;
    do {
      Page page =
          client.scanPage(ScanSpec.builder(timeline).from(next).pageSize(PAGE_ENTRIES).build());
      coverage = page.coverage();
      if (page.entries().isEmpty() && coverage.hasMore()) {
        problem(timeline, "an empty page though there is more from id " + next);
        return;
      }
      for (Entry entry : page.entries()) {
        if (entry.sequenceId() != next) {
          problem(timeline, "id " + entry.sequenceId() + " where " + next + " is due");
          return;
        }
        compareEntry(timeline, entry, expected);
        next++;
        entries++;
      }
    } while (coverage.hasMore());
    if (next != expected.size() + 1L || coverage.lastSequenceId() != expected.size()) {
      problem(
          timeline,
          (next - 1)
              + " entries and last id "
              + coverage.lastSequenceId()
              + ", expected "
              + expected.size());
      tellDuplicates(timeline, expected);
    }
  }

  private void compareEntry(TimelineKey timeline, Entry entry, List<Message> expected) {
    int index = Math.toIntExact(entry.sequenceId() - 1);
    if (index < expected.size() && !entry.message().equals(expected.get(index))) {
      problem(
          timeline,
          "entry "
              + entry.sequenceId()
              + " is "
              + entry.message()
              + ", expected "
              + expected.get(index));
    }
  }

  /** Says whether a wrong count comes from second copies: the most telling of all faults. */
  private void tellDuplicates(TimelineKey timeline, List<Message> expected) {
    Map<Message, Integer> surplus = new HashMap<>();
    for (Entry entry : client.scan(ScanSpec.of(timeline))) {
      surplus.merge(entry.message(), 1, Integer::sum);
    }
    expected.forEach(message -> surplus.merge(message, -1, Integer::sum));
    long copies = surplus.values().stream().filter(count -> count > 0).count();
    long missing = surplus.values().stream().filter(count -> count < 0).count();
    problem(timeline, copies + " messages too often, " + missing + " missing");
  }

  /** Checks that an inbox has each message of its user's small conversations, once and in order. */
  void checkInbox(TimelineKey inbox, String user, Messenger messenger, Expectations expected) {
    timelines++;
    Set<String> own = expected.conversationsOf(user);
    Map<String, List<Message>> found = new HashMap<>();
    for (Entry entry : client.scan(ScanSpec.builder(inbox).pageSize(PAGE_ENTRIES).build())) {
      String name = entry.message().getString(CONVERSATION).orElse("");
      if (!own.contains(name) || !expected.isLarge(name)) {
        entries++;
        found
            .computeIfAbsent(name, _ -> new ArrayList<>())
            .add(original(entry.message(), messenger.conversation(name)));
      }
    }
    compare(
        inbox.toString(),
        found,
        own.stream().filter(name -> !expected.isLarge(name)).toList(),
        expected);
  }

  /** What an inbox entry stands for. Of a long message it has only the id. */
  private Message original(Message row, TimelineKey conversation) {
    Map<String, Value> fields = new HashMap<>(row.fields());
    fields.remove(CONVERSATION);
    fields.remove(SEQUENCE_ID);
    return fields.isEmpty()
        ? client
            .get(conversation, row.getLong(SEQUENCE_ID).orElse(0))
            .map(Entry::message)
            .orElse(row)
        : Message.of(fields);
  }

  /** Checks that what was read by conversation is all of these conversations, and no more. */
  void compare(
      String what,
      Map<String, List<Message>> found,
      Collection<String> conversations,
      Expectations expected) {
    if (!Set.copyOf(conversations).containsAll(found.keySet())) {
      problem(what, "has messages of foreign conversations");
    }
    for (String name : conversations) {
      compare(what + " in " + name, found.getOrDefault(name, List.of()), expected.contents(name));
    }
  }

  private void compare(String what, List<Message> found, List<Message> expected) {
    int count = expected.size();
    if (found.size() != count) {
      problem(what, found.size() + " entries, expected " + count);
      return;
    }
    for (int i = 0; i < count; i++) {
      if (!found.get(i).equals(expected.get(i))) {
        problem(what, "entry " + (i + 1) + " differs");
        return;
      }
    }
  }

  void problem(Object what, String found) {
    problemCount++;
    if (problems.size() < PROBLEMS_SHOWN) {
      problems.add(what + ": " + found);
    }
  }

  /** The first problems, in words. */
  List<String> problems() {
    return List.copyOf(problems);
  }

  long problemCount() {
    return problemCount;
  }

  long timelines() {
    return timelines;
  }

  long entries() {
    return entries;
  }
}
