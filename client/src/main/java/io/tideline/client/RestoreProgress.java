package io.tideline.client;

/**
 * How far a restore is.
 *
 * @param plan what it does
 * @param stage what it is doing now
 * @param fraction how far that stage is, from 0 to 1
 * @param bytesDone of the stores' bytes, how many all replicas have
 */
public record RestoreProgress(RestorePlan plan, Stage stage, double fraction, long bytesDone) {

  /** In their order. */
  public enum Stage {
    /** Nothing has been changed yet. */
    PLANNED,
    /** Partitions are read from the target and copied to their replicas. */
    COPYING,
    /** The stores serve, and their indexes are being built. */
    INDEXING,
    DONE
  }
}
