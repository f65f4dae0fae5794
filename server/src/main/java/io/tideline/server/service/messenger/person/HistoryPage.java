package io.tideline.server.service.messenger.person;

import io.tideline.lsm.Direction;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.ReadHistoryResponse;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.conversation.FieldFilter;
import io.tideline.server.service.conversation.FieldParser;
import io.tideline.server.service.conversation.SmallReservations;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.MemberReader;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;
import org.jspecify.annotations.Nullable;

/**
 * Fills one page of a user's history, from its start in either direction or in both. Entries stay
 * in wire form.
 *
 * <p>Lifetime: that of the reader's view.
 */
final class HistoryPage {
  /** The tag and the length of an entry in the reply, at most. */
  private static final int ENTRY_HEADER_BYTES = 6;

  private final ReadHistoryRequest request;
  private final MemberReader reader;
  private final Pace pace;
  private final CallContext context;
  private final @Nullable FieldFilter filter;
  private final FieldParser parser;
  private final SmallReservations memory;
  private final int limit;

  /** Encoded, and the newest first. */
  private final Deque<byte[]> entries = new ArrayDeque<>();

  private int bytes;

  HistoryPage(ReadHistoryRequest request, MemberReader reader, Pace pace, CallContext context) {
    this.request = request;
    this.reader = reader;
    this.pace = pace;
    this.context = context;
    this.filter = request.hasFilter() ? FieldFilter.of(request.getFilter()) : null;
    this.parser = new FieldParser(context);
    this.memory = new SmallReservations(context);
    this.limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
  }

  /** The messages before an id; with 0, the newest. */
  Reply before(long id) throws IOException, InterruptedException {
    return toReply(0, addOlder(id == 0 ? Long.MAX_VALUE : id));
  }

  Reply from(long id) throws IOException, InterruptedException {
    return toReply(addNewer(id, limit, Limits.PAGE_BYTES_DEFAULT), 0);
  }

  Reply around(long id) throws IOException, InterruptedException {
    long nextFrom = addNewer(id, Math.ceilDiv(limit, 2), Limits.PAGE_BYTES_DEFAULT / 2);
    return toReply(nextFrom, addOlder(id));
  }

  /** Returns the id from which the next page goes on; 0 at the end. */
  private long addNewer(long fromId, int countMax, int bytesMax)
      throws IOException, InterruptedException {
    Side side = new Side(Direction.FORWARD, fromId - 1, countMax, bytesMax);
    return side.fill(fromId, Long.MAX_VALUE) ? side.lastId + 1 : 0;
  }

  /** Returns the id before which the next page goes on; 0 at the end. */
  private long addOlder(long beforeId) throws IOException, InterruptedException {
    Side side = new Side(Direction.BACKWARD, beforeId, limit, Limits.PAGE_BYTES_DEFAULT);
    return side.fill(1, beforeId) ? side.lastId : 0;
  }

  private Reply toReply(long nextFrom, long nextBefore) {
    context.watch().rowsReturned(entries.size());
    ReadHistoryResponse rest =
        ReadHistoryResponse.newBuilder()
            .setNextFromSequenceId(nextFrom)
            .setNextBeforeSequenceId(nextBefore)
            .setAsVisitor(request.getAsVisitor())
            .setIsAnchored(
                filter != null
                    || request.getStartCase() != ReadHistoryRequest.StartCase.START_NOT_SET)
            .build();
    ReplyBuffer reply = new ReplyBuffer(context);
    reply.expect(bytes + (entries.size() + 1) * ENTRY_HEADER_BYTES + rest.getSerializedSize());
    entries.forEach(entry -> reply.encoded(ReadHistoryResponse.ENTRIES_FIELD_NUMBER, entry));
    reply.append(rest);
    return reply.toReply();
  }

  /** Adds the messages on one side of the start, until the page has a count or a size. */
  private final class Side {
    private final Direction direction;
    private final int countMax;
    private final int bytesMax;

    /** The last id that it has taken or filtered out. */
    private long lastId;

    // A filter that matches little would else read a whole conversation in one call.
    private int rowsLeft = Limits.FILTERED_ROWS_MAX;
    private long bytesLeft = Limits.FILTERED_BYTES_MAX;

    Side(Direction direction, long lastId, int countMax, int bytesMax) {
      this.direction = direction;
      this.lastId = lastId;
      this.countMax = countMax;
      this.bytesMax = bytesMax;
    }

    /** Returns whether {@code [low, high)} has more messages. */
    boolean fill(long low, long high) throws IOException, InterruptedException {
      return reader.walk(low, high, direction, countMax - entries.size() + 1, pace, this::take)
          != 0;
    }

    private boolean take(RowCursor row) throws IOException, InterruptedException {
      if (entries.size() >= countMax || rowsLeft-- == 0 || bytesLeft <= 0) {
        return false;
      }
      bytesLeft -= row.valueSize();
      pace.passRow();
      pace.work(row.valueSize());
      parser.makeRoomFor(row.valueSize());
      byte[] value = row.value();
      if (matches(row.sequenceId(), value)
          && !add(row, reader.shown(row.sequenceId(), value, pace))) {
        return false;
      }
      lastId = row.sequenceId();
      return true;
    }

    /** The filter sees only what the user does, so no hit tells of withheld content. */
    private boolean matches(long id, byte[] value) throws IOException, InterruptedException {
      return filter == null
          || filter.matches(WireEntry.messageOf(reader.told(id, value)), parser, pace);
    }

    /** False if the entry does not fit. The first of a page always does. */
    private boolean add(RowCursor row, byte[] value) {
      int size = WireEntry.headSize(row.sequenceId(), row.timestampMillis()) + value.length;
      if (!entries.isEmpty() && bytes + size > bytesMax) {
        return false;
      }
      memory.take(size);
      byte[] entry = new byte[size];
      int headEnd = WireEntry.writeHead(row.sequenceId(), row.timestampMillis(), entry, 0);
      System.arraycopy(value, 0, entry, headEnd, value.length);
      if (direction == Direction.FORWARD) {
        entries.addFirst(entry);
      } else {
        entries.addLast(entry);
      }
      bytes += size;
      return true;
    }
  }
}
