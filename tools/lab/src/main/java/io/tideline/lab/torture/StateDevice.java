package io.tideline.lab.torture;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DeviceState;
import io.tideline.client.DeviceTail;
import io.tideline.client.Messenger;
import java.time.Duration;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A device that feeds the client's {@link DeviceState}, and notes messages that come twice or out
 * of order.
 *
 * <p>Threading: one thread at a time.
 */
final class StateDevice implements AutoCloseable {

  enum Habit {
    /** Begins when the run is over. */
    NEW,
    SYNCING,
    TAILING,
    /** Syncs without state at first. */
    UPDATED,
    /** Has synced without state before the run, and is then offline for a while. */
    RETURNING;

    boolean beginsWithoutState() {
      return this == UPDATED || this == RETURNING;
    }
  }

  private static final DeviceOptions WITH_STATE = DeviceOptions.defaults().withState();
  private static final int PAGE_MAX = 50;

  /** A tail fetches its next page only once the last is taken. */
  private static final Duration POLL = Duration.ofMillis(30);

  /** The mean number of steps until a device without state first asks for it. */
  private static final int STEPS_WITHOUT_STATE = 50;

  private final Messenger messenger;
  private final String user;
  private final Habit habit;
  private final Tally tally;
  private final DeviceState state;
  private final Map<String, Long> lastIds = new HashMap<>();
  private final Rewinds rewinds;
  private boolean asksForState;
  private @Nullable DeviceTail tail;

  StateDevice(
      Messenger messenger,
      String user,
      Habit habit,
      Rewinds rewinds,
      Tally tally,
      InstantSource clock) {
    this.rewinds = rewinds;
    this.messenger = messenger;
    this.user = user;
    this.habit = habit;
    this.tally = tally;
    this.state = new DeviceState(user, clock);
    if (habit.beginsWithoutState()) {
      syncAll(DeviceOptions.defaults());
    }
  }

  String user() {
    return user;
  }

  void step(Random random) throws InterruptedException {
    asksForState |= !habit.beginsWithoutState() || random.nextInt(STEPS_WITHOUT_STATE) == 0;
    if (asksForState && habit == Habit.TAILING) {
      drainTail();
    } else if (asksForState || habit == Habit.UPDATED) {
      DeviceOptions options = asksForState ? WITH_STATE : DeviceOptions.defaults();
      apply(
          messenger.sync(user, state.position(), options.withLimit(1 + random.nextInt(PAGE_MAX))));
    }
  }

  /** Takes what there is. A tail may have more on its way. */
  Screen catchUp(List<String> talks) throws InterruptedException {
    asksForState = true;
    if (habit == Habit.TAILING) {
      drainTail();
    } else {
      syncAll(WITH_STATE);
    }
    return Screen.ofDevice(state, talks);
  }

  private void syncAll(DeviceOptions options) {
    DevicePage page;
    do {
      page = messenger.sync(user, state.position(), options);
      apply(page);
    } while (page.hasMore());
  }

  private void drainTail() throws InterruptedException {
    if (tail == null || tail.isClosed()) {
      tail = messenger.tail(user, state.position(), WITH_STATE);
    }
    for (Optional<DevicePage> page = tail.next(POLL); page.isPresent(); page = tail.next(POLL)) {
      apply(page.get());
    }
  }

  private void apply(DevicePage page) {
    for (DeviceEvent event : page.events()) {
      switch (event.kind()) {
        case MESSAGE -> {
          Long last = lastIds.put(event.conversation(), event.sequenceId());
          if (last != null && last >= event.sequenceId()) {
            tally.find(this + " got " + event + " after id " + last);
          }
        }
        case STATE, SKIPPED, GONE, LIST_STARTED, LIST_ENDED -> tally.add("state_events", 1);
        case CHANGED, DELETED -> {}
        case REWOUND -> {
          lastIds.keySet().removeIf(talk -> Rewinds.drops(event, talk));
          if (asksForState || !rewinds.allow(event)) {
            tally.find(this + " got " + event);
          }
        }
        case DIRECT, UNKNOWN -> tally.find(this + " got " + event);
      }
    }
    state.apply(page);
  }

  @Override
  public void close() {
    if (tail != null) {
      tail.close();
    }
  }

  @Override
  public String toString() {
    return "the " + habit.name().toLowerCase(Locale.ROOT) + " device of " + user;
  }
}
