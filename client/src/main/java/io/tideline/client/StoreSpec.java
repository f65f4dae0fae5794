package io.tideline.client;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * What a new store shall be.
 *
 * <pre>{@code
 * StoreSpec inbox = StoreSpec.builder("inbox").identifierField("user", IdentifierType.STRING)
 *     .ttl(Duration.ofDays(14)).build();
 * }</pre>
 *
 * <p>Immutable. What is not set is the server's default: DENSE ids, no expiry, no retention limit,
 * the cluster's number of replicas, a dedup window of 24 hours, one partition.
 */
public final class StoreSpec {

  final String name;
  final List<IdentifierField> identifierSchema;
  final List<Identifier> splitPoints;
  final io.tideline.proto.v1.StoreOptions options;

  private StoreSpec(Builder builder) {
    this.name = builder.name;
    this.identifierSchema = List.copyOf(builder.identifierSchema);
    this.splitPoints = List.copyOf(builder.splitPoints);
    this.options = builder.options.build();
  }

  /**
   * Begins a store.
   *
   * @param name {@code [a-z][a-z0-9_-]{0,62}}
   */
  public static Builder builder(String name) {
    return new Builder(name);
  }

  public String name() {
    return name;
  }

  public List<IdentifierField> identifierSchema() {
    return identifierSchema;
  }

  public List<Identifier> splitPoints() {
    return splitPoints;
  }

  @Override
  public String toString() {
    return "StoreSpec[" + name + identifierSchema + "]";
  }

  /** Collects a store's properties. Not thread-safe. */
  public static final class Builder extends StoreSettings<Builder> {
    private final String name;
    private final List<IdentifierField> identifierSchema = new ArrayList<>();
    private final List<Identifier> splitPoints = new ArrayList<>();

    private Builder(String name) {
      this.name = name;
    }

    /** Adds the next field of the identifier schema; 1 to 4 are due. */
    public Builder identifierField(String name, IdentifierType type) {
      identifierSchema.add(new IdentifierField(name, type));
      return this;
    }

    public Builder sequenceMode(SequenceMode mode) {
      options.setSequenceMode(WireStores.toWire(mode));
      return this;
    }

    /**
     * Makes the ids of a MONOTONIC store the times of their writes, in microseconds since the
     * epoch. Only the millisecond is measured.
     */
    public Builder timeIds(boolean areTimes) {
      options.setTimeIds(areTimes);
      return this;
    }

    @Override
    Builder self() {
      return this;
    }

    /** The first identifier of the next partition; ascending, up to 1,023 of them. */
    public Builder splitPoint(Identifier firstOfNextPartition) {
      splitPoints.add(firstOfNextPartition);
      return this;
    }

    public StoreSpec build() {
      if (identifierSchema.isEmpty()) {
        throw new IllegalArgumentException(
            "store " + name + " has no identifier field; add 1.." + Identifier.FIELDS_MAX);
      }
      return new StoreSpec(this);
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
