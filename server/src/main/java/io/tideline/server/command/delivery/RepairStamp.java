package io.tideline.server.command.delivery;

import com.google.common.primitives.Longs;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;

/**
 * Names the restore or recovery after which a partition was last compared with the other stores of
 * its delivery. One record in {@link RecordTables#PARTITION}: the stamp as i64, big-endian.
 */
public final class RepairStamp {
  /** Of a partition that was never repaired. */
  public static final long NONE = 0;

  private static final byte[] RECORD_KEY = {0x30};

  private RepairStamp() {}

  public static long read(ReadView view) throws IOException {
    return view.record(RecordTables.PARTITION, RECORD_KEY).map(Longs::fromByteArray).orElse(NONE);
  }

  public static void put(WriteBatch out, long stamp) {
    out.putRecord(RecordTables.PARTITION, RECORD_KEY, Longs.toByteArray(stamp), WriteBatch.NEVER);
  }

  /** A merged partition has the left one's stamp, and keeps it only if the right one agrees. */
  public static void merge(ReadView left, ReadView right, WriteBatch out) throws IOException {
    if (read(left) != read(right)) {
      out.deleteRecord(RecordTables.PARTITION, RECORD_KEY);
    }
  }
}
