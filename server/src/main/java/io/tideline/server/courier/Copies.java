package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Origin;
import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;

/** The inbox items that were made last, so that a message is encoded once for all its lanes. */
final class Copies {
  private static final long BYTES_MAX = 1L << 20;

  /** What a cached item takes beside its two values. */
  private static final int ITEM_BYTES = 256;

  private record Key(long storeId, ByteString conversation, long id, long ttlMillis) {}

  private record Copy(byte[] original, InboxItem item) {
    long bytes() {
      return (long) ITEM_BYTES + original.length + item.getEntry().size();
    }
  }

  private final LinkedHashMap<Key, Copy> copies = new LinkedHashMap<>();
  private long bytes;

  /**
   * @param original the message's present row value
   */
  InboxItem of(Writes writes, Stretch.Row row, byte[] original, long ttlMillis) throws IOException {
    Key key = new Key(writes.route().store().storeId(), writes.conversation(), row.id(), ttlMillis);
    Copy known = copies.get(key);
    if (known != null && Arrays.equals(known.original, original)) {
      return known.item;
    }
    Origin.Builder origin =
        writes
            .origin(row.id(), row.timeMillis())
            .setExpireTimeMs(ttlMillis > 0 ? row.timeMillis() + ttlMillis : 0);
    Copy copy = new Copy(original, writes.item(origin, Entry.parseFrom(original)));
    copies.put(key, copy);
    bytes += copy.bytes() - (known == null ? 0 : known.bytes());
    while (bytes > BYTES_MAX) {
      bytes -= copies.pollFirstEntry().getValue().bytes();
    }
    return copy.item;
  }
}
