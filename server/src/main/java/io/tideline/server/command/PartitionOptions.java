package io.tideline.server.command;

import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import java.io.IOException;
import java.util.Optional;

/**
 * The options of a store as its partitions have them.
 *
 * @param store with all defaults filled in. The sequence mode never changes after the first {@link
 *     Command.SetOptions}
 * @param revision how often the store's options were altered before. A partition never goes back to
 *     a smaller one: whoever has not heard of the newest cannot undo it
 * @param version by whose rules commands are applied. It comes through the partition's log, so all
 *     replicas change their rules at the same index
 */
public record PartitionOptions(StoreOptions store, long revision, ClusterVersion version) {

  public PartitionOptions {
    if (store.getSequenceMode() == SequenceMode.SEQUENCE_MODE_UNSPECIFIED
        || store.getDedupWindowMs() <= 0
        || revision < 0) {
      throw new IllegalArgumentException(
          "options of revision " + revision + " without their defaults: " + store);
    }
  }

  /** Options under the newest version. */
  public PartitionOptions(StoreOptions store, long revision) {
    this(store, revision, ClusterVersion.NEWEST);
  }

  /** How ids are given. */
  public SequenceMode sequenceMode() {
    return store.getSequenceMode();
  }

  /** Whether a partition applies what follows a view by the rules of a version. */
  public static boolean isActiveIn(ReadView view, ClusterVersion version) throws IOException {
    return in(view).filter(options -> options.version().isAtLeast(version)).isPresent();
  }

  /** Those by which a partition applies what follows a view; empty until it has been given any. */
  public static Optional<PartitionOptions> in(ReadView view) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.PARTITION, PartitionState.RECORD_KEY);
    return stored.isPresent()
        ? Optional.of(PartitionState.decode(stored.get()).options())
        : Optional.empty();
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

  /** Whether the encoded form names the version. That of 0.2 does not. */
  boolean isVersioned() {
    return version != ClusterVersion.V0_2;
  }

  /**
   * {@code [ version u8 ] | revision i64 | options bytes}, as in the log and in the record of a
   * partition.
   */
  void writeTo(BinaryWriter out) {
    if (isVersioned()) {
      out.putByte(version.number());
    }
    out.putLong(revision).putBytes(store.toByteArray());
  }

  static PartitionOptions readFrom(BinaryReader in, boolean isVersioned) throws FormatException {
    ClusterVersion version = isVersioned ? ClusterVersion.of(in.readByte()) : ClusterVersion.V0_2;
    long revision = in.readLong();
    PartitionOptions options =
        new PartitionOptions(
            ProtoFormat.parse(StoreOptions.parser(), in.readBytes(), "store options"),
            revision,
            version);
    if (options.isVersioned() != isVersioned) {
      throw new FormatException("options in the versioned form are of cluster version " + version);
    }
    return options;
  }
}
