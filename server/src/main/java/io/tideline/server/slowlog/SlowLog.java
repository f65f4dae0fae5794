package io.tideline.server.slowlog;

import io.tideline.proto.v1.SlowCall;
import io.tideline.proto.v1.SlowLogNode;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.metrics.NodeMetrics;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The last slow calls of a node, in memory. A call that is not slow takes no lock here, and no call
 * waits for a file: {@link SlowLogWriter} fetches the calls by itself.
 *
 * <p>Threading: safe for many threads.
 */
public final class SlowLog {

  public static final int CALLS_MAX = 1_000;

  /**
   * @param call has no timeline, so it may be written to files
   * @param timeline encoded; null if the call had none, or several
   */
  @SuppressWarnings("ArrayRecordComponent") // Never compared.
  public record Entry(SlowCall call, long storeId, byte @Nullable [] timeline) {}

  private final String nodeId;
  private final LongSupplier readMillis;
  private final LongSupplier writeMillis;
  private final InstantSource clock;
  private final MonotonicClock monotonic;

  // Guarded by this.
  private final ArrayDeque<Entry> entries = new ArrayDeque<>();
  private long count;

  /** Calls that began before this may be about an erased timeline. Guarded by this. */
  private long erasedNanos;

  /**
   * @param readMillis a read that takes so long is slow
   */
  public SlowLog(
      String nodeId,
      LongSupplier readMillis,
      LongSupplier writeMillis,
      InstantSource clock,
      MonotonicClock monotonic) {
    this.nodeId = nodeId;
    this.readMillis = readMillis;
    this.writeMillis = writeMillis;
    this.clock = clock;
    this.monotonic = monotonic;
    this.erasedNanos = monotonic.nanos();
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.counter("tideline.calls.slow", "Calls that the slow log has recorded", this::count);
  }

  /** The watch of a call that has just arrived. */
  public CallWatch watch(CallKind kind) {
    return kind == CallKind.NEVER_SLOW ? CallWatch.OFF : CallWatch.queued(monotonic);
  }

  /** Whether a call that ends now is to be {@linkplain #add added}. */
  public boolean isSlow(CallKind kind, CallWatch watch) {
    if (!watch.isOn()) {
      return false;
    }
    long millis = (kind == CallKind.WRITE ? writeMillis : readMillis).getAsLong();
    return monotonic.nanos() - watch.startNanos() >= TimeUnit.MILLISECONDS.toNanos(millis);
  }

  /**
   * @param ending what the watch does not know: method, account, status, trace and sizes
   */
  public void add(CallWatch watch, SlowCall ending) {
    SlowCall.Builder call =
        watch.measured().mergeFrom(ending).setNodeId(nodeId).setTimeMs(clock.millis());
    long storeId = watch.storeId();
    byte[] timeline = watch.timeline();
    synchronized (this) {
      if (entries.size() == CALLS_MAX) {
        entries.removeFirst();
      }
      boolean mayBeErased = watch.startNanos() - erasedNanos < 0;
      entries.add(
          new Entry(call.setNumber(++count).build(), storeId, mayBeErased ? null : timeline));
    }
  }

  /** Forgets the timelines of a store, because some of them are erased. The calls stay. */
  public synchronized void forgetTimelines(long storeId) {
    erasedNanos = monotonic.nanos();
    for (int left = entries.size(); left > 0; left--) {
      Entry entry = entries.removeFirst();
      entries.add(entry.storeId() == storeId ? new Entry(entry.call(), storeId, null) : entry);
    }
  }

  /** The oldest first. */
  public synchronized List<Entry> entries() {
    return List.copyOf(entries);
  }

  /** Of all slow calls since the start. */
  synchronized long count() {
    return count;
  }

  public SlowLogNode thresholds() {
    return SlowLogNode.newBuilder()
        .setNodeId(nodeId)
        .setReadMs(readMillis.getAsLong())
        .setWriteMs(writeMillis.getAsLong())
        .build();
  }
}
