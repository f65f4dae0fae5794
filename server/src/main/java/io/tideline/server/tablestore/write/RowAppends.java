package io.tideline.server.tablestore.write;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.tablestore.call.Failures;
import io.tideline.server.tablestore.wire.OtsCode;
import io.tideline.server.tablestore.wire.OtsException;
import java.util.ArrayList;
import java.util.List;

/** Writes rows whose ids the store gives. It needs only the right to append. */
final class RowAppends {

  private RowAppends() {}

  /** Returns the row of the reply. */
  static ByteString append(RowWrite write, Attempts attempts) {
    byte[] request = AppendEncoder.single(write);
    return write.returned(attempts.untilKnown(TimelineServiceGrpc.getAppendMethod(), request));
  }

  /** Gives each of some rows of one table its result, with one call unless something fails. */
  static void append(List<BatchRow> rows, Attempts attempts) {
    List<BatchRow> open = rows;
    do {
      open = attempt(open, attempts);
    } while (!open.isEmpty() && attempts.pause());
  }

  /** Returns the rows to try again. */
  private static List<BatchRow> attempt(List<BatchRow> rows, Attempts attempts) {
    List<BatchRow> again = new ArrayList<>();
    byte[] request = AppendEncoder.batch(Lists.transform(rows, BatchRow::write));
    List<BatchAppendResult> results;
    try {
      results = attempts.once(TimelineServiceGrpc.getBatchAppendMethod(), request).getResultsList();
    } catch (FailureException e) {
      OtsException error = Failures.of(e.failure());
      if (error.code() == OtsCode.PARAMETER_INVALID && rows.size() > 1) {
        // One bad item, or too many bytes, refuse the whole call.
        again.addAll(attempt(rows.subList(0, rows.size() / 2), attempts));
        again.addAll(attempt(rows.subList(rows.size() / 2, rows.size()), attempts));
      } else {
        rows.forEach(row -> fail(row, e.failure().reason(), error, attempts, again));
      }
      return again;
    } catch (OtsException dropped) {
      rows.forEach(row -> row.fail(dropped));
      return again;
    }
    for (int i = 0; i < rows.size(); i++) {
      BatchRow row = rows.get(i);
      BatchAppendResult result = results.get(i);
      if (result.hasOk()) {
        row.succeed(row.write().returned(result.getOk()));
      } else {
        ErrorReason reason = result.getError().getDetail().getReason();
        fail(row, reason, Failures.of(result.getError()), attempts, again);
      }
    }
    return again;
  }

  private static void fail(
      BatchRow row,
      ErrorReason reason,
      OtsException error,
      Attempts attempts,
      List<BatchRow> again) {
    row.fail(reason, error);
    if (attempts.shouldRepeat(reason, error.code(), row.isInDoubt())) {
      again.add(row);
    }
  }
}
