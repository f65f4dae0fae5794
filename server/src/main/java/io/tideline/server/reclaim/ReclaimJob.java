package io.tideline.server.reclaim;

import io.tideline.lsm.Reclaimed;
import java.util.concurrent.CompletableFuture;

/**
 * A request to the {@link Reclaimer}. It waits for as long as something is in its way, and fails
 * only when the node stops. Cancelling it ends the work soon.
 *
 * <p>Threading: safe for many threads.
 */
public final class ReclaimJob extends CompletableFuture<Reclaimed> {

  /**
   * How far a job has come.
   *
   * @param replicas on this node
   * @param waitsFor what is in its way, in words for people; empty while it only works
   */
  public record Progress(int replicasDone, int replicas, Reclaimed reclaimed, String waitsFor) {}

  private volatile Progress progress = new Progress(0, 0, Reclaimed.NOTHING, "");

  ReclaimJob() {}

  public Progress progress() {
    return progress;
  }

  void report(Progress now) {
    progress = now;
  }
}
