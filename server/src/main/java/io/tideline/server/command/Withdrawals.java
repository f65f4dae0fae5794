package io.tideline.server.command;

import com.google.common.hash.HashCode;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.internal.v1.CopyPlaces;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.internal.v1.RowRepair;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.PendingMarks;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.failpoint.SmallLimit;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Takes copies out of inboxes, within the budget of one log entry. Nothing records where a copy
 * lies, so it is searched from its original's time on: edits pay for that, and sends do not. The
 * {@link CopyPlaces} of its mark end the search for a copy that is gone, and lead to one that came
 * late.
 */
final class Withdrawals {

  // The budget decides what a command writes, so these numbers are part of the format.
  private static final int ROWS_MAX = 20_000;
  private static final int BYTES_MAX = 8 << 20;

  /** Most edits are of recent messages, which a few steps back find without a bisection. */
  private static final int NEWEST_ROWS = 16;

  /** An application's copy bears its own partition's time, which may be behind the original's. */
  private static final long ADOPTED_SKEW_MILLIS = 60_000;

  private final ApplyContext context;
  private final PendingMarks marks;
  private int rowsRead;
  private long bytesRead;

  /** The last row of the last walk; 0 for none. */
  private long lastWalked;

  Withdrawals(ApplyContext context, PendingMarks marks) {
    this.marks = marks;
    this.context = context;
  }

  /** Returns the searches that the budget did not cover. */
  List<InboxSearch> search(ByteString conversation, HashCode hash, CopyWithdrawal withdrawal)
      throws IOException {
    Wanted wanted = new Wanted(conversation, withdrawal);
    InboxRows format = new InboxRows(withdrawal.getIdentifierFieldsList());
    List<InboxSearch> unfinished = new ArrayList<>();
    for (InboxSearch search : withdrawal.getInboxesList()) {
      if (isSpent()) {
        unfinished.add(search);
        continue;
      }
      byte[] inbox = search.getUser().toByteArray();
      long from = search.getFromSequenceId();
      InboxMark mark =
          withdrawal.getToTimeMs() == 0 || wanted.hasAdopted()
              ? InboxMark.getDefaultInstance()
              : marks.mark(TaggedKeys.mark(inbox, hash));
      OptionalLong rest =
          mark.hasPlaces()
              ? walkPlaces(inbox, from, mark.getPlaces(), wanted, format)
              : walk(
                  inbox,
                  from != 0 ? from : firstIdAt(inbox, wanted.fromMillis()),
                  _ -> true,
                  wanted,
                  format);
      rest.ifPresent(next -> unfinished.add(search.toBuilder().setFromSequenceId(next).build()));
    }
    return unfinished;
  }

  void repair(RowRepair repair) throws IOException {
    replace(
        repair.getUser().toByteArray(), repair.getSequenceId(), repair.getEntry().toByteArray());
  }

  /**
   * As {@link #walk}: through the rows of the originals' time, and then through those that came
   * late.
   */
  private OptionalLong walkPlaces(
      byte[] inbox, long from, CopyPlaces places, Wanted wanted, InboxRows format)
      throws IOException {
    long untilMillis = wanted.withdrawal.getToTimeMs() + places.getDelayMs();
    long start =
        from != 0 || isAllNewer(inbox, untilMillis) ? from : firstIdAt(inbox, wanted.fromMillis());
    OptionalLong rest =
        start == 0
            ? OptionalLong.empty()
            : walk(inbox, start, row -> row.timestampMillis() <= untilMillis, wanted, format);
    if (rest.isPresent()
        || wanted.ids().stream()
            .noneMatch(id -> places.getLateAfter() < id && id <= places.getLateThrough())) {
      return rest;
    }
    long low = Math.max(start, places.getFirstRow());
    if (start != 0 && lastWalked >= low) {
      low = lastWalked + 1; // Else the two walks might share every budget, and never get on.
    }
    // For the same reason, a search that goes on does not bisect again.
    if (from == 0 && places.getFirstRow() != 0) {
      low = firstIdOf(inbox, low, places.getLastRow() + 1, wanted, format);
    }
    return walk(inbox, low, row -> row.sequenceId() <= places.getLastRow(), wanted, format);
  }

  private boolean isAllNewer(byte[] inbox, long millis) throws IOException {
    try (RowCursor oldest = context.view.scan(inbox, 1, Long.MAX_VALUE, Direction.FORWARD)) {
      return !oldest.next() || oldest.timestampMillis() > millis;
    }
  }

  /**
   * An id in {@code [from, to]} below which no wanted copy lies. The conversation's copies ascend
   * there.
   */
  private long firstIdOf(byte[] inbox, long from, long to, Wanted wanted, InboxRows format)
      throws IOException {
    long low = from;
    long high = to;
    while (low < high && !isSpent()) {
      long middle = low + (high - low) / 2;
      try (RowCursor rows = context.view.scan(inbox, middle, high, Direction.FORWARD)) {
        Origin found = null;
        while (found == null && !isSpent() && rows.next()) {
          found = originOf(rows, wanted, format).filter(Withdrawals::isInOrder).orElse(null);
        }
        if (found != null && found.getSequenceId() < wanted.ids().getFirst()) {
          low = rows.sequenceId() + 1;
        } else {
          high = middle;
        }
      }
    }
    return low;
  }

  private static boolean isInOrder(Origin origin) {
    return origin.getAppendTimeMs() != 0
        && (origin.getKind() == OriginKind.ORIGIN_KIND_COPY
            || origin.getKind() == OriginKind.ORIGIN_KIND_REFERENCE);
  }

  /** Empty for a row of another conversation. */
  private Optional<Origin> originOf(RowCursor row, Wanted wanted, InboxRows format)
      throws IOException {
    rowsRead++;
    bytesRead += row.valueSize();
    return format
        .originOf(row.value())
        .filter(origin -> origin.getConversation().equals(wanted.conversation));
  }

  /** Returns the id at which to go on, if the budget has ended. */
  private OptionalLong walk(
      byte[] inbox, long from, Predicate<RowCursor> goesOn, Wanted wanted, InboxRows format)
      throws IOException {
    lastWalked = 0;
    try (RowCursor rows = context.view.scan(inbox, from, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next() && goesOn.test(rows)) {
        if (isSpent()) {
          return OptionalLong.of(rows.sequenceId());
        }
        lastWalked = rows.sequenceId();
        Origin origin = originOf(rows, wanted, format).orElse(null);
        if (origin == null) {
          continue;
        }
        if (wanted.deletes(origin)) {
          replace(inbox, rows.sequenceId(), new byte[0]);
        } else if (wanted.withdraws(origin)) {
          replace(inbox, rows.sequenceId(), format.reference(origin));
        }
        if (wanted.endsAt(origin)) {
          break;
        }
      }
    }
    return OptionalLong.empty();
  }

  /** An empty value deletes the row. One that an earlier command has removed stays away. */
  private void replace(byte[] inbox, long sequenceId, byte[] value) throws IOException {
    ApplyContext.Row row = context.row(inbox, sequenceId);
    if (row == null) {
      return;
    }
    if (value.length == 0) {
      context.out.delete(inbox, sequenceId);
    } else {
      context.out.put(inbox, sequenceId, row.timestampMillis(), row.kind(), value);
    }
  }

  /** An id that parts the rows before a time from the others. */
  private long firstIdAt(byte[] inbox, long millis) throws IOException {
    long low = 1;
    long high = Long.MAX_VALUE;
    if (millis <= 0) {
      return low;
    }
    try (RowCursor newest = context.view.scan(inbox, low, high, Direction.BACKWARD)) {
      for (int i = 0; i < NEWEST_ROWS; i++) {
        rowsRead++;
        if (!newest.next() || newest.timestampMillis() < millis) {
          return high;
        }
        high = newest.sequenceId();
      }
    }
    while (low < high) {
      long middle = low + (high - low) / 2;
      rowsRead++;
      try (RowCursor row = context.view.scan(inbox, middle, high, Direction.FORWARD)) {
        if (row.next() && row.timestampMillis() < millis) {
          low = row.sequenceId() + 1;
        } else {
          high = middle;
        }
      }
    }
    return low;
  }

  private boolean isSpent() {
    return rowsRead >= SmallLimit.WITHDRAWAL_ROWS.or(ROWS_MAX) || bytesRead >= BYTES_MAX;
  }

  /** Which of a conversation's rows a withdrawal means. */
  private record Wanted(ByteString conversation, CopyWithdrawal withdrawal) {

    long fromMillis() {
      return withdrawal.getDeleteAll()
          ? 0
          : withdrawal.getFromTimeMs() - (hasAdopted() ? ADOPTED_SKEW_MILLIS : 0);
    }

    boolean deletes(Origin origin) {
      return withdrawal.getDeleteAll()
          && (withdrawal.getThrough() == 0 || origin.getSequenceId() <= withdrawal.getThrough());
    }

    boolean withdraws(Origin origin) {
      long id = origin.getSequenceId();
      return InboxRows.mayHaveContent(origin)
          && (id <= withdrawal.getThrough() || Collections.binarySearch(ids(), id) >= 0);
    }

    /** Only the cluster's rows are in order. An application's have no time in their origin. */
    boolean endsAt(Origin origin) {
      long highest = Math.max(withdrawal.getThrough(), ids().isEmpty() ? 0 : ids().getLast());
      return origin.getSequenceId() >= highest
          && origin.getAppendTimeMs() != 0
          && origin.getKind() != OriginKind.ORIGIN_KIND_FOLLOW
          && !withdrawal.getDeleteAll()
          && !hasAdopted();
    }

    private boolean hasAdopted() {
      long lowest = withdrawal.getThrough() > 0 || ids().isEmpty() ? 1 : ids().getFirst();
      return lowest <= withdrawal.getAdoptedThrough();
    }

    private List<Long> ids() {
      return withdrawal.getSequenceIdsList();
    }
  }
}
