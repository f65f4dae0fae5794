package io.tideline.tools.transfer;

import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.cli.Humans;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which messages of a log are still to be written, by comparing them with the timelines.
 *
 * <p>A message that its conversation lacks is appended. One that is there, or was removed from
 * there, needs nothing. Each conversation is read once, before the first write to it.
 *
 * <p>Memory: 8 to 64 bytes for each entry that is read, and 16 for each line before the checkpoint,
 * until their conversation has had its last message. Not thread-safe.
 */
final class ImportPlan {
  /** Each question about a message key is a call of its own. */
  private static final int KEYS_AT_ONCE = 256;

  private final TimelineSource source;
  private final ChatTarget target;
  private final boolean restore;
  private final EntryTimes times;
  private final Map<String, Conversation> conversations = new HashMap<>();

  private long conversationCount;
  private long expired;
  private long presentMessages;
  private long changed;
  private final Tally removed = new Tally();
  private final Tally outOfOrder = new Tally();

  /**
   * A message of the log.
   *
   * @param position where it stands
   * @param message the message
   * @param sentKey the message key with which an earlier run may have sent it, if not its own
   */
  record Line(ChatWriter.Position position, ChatMessage message, Optional<String> sentKey) {}

  /**
   * What needed no write, and what people should know.
   *
   * @param conversations conversations in the log
   * @param presentMessages messages that were in their conversations
   * @param changed those of the present messages whose entries have another text or sender
   * @param removed messages that were left out, because they had been removed from the store
   * @param outOfOrder new messages that are older than the one before them in their timeline
   * @param expired new messages that were left out, because the TTL of the conversations drops them
   */
  record Findings(
      long conversations,
      long presentMessages,
      long changed,
      Tally removed,
      Tally outOfOrder,
      long expired) {

    /** What nobody may miss. */
    List<String> warnings() {
      List<String> warnings = new ArrayList<>();
      if (outOfOrder.count() > 0) {
        warnings.add(
            "warning: times fall. Messages stored after a newer message, edit or reaction of their conversation: "
                + outOfOrder
                + ". Their entries bear the newer time, and the field ts_ms their own. Import the oldest export first; a pipe is not sorted.");
      }
      if (removed.count() > 0) {
        warnings.add(
            "warning: messages left out, because entries in their place were deleted, recalled,"
                + " edited or trimmed: "
                + removed
                + ". If such an entry was another message, --restore appends them.");
      }
      if (changed > 0) {
        warnings.add(
            "warning: messages that the store has with another text or sender: "
                + Humans.count(changed)
                + ". Their entries stay as they are. --restore appends the input's versions.");
      }
      return warnings;
    }
  }

  private enum Verdict {
    NEW,
    PRESENT,
    REMOVED,
    EXPIRED
  }

  private static final class Conversation {
    final ConversationKeys keys = new ConversationKeys();
    final ConversationKeys keysWithoutIds = new ConversationKeys();
    Optional<StoredConversation> stored = Optional.empty();

    /** Fingerprint and time of each message before the checkpoint, until the timeline is read. */
    LongStream.@Nullable Builder passedOver;

    /** Those of them that have the last time, and so compete with the next lines for entries. */
    final List<Line> lastPassedOver = new ArrayList<>();

    boolean wasImportedWhole;
    boolean described;
    long newestMillis;
  }

  private record Judged(Line line, Verdict verdict, String key) {}

  /**
   * @param restore whether messages that were removed from their conversation are written again
   */
  ImportPlan(TimelineSource source, ChatTarget target, boolean restore, EntryTimes times) {
    this.times = times;
    this.source = source;
    this.target = target;
    this.restore = restore;
  }

  /**
   * Notes a message that the checkpoint knows to be written. These come before all others.
   *
   * @param isOfWholeImport whether a run that reached the end of the log has read it
   */
  void passOver(Line line, boolean isOfWholeImport) {
    ChatMessage message = line.message;
    Conversation conversation = conversation(message);
    conversation.wasImportedWhole |= isOfWholeImport;
    MessageIdentity identity = MessageIdentity.of(message);
    var _ = conversation.keys.next(identity, message.timeMillis());
    var _ = nextKeyWithoutId(message, identity);
    conversation.described |= !times.hasExpired(message.timeMillis());
    if (conversation.passedOver == null) {
      conversation.passedOver = LongStream.builder();
    }
    conversation.passedOver.add(identity.fingerprint()).add(message.timeMillis());
    List<Line> last = conversation.lastPassedOver;
    if (!last.isEmpty() && last.getLast().message.timeMillis() != message.timeMillis()) {
      last.clear();
    }
    last.add(line);
  }

  /** Frees the memory of a conversation that has no further messages. */
  void forget(String conversation) {
    conversations.remove(conversation);
  }

  /** The writes for the next lines, one submission each. Many lines share the round trips. */
  List<ChatWriter.Submission> plan(List<Line> lines) {
    readConversations(lines);
    List<ChatWriter.Submission> submissions = new ArrayList<>();
    withEarlierKeys(lines).forEach(line -> submissions.add(submission(judge(line))));
    return submissions;
  }

  /**
   * An account that may not read relies on message keys, and those of release 0.4 lack the source
   * id. A message keeps such a key if its conversation remembers it.
   */
  private List<Line> withEarlierKeys(List<Line> lines) {
    if (!source.isDenied(target.conversations())) {
      return lines;
    }
    List<Map.Entry<Line, String>> keyed = new ArrayList<>();
    for (Line line : lines) {
      keyed.add(Map.entry(line, nextKeyWithoutId(line.message, MessageIdentity.of(line.message))));
    }
    return keyed.stream()
        .gather(
            Gatherers.mapConcurrent(
                KEYS_AT_ONCE, one -> withKeyIfSent(one.getKey(), one.getValue())))
        .toList();
  }

  private String nextKeyWithoutId(ChatMessage message, MessageIdentity identity) {
    return conversation(message)
        .keysWithoutIds
        .next(identity.withoutSourceId(message), message.timeMillis());
  }

  private Line withKeyIfSent(Line line, String key) {
    boolean wasSent =
        line.sentKey.isEmpty()
            && MessageIdentity.sourceIdHash(line.message) != 0
            && source.hasKey(target.conversation(line.message.conversation()), key);
    return wasSent ? new Line(line.position, line.message, Optional.of(key)) : line;
  }

  Findings findings() {
    return new Findings(conversationCount, presentMessages, changed, removed, outOfOrder, expired);
  }

  private Conversation conversation(ChatMessage message) {
    return conversations.computeIfAbsent(
        message.conversation(),
        first -> {
          conversationCount++;
          return new Conversation();
        });
  }

  private void readConversations(List<Line> lines) {
    Map<TimelineKey, Conversation> unread = new HashMap<>();
    for (Line line : lines) {
      Conversation conversation = conversation(line.message);
      if (conversation.stored.isEmpty()) {
        unread.put(target.conversation(line.message.conversation()), conversation);
      }
    }
    Map<TimelineKey, StoredConversation> found =
        source.read(
            List.copyOf(unread.keySet()),
            (head, entries) ->
                new StoredConversation(
                    head, entries, times, () -> source.restoreEpoch(head.timeline())));
    StoredConversation absent = new StoredConversation();
    unread.forEach(
        (timeline, conversation) -> {
          StoredConversation stored = found.getOrDefault(timeline, absent);
          conversation.stored = Optional.of(stored);
          // A message from the epoch is stored a millisecond later.
          boolean raisesTimes = times.areOwn() && stored.lastAppendMillis() > 1;
          conversation.newestMillis =
              Math.max(stored.newestMillis(), raisesTimes ? stored.lastAppendMillis() : -1);
          pairPassedOver(conversation, stored);
        });
  }

  /** The messages before the checkpoint take their entries and gaps, as in one run. */
  private void pairPassedOver(Conversation conversation, StoredConversation stored) {
    if (conversation.passedOver == null) {
      return;
    }
    long[] numbers = conversation.passedOver.build().toArray();
    conversation.passedOver = null;
    List<Line> last = conversation.lastPassedOver;
    int earlier = numbers.length / 2 - last.size();
    for (int i = 0; i < numbers.length / 2; i++) {
      Line line = i < earlier ? null : last.get(i - earlier);
      var _ = pair(conversation, numbers[2 * i], numbers[2 * i + 1], line);
    }
    last.clear();
    if (conversation.wasImportedWhole) {
      // What a log gains after its import was never in the store.
      stored.forgetGaps();
    }
  }

  private Verdict pair(
      Conversation conversation, long fingerprint, long timeMillis, @Nullable Line line) {
    StoredConversation stored = conversation.stored.orElseThrow();
    if (stored.takeEntry(fingerprint, timeMillis)) {
      return Verdict.PRESENT;
    }
    Optional<StoredConversation.Loan> loan =
        line == null ? Optional.empty() : stored.borrowEntry(line, fingerprint, !restore);
    if (loan.isPresent()) {
      changed += loan.get().isChanged() ? 1 : 0;
      return Verdict.PRESENT;
    }
    // It may never have been written, so it must not take the gap of a message that was.
    if (times.hasExpired(timeMillis)) {
      return Verdict.EXPIRED;
    }
    if (stored.takeGap(timeMillis)) {
      return Verdict.REMOVED;
    }
    return Verdict.NEW;
  }

  private Judged judge(Line line) {
    Conversation conversation = conversation(line.message);
    StoredConversation stored = conversation.stored.orElseThrow();
    MessageIdentity identity = MessageIdentity.of(line.message);
    long fingerprint = identity.fingerprint();
    long timeMillis = line.message.timeMillis();
    String key = line.sentKey.orElse(conversation.keys.next(identity, timeMillis));
    Verdict verdict = pair(conversation, fingerprint, timeMillis, line);
    StoredConversation.Loan displaced = stored.displace(fingerprint).orElse(null);
    if (displaced != null) {
      // The two lines change places: the earlier one has been counted as present.
      changed -= displaced.isChanged() ? 1 : 0;
      Line earlier = displaced.line();
      return judge(new Line(line.position, earlier.message, Optional.empty()));
    }
    return new Judged(line, verdict, key);
  }

  private ChatWriter.Submission submission(Judged judged) {
    Line line = judged.line;
    Conversation conversation = conversation(line.message);
    Optional<String> conversationKey = conversationKey(judged, conversation.stored.orElseThrow());
    if (conversationKey.isPresent()) {
      if (line.message.timeMillis() < conversation.newestMillis) {
        outOfOrder.add(line.position.place());
      }
      conversation.newestMillis = line.message.timeMillis();
    } else if (judged.verdict == Verdict.PRESENT) {
      presentMessages++;
    } else if (judged.verdict == Verdict.EXPIRED) {
      expired++;
    } else {
      removed.add(line.position.place());
    }
    boolean describe = !conversation.described && judged.verdict != Verdict.EXPIRED;
    conversation.described |= describe;
    return new ChatWriter.Submission(line.position, line.message, conversationKey, describe);
  }

  /**
   * The node remembers the keys of removed entries, so a message that is to return needs another.
   */
  private Optional<String> conversationKey(Judged judged, StoredConversation stored) {
    if (judged.verdict != Verdict.NEW && !(judged.verdict == Verdict.REMOVED && restore)) {
      return Optional.empty();
    }
    if (restore && stored.removedCount() > 0) {
      return Optional.of(judged.key + ".r" + stored.removedCount());
    }
    return Optional.of(stored.epoch() == 0 ? judged.key : judged.key + ".e" + stored.epoch());
  }
}
