package io.tideline.server.node;

import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.TimelineWatchers;
import java.util.concurrent.CompletableFuture;

/** A replica that applies nothing after a timeline's next entry, until this is closed. */
public final class HeldReplica implements AutoCloseable {
  private final CompletableFuture<Void> held = new CompletableFuture<>();
  private final CompletableFuture<Void> released = new CompletableFuture<>();
  private final TimelineWatchers.Watch watch;

  public HeldReplica(TestNode node, long partitionId, String timeline) {
    byte[] key = IdentifierCodec.encode(TestNode.timeline(timeline).getFieldsList());
    watch = node.server().watchers().watch(partitionId, key, _ -> hold(), 0);
  }

  private void hold() {
    held.complete(null);
    released.join();
  }

  public boolean isHeld() {
    return held.isDone();
  }

  @Override
  public void close() {
    watch.end();
    released.complete(null);
  }
}
