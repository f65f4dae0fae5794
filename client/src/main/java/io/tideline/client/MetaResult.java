package io.tideline.client;

import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * The meta of one of several timelines.
 *
 * @param meta null if the timeline has none, and with an error
 * @param error why it could not be read
 */
public record MetaResult(
    TimelineKey timeline, @Nullable Meta meta, @Nullable TidelineException error) {

  /** The meta, empty if there is none; or the error thrown. */
  public Optional<Meta> orThrow() {
    if (error != null) {
      throw error.rethrown();
    }
    return Optional.ofNullable(meta);
  }
}
