package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tideline.lsm.EditMark;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.TimelineHead;
import io.tideline.proto.internal.v1.TimelineSummary;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.CursorRecord;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.command.format.WireFields;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.RestoreRefusal;
import io.tideline.server.service.read.FieldSelection;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.PageReader;
import io.tideline.server.service.read.TimelineFacts;
import java.io.IOException;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Summarizes timelines from one view. Messages and meta stay in wire format.
 *
 * <p>Threading: confined to one thread. Lifetime: that of the view.
 */
final class PartitionSummaries {

  /** The time of a timeline whose messages are all too new for the order. It comes last. */
  static final long ONLY_NEWER = NewestMessages.NO_TIME + 1;

  private static final TimelineSummary STRANGER =
      TimelineSummary.newBuilder().setStranger(true).build();

  private static final TimelineSummary RESTORING =
      TimelineSummary.newBuilder()
          .setError(ErrorMapper.toItemError(RestoreRefusal.failure()))
          .build();

  private final Query query;
  private final ReadView view;
  private final SenderColumns columns;
  private final @Nullable String senderField;
  private final SmallReservations memory;
  private final FieldParser parser;

  PartitionSummaries(Query query, ReadView view, SenderColumns columns, CallContext context) {
    this.query = query;
    this.view = view;
    this.columns = columns;
    this.senderField = query.senderField();
    this.memory = new SmallReservations(context);
    this.parser = new FieldParser(context);
  }

  /**
   * Only what gives the order.
   *
   * @param sinceMillis for a timeline that is older, any earlier time will do
   */
  TimelineSummary order(Candidate candidate, long sinceMillis, Pace pace)
      throws IOException, InterruptedException {
    // In a MANUAL store, an entry may be newer than the head says.
    if (query.store().options().getSequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL) {
      long newestMillis =
          view.head(candidate.key())
              .map(TimelineHead::lastAppendMillis)
              .orElse(NewestMessages.NO_TIME);
      if (newestMillis < sinceMillis) {
        return TimelineSummary.newBuilder().setTimeMs(newestMillis).build();
      }
    }
    MemberReader reader = readerOf(candidate);
    if (reader.isStranger()) {
      return STRANGER;
    }
    Sight sight = reader.sight();
    NewestMessages messages = new NewestMessages(query, NewestMessages.ALL_READ, parser, pace);
    messages.scan(view, candidate.key(), sight);
    return TimelineSummary.newBuilder()
        .setTimeMs(orderTime(messages, candidate, sight, pace))
        .build();
  }

  /** With its content, unless that has more than {@code bytesMax}. */
  TimelineSummary summarize(Candidate candidate, int bytesMax, Pace pace)
      throws IOException, InterruptedException {
    MemberReader reader = readerOf(candidate);
    if (reader.isStranger()) {
      return STRANGER;
    }
    if (reader.isRestoring()) {
      return RESTORING;
    }
    Sight sight = reader.sight();
    TimelineFacts facts = TimelineFacts.read(view, candidate.key(), query.store());
    CursorRecord cursor = cursor(facts);
    Sight unread = sight.unread();
    long readThrough = readThrough(cursor);
    long lastAfter = unread.ranges().getLast().after();
    // History between two periods may hold the last message, but must not be counted.
    boolean countsApart =
        unread.ranges().size() > 1 && readThrough < lastAfter && !unread.equals(sight);
    NewestMessages messages =
        scan(
            facts,
            sight,
            unread.equals(sight) ? readThrough : Math.max(readThrough, lastAfter),
            pace);
    NewestMessages counted = countsApart ? scan(facts, unread, readThrough, pace) : messages;
    Conversation counts =
        Conversation.newBuilder()
            .setUnreadCount(counted.unread())
            .putAllCounts(counted.counts())
            .setUnreadCapped(counted.isUnreadCapped())
            .setCursorSequenceId(cursor == null ? 0 : cursor.sequenceId())
            .setCoverage(coverage(facts, messages, sight))
            .build();
    NewestMessages.Row last = messages.last();
    ByteString stored = last == null ? ByteString.EMPTY : project(last.value());
    ByteString meta = meta(reader, pace);
    int size =
        counts.getSerializedSize()
            + (last == null
                ? 0
                : sizeOf(Conversation.LAST_MESSAGE_FIELD_NUMBER, entrySize(last, stored)))
            + sizeOf(Conversation.META_FIELD_NUMBER, meta);
    TimelineSummary.Builder summary =
        TimelineSummary.newBuilder()
            .setTimeMs(orderTime(messages, candidate, sight, pace))
            .setSize(size);
    if (size <= bytesMax) {
      memory.take(size);
      byte[] content = new byte[size];
      CodedOutputStream out = CodedOutputStream.newInstance(content);
      if (last != null) {
        writeLast(last, stored, out);
      }
      write(Conversation.META_FIELD_NUMBER, meta, out);
      counts.writeTo(out);
      summary.setContent(UnsafeByteOperations.unsafeWrap(content));
    }
    return summary.build();
  }

  private MemberReader readerOf(Candidate candidate) throws IOException {
    return MemberReader.open(view, candidate.key(), query.member(), candidate.sight());
  }

  private NewestMessages scan(TimelineFacts facts, Sight sight, long cursor, Pace pace)
      throws IOException, InterruptedException {
    NewestMessages messages = new NewestMessages(query, cursor, parser, pace);
    if (facts.isEmpty()) {
      return messages;
    }
    EditMark mark =
        senderField == null || sight.mayWithhold()
            ? null
            : view.editMark(facts.timeline()).orElse(null);
    if (senderField == null || mark == null) {
      messages.scan(view, facts.timeline(), sight);
      return messages;
    }
    SenderColumns.Slot slot =
        new SenderColumns.Slot(query.store().storeId(), facts.timeline(), senderField);
    SenderColumn.Builder column =
        new SenderColumn.Builder(
            holding(columns.get(slot), facts.timeline(), mark), facts.lastSequenceId());
    messages.scan(facts, sight, column);
    SenderColumn extended = column.build();
    if (extended != null) {
      columns.put(slot, extended);
    }
    return messages;
  }

  /** What holds of a cached column in this view; it may be empty. */
  private SenderColumn holding(@Nullable SenderColumn cached, byte[] timeline, EditMark mark) {
    if (cached == null || cached.mark().logIndex() > mark.logIndex()) {
      return SenderColumn.empty(mark);
    }
    return cached.mark().equals(mark)
        ? cached
        : cached.below(view.lowestEditedSince(timeline, cached.mark()), mark);
  }

  /** Scans again if the last message is too new for the order of this page. */
  private long orderTime(NewestMessages present, Candidate candidate, Sight sight, Pace pace)
      throws IOException, InterruptedException {
    long orderMillis = query.token().orderMillis();
    if (present.timeMillis() <= orderMillis || query.token().isListed(candidate.key())) {
      return present.timeMillis();
    }
    NewestMessages earlier = new NewestMessages(query, NewestMessages.ALL_READ, parser, pace);
    earlier.ignoreAfter(orderMillis);
    earlier.scan(view, candidate.key(), sight);
    long timeMillis = earlier.timeMillis();
    return timeMillis == NewestMessages.NO_TIME || timeMillis > orderMillis
        ? ONLY_NEWER
        : timeMillis;
  }

  private @Nullable CursorRecord cursor(TimelineFacts facts) throws IOException {
    TimelineHead head = facts.head();
    byte[] reader = query.reader();
    return head == null || reader == null
        ? null
        : CursorRecord.read(view, facts.timeline(), reader, head.epoch());
  }

  private long readThrough(@Nullable CursorRecord cursor) {
    if (cursor != null) {
      return cursor.sequenceId();
    }
    return query.reader() == null ? NewestMessages.ALL_READ : Limits.SEQUENCE_ID_BELOW_ALL;
  }

  private static Coverage coverage(TimelineFacts facts, NewestMessages messages, Sight sight)
      throws IOException {
    boolean hasMore = messages.isCutShort();
    boolean isTrimmed = !hasMore && hasGoneAfter(messages.mattersAfter(), facts, sight);
    NewestMessages.Row last = messages.last();
    long next;
    if (hasMore) {
      next = messages.nextSequenceId();
    } else if (last != null) {
      next = last.sequenceId() - 1;
    } else {
      next = sight.ceiling(facts.firstRetained(), facts.lastSequenceId()) - 1;
    }
    Coverage whole = PageReader.of(facts, PageReader.status(isTrimmed, hasMore), next, hasMore);
    return sight.isWhole() ? whole : sight.cut(whole).build();
  }

  private static boolean hasGoneAfter(long sequenceId, TimelineFacts facts, Sight sight)
      throws IOException {
    for (Sight.Range range : sight.ranges()) {
      long after = Math.max(sequenceId, range.after());
      if (after < range.through() && facts.hasGone(after + 1, range.end())) {
        return true;
      }
    }
    return false;
  }

  /** Of the row as an encoded {@link Entry}, whose other fields are {@code stored}. */
  private static int entrySize(NewestMessages.Row row, ByteString stored) {
    return WireEntry.headSize(row.sequenceId(), row.timeMillis()) + stored.size();
  }

  private static void writeLast(NewestMessages.Row row, ByteString stored, CodedOutputStream out)
      throws IOException {
    out.writeTag(Conversation.LAST_MESSAGE_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(entrySize(row, stored));
    WireEntry.writeHead(row.sequenceId(), row.timeMillis(), out);
    out.writeRawBytes(stored);
  }

  /** A row's value with the fields of its message that were asked for. */
  private ByteString project(byte[] value) throws IOException {
    if (query.projection().isAll()) {
      return UnsafeByteOperations.unsafeWrap(value);
    }
    WireEntry entry = WireEntry.of(value);
    return query.request().getProjection().getIdsOnly()
        ? entry.withoutContent()
        : entry.projected(query.projection()::select);
  }

  private @Nullable ByteString meta(MemberReader reader, Pace pace)
      throws IOException, InterruptedException {
    FieldSelection fields = query.meta();
    if (fields == null) {
      return null;
    }
    Optional<byte[]> stored = reader.meta();
    if (stored.isEmpty()) {
      return null;
    }
    pace.work(stored.get().length);
    parser.makeRoomFor(stored.get().length);
    return fields.select(new WireFields(stored.get()));
  }

  private static int sizeOf(int fieldNumber, @Nullable ByteString content) {
    return content == null ? 0 : sizeOf(fieldNumber, content.size());
  }

  private static int sizeOf(int fieldNumber, int contentBytes) {
    return CodedOutputStream.computeTagSize(fieldNumber)
        + CodedOutputStream.computeUInt32SizeNoTag(contentBytes)
        + contentBytes;
  }

  private static void write(int fieldNumber, @Nullable ByteString content, CodedOutputStream out)
      throws IOException {
    if (content != null) {
      out.writeBytes(fieldNumber, content);
    }
  }
}
