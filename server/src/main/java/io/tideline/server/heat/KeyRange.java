package io.tideline.server.heat;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.PartitionDescriptor;
import java.util.Comparator;

/**
 * The keys that a partition has, or had.
 *
 * @param end exclusive; empty for "to the last"
 */
record KeyRange(long storeId, ByteString start, ByteString end) {

  static final Comparator<KeyRange> BY_START =
      Comparator.comparingLong(KeyRange::storeId)
          .thenComparing(KeyRange::start, ByteString.unsignedLexicographicalComparator());

  static final Comparator<KeyRange> BY_END =
      Comparator.comparingLong(KeyRange::storeId)
          .thenComparing(range -> range.end().isEmpty())
          .thenComparing(KeyRange::end, ByteString.unsignedLexicographicalComparator());

  static KeyRange of(PartitionDescriptor partition) {
    return new KeyRange(
        partition.storeId(),
        UnsafeByteOperations.unsafeWrap(partition.start()),
        UnsafeByteOperations.unsafeWrap(partition.end()));
  }
}
