package io.tideline.server.service.conversation;

import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.google.protobuf.ByteString;
import io.tideline.lsm.EditMark;

/**
 * A node's {@link SenderColumn}s of the timelines that were listed lately. Only lists fill it, so
 * writes pay nothing.
 *
 * <p>Threading: safe for many threads.
 */
final class SenderColumns {

  /** For two thousand groups with full columns, or fifty thousand short chats. */
  private static final long BYTES_MAX = 24L << 20;

  /** A small heap gives only one part in so many. */
  private static final int HEAP_SHARE = 16;

  /** Heap of an entry's objects, but for the content of its arrays. */
  private static final int ENTRY_BYTES = 256;

  /**
   * @param field that names the sender; empty for counts without a filter
   */
  record Key(long storeId, ByteString timeline, String field) {}

  private final Cache<Key, SenderColumn> columns =
      CacheBuilder.newBuilder()
          .maximumWeight(Math.min(BYTES_MAX, Runtime.getRuntime().maxMemory() / HEAP_SHARE))
          .weigher(SenderColumns::heapBytes)
          .build();

  private static int heapBytes(Key key, SenderColumn column) {
    return ENTRY_BYTES + key.timeline().size() + key.field().length() + column.heapBytes();
  }

  /** Begins with what is known under this mark. */
  SenderColumn.Builder open(Key key, EditMark mark) {
    SenderColumn known = columns.getIfPresent(key);
    return new SenderColumn.Builder(
        known != null && known.mark().equals(mark) ? known : SenderColumn.empty(mark));
  }

  void keep(Key key, SenderColumn.Builder scanned) {
    SenderColumn column = scanned.build();
    if (column != null) {
      columns.put(key, column);
    }
  }
}
