package io.tideline.server.backup.archive;

/**
 * How the archive of the log is doing, as far as the target has confirmed it.
 *
 * @param isRunning whether this node archives; if not, the other figures are 0
 * @param completeThroughMillis every write acknowledged before this time is at the target, apart
 *     from gaps; 0 while there is no backup to continue
 * @param lagMillis since then, or since this node began if it knows no such time
 * @param gaps how many the target has on record
 * @param needsBase whether there is a gap that no newer backup has closed
 * @param failure why the last attempt failed; empty if it did not
 */
public record ArchiveStatus(
    boolean isRunning,
    long completeThroughMillis,
    long lagMillis,
    long gaps,
    boolean needsBase,
    String failure) {

  /** Of a node that does not archive. */
  public static final ArchiveStatus OFF = new ArchiveStatus(false, 0, 0, 0, false, "");
}
