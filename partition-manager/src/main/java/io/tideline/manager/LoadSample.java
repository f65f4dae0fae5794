package io.tideline.manager;

import java.util.Objects;

/**
 * One access to a timeline, which stands for several. The byte array is not copied: treat as
 * immutable.
 *
 * @param timeline encoded identifier
 * @param weight the load it stands for
 * @param second in which it was taken, counted from any beginning
 */
public record LoadSample(byte[] timeline, long weight, long second) {

  public LoadSample {
    Objects.requireNonNull(timeline, "timeline");
  }
}
