package io.tideline.server.tablestore.read;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.tablestore.call.Call;
import io.tideline.server.tablestore.table.Table;

/** What reads of single entries and of ranges have in common. */
final class Entries {

  /** The largest id that an entry can have. */
  static final long LAST_ID = Long.MAX_VALUE - 1;

  private Entries() {}

  /** The smallest id that an entry of a queue can have. */
  static long firstId(Table table) {
    return table.kind() == Table.Kind.AUTO_QUEUE ? 1 : Long.MIN_VALUE + 1;
  }

  static boolean isRow(Entry entry) {
    return entry.getKind() == EntryKind.ENTRY_KIND_MESSAGE && !entry.getRecalled();
  }

  /** Tablestore's replies have no way to say that rows which were asked for have expired. */
  static void tellTrimmed(Call call) {
    call.replyHeaders().put("x-tideline-coverage", "TRIMMED");
  }
}
