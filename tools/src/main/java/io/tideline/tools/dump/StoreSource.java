package io.tideline.tools.dump;

import io.tideline.client.StoreInfo;
import java.io.Closeable;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/** A store as a stream, in the order that {@link StoreItem} describes. Not thread-safe. */
public interface StoreSource extends Closeable {

  /** Its name, identifier schema, options and index schemas. */
  StoreInfo store();

  /** The next item, null at the end. */
  @Nullable StoreItem next() throws IOException;
}
