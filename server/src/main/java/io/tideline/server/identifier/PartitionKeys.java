package io.tideline.server.identifier;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import java.util.ArrayList;
import java.util.List;

/**
 * The first fields of identifiers, which Tablestore calls partition keys. Its auto-increment ids
 * rise within each, so one partition must give them all.
 */
public final class PartitionKeys {

  /** Holds the definition of a table that the gateway has created. */
  public static final String TABLE_ANNOTATION = "tablestore";

  private PartitionKeys() {}

  /** Whether the split points that the cluster chooses for a store lie between partition keys. */
  public static boolean stayWhole(StoreOptions store) {
    return store.getSequenceMode() == SequenceMode.SEQUENCE_MODE_MONOTONIC
        && store.getAnnotations().containsValues(TABLE_ANNOTATION);
  }

  /** Whether other timelines can have the partition key of this one. */
  public static boolean isShared(byte[] timeline) {
    return IdentifierCodec.fieldEnd(timeline, 0) < timeline.length;
  }

  /** The lowest identifier with a timeline's partition key, or the timeline if that is too long. */
  public static byte[] start(byte[] timeline) {
    List<IdentifierValue> fields = new ArrayList<>(IdentifierCodec.decode(timeline));
    fields.subList(1, fields.size()).replaceAll(field -> lowest(field.getKindCase()));
    try {
      return IdentifierCodec.encode(fields);
    } catch (IdentifierTooLargeException _) {
      return timeline;
    }
  }

  /** The lowest value that a field of an identifier may have. */
  public static IdentifierValue lowest(IdentifierValue.KindCase kind) {
    IdentifierValue.Builder value = IdentifierValue.newBuilder();
    return switch (kind) {
      case INT64_VALUE -> value.setInt64Value(Long.MIN_VALUE).build();
      case STRING_VALUE -> value.setStringValue("\0").build();
      case BYTES_VALUE -> value.setBytesValue(ByteString.copyFrom(new byte[1])).build();
      case KIND_NOT_SET -> throw new IllegalArgumentException("a field without a value");
    };
  }
}
