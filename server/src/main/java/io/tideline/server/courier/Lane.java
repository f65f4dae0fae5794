package io.tideline.server.courier;

import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.server.clock.Backoff;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.failpoint.SmallLimit;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The queue of legs for one target partition. One write is in flight, and what becomes ready
 * meanwhile forms the next. So batches grow with the load.
 */
final class Lane {
  // A batch ends with the command that reaches one of these.
  private static final int COMMANDS_MAX = 1_000;
  private static final long WRITTEN_BYTES_MAX = 2L << 20;
  private static final long SENT_BYTES_MAX = 512L << 10;

  private static final long RETRY_MILLIS_MIN = 20;
  private static final long RETRY_MILLIS_MAX = 1_000;

  /** A partition that owes an answer for so long counts as down. */
  private static final long ANSWER_MILLIS_MAX = 1_500;

  private static final class Batch {
    final List<DeliveryWrite> writes = new ArrayList<>();

    /** For each write. */
    final List<Leg> senders = new ArrayList<>();

    final List<Leg> legs = new ArrayList<>();
    long writtenBytes;
    long sentBytes;

    boolean isFull() {
      return writes.size() >= SmallLimit.LANE_COMMANDS.or(COMMANDS_MAX)
          || writtenBytes >= WRITTEN_BYTES_MAX
          || sentBytes >= SENT_BYTES_MAX;
    }

    void takeFrom(Leg leg) {
      legs.add(leg);
      while (!leg.outbox.isEmpty() && !isFull()) {
        DeliveryWrite write = leg.outbox.remove();
        writes.add(write);
        senders.add(leg);
        writtenBytes += Writes.writtenBytes(write);
        sentBytes += write.getSerializedSize();
      }
    }
  }

  private final String store;
  private final long partitionId;
  private final Scheduler scheduler;
  private final Backoff backoff;
  private final LinkedHashSet<Leg> queue = new LinkedHashSet<>();

  private @Nullable Batch inFlight;
  private long sentMillis = Long.MIN_VALUE;

  /** Why the last write has failed; null if it has not. */
  private @Nullable String failure;

  private boolean isDiskFull;
  private @Nullable Lane bypass;
  private long retryMillis = Long.MIN_VALUE;
  private long upSinceMillis = Long.MIN_VALUE;

  Lane(String store, long partitionId, Scheduler scheduler) {
    this.store = store;
    this.scheduler = scheduler;
    this.partitionId = partitionId;
    this.backoff = Backoff.exponential(scheduler, RETRY_MILLIS_MIN, RETRY_MILLIS_MAX);
  }

  /** A leg in the middle of a turn goes first, so that few legs hold commands. */
  void enqueue(Leg leg, Step step) {
    leg.isBusy = true;
    leg.queuedMillis = step.nowMillis;
    if (leg.outbox.isEmpty()) {
      queue.addLast(leg);
    } else {
      queue.addFirst(leg);
    }
  }

  void remove(Leg leg) {
    queue.remove(leg);
  }

  /** A second lane to the partition, for withdrawals alone. A full disk still takes those. */
  Lane bypass() {
    if (bypass == null) {
      bypass = new Lane(store, partitionId, scheduler);
    }
    return bypass;
  }

  boolean isDiskFull() {
    return isDiskFull;
  }

  boolean isIdle() {
    return inFlight == null && queue.isEmpty();
  }

  boolean isDown(long nowMillis) {
    return failure != null || (inFlight != null && nowMillis - sentMillis > ANSWER_MILLIS_MAX);
  }

  /** When it can send next; {@link Long#MAX_VALUE} if that depends on an event. */
  long dueMillis() {
    return inFlight != null || queue.isEmpty() ? Long.MAX_VALUE : retryMillis;
  }

  long bytesInFlight() {
    return inFlight == null ? 0 : inFlight.sentBytes;
  }

  /** Sends one batch. After a failure, a single leg finds out whether the partition is back. */
  void send(Step step) {
    Batch batch = new Batch();
    while (!queue.isEmpty() && !batch.isFull() && (failure == null || batch.legs.isEmpty())) {
      Leg leg = queue.removeFirst();
      if (hasCommands(leg, step)) {
        batch.takeFrom(leg);
      } else {
        release(leg, step);
      }
    }
    if (batch.legs.isEmpty()) {
      return;
    }
    inFlight = batch;
    sentMillis = step.nowMillis;

    boolean mayWait = step.endsWindow && queue.isEmpty();
    Mailbox mailbox = step.mailbox;
    var _ =
        CompletableFuture.completedFuture(batch.writes)
            .thenCompose(writes -> step.cluster.deliver(partitionId, writes, mayWait))
            .exceptionally(defect -> new WriteOutcome.Unknown<>(defect.toString()))
            .thenAccept(outcome -> mailbox.post(later -> answered(batch, outcome, later)));
  }

  private static boolean hasCommands(Leg leg, Step step) {
    try {
      if (leg.outbox.isEmpty() && leg.isReady()) {
        leg.plan(step);
        if (leg.outbox.isEmpty()) {
          leg.drained();
        }
      }
      return !leg.outbox.isEmpty();
    } catch (IOException | RuntimeException e) {
      leg.conversation.source.failed(leg.conversation.name, e, step);
      return false;
    }
  }

  private void answered(Batch batch, WriteOutcome<List<DeliveryOutcome>> outcome, Step step) {
    if (isDown(step.nowMillis)) {
      upSinceMillis = step.nowMillis;
    }
    inFlight = null;
    boolean wasDiskFull = isDiskFull;
    isDiskFull =
        outcome instanceof WriteOutcome.Refused(Refusal why)
            && why.reason() == Refusal.Reason.DISK_FULL;
    if (isDiskFull && !wasDiskFull) {
      queue.forEach(leg -> step.changed(leg.conversation));
    }
    switch (outcome) {
      case WriteOutcome.Applied(List<DeliveryOutcome> results, long _) -> applied(batch, results);
      case WriteOutcome.Refused(Refusal refusal) -> failed(batch, refusal.detail(), step);
      case WriteOutcome.Unknown(String why) -> failed(batch, why, step);
    }
    batch.legs.forEach(leg -> release(leg, step));
  }

  private void applied(Batch batch, List<DeliveryOutcome> results) {
    failure = null;
    backoff.reset();
    for (int i = 0; i < results.size(); i++) {
      Leg leg = batch.senders.get(i);
      leg.conversation.source.sentRows.add(Writes.rows(batch.writes.get(i)));
      leg.answered(batch.writes.get(i), results.get(i));
    }
    for (Leg leg : batch.legs) {
      if (leg.outbox.isEmpty()) {
        leg.drained();
      }
    }
  }

  private void failed(Batch batch, String why, Step step) {
    failure = why;
    retryMillis = step.nowMillis + backoff.nextMillis();
    batch.legs.forEach(Leg::abandonTurn);
  }

  private static void release(Leg leg, Step step) {
    leg.isBusy = false;
    step.changed(leg.conversation);
  }

  /** Tells the sources of its legs that it is down, or else how long they have queued. */
  void report(long nowMillis, Map<Source, String> problems, Map<Source, Long> queuedMillis) {
    if (!isDown(nowMillis)) {
      for (Leg leg : queue) {
        queuedMillis.merge(
            leg.conversation.source,
            nowMillis - Math.max(leg.queuedMillis, upSinceMillis),
            Math::max);
      }
      return;
    }
    String problem =
        "partition %d of store %s %s"
            .formatted(
                partitionId,
                store,
                failure == null ? "does not answer" : "takes no writes: " + failure);
    queue.forEach(leg -> problems.put(leg.conversation.source, problem));
    if (inFlight != null) {
      inFlight.legs.forEach(leg -> problems.put(leg.conversation.source, problem));
    }
  }
}
