package io.tideline.server.courier;

import java.util.LinkedHashSet;

/**
 * Decides when the {@link News} of sources is read: at once, unless much has just come. A write to
 * a lane costs a call and several wake-ups, however few messages it has.
 */
final class Intake {
  /** The longest that news waits. A {@link Waiter} does not wait for it. */
  static final long WINDOW_MILLIS = 20;

  /** After so many conversations, the rest wait for the next window: 500 a second. */
  static final int PROMPT_CONVERSATIONS = 10;

  private final LinkedHashSet<Source> waiting = new LinkedHashSet<>();
  private long windowEndMillis = Long.MIN_VALUE;
  private int conversations;

  void add(Source source) {
    waiting.add(source);
  }

  void remove(Source source) {
    waiting.remove(source);
  }

  /** Returns when it has to be called again; {@link Long#MAX_VALUE} if no news waits. */
  long takeIfDue(Step step) {
    if (waiting.isEmpty()) {
      return Long.MAX_VALUE;
    }
    if (step.nowMillis >= windowEndMillis) {
      windowEndMillis = step.nowMillis + WINDOW_MILLIS;
      conversations = 0;
    } else if (conversations >= PROMPT_CONVERSATIONS) {
      return windowEndMillis;
    }

    while (!waiting.isEmpty()) {
      conversations += waiting.removeFirst().takeNews(step);
    }
    return Long.MAX_VALUE;
  }
}
