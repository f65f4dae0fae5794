package io.tideline.server.heat;

import io.tideline.proto.internal.v1.HeatBucket;

/** The keys from the start of one range to the end of the same, or of a later one. */
record Bucket(KeyRange first, KeyRange last) {

  static Bucket of(KeyRange range) {
    return new Bucket(range, range);
  }

  boolean isOneRange() {
    return first.equals(last);
  }

  /** Also covers a bucket that does not start earlier. */
  Bucket extendedTo(Bucket other) {
    return KeyRange.BY_END.compare(other.last, last) > 0 ? new Bucket(first, other.last) : this;
  }

  /**
   * @param storeId 0 for any
   */
  boolean touches(long storeId) {
    return storeId == 0 || (first.storeId() <= storeId && storeId <= last.storeId());
  }

  HeatBucket toProto() {
    return HeatBucket.newBuilder()
        .setFirstStoreId(first.storeId())
        .setStartKey(first.start())
        .setLastStoreId(last.storeId())
        .setEndKey(last.end())
        .build();
  }
}
