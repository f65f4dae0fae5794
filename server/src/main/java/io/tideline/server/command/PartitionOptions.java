package io.tideline.server.command;

import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;

/**
 * The options of a store as its partitions have them.
 *
 * @param store with all defaults filled in. The sequence mode never changes after the first {@link
 *     Command.SetOptions}
 * @param revision how often the store's options were altered before. A partition never goes back to
 *     a smaller one: whoever has not heard of the newest cannot undo it
 */
public record PartitionOptions(StoreOptions store, long revision) {

  public PartitionOptions {
    if (store.getSequenceMode() == SequenceMode.SEQUENCE_MODE_UNSPECIFIED
        || store.getDedupWindowMs() <= 0
        || revision < 0) {
      throw new IllegalArgumentException(
          "options of revision " + revision + " without their defaults: " + store);
    }
  }

  /** How ids are given. */
  public SequenceMode sequenceMode() {
    return store.getSequenceMode();
  }

  /** Whether a partition that has these is to be given others. */
  public boolean isOutdatedBy(PartitionOptions others) {
    return others.revision >= revision && !others.equals(this);
  }

  /** Whether timelines keep only their newest entries or bytes. */
  boolean hasRetention() {
    return store.getRetentionMaxEntries() > 0 || store.getRetentionMaxBytes() > 0;
  }

  /** Whether both keep as much of a timeline. */
  boolean hasRetentionOf(PartitionOptions other) {
    return store.getRetentionMaxEntries() == other.store.getRetentionMaxEntries()
        && store.getRetentionMaxBytes() == other.store.getRetentionMaxBytes();
  }

  /** {@code revision i64 | options bytes}, as in the log and in the record of a partition. */
  void writeTo(BinaryWriter out) {
    out.putLong(revision).putBytes(store.toByteArray());
  }

  static PartitionOptions readFrom(BinaryReader in) throws FormatException {
    long revision = in.readLong();
    return new PartitionOptions(
        ProtoFormat.parse(StoreOptions.parser(), in.readBytes(), "store options"), revision);
  }
}
