package io.tideline.server.search.index;

import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexSchema;
import java.io.IOException;
import java.util.Base64;
import java.util.Map;

/**
 * What a Lucene commit says of itself, in its user data.
 *
 * @param position it has exactly the changes of the partition's log up to this index
 * @param oldestMillis no message is older; {@link Long#MAX_VALUE} if there is none
 * @param newestMillis none is newer
 */
record Commit(
    long partitionId, long position, IndexSchema schema, long oldestMillis, long newestMillis) {

  /**
   * Raised when a change of {@link Fields} or of the analyzers would alter answers: indexes are
   * built again.
   */
  private static final String FORMAT = "3";

  /**
   * Raised when {@link FieldTexts} gives other strings. An older index still answers, and is built
   * again meanwhile.
   */
  private static final String TEXTS_VERSION = "2";

  /** Likewise, when LONG and DATE fields take other values. */
  private static final String INTEGERS_VERSION = "3";

  /** No store asks for it, so an index with this generation is built again. */
  private static final long OUTDATED_GENERATION = -1;

  static Commit empty(long partitionId, long position, IndexSchema schema) {
    return new Commit(partitionId, position, schema, Long.MAX_VALUE, Long.MIN_VALUE);
  }

  /**
   * @throws IOException if it is of another format
   */
  static Commit decode(Map<String, String> data) throws IOException {
    if (!FORMAT.equals(data.get("format"))) {
      throw new IOException("it has format " + data.get("format") + ", not " + FORMAT);
    }
    // Version 0.2.0 left them in the index, and hid them from each search.
    if (Boolean.parseBoolean(data.get("trims"))) {
      throw new IOException("it has documents of trimmed entries");
    }
    IndexSchema schema =
        IndexSchema.parseFrom(Base64.getDecoder().decode(data.getOrDefault("schema", "")));
    boolean isOutdated =
        (!TEXTS_VERSION.equals(data.get("texts"))
                && schema.getFieldsList().stream().anyMatch(Documents::isText))
            || (!INTEGERS_VERSION.equals(data.get("integers"))
                && schema.getFieldsList().stream().anyMatch(Commit::isInteger));
    return new Commit(
        Long.parseLong(data.getOrDefault("partition", "")),
        Long.parseLong(data.getOrDefault("position", "")),
        isOutdated ? schema.toBuilder().setGeneration(OUTDATED_GENERATION).build() : schema,
        Long.parseLong(data.getOrDefault("oldest", "")),
        Long.parseLong(data.getOrDefault("newest", "")));
  }

  private static boolean isInteger(IndexField field) {
    return field.getType() == IndexFieldType.INDEX_FIELD_TYPE_LONG
        || field.getType() == IndexFieldType.INDEX_FIELD_TYPE_DATE;
  }

  Map<String, String> encode() {
    return Map.of(
        "format", FORMAT,
        "texts", TEXTS_VERSION,
        "integers", INTEGERS_VERSION,
        "partition", Long.toString(partitionId),
        "position", Long.toString(position),
        "schema", Base64.getEncoder().encodeToString(schema.toByteArray()),
        "oldest", Long.toString(oldestMillis),
        "newest", Long.toString(newestMillis));
  }

  /** Of the same documents in the place of another log. */
  Commit at(long otherPartitionId, long otherPosition) {
    return new Commit(otherPartitionId, otherPosition, schema, oldestMillis, newestMillis);
  }

  /** Of these documents and those of another. */
  Commit and(Commit other) {
    return new Commit(
        partitionId,
        position,
        schema,
        Math.min(oldestMillis, other.oldestMillis),
        Math.max(newestMillis, other.newestMillis));
  }
}
