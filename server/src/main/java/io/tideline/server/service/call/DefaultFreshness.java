package io.tideline.server.service.call;

import io.tideline.server.replica.Freshness;
import io.tideline.server.replica.Partition;

/** How a call reads a partition on this node where its request names no consistency. */
public interface DefaultFreshness {
  DefaultFreshness LINEARIZABLE = _ -> Freshness.LINEARIZABLE;

  Freshness of(Partition partition);

  /** The call has got a view of a partition. */
  default void viewed(Partition partition) {}
}
