package io.tideline.client;

import org.jspecify.annotations.Nullable;

/**
 * What became of one item of a {@link MetaBatch}.
 *
 * @param revision of the meta that was put; 0 with an error
 * @param error why it was not put, or may not have been
 */
public record MetaPutResult(
    TimelineKey timeline, long revision, @Nullable TidelineException error) {

  /** The revision, or the error thrown. */
  public long orThrow() {
    if (error != null) {
      throw error.rethrown();
    }
    return revision;
  }
}
