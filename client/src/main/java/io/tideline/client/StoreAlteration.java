package io.tideline.client;

import io.tideline.client.search.IndexKind;
import io.tideline.client.search.IndexSchema;
import java.time.Duration;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Which options of a live store to change; what is not named stays.
 *
 * <p>Immutable; build with {@link #builder}.
 */
public final class StoreAlteration {

  final io.tideline.proto.v1.StoreOptions options;

  /** Names of the options that are to be taken. */
  final List<String> updateFields;

  /** The schemas that indexes must have; an empty one for no index. */
  final Map<IndexKind, io.tideline.proto.v1.IndexSchema> expected;

  private StoreAlteration(Builder builder) {
    this.expected = Map.copyOf(builder.expected);
    this.options = builder.options.build();
    this.updateFields = List.copyOf(builder.named);
  }

  public static Builder builder() {
    return new Builder();
  }

  @Override
  public String toString() {
    return "StoreAlteration" + updateFields;
  }

  /** Collects changes. Not thread-safe. */
  public static final class Builder extends StoreSettings<Builder> {

    private final Map<IndexKind, io.tideline.proto.v1.IndexSchema> expected =
        new EnumMap<>(IndexKind.class);

    private Builder() {}

    /**
     * Has the alteration fail with CONDITION_FAILED if an index is no longer as it was described,
     * so that it undoes nobody else's change.
     *
     * @param schema as {@link StoreOptions#index} gives it: empty for no index
     */
    public Builder expectIndex(IndexKind kind, Optional<IndexSchema> schema) {
      expected.put(
          kind,
          schema
              .map(WireIndexes::toWire)
              .orElse(io.tideline.proto.v1.IndexSchema.getDefaultInstance()));
      return this;
    }

    @Override
    Builder self() {
      return this;
    }

    public StoreAlteration build() {
      if (named.isEmpty()) {
        throw new IllegalArgumentException("the alteration changes nothing; set an option");
      }
      return new StoreAlteration(this);
    }

    // Compiled programs link to these six with this return type.

    @Override
    public Builder ttl(Duration ttl) {
      return super.ttl(ttl);
    }

    @Override
    public Builder retentionMaxEntries(long entries) {
      return super.retentionMaxEntries(entries);
    }

    @Override
    public Builder retentionMaxBytes(long bytes) {
      return super.retentionMaxBytes(bytes);
    }

    @Override
    public Builder storageType(StorageType type) {
      return super.storageType(type);
    }

    @Override
    public Builder replicas(int count) {
      return super.replicas(count);
    }

    @Override
    public Builder dedupWindow(Duration window) {
      return super.dedupWindow(window);
    }
  }
}
