package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;

import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.UserLimits;
import io.tideline.server.clock.MonotonicClock;
import java.util.concurrent.atomic.LongAdder;

/**
 * What one end user takes of this node, against the limits of his issuer.
 *
 * <p>Lifetime: while one of his tokens is known, or one of his calls lasts.
 *
 * <p>Threading: safe for many threads.
 */
final class UserUsage {
  /** Of his requests that are on their way: a device's largest, and four others. */
  private static final long ARRIVING_BYTES_MAX = 3 << 20;

  /** Of his replies that are on their way, but for the newest: one of the largest. */
  private static final long UNTAKEN_BYTES_MAX = 4 << 20;

  /** About as long as an ordinary call takes over a mobile network. */
  private static final long CALL_RETRY_MILLIS = 100;

  /** Unless the rule has a limit of its own: more than a person types. */
  private static final int WRITES_PER_MINUTE = 120;

  private static final int SECONDS_PER_MINUTE = 60;

  private final Allowance calls;
  private final Allowance bytes;

  /** In sixtieths of a write, so that a limit for a minute is its rate for a second. */
  private final Allowance writes;

  private final LongAdder refusals;

  // Guarded by this.
  private int tails;
  private int openCalls;
  private long arrivingBytes;
  private long untakenBytes;

  UserUsage(MonotonicClock monotonic, LongAdder refusals) {
    this.calls = new Allowance(monotonic);
    this.bytes = new Allowance(monotonic);
    this.writes = new Allowance(monotonic);
    this.refusals = refusals;
  }

  /** Counts a call, or refuses it. */
  void takeCall(UserLimits limits) {
    requireBytes(limits);
    long waitMillis = calls.takeOne(limits.getCallsPerSecond(), limits.getBurst());
    if (waitMillis > 0) {
      throw refusal(limits.getCallsPerSecond() + " calls a second", waitMillis);
    }
  }

  /** Counts a write, or refuses it. */
  synchronized void takeWrite(PolicyRule rule) {
    long rate = rule.getWritesPerMinute() == 0 ? WRITES_PER_MINUTE : rule.getWritesPerMinute();
    long burst = rate * SECONDS_PER_MINUTE;
    long waitMillis = writes.millisUntil(SECONDS_PER_MINUTE, rate, burst);
    if (waitMillis > 0) {
      throw refusal(rate + " writes a minute", waitMillis);
    }
    writes.take(SECONDS_PER_MINUTE, rate, burst);
  }

  /** Counts what is done already, also beyond the limit: his next call waits for longer. */
  void chargeCalls(UserLimits limits, int count) {
    calls.take(count, limits.getCallsPerSecond(), limits.getBurst());
  }

  /** Counts a tail, or refuses it; what is returned gives it back. */
  synchronized Runnable takeTail(UserLimits limits) {
    if (tails >= limits.getTails()) {
      throw refusal(limits.getTails() + " open tails", Usage.TAIL_RETRY_MILLIS);
    }
    tails++;
    return this::endTail;
  }

  private synchronized void endTail() {
    tails--;
  }

  /** Refuses a user who has yet to make up for the bytes that he took. */
  void requireBytes(UserLimits limits) {
    long rate = limits.getBytesPerSecond();
    long waitMillis = bytes.millisUntil(0, rate, rate);
    if (waitMillis > 0) {
      throw refusal(rate + " bytes a second", waitMillis);
    }
  }

  /** Counts bytes, also beyond the limit: else a large call would be refused for ever. */
  void takeBytes(UserLimits limits, long taken) {
    bytes.take(taken, limits.getBytesPerSecond(), limits.getBytesPerSecond());
  }

  /** What one call holds, from its headers until the network has taken its answer. */
  final class Held {
    // Guarded by the usage.
    private boolean isOpen;
    private long arriving;
    private long untaken;

    /** Counts the call as open, or refuses it. */
    void begin(UserLimits limits) {
      synchronized (UserUsage.this) {
        int most = limits.getBurst() + limits.getTails();
        if (openCalls >= most) {
          throw refusal(most + " calls that have not ended", CALL_RETRY_MILLIS);
        }
        openCalls++;
        isOpen = true;
      }
    }

    /** Holds so much more for its request, or refuses it. */
    void arrive(long more) {
      synchronized (UserUsage.this) {
        if (isOpen) {
          if (arrivingBytes + more > ARRIVING_BYTES_MAX) {
            throw full("requests that have not arrived whole", ARRIVING_BYTES_MAX);
          }
          arrivingBytes += more;
          arriving += more;
        }
      }
    }

    /** The request is whole. */
    void arrived() {
      synchronized (UserUsage.this) {
        arrivingBytes -= arriving;
        arriving = 0;
      }
    }

    /** Holds a reply, or refuses it. */
    void reply(long replyBytes) {
      synchronized (UserUsage.this) {
        if (isOpen) {
          if (untakenBytes >= UNTAKEN_BYTES_MAX) {
            throw full("replies that they have not taken", UNTAKEN_BYTES_MAX);
          }
          untakenBytes += replyBytes;
          untaken += replyBytes;
        }
      }
    }

    /** Gives back all; what comes later is not counted. */
    void end() {
      synchronized (UserUsage.this) {
        if (isOpen) {
          isOpen = false;
          openCalls--;
          untakenBytes -= untaken;
          arrived();
        }
      }
    }
  }

  private static AccessRefusal full(String what, long bytesMax) {
    return new AccessRefusal(
        ERROR_REASON_IN_FLIGHT_BYTES,
        "the user has reached their limit of "
            + bytesMax
            + " bytes of "
            + what
            + " on this node; nothing was done. Retry later, with fewer calls at once",
        "",
        bytesMax + " bytes",
        CALL_RETRY_MILLIS);
  }

  private AccessRefusal refusal(String limit, long waitMillis) {
    refusals.increment();
    return new AccessRefusal(
        ERROR_REASON_RATE_LIMITED,
        "the user has reached their limit of "
            + limit
            + " on this node; nothing was done. Retry later; the limits are those of their issuer",
        "",
        limit,
        waitMillis);
  }
}
