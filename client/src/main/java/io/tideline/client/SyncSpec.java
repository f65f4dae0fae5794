package io.tideline.client;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;

/**
 * Positions in many timelines of one store, after each of which to read: what one device pulls.
 *
 * <pre>{@code
 * SyncSpec spec = SyncSpec.builder("inbox").after(Identifier.of("ana"), 4711).build();
 * while (true) {
 *   List<SyncResult> results = client.sync(spec);
 *   results.forEach(this::deliver);
 *   spec = spec.advancedBy(results);
 *   if (results.stream().noneMatch(r -> r.coverage().hasMore())) break;
 * }
 * }</pre>
 *
 * <p>Immutable.
 */
public final class SyncSpec {

  private final String store;
  private final Identifier[] timelines;
  private final long[] lastIds;
  private final @Nullable Integer limit;
  private final @Nullable Integer limitBytes;
  private final @Nullable Integer limitPerTimeline;
  private final Projection projection;

  /** Made when it is first asked for. */
  private volatile @Nullable Map<Identifier, Long> positionMap;

  private SyncSpec(Builder builder) {
    this.store = builder.store;
    this.timelines = new Identifier[builder.positions.size()];
    this.lastIds = new long[timelines.length];
    int i = 0;
    for (Map.Entry<Identifier, Long> position : builder.positions.entrySet()) {
      timelines[i] = position.getKey();
      lastIds[i++] = position.getValue();
    }
    this.limit = builder.limit;
    this.limitBytes = builder.limitBytes;
    this.limitPerTimeline = builder.limitPerTimeline;
    this.projection = builder.projection;
  }

  public static Builder builder(String store) {
    return new Builder(store);
  }

  public String store() {
    return store;
  }

  /** The last id the device has, by timeline, in the order added. Unmodifiable. */
  public Map<Identifier, Long> positions() {
    Map<Identifier, Long> known = positionMap;
    if (known == null) {
      known = Collections.unmodifiableMap(copyOfPositions());
      positionMap = known;
    }
    return known;
  }

  private Map<Identifier, Long> copyOfPositions() {
    Map<Identifier, Long> copy = new LinkedHashMap<>();
    for (int i = 0; i < timelines.length; i++) {
      copy.put(timelines[i], lastIds[i]);
    }
    return copy;
  }

  /** The number of positions. */
  int size() {
    return timelines.length;
  }

  Identifier timeline(int index) {
    return timelines[index];
  }

  long lastId(int index) {
    return lastIds[index];
  }

  public OptionalInt limit() {
    return optional(limit);
  }

  public OptionalInt limitBytes() {
    return optional(limitBytes);
  }

  public OptionalInt limitPerTimeline() {
    return optional(limitPerTimeline);
  }

  public Projection projection() {
    return projection;
  }

  private static OptionalInt optional(@Nullable Integer value) {
    return value == null ? OptionalInt.empty() : OptionalInt.of(value);
  }

  /**
   * The same with every position moved past what the results cover. Timelines with an error keep
   * their position. A result that skipped a gap (TRIMMED) moves past it: handle the gap before.
   */
  public SyncSpec advancedBy(List<SyncResult> results) {
    Builder builder = new Builder(this);
    for (SyncResult result : results) {
      if (result.error() == null) {
        builder.after(result.timeline().identifier(), result.coverage().nextSequenceId() - 1);
      }
    }
    return builder.build();
  }

  @Override
  public String toString() {
    return "SyncSpec[" + store + positions() + "]";
  }

  /** Collects positions. Not thread-safe. */
  public static final class Builder {
    private final String store;
    private final Map<Identifier, Long> positions;
    private @Nullable Integer limit;
    private @Nullable Integer limitBytes;
    private @Nullable Integer limitPerTimeline;
    private Projection projection = Projection.all();

    private Builder(String store) {
      this.store = store;
      this.positions = new LinkedHashMap<>();
    }

    private Builder(SyncSpec spec) {
      this.store = spec.store;
      this.positions = spec.copyOfPositions();
      this.limit = spec.limit;
      this.limitBytes = spec.limitBytes;
      this.limitPerTimeline = spec.limitPerTimeline;
      this.projection = spec.projection;
    }

    /**
     * Read this timeline after this id, the last one the device has. 0 is before the first of all
     * but MANUAL stores, where it is an id like any other.
     */
    public Builder after(Identifier timeline, long sequenceId) {
      positions.put(timeline, sequenceId);
      return this;
    }

    /** Read this timeline from its first entry, whatever ids its store has. */
    public Builder fromFirst(Identifier timeline) {
      return after(timeline, Limits.BEFORE_ALL_IDS);
    }

    /** Entries of all timelines together, 1 to 1,000; by default 500. */
    public Builder limit(int entries) {
      this.limit = Limits.pageSize(entries);
      return this;
    }

    /** Bytes of all timelines together, 1 to 4 MiB; by default 1 MiB. */
    public Builder limitBytes(int bytes) {
      this.limitBytes = Limits.pageBytes(bytes);
      return this;
    }

    /** Entries per timeline, 1 to 1,000; by default 100. */
    public Builder limitPerTimeline(int entries) {
      this.limitPerTimeline = Limits.pageSize(entries);
      return this;
    }

    public Builder projection(Projection projection) {
      this.projection = projection;
      return this;
    }

    public SyncSpec build() {
      Limits.inRange("number of positions", positions.size(), 1, Limits.ITEMS_MAX);
      return new SyncSpec(this);
    }
  }
}
