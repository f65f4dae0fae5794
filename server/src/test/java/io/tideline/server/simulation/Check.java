package io.tideline.server.simulation;

import java.util.function.BiConsumer;

/** The reads of a user that must agree with the model. */
enum Check {
  HISTORY(When.ALWAYS, MessageChecks::history),
  SCAN(When.ALWAYS, MessageChecks::scan),
  SEARCH(When.ALWAYS, MessageChecks::search),
  LIST(When.ALWAYS, ListChecks::list),
  BADGE(When.ALWAYS, ListChecks::badge),
  INBOX(When.DELIVERED, InboxCheck::check),
  SYNC(When.DELIVERED, (run, user) -> run.any(run.devicesOf(user)).check(run)),
  FIRST_SYNC(When.DELIVERED, (run, user) -> new Device(user, "new device").check(run));

  enum When {
    ALWAYS,
    DELIVERED
  }

  final When when;

  @SuppressWarnings("ImmutableEnumChecker") // The functions have no state.
  private final BiConsumer<Simulation, String> check;

  Check(When when, BiConsumer<Simulation, String> check) {
    this.when = when;
    this.check = check;
  }

  void run(Simulation run, String user) {
    check.accept(run, user);
  }
}
