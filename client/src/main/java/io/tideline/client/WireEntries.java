package io.tideline.client;

import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.SyncPosition;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Entries, coverage, appends and reads to and from the wire. */
final class WireEntries {

  private WireEntries() {}

  static Entry fromWire(io.tideline.proto.v1.Entry entry) {
    return new Entry(
        entry.getSequenceId(),
        Instant.ofEpochMilli(entry.getAppendTimeMs()),
        fromWire(entry.getKind()),
        WireValues.fromWire(entry.getMessage()),
        entry.getRevision(),
        entry.getRecalled(),
        entry.getTargetSequenceId(),
        fromWire(entry.getChangeType()),
        hasExtras(entry) ? entry.toBuilder().clearMessage().build() : Entry.NO_EXTRAS);
  }

  /** Whether it has a field that {@link Entry} reads from its extras. */
  private static boolean hasExtras(io.tideline.proto.v1.Entry entry) {
    return entry.getWithheld()
        || entry.getAdditionsWithheld()
        || entry.getTtlMs() != 0
        || entry.getEditSequenceId() != 0
        || entry.getEarlierCount() > 0
        || entry.getReactionsCount() > 0
        || entry.getTargetExpired()
        || entry.hasOrigin();
  }

  /**
   * @param kind null for a number that the contract did not have yet
   */
  static EntryKind fromWire(io.tideline.proto.v1.@Nullable EntryKind kind) {
    return kind == null
        ? EntryKind.UNKNOWN
        : switch (kind) {
          case ENTRY_KIND_MESSAGE -> EntryKind.MESSAGE;
          case ENTRY_KIND_CHANGE -> EntryKind.CHANGE;
          case ENTRY_KIND_UNSPECIFIED, UNRECOGNIZED -> EntryKind.UNKNOWN;
        };
  }

  /**
   * @param type null for a number that the contract did not have yet
   */
  static ChangeType fromWire(io.tideline.proto.v1.@Nullable ChangeType type) {
    return type == null
        ? ChangeType.UNKNOWN
        : switch (type) {
          case CHANGE_TYPE_UNSPECIFIED -> ChangeType.NONE;
          case CHANGE_TYPE_UPDATED -> ChangeType.UPDATED;
          case CHANGE_TYPE_RECALLED -> ChangeType.RECALLED;
          case CHANGE_TYPE_DELETED -> ChangeType.DELETED;
          case UNRECOGNIZED -> ChangeType.UNKNOWN;
        };
  }

  /** On the wire, 0 stands for none. */
  static Optional<Duration> ttlOf(long millis) {
    return millis == 0 ? Optional.empty() : Optional.of(Duration.ofMillis(millis));
  }

  static CoverageStatus fromWire(io.tideline.proto.v1.CoverageStatus status) {
    return switch (status) {
      case COVERAGE_STATUS_COMPLETE -> CoverageStatus.COMPLETE;
      case COVERAGE_STATUS_MORE -> CoverageStatus.MORE;
      case COVERAGE_STATUS_TRIMMED -> CoverageStatus.TRIMMED;
      case COVERAGE_STATUS_ERROR -> CoverageStatus.ERROR;
      case COVERAGE_STATUS_UNSPECIFIED, UNRECOGNIZED -> CoverageStatus.UNKNOWN;
    };
  }

  static Coverage fromWire(io.tideline.proto.v1.Coverage coverage) {
    return new Coverage(
        fromWire(coverage.getStatus()),
        coverage.getLastSequenceId(),
        coverage.getFirstRetainedSequenceId(),
        coverage.getNextSequenceId(),
        coverage.getTimelineExists(),
        coverage.getHasMore(),
        coverage.getEpoch(),
        coverage.getRewound());
  }

  static TimelineHead fromWire(TimelineKey timeline, io.tideline.proto.v1.TimelineHead head) {
    return new TimelineHead(
        timeline,
        head.getLastSequenceId(),
        head.getFirstRetainedSequenceId(),
        head.hasTrimmedThroughSequenceId()
            ? OptionalLong.of(head.getTrimmedThroughSequenceId())
            : OptionalLong.empty(),
        head.getAppendedCount(),
        head.getEpoch(),
        Instant.ofEpochMilli(head.getLastAppendTimeMs()),
        head.getExists(),
        head.hasTrimmedUntilTimeMs()
            ? Optional.of(Instant.ofEpochMilli(head.getTrimmedUntilTimeMs()))
            : Optional.empty(),
        head.getSkippedIdsList().stream()
            .map(ids -> new SkippedIds(ids.getAfter(), ids.getThrough()))
            .toList());
  }

  static AppendResult fromWire(AppendResponse response) {
    return new AppendResult(
        response.getSequenceId(),
        response.getPreviousSequenceId(),
        response.getDuplicate(),
        Instant.ofEpochMilli(response.getAppendTimeMs()),
        response.getDedupSinceMs() == 0 ? null : Instant.ofEpochMilli(response.getDedupSinceMs()));
  }

  static SyncPosition position(Identifier timeline, long after) {
    SyncPosition.Builder out = SyncPosition.newBuilder().setTimeline(WireValues.toWire(timeline));
    if (after != Limits.BEFORE_ALL_IDS) {
      out.setAfterSequenceId(after);
    }
    return out.build();
  }
}
