package io.tideline.tools.im;

import java.time.Duration;

/** Where an {@link ImDevice} gets its updates; the methods are described there. */
sealed interface Feed permits ClusterFeed, InboxFeed {

  ImDevice.Pulled pull();

  void awaitNews(Duration atMost) throws InterruptedException;

  void close();
}
