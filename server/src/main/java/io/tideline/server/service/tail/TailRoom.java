package io.tideline.server.service.tail;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY_TAILS;

import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Counts the heap that the open tails of a node hold, in all and for each account.
 *
 * <p>An account gets a tail only if it then has at most some times as much as is still free. So one
 * that is alone gets most of the room, and each further one most of what the others have left. It
 * does not wait until they come, as {@code AccountShares} does: a tail may stay for days.
 *
 * <p>Threading: safe for many threads.
 */
final class TailRoom {
  /** Seven eighths for one account: most clusters have one application, or one issuer. */
  private static final int TIMES_FREE_MAX = 7;

  /** Three quarters with large tails: else a few users would shut out the rest of their issuer. */
  private static final int TIMES_FREE_OF_LARGE_MAX = 3;

  /** A tail of an inbox and a few conversations holds less. */
  private static final long SMALL_BYTES_MAX = 8 << 10;

  /** Health warns from here on, a little before one account has its share. */
  private static final int WARNING_PERCENT = 70;

  private static final long RETRY_AFTER_MILLIS = 1_000;

  private final long bytesMax;

  // Guarded by this.
  private int tails;
  private long usedBytes;
  private final Map<String, Long> byAccount = new HashMap<>();

  /**
   * @param bytesMax heap that open tails may hold
   */
  TailRoom(long bytesMax) {
    this.bytesMax = bytesMax;
  }

  /** How many are open. */
  synchronized int tails() {
    return tails;
  }

  private synchronized long usedBytes() {
    return usedBytes;
  }

  void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.tails", "Open tails", "", this::tails);
    metrics.gauge("tideline.tails.memory", "Heap of open tails", "bytes", this::usedBytes);
    metrics.gauge("tideline.tails.memory.limit", "Byte limit", "bytes", () -> bytesMax);
  }

  synchronized List<String> warnings() {
    long percent = 100 * usedBytes / bytesMax;
    return percent < WARNING_PERCENT
        ? List.of()
        : List.of(
            "its %d open tails hold %d %% of their memory, and new ones will be refused; add a node, or raise -Xmx"
                .formatted(tails, percent));
  }

  /**
   * Counts a tail, or refuses it. What is returned gives it back, and must run once.
   *
   * @param account or issuer; null where nobody is asked who he is: then all the room is his
   */
  Runnable take(@Nullable String account, long bytes) {
    return count(
        account, 1, bytes, bytes <= SMALL_BYTES_MAX ? TIMES_FREE_MAX : TIMES_FREE_OF_LARGE_MAX);
  }

  /** As {@link #take}, for an open tail that grows. It may become large in small steps. */
  Runnable takeMore(@Nullable String account, long bytes) {
    return count(account, 0, bytes, TIMES_FREE_OF_LARGE_MAX);
  }

  private synchronized Runnable count(@Nullable String account, int count, long bytes, int times) {
    long all = usedBytes + bytes;
    if (all > bytesMax) {
      throw refusal("this node has room for at most", all, bytesMax);
    }
    if (account != null) {
      long own = byAccount.getOrDefault(account, 0L) + bytes;
      long share = (bytesMax - (all - own)) * times / (times + 1);
      if (own > share) {
        throw refusal(
            "this node keeps room for others, and gives " + account + " at most", own, share);
      }
    }
    add(account, count, bytes);
    return () -> add(account, -count, -bytes);
  }

  private synchronized void add(@Nullable String account, int count, long bytes) {
    tails += count;
    usedBytes += bytes;
    if (account != null && byAccount.merge(account, bytes, Long::sum) == 0) {
      byAccount.remove(account);
    }
  }

  private static FailureException refusal(String why, long bytes, long limit) {
    return Failure.of(
            ERROR_REASON_TOO_MANY_TAILS,
            "%s %d bytes for tails; tail fewer timelines, or on another node, or give the node more heap"
                .formatted(why, limit))
        .withValue(bytes + " bytes for tails")
        .withLimit(limit + " bytes for tails")
        .withRetryAfterMillis(RETRY_AFTER_MILLIS)
        .toException();
  }
}
