package io.tideline.spring;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.Entry;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.springframework.ai.chat.memory.ChatMemory;
import org.springframework.ai.chat.messages.Message;
import org.springframework.ai.chat.messages.MessageType;
import org.springframework.util.Assert;

/**
 * A chat memory that keeps every message, and returns a window of the newest. It only appends, so
 * writers of one conversation never overwrite each other. Thread-safe.
 *
 * <p>A conversation has three timelines: {@code (id, "messages")} with an entry for each message,
 * {@code (id, "system")} whose last entry has the system messages, and {@code (id, "pieces")} for
 * what is too large for an entry. Metadata is stored as JSON. Bytes and Spring AI's own records
 * keep their types.
 *
 * <p>Spring AI 2.1 deprecates its interface. {@link TidelineSessionRepository} has the successor.
 */
@SuppressWarnings("removal")
public final class TidelineChatMemory implements ChatMemory {

  private static final String MESSAGES = "messages";
  private static final String SYSTEM = "system";
  private static final String PIECES = "pieces";

  /** What one call of the client appends. */
  private static final int BATCH_MESSAGES_MAX = 1_000;

  /** Half of a batch; the rest is for identifiers and message keys. */
  private static final int BATCH_BYTES_MAX = 2 << 20;

  /** A turn that exceeds a small window takes few reads all the same. */
  private static final int PAGE_ENTRIES_MIN = 20;

  private final TidelineClient client;
  private final LastingStore store;
  private final int maxMessages;

  /**
   * Makes no call.
   *
   * @param store created at the first use if it does not exist; it must have no TTL and no cap
   * @param maxMessages the size of the window, with the system messages; only the last turn may
   *     exceed it
   */
  public TidelineChatMemory(TidelineClient client, String store, int maxMessages) {
    Assert.isTrue(
        maxMessages > 0, () -> "maxMessages is " + maxMessages + ", but must be at least 1");
    this.client = client;
    this.store = new LastingStore(client, store, spec -> spec);
    this.maxMessages = maxMessages;
  }

  /**
   * Appends up to 1,000 messages, so that a tool call and its result appear together. System
   * messages replace those of earlier calls.
   */
  @Override
  public void add(String conversationId, List<Message> messages) {
    Assert.noNullElements(messages, "messages has a null element");
    Assert.isTrue(
        messages.size() <= BATCH_MESSAGES_MAX,
        () -> "messages has " + messages.size() + " elements, the limit is " + BATCH_MESSAGES_MAX);
    requireId(conversationId);
    if (messages.isEmpty()) {
      return;
    }
    int inlineBytesMax = Math.min(Pieces.PIECE_BYTES_MAX, BATCH_BYTES_MAX / messages.size());
    List<AppendItem> items = new ArrayList<>();
    List<Message> system = new ArrayList<>();
    for (Message message : messages) {
      if (message.getMessageType() == MessageType.SYSTEM) {
        system.add(message);
      } else {
        items.add(item(conversationId, MESSAGES, List.of(message), inlineBytesMax));
      }
    }
    if (!system.isEmpty()) {
      items.add(item(conversationId, SYSTEM, system, inlineBytesMax));
    }
    client.appendAll(items).forEach(AppendOutcome::orThrow);
  }

  private AppendItem item(String id, String part, List<Message> messages, int inlineBytesMax) {
    return AppendItem.of(
        timeline(id, part), pieces(id).write(ChatJson.write(messages), inlineBytesMax));
  }

  /**
   * The system messages, then the newest turns that fit. A turn begins with a user's message. The
   * last one is whole even if it exceeds the window. No window begins with a tool's result.
   */
  @Override
  public List<Message> get(String conversationId) {
    requireId(conversationId);
    List<Message> window = new ArrayList<>();
    for (Entry entry : client.scan(newestFirst(conversationId, SYSTEM).limit(1).build())) {
      window.addAll(read(conversationId, entry));
    }
    window.addAll(newestTurns(conversationId, Math.max(0, maxMessages - window.size())));
    return window;
  }

  /** Oldest first. */
  private List<Message> newestTurns(String id, int room) {
    Deque<Message> messages = new ArrayDeque<>();
    int inWholeTurns = 0;
    int pageSize = Math.min(Math.max(room, PAGE_ENTRIES_MIN), BATCH_MESSAGES_MAX - 1) + 1;
    for (Entry entry : client.scan(newestFirst(id, MESSAGES).pageSize(pageSize).build())) {
      if (messages.size() >= room && inWholeTurns > 0) {
        return messages.stream().skip(messages.size() - inWholeTurns).toList();
      }
      for (Message message : read(id, entry).reversed()) {
        messages.addFirst(message);
        if (message.getMessageType() == MessageType.USER) {
          inWholeTurns = messages.size();
        }
      }
    }
    // Without a user's message there is no turn to keep whole.
    return messages.stream()
        .skip(inWholeTurns == 0 ? Math.max(0, messages.size() - room) : 0)
        .dropWhile(message -> message.getMessageType() == MessageType.TOOL)
        .toList();
  }

  private ScanSpec.Builder newestFirst(String id, String part) {
    return ScanSpec.builder(timeline(id, part)).backward().messagesOnly();
  }

  private List<Message> read(String id, Entry entry) {
    return entry.recalled() ? List.of() : ChatJson.read(pieces(id).read(entry.message()));
  }

  @Override
  public void clear(String conversationId) {
    requireId(conversationId);
    store.delete(conversationId, MESSAGES, SYSTEM, PIECES);
  }

  private TimelineKey timeline(String id, String part) {
    return store.timeline(id, part);
  }

  private Pieces pieces(String id) {
    return new Pieces(client, timeline(id, PIECES));
  }

  private static void requireId(String conversationId) {
    Assert.hasText(conversationId, "conversationId must not be null or blank");
  }
}
