package io.tideline.server.courier;

import java.util.List;

/**
 * Decides when the {@link News} is read. A quiet node reads it at once. A busy node reads sends and
 * read marks once in a window, and what is prompt once in a short window.
 *
 * <p>Windows end at multiples of their length on the wall clock. So the writes of all nodes reach
 * an inbox's leader together, and share an entry there. Clocks that differ only lose that gain.
 */
final class Intake {
  /** Hints bridge it, so it must stay well below the time for which they are held. */
  static final long WINDOW_MILLIS = 1_000;

  /** Too short for a user to notice, and a stream of edits still shares log entries. */
  static final long SHORT_WINDOW_MILLIS = 40;

  /** A node stays quiet at this rate, where a window would save next to nothing. */
  private static final long MILLIS_PER_QUIET_WRITE = 250;

  /** It also stays quiet for a burst of so many writes. */
  static final int QUIET_WRITES = 100;

  /** However busy a node was, a pause of a second makes it quiet for its next write. */
  private static final long OVERFLOW_MILLIS_MAX = 1_000 - MILLIS_PER_QUIET_WRITE;

  /** A step can be so early by the wall clock, because the two clocks round differently. */
  private static final long EARLY_MILLIS_MAX = 2;

  private static final long NEVER = Long.MAX_VALUE;

  final News news = new News();

  private final long burstMillis;

  /** A leaky bucket of writes is empty at this time. The node is busy while it overflows. */
  private long drainedMillis = Long.MIN_VALUE;

  private long endMillis = NEVER;
  private long shortEndMillis = NEVER;

  Intake(int quietWrites) {
    this.burstMillis = quietWrites * MILLIS_PER_QUIET_WRITE;
  }

  /** Returns when it has to be called again; {@link Long#MAX_VALUE} if no news waits. */
  long takeIfDue(Step step) {
    step.endsWindow = step.nowMillis >= endMillis;
    if (isQuiet(step) || step.endsWindow) {
      takeAll(step);
    } else if (step.nowMillis >= shortEndMillis) {
      shortEndMillis = NEVER;
      read(news.takePrompt(), step);
    }
    News.Waiting waiting = news.waiting();
    if (waiting == News.Waiting.NOTHING) {
      endMillis = NEVER;
    } else if (endMillis == NEVER) {
      endMillis = nextEnd(WINDOW_MILLIS, step);
    }
    if (waiting == News.Waiting.PROMPT && shortEndMillis == NEVER) {
      shortEndMillis = nextEnd(SHORT_WINDOW_MILLIS, step);
    }
    return Math.min(endMillis, shortEndMillis);
  }

  /** Ends the window now. */
  void takeAll(Step step) {
    endMillis = NEVER;
    shortEndMillis = NEVER;
    read(news.takeAll(), step);
  }

  private boolean isQuiet(Step step) {
    long fullMillis = step.nowMillis + burstMillis;
    drainedMillis =
        Math.min(
            Math.max(drainedMillis, step.nowMillis)
                + MILLIS_PER_QUIET_WRITE * news.takeWriteCount(),
            fullMillis + OVERFLOW_MILLIS_MAX);
    return drainedMillis <= fullMillis;
  }

  private static void read(List<News.Taken> taken, Step step) {
    taken.forEach(some -> some.source().takeNews(some, step));
  }

  private static long nextEnd(long lengthMillis, Step step) {
    return step.nowMillis
        + lengthMillis
        + EARLY_MILLIS_MAX
        - Math.floorMod(step.timeMillis + EARLY_MILLIS_MAX, lengthMillis);
  }
}
