package io.tideline.server.search.index;

import io.tideline.lsm.ReadView;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * A view that several searches use. It is closed when its maker and all of them have closed this.
 *
 * <p>Threading: safe for many threads.
 */
final class SharedRows implements AutoCloseable {

  private final ReadView view;
  private final AtomicInteger users = new AtomicInteger(1);

  SharedRows(ReadView view) {
    this.view = view;
  }

  ReadView view() {
    return view;
  }

  /** The view for one more user. */
  ReadView share() {
    users.incrementAndGet();
    return view;
  }

  @Override
  public void close() {
    if (users.decrementAndGet() == 0) {
      view.close();
    }
  }
}
