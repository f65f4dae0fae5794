package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.FieldsChange;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Tells inboxes that an application has changed members' fields, for a membership partition that
 * this node leads. It goes round that partition's table DUE until a round finds nothing.
 */
final class FieldRelay {
  private static final Logger LOG = LoggerFactory.getLogger(FieldRelay.class);

  // Of one tick.
  private static final int RECORDS_MAX = 1_000;
  private static final int KEY_BYTES_MAX = 128 << 10;

  private static final long FAILURE_PAUSE_MILLIS = 10_000;

  final long term;
  final Route route;
  private final long partitionId;
  private final FailingWork failing;
  private final Work.Task task;

  /** The inbox partitions with a write in flight. One that is down holds up no other. */
  private final Set<Long> busy = new HashSet<>();

  /** Whether another round is needed. Any thread may set it. */
  private final AtomicBoolean hasNews = new AtomicBoolean(true);

  /** Where the round goes on; null between rounds. */
  private byte @Nullable [] from;

  private long pauseEndMillis = Long.MIN_VALUE;

  FieldRelay(long partitionId, long term, Route route, FailingWork failing) {
    this.failing = failing;
    this.task = Work.DELIVERY.of("partition " + partitionId + " of the memberships");
    this.partitionId = partitionId;
    this.term = term;
    this.route = route;
  }

  /** Any thread. */
  void applied(List<Command> commands) {
    if (!commands.stream().allMatch(Command.Deliver.class::isInstance)) {
      hasNews.set(true);
    }
  }

  void tick(Step step) {
    if (step.nowMillis < pauseEndMillis || (from == null && !hasNews.getAndSet(false))) {
      return;
    }
    try (ReadView view = step.cluster.view(partitionId)) {
      nextPage(view).forEach((target, changes) -> send(target, changes, step));
      if (from == null) {
        failing.ended(task);
      }
    } catch (IOException | RuntimeException e) {
      failing.failedFor(task, e.getClass().getSimpleName(), 2 * FAILURE_PAUSE_MILLIS);
      hasNews.set(true);
      pauseEndMillis = step.nowMillis + FAILURE_PAUSE_MILLIS;
      if (step.cluster.ledTerm(partitionId) == term) {
        LOG.error(
            "partition {}: devices do not hear of members' fields; that is tried again",
            partitionId,
            e);
      }
    }
  }

  /** By inbox partition. */
  private Map<Long, List<DeliveryWrite>> nextPage(ReadView view) throws IOException {
    Map<Long, List<DeliveryWrite>> page = new TreeMap<>();
    try (RecordCursor records = view.records(RecordTables.DUE, from, null)) {
      from = null;
      for (int count = 0, bytes = 0; records.next(); count++) {
        hasNews.set(true);
        byte[] key = records.key();
        bytes += key.length;
        if (count == RECORDS_MAX || bytes > KEY_BYTES_MAX) {
          from = key;
          break;
        }
        byte[] user = IdentifierCodec.prefixes(key).getFirst();
        long version =
            view.record(RecordTables.META, key)
                .map(MetaRecord::decode)
                .map(MetaRecord::version)
                .orElse(0L);
        page.computeIfAbsent(
                route.inboxStore().partitionOf(user).partitionId(), _ -> new ArrayList<>())
            .add(
                new Writes(route, ByteString.copyFrom(key).substring(user.length))
                    .write()
                    .setFieldsChanged(
                        FieldsChange.newBuilder()
                            .setUser(ByteString.copyFrom(user))
                            .setVersion(version))
                    .build());
      }
    }
    return page;
  }

  /** What fails stays in the table for the next round. */
  private void send(long target, List<DeliveryWrite> changes, Step step) {
    if (busy.add(target)) {
      write(
          target,
          changes,
          step,
          (isApplied, later) -> {
            if (isApplied) {
              write(
                  partitionId,
                  changes.stream()
                      .map(it -> it.toBuilder().setFieldsSettled(it.getFieldsChanged()).build())
                      .toList(),
                  later,
                  (_, _) -> busy.remove(target));
            } else {
              busy.remove(target);
            }
          });
    }
  }

  private static void write(
      long target, List<DeliveryWrite> writes, Step step, BiConsumer<Boolean, Step> then) {
    Mailbox mailbox = step.mailbox;
    var _ =
        CompletableFuture.completedFuture(writes)
            .thenCompose(all -> step.cluster.deliver(target, all, /* mayWait= */ false))
            .whenComplete(
                (outcome, defect) -> {
                  if (defect != null) {
                    LOG.error(
                        "a write of members' fields to partition {} has failed", target, defect);
                  }
                  mailbox.post(
                      later -> then.accept(outcome instanceof WriteOutcome.Applied, later));
                });
  }
}
