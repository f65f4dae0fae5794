package io.tideline.client;

import io.tideline.proto.v1.ReadChangesResponse;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/** Some changes of a store. */
public final class ChangePage {

  private final List<ChangeEvent> events;
  private final ChangePosition position;
  private final boolean isCaughtUp;
  private final Optional<Instant> completeTime;

  ChangePage(ReadChangesResponse wire) {
    this.events = wire.getEventsList().stream().map(ChangeEvent::new).toList();
    this.position = ChangePosition.of(wire.getPosition());
    this.isCaughtUp = wire.getCaughtUp();
    this.completeTime =
        Optional.of(wire.getCompleteTimeMs())
            .filter(millis -> millis != 0)
            .map(Instant::ofEpochMilli);
  }

  /** In order within each timeline. */
  public List<ChangeEvent> events() {
    return events;
  }

  /** After these events. Keep it also if there are none: an old position expires. */
  public ChangePosition position() {
    return position;
  }

  /** Whether all changes that were acknowledged before the read have been sent. */
  public boolean isCaughtUp() {
    return isCaughtUp;
  }

  /** All changes before this time have been sent; empty during a snapshot. */
  public Optional<Instant> completeTime() {
    return completeTime;
  }

  @Override
  public String toString() {
    return "ChangePage[events="
        + events
        + ", position="
        + position
        + ", isCaughtUp="
        + isCaughtUp
        + ", completeTime="
        + completeTime
        + "]";
  }
}
