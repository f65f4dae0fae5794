package io.tideline.tools.transfer;

import static java.util.Objects.requireNonNull;

import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.cli.Humans;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Gatherers;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;

/**
 * Decides which writes the messages of a log still need, by comparing them with the timelines.
 *
 * <p>The simple case: a message that its conversation lacks is appended there and to the inboxes.
 * One that is there needs nothing. Each conversation is read once, before the first write to it.
 *
 * <p>But an interrupted import leaves some messages in their conversation and not in all inboxes,
 * or the other way round. So inboxes are compared too, for two kinds of message: those that reached
 * their conversation since the <em>horizon</em>, and the first new ones. For older messages the
 * inboxes are left alone, since their copies may have expired.
 *
 * <p>An entry that bears its message's own time does not tell when it was written. But no copy is
 * older than its message. So such a message is compared with each inbox that has nothing newer, and
 * with all inboxes after an interruption or in an unsorted log. It gets a copy only where no
 * removed entry can have been one.
 *
 * <p>A message is taken to have a copy in each inbox that is not compared. A later equal message
 * must not count those as its own, so {@link SettledMessages} remembers them.
 *
 * <p>Memory: 8 to 64 bytes for each entry that is read, and 16 for each line that needs no write,
 * until their conversation has had its last message. Not thread-safe.
 */
final class ImportPlan {
  /** Each question about a message key is a call of its own. */
  private static final int KEYS_AT_ONCE = 256;

  private final TimelineSource source;
  private final ChatTarget target;
  private final boolean restore;
  private final boolean wasInterrupted;
  private final Instant horizon;
  private final EntryTimes times;
  private final boolean isSorted;
  private final Map<String, Conversation> conversations = new HashMap<>();
  private final Map<TimelineKey, StoredInbox> inboxes = new HashMap<>();

  /** By user, the time of the last entry of their inbox. */
  private final Map<String, Long> inboxEndMillis = new HashMap<>();

  private long conversationCount;
  private long newCount;
  private long expired;
  private long withoutCopies;
  private long presentMessages;
  private long presentCopies;
  private long changed;
  private final Tally removed = new Tally();
  private final Tally outOfOrder = new Tally();

  /**
   * A message of the log.
   *
   * @param position where it stands
   * @param message the message
   * @param recipients whose inboxes it belongs in
   * @param sentKey the message key with which an earlier run may have sent it, if not its own
   */
  record Line(
      ChatWriter.Position position,
      ChatMessage message,
      List<String> recipients,
      Optional<String> sentKey) {}

  /**
   * What needed no write, and what people should know.
   *
   * @param conversations conversations in the log
   * @param presentMessages messages that were in their conversations
   * @param presentCopies copies that were in their inboxes
   * @param changed those of the present messages whose entries have another text or sender
   * @param removed messages that were left out, because they had been removed from the store
   * @param outOfOrder new messages that are older than the one before them in their timeline
   * @param expired new messages that were left out, because the TTL of the conversations drops them
   * @param withoutCopies new messages that only the TTL of the inboxes drops
   */
  record Findings(
      long conversations,
      long presentMessages,
      long presentCopies,
      long changed,
      Tally removed,
      Tally outOfOrder,
      long expired,
      long withoutCopies) {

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
    /** Present in another version, which its copies have too. */
    ALIKE,
    REMOVED,
    EXPIRED
  }

  private static final class Conversation {
    final ConversationKeys keys = new ConversationKeys();
    final ConversationKeys keysWithoutIds = new ConversationKeys();
    Optional<StoredConversation> stored = Optional.empty();
    final SettledMessages settled = new SettledMessages();

    /** Fingerprint and time of each message before the checkpoint, until the timeline is read. */
    LongStream.@Nullable Builder passedOver;

    /** Those of them that have the last time, and so compete with the next lines for entries. */
    final List<Line> lastPassedOver = new ArrayList<>();

    long lastMillis;

    /** The time of the last settled message that has no entry. */
    long withoutEntryMillis = -1;

    boolean wasImportedWhole;
    boolean described;
    long newestMillis;
  }

  /**
   * @param compared the recipients whose inboxes are compared
   * @param reserved for each recipient, the copies that belong to equal messages before this one
   */
  private record Judged(
      Line line,
      Verdict verdict,
      long fingerprint,
      String key,
      List<String> recipients,
      List<String> compared,
      Map<String, Integer> reserved) {}

  /**
   * @param restore whether messages that were removed from their conversation are written again
   * @param wasInterrupted whether the last run left writes unfinished
   * @param horizon imports before it count as complete
   * @param isSorted whether times are known never to fall from one line to the next
   */
  ImportPlan(
      TimelineSource source,
      ChatTarget target,
      boolean restore,
      boolean wasInterrupted,
      Instant horizon,
      EntryTimes times,
      boolean isSorted) {
    this.times = times;
    this.isSorted = isSorted;
    this.source = source;
    this.target = target;
    this.restore = restore;
    this.wasInterrupted = wasInterrupted;
    this.horizon = horizon;
  }

  /**
   * Notes a message that the checkpoint knows to be written. These come before all others.
   *
   * @param isOfWholeImport whether a run that reached the end of the log has read it
   */
  void passOver(Line line, boolean isOfWholeImport) {
    ChatMessage message = line.message;
    List<String> recipients = line.recipients;
    Conversation conversation = conversation(message);
    conversation.wasImportedWhole |= isOfWholeImport;
    MessageIdentity identity = MessageIdentity.of(message);
    var _ = conversation.keys.next(identity, message.timeMillis());
    var _ = nextKeyWithoutId(message, identity);
    conversation.described |= !times.hasExpired(message.timeMillis());
    advance(conversation, message.timeMillis());
    if (!recipients.isEmpty()) {
      conversation.settled.add(identity.fingerprint(), recipients);
    }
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

  /** Equal messages have one time, so in a sorted log none comes again after its time. */
  private void advance(Conversation conversation, long timeMillis) {
    if (isSorted && timeMillis != conversation.lastMillis) {
      conversation.settled.clear();
      conversation.lastMillis = timeMillis;
    }
  }

  /** Frees the memory of a conversation that has no further messages. */
  void forget(String conversation) {
    conversations.remove(conversation);
  }

  /** The writes for the next lines, one submission each. Many lines share the round trips. */
  List<ChatWriter.Submission> plan(List<Line> lines) {
    readConversations(lines);
    readInboxEnds(lines);
    List<Judged> judged = new ArrayList<>();
    withEarlierKeys(lines).forEach(line -> judged.add(judge(line)));
    readInboxes(judged);
    List<ChatWriter.Submission> submissions = new ArrayList<>();
    judged.forEach(line -> submissions.add(submission(line)));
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
    return wasSent
        ? new Line(line.position, line.message, line.recipients, Optional.of(key))
        : line;
  }

  Findings findings() {
    return new Findings(
        conversationCount,
        presentMessages,
        presentCopies,
        changed,
        removed,
        outOfOrder,
        expired,
        withoutCopies);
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
                    head, entries, horizon, times, () -> source.restoreEpoch(head.timeline())));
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
      return Verdict.ALIKE;
    }
    // It may never have been written, so it must not take the gap of a message that was.
    if (times.hasExpired(timeMillis)) {
      return Verdict.EXPIRED;
    }
    if (stored.takeGap(timeMillis)) {
      conversation.withoutEntryMillis = timeMillis;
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
      return judge(new Line(line.position, earlier.message, earlier.recipients, Optional.empty()));
    }
    List<String> recipients = times.copyHasExpired(timeMillis) ? List.of() : line.recipients;
    List<String> compared =
        switch (verdict) {
          case PRESENT -> mayLack(recipients, stored, fingerprint, timeMillis);
          case ALIKE, REMOVED, EXPIRED -> List.of();
          // Copies outlive a deleted timeline. Otherwise only writes on their way left some.
          case NEW ->
              ++newCount <= ChatWriter.IN_FLIGHT_MAX || stored.epoch() > 0 ? recipients : List.of();
        };
    advance(conversation, timeMillis);
    boolean mayRepeat =
        stored.count(fingerprint) > (verdict == Verdict.PRESENT ? 1 : 0)
            || timeMillis == conversation.withoutEntryMillis;
    Map<String, Integer> reserved =
        !compared.isEmpty() && mayRepeat ? conversation.settled.copies(fingerprint) : Map.of();
    if (verdict != Verdict.NEW && compared.size() < recipients.size()) {
      List<String> settled = new ArrayList<>(recipients);
      settled.removeAll(compared);
      conversation.settled.add(fingerprint, settled);
    }
    return new Judged(line, verdict, fingerprint, key, recipients, compared, reserved);
  }

  /** The recipients of a message that is in its conversation, who may still lack its copy. */
  private List<String> mayLack(
      List<String> recipients, StoredConversation stored, long fingerprint, long timeMillis) {
    if (recipients.isEmpty() || stored.isRecent(fingerprint)) {
      return recipients;
    }
    if (!times.areOwn() || !stored.isDated(fingerprint)) {
      return List.of();
    }
    if (!trustsInboxEnds()) {
      return recipients;
    }
    // A message from the epoch is stored a millisecond later.
    long entryMillis = Math.max(1, timeMillis);
    return recipients.stream()
        .filter(user -> requireNonNull(inboxEndMillis.get(user)) <= entryMillis)
        .toList();
  }

  /** Whether an inbox with a newer entry is taken to have the copy of a message. */
  private boolean trustsInboxEnds() {
    return times.areOwn() && isSorted && !wasInterrupted;
  }

  private void readInboxEnds(List<Line> lines) {
    if (!trustsInboxEnds() || target.inboxes().isEmpty()) {
      return;
    }
    List<String> unread =
        lines.stream()
            .filter(line -> conversation(line.message).stored.orElseThrow().newestMillis() >= 0)
            .flatMap(line -> line.recipients.stream())
            .filter(user -> !inboxEndMillis.containsKey(user))
            .distinct()
            .toList();
    Map<TimelineKey, Long> ends =
        source.read(
            unread.stream().map(target::inbox).toList(),
            (head, entries) -> head.lastAppendTime().toEpochMilli());
    unread.forEach(user -> inboxEndMillis.put(user, ends.getOrDefault(target.inbox(user), 0L)));
  }

  private void readInboxes(List<Judged> lines) {
    List<TimelineKey> unread =
        lines.stream()
            .flatMap(judged -> judged.compared.stream())
            .distinct()
            .map(target::inbox)
            .filter(inbox -> !inboxes.containsKey(inbox))
            .toList();
    if (unread.isEmpty()) {
      return;
    }
    long neededFromMillis =
        times.areOwn() && isSorted
            ? Math.min(lines.getFirst().line.message.timeMillis(), horizon.toEpochMilli())
            : 0;
    Instant wholeFrom = times.areOwn() && wasInterrupted ? Instant.EPOCH : horizon;
    StoredInbox absent = new StoredInbox();
    unread.forEach(inbox -> inboxes.put(inbox, absent));
    inboxes.putAll(
        source.read(
            unread,
            (head, entries) -> new StoredInbox(head, entries, wholeFrom, neededFromMillis, times)));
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
    } else if (judged.verdict == Verdict.PRESENT || judged.verdict == Verdict.ALIKE) {
      presentMessages++;
    } else if (judged.verdict == Verdict.EXPIRED) {
      expired++;
    } else {
      removed.add(line.position.place());
    }
    if (judged.verdict == Verdict.NEW && judged.recipients.size() < line.recipients.size()) {
      withoutCopies++;
    }
    boolean describe = !conversation.described && judged.verdict != Verdict.EXPIRED;
    conversation.described |= describe;
    return new ChatWriter.Submission(
        line.position,
        line.message,
        conversationKey,
        judged.key,
        recipients(judged, conversation),
        describe);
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

  private List<String> recipients(Judged judged, Conversation conversation) {
    if (judged.compared.isEmpty()) {
      return judged.verdict == Verdict.NEW ? judged.recipients : List.of();
    }
    // Message keys keep the copy of a recent message out if it was removed.
    boolean isRecent = conversation.stored.orElseThrow().isRecent(judged.fingerprint);
    List<String> lacking = new ArrayList<>();
    for (String recipient : judged.compared) {
      StoredInbox inbox = requireNonNull(inboxes.get(target.inbox(recipient)));
      if (inbox.takeCopy(judged.fingerprint, judged.reserved.getOrDefault(recipient, 0))) {
        presentCopies++;
      } else if (judged.verdict == Verdict.NEW
          || ((wasInterrupted || !inbox.hasOtherEntries())
              && (isRecent || inbox.isWholeAt(judged.line.message.timeMillis())))) {
        lacking.add(recipient);
      }
    }
    return lacking;
  }
}
