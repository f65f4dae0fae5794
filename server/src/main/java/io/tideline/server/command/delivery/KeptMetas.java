package io.tideline.server.command.delivery;

import com.google.common.base.Utf8;
import com.google.common.hash.Hashing;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * The meta that former members keep, so that their list has a title and tells of no later one. All
 * who left at one version of the meta share a record.
 */
public final class KeptMetas {

  /** Room for a title and the address of a picture. */
  private static final int BYTES_MAX = 4 << 10;

  /** The tags and lengths around a field. */
  private static final int FIELD_BYTES = 9;

  private KeptMetas() {}

  public static void put(WriteBatch out, byte[] conversation, long version, byte[] meta)
      throws IOException {
    out.putRecord(
        RecordTables.TAGGED,
        TaggedKeys.keptMeta(conversation, version),
        shortened(meta),
        WriteBatch.NEVER);
  }

  /** Returns its version: a hash above all command numbers, so that equal metas share a record. */
  public static long putAdopted(WriteBatch out, byte[] conversation, byte[] meta)
      throws IOException {
    long version = (Hashing.sha256().hashBytes(meta).asLong() >>> 3) | (1L << 62);
    put(out, conversation, version, meta);
    return version;
  }

  /** What a former member keeps of an encoded meta. */
  public static byte[] shortened(byte[] meta) throws IOException {
    return meta.length <= BYTES_MAX
        ? meta
        : ProtoFormat.encode(smallestFields(Message.parseFrom(meta)));
  }

  private static Message smallestFields(Message meta) {
    List<Map.Entry<String, Value>> fields = new ArrayList<>(meta.getFieldsMap().entrySet());
    fields.sort(Comparator.comparingInt(KeptMetas::sizeOf).thenComparing(Map.Entry::getKey));
    Message.Builder kept = Message.newBuilder();
    int bytes = 0;
    for (Map.Entry<String, Value> field : fields) {
      bytes += sizeOf(field);
      if (bytes <= BYTES_MAX) {
        kept.putFields(field.getKey(), field.getValue());
      }
    }
    return kept.build();
  }

  private static int sizeOf(Map.Entry<String, Value> field) {
    return FIELD_BYTES + Utf8.encodedLength(field.getKey()) + field.getValue().getSerializedSize();
  }

  /**
   * Whether the present meta serves a former member who keeps none, as before cluster version 0.6.
   * It must be older than their leaving, whose time an adopted member may lack.
   */
  public static boolean standsIn(long metaVersion, MemberState former) {
    return MemberIds.lastId(former) > former.getAdoptedThrough()
        && metaVersion < former.getVersion();
  }

  /** The encoded fields that a former member keeps. */
  public static Optional<byte[]> read(ReadView view, byte[] conversation, MemberState member)
      throws IOException {
    return view.record(
        RecordTables.TAGGED, TaggedKeys.keptMeta(conversation, member.getKeptMetaVersion()));
  }

  /** With the conversation's meta; also those that this log entry has written. */
  public static void delete(ReadView view, WriteBatch out, byte[] conversation) throws IOException {
    byte[] start = TaggedKeys.keptMeta(conversation, 0);
    byte[] end = TaggedKeys.keptMeta(conversation, Long.MAX_VALUE);
    for (int i = out.size() - 1; i >= 0; i--) {
      if (out.type(i) == WriteBatch.Type.PUT_RECORD
          && out.tag(i) == RecordTables.TAGGED
          && Arrays.compareUnsigned(start, out.key(i)) <= 0
          && Arrays.compareUnsigned(out.key(i), end) < 0) {
        out.deleteRecord(RecordTables.TAGGED, out.key(i));
      }
    }
    try (RecordCursor records = view.records(RecordTables.TAGGED, start, end)) {
      while (records.next()) {
        out.deleteRecord(RecordTables.TAGGED, records.key());
      }
    }
  }
}
