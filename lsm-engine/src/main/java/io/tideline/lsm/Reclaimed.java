package io.tideline.lsm;

/**
 * What it took to get removed data off a disk.
 *
 * @param bytesFreed by which files became smaller; of a shared file, only this engine's part counts
 * @param bytesWritten of the files that took their place
 */
public record Reclaimed(long bytesFreed, long bytesWritten) {

  public static final Reclaimed NOTHING = new Reclaimed(0, 0);

  /** Of files that were replaced by others. */
  public static Reclaimed replacing(long oldBytes, long newBytes) {
    return new Reclaimed(Math.max(0, oldBytes - newBytes), newBytes);
  }

  public Reclaimed plus(Reclaimed other) {
    return new Reclaimed(bytesFreed + other.bytesFreed, bytesWritten + other.bytesWritten);
  }
}
