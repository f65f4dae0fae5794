package io.tideline.server.fields;

import com.google.common.collect.Iterables;
import io.tideline.proto.v1.EarlierVersion;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import java.util.List;
import java.util.Map;

/**
 * Keeps what an edit replaces in {@code Entry.earlier}. Its limits are part of the log's format.
 */
public final class EarlierVersions {

  /** Of all versions of an entry. Each read of it carries them. */
  public static final int BYTES_MAX = 64 << 10;

  public static final int COUNT_MAX = 100;

  private EarlierVersions() {}

  /** What an edit replaces or removes. Counters and sets are no part of a version. */
  public static EarlierVersion replaced(
      Entry before, Message after, Map<String, FieldOperation> operations, long editMillis) {
    Map<String, Value> old = before.getMessage().getFieldsMap();
    Message.Builder replaced = Message.newBuilder();
    operations.forEach(
        (path, operation) -> {
          if (operation.hasSet() || operation.hasRemove()) {
            for (String name : Iterables.concat(List.of(path), PathOperations.holders(old, path))) {
              Value value = old.get(name);
              if (value != null && !value.equals(after.getFieldsMap().get(name))) {
                replaced.putFields(name, value);
              }
            }
          }
        });
    return EarlierVersion.newBuilder()
        .setRevision(before.getRevision())
        .setEditTimeMs(editMillis)
        .setFields(replaced)
        .build();
  }

  /** Adds a version that fits {@link #BYTES_MAX}, and drops the oldest beyond the limits. */
  public static void add(Entry.Builder entry, EarlierVersion version, int countMax) {
    entry.addEarlier(version);
    while (entry.getEarlierCount() > countMax || bytes(entry.getEarlierList()) > BYTES_MAX) {
      entry.removeEarlier(0);
    }
  }

  public static long bytes(List<EarlierVersion> versions) {
    return versions.stream().mapToLong(EarlierVersion::getSerializedSize).sum();
  }
}
