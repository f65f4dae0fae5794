package io.tideline.client;

import io.tideline.client.search.IndexKind;
import io.tideline.client.search.IndexSchema;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * A store's options as they stand.
 *
 * @param sequenceMode how ids are given
 * @param ttl entries older than this are expired; empty keeps them for ever
 * @param retentionMaxEntries only the newest entries of each timeline are kept, in other than DENSE
 *     stores up to an eighth more; empty for no limit
 * @param retentionMaxBytes only the newest bytes of messages of each timeline are kept, and up to
 *     an eighth more; empty for no limit
 * @param replicas copies of each partition
 * @param dedupWindow how long a message key is remembered
 * @param storageType on which disks the copies are
 * @param messageIndex what of the messages can be searched; empty for nothing
 * @param metaIndex the same of the meta
 * @param auditAll whether calls of services are audited too
 * @param loading not empty while the store is being loaded, and so is incomplete
 */
public record StoreOptions(
    SequenceMode sequenceMode,
    Optional<Duration> ttl,
    OptionalLong retentionMaxEntries,
    OptionalLong retentionMaxBytes,
    int replicas,
    Duration dedupWindow,
    StorageType storageType,
    Optional<IndexSchema> messageIndex,
    Optional<IndexSchema> metaIndex,
    boolean auditAll,
    String loading) {

  /** Of a store that is not being loaded. */
  public StoreOptions(
      SequenceMode sequenceMode,
      Optional<Duration> ttl,
      OptionalLong retentionMaxEntries,
      OptionalLong retentionMaxBytes,
      int replicas,
      Duration dedupWindow,
      StorageType storageType,
      Optional<IndexSchema> messageIndex,
      Optional<IndexSchema> metaIndex,
      boolean auditAll) {
    this(
        sequenceMode,
        ttl,
        retentionMaxEntries,
        retentionMaxBytes,
        replicas,
        dedupWindow,
        storageType,
        messageIndex,
        metaIndex,
        auditAll,
        "");
  }

  /** One of the two indexes; empty if the store does not have it. */
  public Optional<IndexSchema> index(IndexKind kind) {
    return kind == IndexKind.MESSAGES ? messageIndex : metaIndex;
  }

  static StoreOptions of(io.tideline.proto.v1.StoreOptions options) {
    return new StoreOptions(
        WireStores.fromWire(options.getSequenceMode()),
        Optional.of(Duration.ofMillis(options.getTtlMs())).filter(ttl -> !ttl.isZero()),
        positive(options.getRetentionMaxEntries()),
        positive(options.getRetentionMaxBytes()),
        options.getReplicas(),
        Duration.ofMillis(options.getDedupWindowMs()),
        WireStores.fromWire(options.getStorageType()),
        Optional.of(options.getMessageIndex())
            .filter(index -> options.hasMessageIndex())
            .map(WireIndexes::fromWire),
        Optional.of(options.getMetaIndex())
            .filter(index -> options.hasMetaIndex())
            .map(WireIndexes::fromWire),
        options.getAuditAll(),
        options.getLoading());
  }

  private static OptionalLong positive(long value) {
    return value > 0 ? OptionalLong.of(value) : OptionalLong.empty();
  }
}
