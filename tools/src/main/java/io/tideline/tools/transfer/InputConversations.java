package io.tideline.tools.transfer;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Message;
import io.tideline.tools.chat.ChatFormat;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.chat.RecordSorter;
import io.tideline.tools.cli.Json;
import io.tideline.tools.formats.ValueParts;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Groups the messages and the listed members of an input by conversation. They wait on disk, so
 * memory does not grow with the input. Not thread-safe.
 */
final class InputConversations implements Closeable {
  private static final byte MESSAGE = 0;
  private static final byte MEMBER = 1;
  private static final byte LIST = 2;
  private static final byte EVENT = 3;
  private static final byte FIELDS = 4;
  private static final byte SETS = 5;

  private final RecordSorter sorter;
  private final boolean isDated;
  private boolean listsAllMembers;
  private @Nullable LogRecord next;

  /**
   * @param hasList whether the export says who the members are, which may be nobody
   * @param listed the members that the export lists
   * @param needsFields whether {@link MessengerFields} apply to some of its messages
   * @param threads the source ids that its replies name
   * @param sets by {@link #identity}, the reactions in sets that its messages have
   */
  record Conversation(
      String name,
      boolean hasList,
      SortedSet<String> listed,
      Fingerprints messages,
      boolean needsFields,
      Set<String> threads,
      Map<Long, Map<String, List<String>>> sets,
      boolean isDated) {

    /** Whether an entry holds a message of the input, and not one that was sent live. */
    boolean has(Message entry) {
      String sender = entry.getString(ChatFormat.SENDER).orElse("");
      long millis = entry.getLong(ChatFormat.TIME_MILLIS).orElse(-1);
      String text = entry.getString(ChatFormat.TEXT).orElse("");
      return messages.count(trace(isDated, sender, millis, text)) > 0;
    }

    /** The sets that the input has for this entry's message. */
    Map<String, List<String>> setsOf(Message entry) {
      return sets.getOrDefault(identity(entry), Map.of());
    }
  }

  InputConversations(Path temporaryDirectory, boolean isDated) {
    this.sorter = new RecordSorter(temporaryDirectory, RecordSorter.MEMORY_BYTES);
    this.isDated = isDated;
  }

  void message(ChatMessage message) {
    Stream.of(message.text(), ValueParts.identifyingText(message))
        .distinct()
        .forEach(text -> addTrace(message, text));
    if (MessengerFields.appliesTo(message)) {
      add(
          message.conversation(),
          FIELDS,
          MessengerFields.sourceThread(ChatMapping.forConversation(message)).orElse(""));
    }
    if (MessengerFields.hasSets(message)) {
      Message entry = ChatMapping.forConversation(message, isDated);
      ObjectNode record = Json.object().put("", identity(entry));
      MessengerFields.sets(entry)
          .forEach((field, users) -> users.forEach(record.putArray(field)::add));
      add(message.conversation(), SETS, Json.write(record));
    }
  }

  private static long identity(Message entry) {
    long hash = entry.getLong(ChatFormat.TIME_MILLIS).orElse(-1);
    for (String field : List.of(ChatFormat.SENDER, ChatFormat.TEXT)) {
      hash = MessageIdentity.hash(hash, entry.getString(field).orElse(""));
    }
    return MessageIdentity.hash(hash, MessengerFields.sourceId(entry).orElse(""));
  }

  private static void addSets(ObjectNode record, Map<Long, Map<String, List<String>>> all) {
    Map<String, List<String>> sets =
        all.computeIfAbsent(record.remove("").asLong(), _ -> new TreeMap<>());
    record.forEachEntry(
        (field, users) -> sets.put(field, users.valueStream().map(JsonNode::asText).toList()));
  }

  private void addTrace(ChatMessage message, String text) {
    long trace = trace(isDated, message.sender(), message.timeMillis(), text);
    add(
        message.conversation(),
        ByteBuffer.allocate(1 + Long.BYTES).put(MESSAGE).putLong(trace).array());
  }

  void member(String conversation, String user) {
    add(conversation, MEMBER, user);
  }

  /** A conversation with events has members even if nobody wrote. */
  void hasEvent(String conversation) {
    add(conversation, new byte[] {EVENT});
  }

  void listsMembersOf(String conversation) {
    add(conversation, new byte[] {LIST});
  }

  void listsAllMembers() {
    listsAllMembers = true;
  }

  private void add(String conversation, byte kind, String text) {
    byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
    add(conversation, ByteBuffer.allocate(1 + bytes.length).put(kind).put(bytes).array());
  }

  private void add(String conversation, byte[] record) {
    sorter.add(MessageIdentity.hash(0, conversation), conversation, record);
  }

  /** Does without the text where it can, because that may have been edited on either side. */
  private static long trace(boolean isDated, String sender, long millis, String text) {
    return MessageIdentity.hash(isDated ? millis : MessageIdentity.hash(0, text), sender);
  }

  /** Each conversation once. Nothing can be added afterwards. */
  Stream<Conversation> drain() {
    advance();
    return Stream.generate(this::take).takeWhile(Objects::nonNull);
  }

  private @Nullable Conversation take() {
    if (next == null) {
      return null;
    }
    String name = next.place();
    boolean hasList = listsAllMembers;
    SortedSet<String> listed = new TreeSet<>();
    Fingerprints messages = new Fingerprints();
    boolean needsFields = false;
    Set<String> threads = new HashSet<>();
    Map<Long, Map<String, List<String>>> sets = new HashMap<>();
    for (; next != null && next.place().equals(name); advance()) {
      ByteBuffer record = ByteBuffer.wrap(next.bytes());
      byte kind = record.get();
      hasList |= kind == MEMBER || kind == LIST;
      needsFields |= kind == FIELDS;
      if (kind == MESSAGE) {
        messages.add(record.getLong());
      } else if (kind == MEMBER) {
        listed.add(StandardCharsets.UTF_8.decode(record).toString());
      } else if (kind == FIELDS && record.hasRemaining()) {
        threads.add(StandardCharsets.UTF_8.decode(record).toString());
      } else if (kind == SETS) {
        addSets(Json.parseObject(StandardCharsets.UTF_8.decode(record).toString()), sets);
      }
    }
    return new Conversation(name, hasList, listed, messages, needsFields, threads, sets, isDated);
  }

  private void advance() {
    try {
      next = sorter.next();
    } catch (IOException failed) {
      throw new UncheckedIOException(failed);
    }
  }

  @Override
  public void close() throws IOException {
    sorter.close();
  }
}
