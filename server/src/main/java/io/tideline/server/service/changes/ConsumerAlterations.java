package io.tideline.server.service.changes;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ConsumerShare;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.internal.v1.EventFilter;
import io.tideline.proto.v1.ChangeEvent;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.HandlerFailure;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FieldPath;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;

/** What AlterConsumer makes of a consumer: pure functions. */
final class ConsumerAlterations {

  /** Each position of the consumer carries them. */
  private static final int SKIPPED_MAX = 100;

  private static final FieldPath TIME = FieldPath.of("move_to_time_ms");

  private ConsumerAlterations() {}

  /** The events of the failed pages that have only one. */
  static List<ChangeEvent> failedEvents(ConsumerState state) {
    List<HandlerFailure> failures =
        state.getSharesList().stream()
            .filter(ConsumerShare::hasFailure)
            .map(ConsumerShare::getFailure)
            .toList();
    List<ChangeEvent> events =
        failures.stream()
            .filter(one -> one.getEvents() == 1)
            .map(HandlerFailure::getEvent)
            .toList();
    if (events.isEmpty()) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              failures.isEmpty()
                  ? "no worker has reported a failed event; name the event to skip"
                  : "the failed page has several events, and its worker has not told which one is at fault; name the event to skip")
          .withField("skip_failed")
          .toException();
    }
    return events;
  }

  static ConsumerState skip(ConsumerState state, List<ChangeEvent> events, long nowMillis) {
    ConsumerState.Builder next = state.toBuilder();
    for (ConsumerShare.Builder share : next.getSharesBuilderList()) {
      if (events.stream().anyMatch(event -> concerns(share.getPosition(), event))) {
        EventFilter.Builder filter = share.getPositionBuilder().getFilterBuilder();
        Set<Long> skipped = new TreeSet<>(filter.getSkippedList());
        events.forEach(event -> skipped.add(EventFilters.hash(event)));
        Check.countAtMost(
            FieldPath.of("skip"),
            skipped.size(),
            SKIPPED_MAX,
            "move the consumer to a time instead");
        filter.clearSkipped().addAllSkipped(skipped).setSkipTimeMs(nowMillis + CLOCK_SKEW_MILLIS);
        // The worker may hang in the page. With another lease it drops that, and any other may take
        // it.
        share.clearFailure().clearWorker();
      }
    }
    return next.build();
  }

  /** By so much an event's time may be ahead of this node's clock. */
  private static final long CLOCK_SKEW_MILLIS = 10_000;

  private static boolean concerns(ChangePosition position, ChangeEvent event) {
    ByteString key =
        ByteString.copyFrom(IdentifierCodec.encode(event.getTimeline().getFieldsList()));
    return !event.hasTimeline()
        || position.getRangesList().stream().anyMatch(range -> Ranges.contains(range, key));
  }

  /**
   * @param now the position after all that was acknowledged before the call
   * @param timeMillis 0 for that position
   */
  static ConsumerState move(
      ConsumerState state,
      ChangePosition now,
      long timeMillis,
      ChangeStreamOptions options,
      long nowMillis) {
    ChangePosition.Builder position = now.toBuilder();
    if (timeMillis != 0) {
      position.getFilterBuilder().setFromTimeMs(timeMillis);
      for (ChangeRange.Builder range : position.getRangesBuilderList()) {
        // Notes are ordered by timeline, so all are read, and the filter drops the earlier ones.
        range
            .setIndex(0)
            .setCompleteTimeMs(timeMillis)
            .setErasedTimeMs(Math.min(range.getErasedTimeMs(), timeMillis - 1));
        long oldestMillis =
            Math.max(range.getFloorTimeMs(), nowMillis - Positions.retentionMillis(range, options));
        Check.range(
            TIME,
            timeMillis,
            oldestMillis,
            nowMillis,
            "the stream has no other changes; a new consumer can begin with a snapshot");
      }
    }
    return state.toBuilder()
        .clearShares()
        .addShares(ConsumerShare.newBuilder().setPosition(position))
        .build();
  }
}
