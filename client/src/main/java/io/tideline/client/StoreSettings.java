package io.tideline.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.IndexSchema;
import io.tideline.proto.v1.Annotations;
import io.tideline.proto.v1.ChangeStreamOptions;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * The options that a store can get at its creation and that can be changed later. Not thread-safe.
 *
 * @param <B> the builder that has them
 */
public abstract sealed class StoreSettings<B extends StoreSettings<B>>
    permits StoreSpec.Builder, StoreAlteration.Builder {

  final io.tideline.proto.v1.StoreOptions.Builder options =
      io.tideline.proto.v1.StoreOptions.newBuilder();

  /** Which were set, by their names in the contract. */
  final Set<String> named = new TreeSet<>();

  StoreSettings() {}

  /** Expire entries older than this, at least 1 second; {@link Duration#ZERO} keeps them. */
  public B ttl(Duration ttl) {
    return set("ttl_ms", Limits.notNegative("ttl", ttl).toMillis());
  }

  /**
   * Keep only the newest entries of each timeline: in DENSE stores exactly, in others up to an
   * eighth more, and at most 1,000,000; 0 for no such limit. A lower limit cuts a timeline with one
   * of the next writes to it, mostly the first; a higher one brings nothing back.
   */
  public B retentionMaxEntries(long entries) {
    return set("retention_max_entries", entries);
  }

  /**
   * Keep only the newest bytes of messages of each timeline, and up to an eighth more; at most 256
   * MiB, 0 for no such limit. The newest entry stays even if it alone is larger. Cuts likewise.
   */
  public B retentionMaxBytes(long bytes) {
    return set("retention_max_bytes", bytes);
  }

  /**
   * Whether the audit log has the calls of services and end users too, and not only those of
   * people.
   */
  public B auditAll(boolean all) {
    return set("audit_all", all);
  }

  /**
   * Marks the store as incomplete while a program loads it.
   *
   * @param note what is loaded and how far, up to 256 bytes; empty removes the mark
   */
  public B loading(String note) {
    return set("loading", note);
  }

  /**
   * Replaces what programs note about the store; {@link StoreDefinition#annotations} reads it.
   *
   * @param annotations at most 16, of 32 KiB together with their names
   */
  public B annotations(Map<String, byte[]> annotations) {
    Annotations.Builder wire = Annotations.newBuilder();
    annotations.forEach((name, value) -> wire.putValues(name, ByteString.copyFrom(value)));
    return set("annotations", wire.build());
  }

  /** Copies of each partition: 1, 3 or 5. Unless set, 1 below three nodes, and then 3. */
  public B replicas(int count) {
    return set("replicas", count);
  }

  /** How long a message key is remembered, 1 minute to 7 days. */
  public B dedupWindow(Duration window) {
    return set("dedup_window_ms", Limits.positive("dedup window", window).toMillis());
  }

  /**
   * On which disks the copies are: enough nodes must have such a disk. After a change they move
   * while the store serves.
   */
  public B storageType(StorageType type) {
    return set("storage_type", WireStores.toWire(type).getValueDescriptor());
  }

  /**
   * Moves entries and index segments to HDD at this age. It needs the storage type ANY, and a node
   * with both SSD and HDD for each copy.
   *
   * @param age at least 1 second, and less than a TTL; {@link Duration#ZERO} switches cooling off
   */
  public B coldAfter(Duration age) {
    return set("cold_after_ms", Limits.notNegative("cold after", age).toMillis());
  }

  /** What of the messages can be searched; see {@link #index}. */
  public B messageIndex(IndexSchema schema) {
    return index(IndexKind.MESSAGES, schema);
  }

  /** What of the timelines' meta can be searched; see {@link #index}. */
  public B metaIndex(IndexSchema schema) {
    return index(IndexKind.META, schema);
  }

  /**
   * Sets the whole schema of an index; by default a store has none. After a change the index is
   * built while the store serves: {@link StoreClient#awaitIndexes} waits for that.
   */
  public B index(IndexKind kind, IndexSchema schema) {
    return set(optionOf(kind), WireIndexes.toWire(schema));
  }

  /** Without this index: its files are deleted. Messages and meta stay. */
  public B dropIndex(IndexKind kind) {
    return clear(optionOf(kind));
  }

  /**
   * Lets programs follow the store by {@link TidelineClient#changes}.
   *
   * @param retention how far a reader may fall behind, 1 second to 30 days; {@link Duration#ZERO}
   *     switches the stream off, which invalidates all positions
   */
  public B changes(Duration retention) {
    return Limits.notNegative("retention", retention).isZero()
        ? clear("changes")
        : set(
            "changes",
            ChangeStreamOptions.newBuilder().setRetentionMs(retention.toMillis()).build());
  }

  /**
   * Keeps accounts that may only read from creating consumers, and from working for those without
   * an owner. Call {@link ConsumerAdmin#setOwner} for their consumers first, or their workers end.
   */
  public B ownedConsumers(boolean areOwned) {
    return set("owned_consumers", areOwned);
  }

  /**
   * Makes the timelines conversations for good, which the cluster delivers; see {@link Messenger}.
   */
  public B delivery(DeliverySettings delivery) {
    return set("delivery", delivery.toWire());
  }

  /** As {@link Messenger#setRules}. They hold while the store has delivery. */
  public B rules(MessengerRules rules) {
    return rules.equals(MessengerRules.none()) ? clear("rules") : set("rules", rules.wire);
  }

  private static String optionOf(IndexKind kind) {
    return kind == IndexKind.MESSAGES ? "message_index" : "meta_index";
  }

  private static FieldDescriptor field(String name) {
    return io.tideline.proto.v1.StoreOptions.getDescriptor().findFieldByName(name);
  }

  private B set(String name, Object value) {
    options.setField(field(name), value);
    named.add(name);
    return self();
  }

  private B clear(String name) {
    options.clearField(field(name));
    named.add(name);
    return self();
  }

  abstract B self();
}
