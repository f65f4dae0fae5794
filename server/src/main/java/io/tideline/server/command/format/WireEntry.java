package io.tideline.server.command.format;

import static com.google.protobuf.CodedOutputStream.computeInt64Size;
import static com.google.protobuf.CodedOutputStream.computeMessageSize;
import static com.google.protobuf.CodedOutputStream.computeSInt64Size;
import static com.google.protobuf.CodedOutputStream.computeUInt32Size;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.server.messenger.Sight;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.IntPredicate;
import org.jspecify.annotations.Nullable;

/**
 * An encoded {@link Entry}, read without parsing its message. Only this class and {@link Revision}
 * know the numbers of its fields.
 *
 * <p>A row's value lacks id and time, which are the entry's <i>head</i>. A reply puts the head
 * before the value. The fields of a value are in the order of their numbers, except that an edit
 * may repeat one at the end.
 *
 * <p>Threading: immutable. It shares the bytes.
 */
public final class WireEntry {
  private static final int ABSENT = -1;
  private static final int VARINT_BITS = 7;
  private static final byte[] WITHHELD = Entry.newBuilder().setWithheld(true).build().toByteArray();

  private final byte[] bytes;
  private final int from;
  private final int to;

  private long sequenceId;
  private long timeMillis;
  private long editId;
  private boolean isRecalled;
  private boolean hasReactions;
  private boolean hasAdditions;
  private long reactionId;

  /** Whether it has a field beside head, kind and message. */
  private boolean hasMore;

  // Places in the bytes: where a field begins, where its value begins, and where it ends.
  private int headEnd;
  private int messageField = ABSENT;
  private int messageStart;
  private int messageEnd;
  private int originField = ABSENT;
  private int originStart;
  private int originEnd;

  private WireEntry(byte[] bytes, int from, int to) {
    this.bytes = bytes;
    this.from = from;
    this.to = to;
    this.headEnd = from;
  }

  public static WireEntry of(byte[] value) throws InvalidProtocolBufferException {
    return of(new WireFields(value));
  }

  /** Uses the fields up. */
  public static WireEntry of(WireFields fields) throws InvalidProtocolBufferException {
    int from = fields.position();
    WireEntry entry = new WireEntry(fields.bytes(), from, from + fields.remaining());
    try {
      for (int start = from; fields.next(); start = fields.position()) {
        entry.note(fields, start);
      }
    } catch (IllegalStateException damaged) {
      throw new InvalidProtocolBufferException(damaged);
    }
    return entry;
  }

  private void note(WireFields field, int start) {
    switch (field.number()) {
      case Entry.SEQUENCE_ID_FIELD_NUMBER -> {
        sequenceId = CodedInputStream.decodeZigZag64(field.bits());
        headEnd = field.position();
      }
      case Entry.APPEND_TIME_MS_FIELD_NUMBER -> {
        timeMillis = field.bits();
        headEnd = field.position();
      }
      case Entry.KIND_FIELD_NUMBER -> {}
      case Entry.MESSAGE_FIELD_NUMBER -> {
        hasMore |= messageField != ABSENT;
        messageField = start;
        messageStart = field.valueStart();
        messageEnd = field.position();
      }
      default -> noteFurther(field, start);
    }
  }

  private void noteFurther(WireFields field, int start) {
    hasMore = true;
    switch (field.number()) {
      case Entry.ORIGIN_FIELD_NUMBER -> {
        originField = start;
        originStart = field.valueStart();
        originEnd = field.position();
      }
      case Entry.RECALLED_FIELD_NUMBER -> isRecalled = field.bits() != 0;
      case Entry.EDIT_SEQUENCE_ID_FIELD_NUMBER ->
          editId = CodedInputStream.decodeZigZag64(field.bits());
      case Entry.REACTIONS_FIELD_NUMBER -> hasReactions = true;
      case Entry.ADDITION_SEQUENCE_IDS_FIELD_NUMBER -> hasAdditions = true;
      case Entry.REACTION_SEQUENCE_ID_FIELD_NUMBER ->
          reactionId = CodedInputStream.decodeZigZag64(field.bits());
      default -> {}
    }
  }

  /** The fields of the message in a row's value. It reads nothing behind them. */
  public static WireFields messageOf(byte[] value) {
    return new WireFields(value).find(Entry.MESSAGE_FIELD_NUMBER).inner();
  }

  /** 0 in a row's value, as is the time. */
  public long sequenceId() {
    return sequenceId;
  }

  public long timeMillis() {
    return timeMillis;
  }

  public long editId() {
    return editId;
  }

  public long reactionId() {
    return reactionId;
  }

  /** As {@link Entry#getAdditionSequenceIdsMap}. */
  public Map<String, Long> additionIds() throws InvalidProtocolBufferException {
    return hasAdditions
        ? Entry.parseFrom(only(number -> number == Entry.ADDITION_SEQUENCE_IDS_FIELD_NUMBER))
            .getAdditionSequenceIdsMap()
        : Map.of();
  }

  public boolean isRecalled() {
    return isRecalled;
  }

  public boolean hasMessage() {
    return messageField != ABSENT;
  }

  /** Whether it has a message, and beside that only head and kind. */
  public boolean isPlain() {
    return hasMessage() && !hasMore && messageEnd == to;
  }

  /** The fields of the message; none if it has no message. */
  public WireFields message() {
    return new WireFields(bytes, messageStart, messageEnd);
  }

  public @Nullable Origin origin() throws InvalidProtocolBufferException {
    return originField == ABSENT
        ? null
        : Origin.parser().parseFrom(bytes, originStart, originEnd - originStart);
  }

  public List<ReactionCount> reactions() throws IOException {
    if (!hasReactions) {
      return List.of();
    }
    List<ReactionCount> counts = new ArrayList<>();
    for (WireFields field = fields(); field.next(); ) {
      if (field.number() == Entry.REACTIONS_FIELD_NUMBER) {
        counts.add(field.parseValue(ReactionCount.parser()));
      }
    }
    return counts;
  }

  public Entry parse() throws InvalidProtocolBufferException {
    return Entry.parser().parseFrom(bytes, from, to - from);
  }

  // --- Other entries made of this one ---

  /**
   * Whether a field tells nothing of the content. A new field is content until it is named here.
   */
  private static boolean isBesideContent(int number) {
    return switch (number) {
      case Entry.SEQUENCE_ID_FIELD_NUMBER,
          Entry.APPEND_TIME_MS_FIELD_NUMBER,
          Entry.KIND_FIELD_NUMBER,
          Entry.REVISION_FIELD_NUMBER,
          Entry.RECALLED_FIELD_NUMBER,
          Entry.TARGET_SEQUENCE_ID_FIELD_NUMBER,
          Entry.CHANGE_TYPE_FIELD_NUMBER,
          Entry.ORIGIN_FIELD_NUMBER,
          Entry.WITHHELD_FIELD_NUMBER,
          Entry.ADDITIONS_WITHHELD_FIELD_NUMBER,
          Entry.TTL_MS_FIELD_NUMBER,
          Entry.TARGET_EXPIRED_FIELD_NUMBER ->
          true;
      default -> false;
    };
  }

  /** As {@link Sight#told}. It parses only an entry of which a part is withheld. */
  public byte[] toldTo(Sight sight) throws InvalidProtocolBufferException {
    if (sight.withholds(editId)) {
      return withheld();
    }
    if (sight.withholds(reactionId) || additionIds().values().stream().anyMatch(sight::withholds)) {
      return sight.told(parse()).toByteArray();
    }
    return to - from == bytes.length ? bytes : Arrays.copyOfRange(bytes, from, to);
  }

  /** Marked as withheld: without its content, and without the id of its edit. */
  byte[] withheld() {
    return only(WireEntry::isBesideContent)
        .concat(UnsafeByteOperations.unsafeWrap(WITHHELD))
        .toByteArray();
  }

  /** As a projection to ids leaves it. */
  public ByteString withoutContent() {
    return only(number -> isBesideContent(number) || number == Entry.EDIT_SEQUENCE_ID_FIELD_NUMBER);
  }

  /**
   * As a projection to some fields leaves it.
   *
   * @param select cuts the wanted names out of the entries of a map
   */
  public ByteString projected(Function<WireFields, ByteString> select) throws IOException {
    ByteString projected = withoutContent();
    WireFields field = fields();
    for (int start = from; field.next(); start = field.position()) {
      if (field.number() == Entry.FIELD_TIMES_MS_FIELD_NUMBER
          || field.number() == Entry.ADDITION_SEQUENCE_IDS_FIELD_NUMBER) {
        projected = projected.concat(select.apply(new WireFields(bytes, start, field.position())));
      }
    }
    if (!hasMessage()) {
      return projected;
    }
    ByteString selected = select.apply(message());
    byte[] header = new byte[messageSize(selected.size()) - selected.size()];
    writeMessageHeader(selected.size(), CodedOutputStream.newInstance(header));
    return projected.concat(UnsafeByteOperations.unsafeWrap(header)).concat(selected);
  }

  public byte[] withReactions(List<ReactionCount> counts) {
    return only(number -> number != Entry.REACTIONS_FIELD_NUMBER)
        .concat(Entry.newBuilder().addAllReactions(counts).build().toByteString())
        .toByteArray();
  }

  private ByteString only(IntPredicate isKept) {
    ByteString kept = ByteString.EMPTY;
    for (WireFields field = fields(); field.next(); ) {
      if (isKept.test(field.number())) {
        kept = kept.concat(field.field());
      }
    }
    return kept;
  }

  private WireFields fields() {
    return new WireFields(bytes, from, to);
  }

  // --- Writing an entry in parts: head, fields before the message, message, the rest, origin ---

  /** A time of 0 takes nothing. */
  public static int headSize(long sequenceId, long timeMillis) {
    return computeSInt64Size(Entry.SEQUENCE_ID_FIELD_NUMBER, sequenceId)
        + (timeMillis == 0 ? 0 : computeInt64Size(Entry.APPEND_TIME_MS_FIELD_NUMBER, timeMillis));
  }

  public static void writeHead(long sequenceId, long timeMillis, CodedOutputStream out)
      throws IOException {
    out.writeSInt64(Entry.SEQUENCE_ID_FIELD_NUMBER, sequenceId);
    if (timeMillis != 0) {
      out.writeInt64(Entry.APPEND_TIME_MS_FIELD_NUMBER, timeMillis);
    }
  }

  /** The same without a stream, which would cost as much as a small row. Returns the end. */
  public static int writeHead(long sequenceId, long timeMillis, byte[] out, int start) {
    int end =
        writeNumber(
            Entry.SEQUENCE_ID_FIELD_NUMBER,
            CodedOutputStream.encodeZigZag64(sequenceId),
            out,
            start);
    return timeMillis == 0
        ? end
        : writeNumber(Entry.APPEND_TIME_MS_FIELD_NUMBER, timeMillis, out, end);
  }

  /** Of a field whose tag takes one byte. */
  private static int writeNumber(int number, long value, byte[] out, int start) {
    int end = start;
    out[end++] = (byte) (number << 3);
    long rest = value;
    for (; (rest & ~0x7FL) != 0; rest >>>= VARINT_BITS) {
      out[end++] = (byte) (rest | 0x80);
    }
    out[end++] = (byte) rest;
    return end;
  }

  /** Of all fields but head, message and origin. The entry must have a message. */
  public int restSize() {
    assert hasMessage() && (originField == ABSENT || originField >= messageEnd);
    int originSize = originField == ABSENT ? 0 : originEnd - originField;
    return to - headEnd - (messageEnd - messageField) - originSize;
  }

  public void writeBeforeMessage(CodedOutputStream out) throws IOException {
    out.writeRawBytes(bytes, headEnd, messageField - headEnd);
  }

  /** Without the origin. */
  public void writeAfterMessage(CodedOutputStream out) throws IOException {
    if (originField == ABSENT) {
      out.writeRawBytes(bytes, messageEnd, to - messageEnd);
    } else {
      out.writeRawBytes(bytes, messageEnd, originField - messageEnd);
      out.writeRawBytes(bytes, originEnd, to - originEnd);
    }
  }

  /** Of a message whose fields have this size. */
  public static int messageSize(int fieldsSize) {
    return computeUInt32Size(Entry.MESSAGE_FIELD_NUMBER, fieldsSize) + fieldsSize;
  }

  /** The message's fields follow it. */
  public static void writeMessageHeader(int fieldsSize, CodedOutputStream out) throws IOException {
    out.writeTag(Entry.MESSAGE_FIELD_NUMBER, WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(fieldsSize);
  }

  public static int originSize(Origin origin) {
    return computeMessageSize(Entry.ORIGIN_FIELD_NUMBER, origin);
  }

  public static void writeOrigin(Origin origin, CodedOutputStream out) throws IOException {
    out.writeMessage(Entry.ORIGIN_FIELD_NUMBER, origin);
  }
}
