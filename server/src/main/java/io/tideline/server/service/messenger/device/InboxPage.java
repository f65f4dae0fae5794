package io.tideline.server.service.messenger.device;

import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.SyncResult;
import io.tideline.server.command.format.WireFields;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * One read of an inbox.
 *
 * @param size in bytes
 */
record InboxPage(List<InboxRow> rows, Coverage coverage, int size) {

  /** Of an encoded {@link SyncResult}, whose error it throws. */
  static InboxPage of(WireFields result) throws IOException {
    return of(result, Coverage.getDefaultInstance());
  }

  /**
   * @param known counts if the result has no coverage
   */
  static InboxPage of(WireFields result, Coverage known) throws IOException {
    int size = result.remaining();
    List<InboxRow> rows = new ArrayList<>();
    Coverage coverage = known;
    while (result.next()) {
      switch (result.number()) {
        case SyncResult.ENTRIES_FIELD_NUMBER -> rows.add(InboxRow.of(result.inner()));
        case SyncResult.COVERAGE_FIELD_NUMBER -> coverage = result.parseValue(Coverage.parser());
        case SyncResult.ERROR_FIELD_NUMBER ->
            throw Sources.failure("the inbox", result.parseValue(ItemError.parser())).toException();
        default -> {}
      }
    }
    return new InboxPage(rows, coverage, size);
  }

  /** Whether the application has appended a row, which has to be parsed. */
  boolean hasForeignRows() {
    for (InboxRow row : rows) {
      if (row.origin() == null) {
        return true;
      }
    }
    return false;
  }
}
