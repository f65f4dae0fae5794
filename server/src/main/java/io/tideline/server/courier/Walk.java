package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.proto.v1.PartitionBacklog;
import java.io.IOException;
import java.util.Objects;

/**
 * Goes round a partition's table DUE while that has work. It finds the work and the expiries that
 * are not in memory, and measures the backlog.
 */
final class Walk {
  private static final long ROUND_PAUSE_MILLIS = 2_000;

  /** Conversations with a TTL stay in the table, so a walk must not take all the thread's time. */
  private static final long PAGE_PAUSE_MILLIS = 100;

  /** A round passes a tombstone for each settled conversation, so a healthy load puts it off. */
  private static final long BUSY_PAUSE_MILLIS_MAX = 10_000;

  private final Source source;

  private ByteString from = ByteString.EMPTY;
  private Backlog counted = new Backlog();
  private volatile PartitionBacklog backlog = PartitionBacklog.getDefaultInstance();

  /** Whether the table may have records after this round. */
  private boolean goesOn;

  /** Whether work was turned away during this round. */
  private boolean isHurried;

  /** Whether this round looks for such work, or is the first. It makes no pauses then. */
  private boolean searches = true;

  /** Whether it waits for room in memory. */
  private boolean isStalled;

  /** Whether trouble was met since the last round ended. */
  private boolean isNeeded;

  /** News may put off the next round until then. */
  private long latestMillis = Long.MIN_VALUE;

  private long dueMillis = Long.MIN_VALUE;
  private long stalledSinceMillis = Long.MAX_VALUE;

  Walk(Source source) {
    this.source = source;
  }

  /** As of the last round. Any thread. */
  PartitionBacklog backlog() {
    return backlog;
  }

  long dueMillis() {
    return dueMillis;
  }

  boolean isStalled() {
    return isStalled;
  }

  /** Since when it has lacked room, and found more work on every page. */
  long stalledMillis(Step step) {
    return step.nowMillis - Math.min(step.nowMillis, stalledSinceMillis);
  }

  /** The table may have new records. */
  void resume(Step step) {
    goesOn = true;
    dueMillis = Math.min(dueMillis, step.nowMillis + ROUND_PAUSE_MILLIS);
  }

  /** As {@link #resume}, for work that the courier has heard of. */
  void noteNews(Step step) {
    resume(step);
    if (!isNeeded && !isHurried) {
      dueMillis = Math.max(dueMillis, Math.min(latestMillis, step.nowMillis + ROUND_PAUSE_MILLIS));
    }
  }

  /** Lets no news put off the next two rounds. */
  void keepPace() {
    isNeeded = true;
  }

  /** It has work that is not in memory. */
  void hurry(Step step) {
    isHurried = true;
    dueMillis = Math.min(dueMillis, step.nowMillis + PAGE_PAUSE_MILLIS);
  }

  void advanceIfDue(Step step) throws IOException {
    if (step.nowMillis < dueMillis) {
      return;
    }
    dueMillis = step.nowMillis + PAGE_PAUSE_MILLIS;
    latestMillis = Long.MIN_VALUE;
    DuePage page = DuePage.read(step.view(source), from);
    page.expiries().forEach((name, millis) -> source.expiries.put(name, millis, step));
    for (ByteString name : page.frozen()) {
      source.freezes.look(name, step);
    }
    long before = source.admissions();
    for (ByteString name : page.conversations()) {
      goesOn = true;
      try {
        if (!visit(name, step)) {
          from = name;
          isStalled = true;
          stalledSinceMillis = Math.min(stalledSinceMillis, step.nowMillis);
          return;
        }
      } catch (IOException | RuntimeException e) {
        source.failed(name, e, step);
      }
    }
    isStalled = false;
    boolean hasAdmitted = source.admissions() > before;
    if (!hasAdmitted) {
      stalledSinceMillis = Long.MAX_VALUE;
    }
    if (page.next() == null) {
      endRound(step);
    } else {
      from = page.next();
      if (searches || isHurried || (hasAdmitted && source.problem().isEmpty())) {
        dueMillis = step.nowMillis;
      }
    }
  }

  private void endRound(Step step) {
    backlog = counted.toProto().build();
    source.endRound();
    if (!isHurried) {
      dueMillis = goesOn ? step.nowMillis + ROUND_PAUSE_MILLIS : Long.MAX_VALUE;
    }
    if (!isNeeded && !isHurried && backlog.getLagMs() < ROUND_PAUSE_MILLIS) {
      latestMillis = step.nowMillis + BUSY_PAUSE_MILLIS_MAX;
    }
    isNeeded = false;
    from = ByteString.EMPTY;
    counted = new Backlog();
    goesOn = false;
    searches = isHurried;
    isHurried = false;
    stalledSinceMillis = Long.MAX_VALUE;
  }

  /** False if the conversation needs room in memory, and there is none. */
  private boolean visit(ByteString name, Step step) throws IOException {
    Conversation resident = source.resident(name);
    if (resident != null && source.settlements.willSettle(name)) {
      counted.add(resident.due(), resident.status(), step.nowMillis);
      return true;
    }
    ReadView view = step.view(source);
    byte[] key = name.toByteArray();
    Due due = Objects.requireNonNull(Due.read(view, key));
    source.settlements.goOn(name, due.state()); // A new leader or a failed write has lost the part.
    boolean waitsForWindow = !searches && source.news.has(source, name);
    if (!due.hasWork()) {
      source.settlements.settle(name, due.goal(), false);
    } else if (resident != null) {
      counted.add(due, resident.status(), step.nowMillis);
      if (!waitsForWindow) {
        source.advance(resident, due, step);
      }
      if (resident.status().progress().delivered() > due.work().getDeliveredThrough()) {
        source.settlements.settle(
            name, resident.status().progress(), false); // One may have been lost.
      }
    } else {
      if (source.route.isOpen()
          && !waitsForWindow
          && !source.settlements.willSettle(name)
          && source.admit(name, due, step) == null) {
        return false;
      }
      counted.add(due, view, key, step.timeMillis);
    }
    return true;
  }
}
