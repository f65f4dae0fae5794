package io.tideline.server.service.search;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.TimelineSight;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * In which timelines a search looks.
 *
 * @param prefix what their encoded identifiers begin with; empty for all
 * @param timelines the only ones, encoded; null for all with the prefix
 * @param sights of those timelines that are searched only in part
 */
record Scope(byte[] prefix, @Nullable List<byte[]> timelines, List<TimelineSight> sights) {

  static final Scope ALL = new Scope(new byte[0], null);

  /** Of their identifiers together: a node is asked for them in one request. */
  static final long TIMELINES_BYTES_MAX = 4 << 20;

  /**
   * A partition to ask.
   *
   * @param timelines to search there; none for all
   */
  record Share(PartitionDescriptor partition, List<byte[]> timelines) {}

  Scope(byte[] prefix, @Nullable List<byte[]> timelines) {
    this(prefix, timelines, List.of());
  }

  static Scope of(FieldPath path, List<byte[]> timelines) {
    Check.bytes(path, bytes(timelines), TIMELINES_BYTES_MAX, "search in fewer timelines at once");
    return new Scope(new byte[0], timelines);
  }

  static long bytes(List<byte[]> timelines) {
    return timelines.stream().mapToLong(timeline -> timeline.length).sum();
  }

  /** For two that list their timelines in the same order. */
  boolean isSameAs(Scope other) {
    return Arrays.equals(prefix, other.prefix)
        && sights.equals(other.sights)
        && Arrays.deepEquals(listed(), other.listed());
  }

  private Object @Nullable [] listed() {
    return timelines == null ? null : timelines.toArray();
  }

  /** The partitions that have timelines of it, in key order. */
  List<Share> shares(StoreDescriptor store) {
    if (timelines == null) {
      byte[] end = IdentifierCodec.prefixEnd(prefix);
      return store.partitions().stream()
          .filter(one -> one.end().length == 0 || Arrays.compareUnsigned(prefix, one.end()) < 0)
          .filter(one -> end == null || Arrays.compareUnsigned(one.start(), end) < 0)
          .map(one -> new Share(one, List.of()))
          .toList();
    }
    List<Share> shares = new ArrayList<>();
    byte[][] sorted = timelines.toArray(new byte[0][]);
    Arrays.sort(sorted, Arrays::compareUnsigned);
    for (byte[] timeline : sorted) {
      PartitionDescriptor partition = store.partitionOf(timeline);
      if (shares.isEmpty()
          || shares.getLast().partition().partitionId() != partition.partitionId()) {
        shares.add(new Share(partition, new ArrayList<>()));
      }
      shares.getLast().timelines().add(timeline);
    }
    return shares;
  }
}
