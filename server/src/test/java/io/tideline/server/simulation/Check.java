package io.tideline.server.simulation;

import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;

/** The reads of a user that must agree with the model. */
enum Check {
  HISTORY(When.ALWAYS, MessageChecks::history),
  SCAN(When.ALWAYS, MessageChecks::scan),
  SEARCH(When.ALWAYS, MessageChecks::search),
  LIST(When.ALWAYS, (run, user) -> ListChecks.list(run, user, false)),
  BADGE(When.ALWAYS, (run, user) -> ListChecks.badge(run, user, false)),
  DELIVERED_LIST(When.DELIVERED, (run, user) -> ListChecks.list(run, user, true)),
  DELIVERED_BADGE(When.DELIVERED, (run, user) -> ListChecks.badge(run, user, true)),
  COUNTS(When.DELIVERED, ListChecks::counts),
  FEED(When.DELIVERED, FeedChecks::check),
  INBOX(When.DELIVERED, InboxCheck::check),
  SYNC(When.DELIVERED, (run, user) -> run.deviceOf(user, Device.Kind.PLAIN).checkMessages(run)),
  SYNC_AT_REST(
      When.RESTED, (run, user) -> run.deviceOf(user, Device.Kind.PLAIN).checkEqualsNew(run)),
  STATE_SYNC(When.RESTED, (run, user) -> run.deviceOf(user, run.any(Device.WITH_STATE)).check(run)),
  FIRST_SYNC(
      When.RESTED_ONE_USER,
      (run, user) -> new Device(user, "new", run.any(List.of(Device.Kind.values()))).check(run)),
  LAGGING_SYNC(When.LEASE_BROKEN, LagChecks::sync),
  LAGGING_LIST(When.LEASE_BROKEN, LagChecks::list),
  LAGGING_OWN_WRITES(When.LEASE_BROKEN, LagChecks::listWithOwnWrites),
  LAGGING_BADGE(When.LEASE_BROKEN, LagChecks::badge),
  LAGGING_FEED(When.LEASE_BROKEN, LagChecks::feed),
  SYNC_AFTER_LAG(When.RESTED, (run, user) -> run.leaseFaults.checkDevice(user));

  /** They have dice and devices of their own, so a seed does all else the same without them. */
  static final Set<Check> OF_LEASES = Set.copyOf(EnumSet.range(LAGGING_SYNC, SYNC_AFTER_LAG));

  enum When {
    ALWAYS,
    DELIVERED,
    /** Member fields and expiry are delivered too. */
    RESTED,
    /** Likewise, but too costly for each user. */
    RESTED_ONE_USER,
    /** Reads that trust a lease get stale views. */
    LEASE_BROKEN
  }

  final When when;

  @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
  private final BiConsumer<Simulation, String> check;

  Check(When when, BiConsumer<Simulation, String> check) {
    this.when = when;
    this.check = check;
  }

  void run(Simulation run, String user) {
    // Only what shows delivered data may lag. A scan of an inbox is that of a plain timeline.
    if (when == When.ALWAYS || this == INBOX) {
      run.lease.requireUnused(() -> check.accept(run, user));
    } else {
      check.accept(run, user);
    }
  }
}
