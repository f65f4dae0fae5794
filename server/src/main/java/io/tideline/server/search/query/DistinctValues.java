package io.tideline.server.search.query;

import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.PartialMetric;
import io.tideline.proto.v1.MetricValue;
import io.tideline.proto.v1.Value;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Counts different values by their smallest hashes: it has all hashes below a bound, which falls
 * when they become too many. While it has not fallen the count is exact; then it is the number of
 * hashes divided by the share of all hashes that lie below the bound, with a standard error of one
 * over the root of that number. Two of them can be joined without a further error.
 *
 * <p>Source: Bar-Yossef et al., "Counting distinct elements in a data stream", 2002 (KMV). Unlike
 * HyperLogLog it needs no second form for exact counts.
 *
 * <p>Threading: confined.
 */
final class DistinctValues {

  private static final int CAPACITY_MIN = 4;

  /** In any order and perhaps repeated, until it is compacted. */
  private long[] hashes = new long[CAPACITY_MIN];

  private int size;
  private long bound = Long.MAX_VALUE;

  /**
   * @param hash not negative
   * @param kept so many are kept at least
   */
  void add(long hash, int kept) {
    if (hash < bound) {
      if (size == hashes.length) {
        compact(kept);
        hashes = Arrays.copyOf(hashes, Math.max(CAPACITY_MIN, 2 * size));
      }
      hashes[size++] = hash;
    }
  }

  void add(PartialMetric other, int kept) {
    bound = Math.min(bound, other.getHashBound());
    ByteBuffer more = other.getHashes().asReadOnlyByteBuffer();
    while (more.remaining() >= Long.BYTES) {
      add(more.getLong(), kept);
    }
  }

  /** Keeps each hash once, and at most so many. */
  void compact(int kept) {
    Arrays.sort(hashes, 0, size);
    int different = 0;
    for (int i = 0; i < size && hashes[i] < bound; i++) {
      if (different == 0 || hashes[i] != hashes[different - 1]) {
        hashes[different++] = hashes[i];
      }
    }
    if (different > kept) {
      bound = hashes[kept];
    }
    size = Math.min(different, kept);
    hashes = Arrays.copyOf(hashes, size);
  }

  /** Hashes that it has room for. */
  int capacity() {
    return hashes.length;
  }

  /** Once it is compacted. */
  void writeTo(PartialMetric.Builder partial) {
    ByteBuffer bytes = ByteBuffer.allocate(size * Long.BYTES);
    bytes.asLongBuffer().put(hashes, 0, size);
    partial.setHashes(UnsafeByteOperations.unsafeWrap(bytes)).setHashBound(bound);
  }

  /** Once it is compacted. */
  MetricValue result() {
    return MetricValue.newBuilder()
        .setValue(
            Value.newBuilder().setInt64Value(Math.round(size * (Long.MAX_VALUE / (double) bound))))
        .setApproximate(bound < Long.MAX_VALUE)
        .build();
  }
}
