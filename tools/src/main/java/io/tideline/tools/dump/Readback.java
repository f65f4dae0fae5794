package io.tideline.tools.dump;

import io.tideline.client.ConversationExpiry;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.HistoryPage;
import io.tideline.client.HistorySpec;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierField;
import io.tideline.client.IdentifierType;
import io.tideline.client.Messenger;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreDefinition;
import io.tideline.client.StoreOptions;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.ToolException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Consumer;

/**
 * Reads a conversation after its restore in place, and tells what users cannot see of the backup.
 *
 * <p>A limit that the backup had too would have removed its messages anyway. So that is a failure
 * only if it leaves none.
 */
public final class Readback {

  /** So many recipients are asked what they see, and further ones only while none sees any. */
  private static final int READERS_ASKED = 100;

  /** What removes the messages of a conversation. Each is {@link #UNLIMITED} if it is not set. */
  record Limits(long storeTtlMillis, long ttlMillis, long entries, long bytes) {
    private static final long UNLIMITED = Long.MAX_VALUE;

    static Limits of(StoreOptions store, Optional<ConversationExpiry> conversation) {
      return new Limits(
          millis(store.ttl()),
          millis(conversation.map(ConversationExpiry::ttl)),
          store.retentionMaxEntries().orElse(UNLIMITED),
          store.retentionMaxBytes().orElse(UNLIMITED));
    }

    private static long millis(Optional<Duration> ttl) {
      return ttl.filter(Duration::isPositive).map(Duration::toMillis).orElse(UNLIMITED);
    }
  }

  /**
   * The conversation as the backup has it.
   *
   * @param messages those that are not recalled
   */
  record Backup(long lastSequenceId, long messages, Limits limits) {

    byte[] encode() {
      return ByteBuffer.allocate(6 * Long.BYTES)
          .putLong(lastSequenceId)
          .putLong(messages)
          .putLong(limits.storeTtlMillis)
          .putLong(limits.ttlMillis)
          .putLong(limits.entries)
          .putLong(limits.bytes)
          .array();
    }

    static Backup decode(byte[] encoded) {
      ByteBuffer in = ByteBuffer.wrap(encoded);
      return new Backup(
          in.getLong(),
          in.getLong(),
          new Limits(in.getLong(), in.getLong(), in.getLong(), in.getLong()));
    }
  }

  private final TidelineClient client;
  private final TimelineKey conversation;
  private final Backup backup;
  private final Limits limits;

  private long entries;
  private long messages;

  // Of the backup's messages that the conversation has now.
  private long restored;
  private long aboveRetention;
  private long oldestId;
  private OptionalLong newestId = OptionalLong.empty();

  /**
   * @param limits those that hold now
   */
  Readback(TidelineClient client, TimelineKey conversation, Backup backup, Limits limits) {
    this.client = client;
    this.conversation = conversation;
    this.backup = backup;
    this.limits = limits;
    count();
  }

  /** Newest first, as retention counts. */
  private void count() {
    long retained = 0;
    long retainedBytes = 0;
    for (Entry entry : client.scan(ScanSpec.builder(conversation).backward().build())) {
      entries++;
      if (entry.kind() == EntryKind.MESSAGE) {
        retained++;
        retainedBytes += entry.message().encodedBytes();
      }
      if (!hasContent(entry)) {
        continue;
      }
      messages++;
      if (entry.sequenceId() <= backup.lastSequenceId) {
        restored++;
        aboveRetention += retained > limits.entries || retainedBytes > limits.bytes ? 1 : 0;
        oldestId = entry.sequenceId();
        newestId = OptionalLong.of(newestId.orElse(oldestId));
      }
    }
  }

  static boolean hasContent(Entry entry) {
    return entry.kind() == EntryKind.MESSAGE && !entry.recalled();
  }

  /** How many entries the conversation has. */
  public long entries() {
    return entries;
  }

  /** How many of those are messages that are not recalled. */
  public long messages() {
    return messages;
  }

  /**
   * Throws unless members can read what the restore should have brought back.
   *
   * @param notes told of what is missing for a good reason
   */
  public void requireReadable(Consumer<String> notes) {
    if (backup.messages == 0 && backup.lastSequenceId > 0) {
      throw failure(
          "the backup has no message of this conversation: all were removed, recalled or erased",
          "Choose a --time before the mistake. Messages of erased users never return.");
    }
    checkExpiry(notes);
    checkRetention(notes);
    if (newestId.isPresent() && hasNamesOfMessenger()) {
      checkReaders(newestId.getAsLong(), notes);
    }
  }

  private void checkExpiry(Consumer<String> notes) {
    if (restored >= backup.messages) {
      return;
    }
    String expired = ofBackup(backup.messages - restored) + " expired at once";
    boolean isByStore = limits.storeTtlMillis < limits.ttlMillis;
    long ttlMillis = Math.min(limits.storeTtlMillis, limits.ttlMillis);
    String cause =
        ttlMillis == Limits.UNLIMITED
            ? ", by their own TTL or timer"
            : ", because the %s TTL is %s"
                .formatted(
                    isByStore ? "store's" : "conversation's",
                    Humans.duration(Duration.ofMillis(ttlMillis)));
    boolean isShorter = ttlMillis < Math.min(backup.limits.storeTtlMillis, backup.limits.ttlMillis);
    if (restored > 0 && !isShorter) {
      notes.accept(expired + cause);
    } else if (ttlMillis == Limits.UNLIMITED) {
      throw failure(expired + cause, "Disappearing messages cannot be brought back.");
    } else {
      throw failure(
          expired + cause,
          isByStore
              ? "A higher TTL brings nothing back, so restore the whole messenger, with --ttl."
              : "Raise it with 'tideline messenger ttl', and repeat this command.");
    }
  }

  private void checkRetention(Consumer<String> notes) {
    if (aboveRetention == 0) {
      return;
    }
    String doomed =
        "the next message will remove %s again, because of the retention limit of store %s"
            .formatted(ofBackup(aboveRetention), conversation.store());
    boolean isLower = limits.entries < backup.limits.entries || limits.bytes < backup.limits.bytes;
    if (aboveRetention < restored && !isLower) {
      notes.accept(doomed);
    } else {
      throw failure(doomed, "Raise it with 'tideline store alter', and repeat this command.");
    }
  }

  private String ofBackup(long count) {
    return "%s of the backup's %s"
        .formatted(Humans.count(count), ItemCounts.counted(backup.messages, "message", "messages"));
  }

  /** A {@link Messenger} can name only users and conversations that are one string. */
  private boolean hasNamesOfMessenger() {
    StoreDefinition store = client.stores().definition(conversation.store());
    List<IdentifierField> schema = store.info().identifierSchema();
    return schema.size() == 1 && schema.getFirst().type() == IdentifierType.STRING;
  }

  private void checkReaders(long newest, Consumer<String> notes) {
    Messenger chat = client.messengerOn(conversation.store());
    Identifier identifier = conversation.identifier();
    String name = identifier.getString(0);
    List<String> without = new ArrayList<>();
    boolean isRead = false;
    try {
      int asked = 0;
      for (RosterMember recipient : chat.roster(name, RosterSpec.at(newest))) {
        if (seesAny(chat, recipient.user(), name)) {
          isRead = true;
        } else {
          without.add(recipient.user());
        }
        if (++asked >= READERS_ASKED && isRead) {
          break;
        }
      }
      for (RosterSpec others : List.of(RosterSpec.at(oldestId), RosterSpec.present())) {
        for (var each = chat.roster(name, others).iterator(); !isRead && each.hasNext(); ) {
          isRead = seesAny(chat, each.next().user(), name);
        }
      }
    } catch (TidelineException refused) {
      switch (refused.code()) {
        case PERMISSION_DENIED, IDENTIFIER_TYPE ->
            notes.accept("what the members see was not checked: " + refused.getMessage());
        default -> throw refused;
      }
      return;
    }
    if (!isRead) {
      throw failure(
          "no member sees a restored message: they have hidden, cleared or forgotten them, or joined later",
          "A restore in place leaves that as it is. Restore the whole messenger, or join users with history.");
    }
    if (!without.isEmpty()) {
      notes.accept(
          "%s%s hidden or cleared all restored messages, which a restore in place does not undo"
              .formatted(without.getFirst(), without.size() == 1 ? " has" : " and others have"));
    }
  }

  private boolean seesAny(Messenger chat, String user, String name) {
    HistoryPage page = chat.history(user, name, HistorySpec.before(newestId.orElseThrow() + 1));
    while (page.entries().stream().noneMatch(Readback::hasContent)) {
      if (!page.hasMore()) {
        return false;
      }
      page = chat.history(user, name, HistorySpec.before(page.nextBeforeSequenceId()));
    }
    return true;
  }

  private static ToolException failure(String cause, String remedy) {
    return new ToolException(ExitCode.FAILED, cause, remedy);
  }
}
