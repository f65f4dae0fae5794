package io.tideline.tools.dump;

import java.io.IOException;

/** Takes a store's items in the order that {@link StoreItem} describes. Not thread-safe. */
public interface StoreSink {

  /** May keep the item until a later call. */
  void accept(StoreItem item) throws IOException;

  /** Ends the stream, and returns when every item is written. */
  void finish() throws IOException;
}
