package io.tideline.server.courier;

import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * One conversation's work for the users of one lane.
 *
 * <p>A leg works in rounds. A round fixes one {@link Due}, so it ends however much is sent
 * meanwhile. It consists of turns: the leg plans some commands, and moves on once all are answered.
 * After a failure the turn is planned again, so a leg that waits holds no content.
 */
abstract sealed class Leg permits InboxLeg, MembershipLeg {
  final Conversation conversation;
  final Lane lane;
  final UserRange users;

  /** The commands of the present turn that the lane has yet to take. */
  final Deque<DeliveryWrite> outbox = new ArrayDeque<>(1);

  Progress done;

  /** Whether it is queued in its lane, or in flight. */
  boolean isBusy;

  // By the monotonic clock.
  long queuedMillis;
  long waitingSinceMillis;

  Leg(Conversation conversation, Lane lane, UserRange users, Progress done) {
    this.conversation = conversation;
    this.lane = lane;
    this.users = users;
    this.done = done;
  }

  /** Whether {@link #plan} has something to do now. */
  abstract boolean isReady();

  /** Fills the outbox for the next turn, which may need no command. */
  abstract void plan(Step step) throws IOException;

  /** May add to the outbox. */
  abstract void answered(DeliveryWrite write, DeliveryOutcome outcome);

  /** The outbox is empty, and all is answered. It may fill the outbox again. */
  abstract void drained();

  /** Forgets the present turn. */
  void abandonTurn() {
    outbox.clear();
  }
}
