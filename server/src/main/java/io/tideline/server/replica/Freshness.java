package io.tideline.server.replica;

/** How much a view of a partition must show. */
public sealed interface Freshness {

  /** Everything acknowledged before the read, by any replica. */
  Freshness LINEARIZABLE = new Linearizable(0);

  /** As linearizable while clocks run at nearly the same rate. */
  Freshness LEASE = new Lease();

  /** The same by default, for data that may lag anyway. Not before cluster version 0.8. */
  Freshness SHORT_LEASE = new ShortLease();

  /** What the replica has, if that is recent enough for a session. */
  Freshness AS_APPLIED = new Applied(0);

  /** For a reader of delivered data whom the replica wakes with what it still lacks. */
  Freshness RECENT = new Recent();

  /**
   * The leader is asked, which makes sure that it still leads.
   *
   * @param index log index that must be applied as well, as a session has seen it; 0 for any
   */
  record Linearizable(long index) implements Freshness {}

  /** The leader trusts its clock, if the node is configured for it; else as linearizable. */
  record Lease() implements Freshness {}

  /** A leader trusts its short lease while it has one; else as linearizable. */
  record ShortLease() implements Freshness {}

  /** What a replica has that is behind by no more than a short lease; else as linearizable. */
  record Recent() implements Freshness {}

  /**
   * What a session has seen, from a replica that is known to be no older than a bound.
   *
   * @param index log index that must be applied; 0 for any
   */
  record Applied(long index) implements Freshness {

    public Applied {
      if (index < 0) {
        throw new IllegalArgumentException("log index " + index);
      }
    }
  }
}
