package io.tideline.client;

import io.tideline.proto.v1.CheckDeliveryResponse;
import io.tideline.proto.v1.DeliveryCursor;
import io.tideline.proto.v1.DeliveryFinding;
import io.tideline.proto.v1.DeliveryStatus;
import io.tideline.proto.v1.DeliveryStep;
import java.time.Instant;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Why a user does or does not see a message. Findings and statuses are the names of delivery.proto
 * without their prefix, or UNRECOGNIZED from a newer node. Sentences are for people, and may
 * change.
 *
 * @param verdict the finding of the step that decides, such as JOINED_LATER
 * @param status PASSED, WARNING, FAILED, UNKNOWN or SKIPPED
 * @param summary the verdict in plain words
 * @param advice what to do
 * @param message whether it was written
 * @param membership whether the user may read it
 * @param inbox whether it is in their inbox
 * @param reading whether their cursors have reached it
 * @param cursors those of the user and their devices
 */
public record DeliveryReport(
    String verdict,
    String status,
    String summary,
    String advice,
    Step message,
    Step membership,
    Step inbox,
    Step reading,
    List<Position> cursors) {

  /**
   * One of the four checks.
   *
   * @param finding such as WRITTEN
   * @param status as that of the report
   * @param summary the finding in plain words
   * @param sequenceId of the message, of the membership's first or last entry, or of the inbox's
   *     entry; null if there is none
   * @param appendTime of that entry; null if it cannot be read
   */
  public record Step(
      String finding,
      String status,
      String summary,
      @Nullable Long sequenceId,
      @Nullable Instant appendTime) {}

  /**
   * Where a reader stands.
   *
   * @param cursor in the conversation or in the inbox
   * @param reached whether it is at or after the message; null if that has no known id there
   */
  public record Position(Cursor cursor, @Nullable Boolean reached) {}

  static DeliveryReport fromWire(CheckDeliveryResponse wire, DeliverySpec spec) {
    return new DeliveryReport(
        name(wire.getVerdict()),
        name(wire.getStatus()),
        wire.getSummary(),
        wire.getAdvice(),
        fromWire(wire.getMessage()),
        fromWire(wire.getMembership()),
        fromWire(wire.getInbox()),
        fromWire(wire.getReading()),
        wire.getCursorsList().stream().map(cursor -> fromWire(cursor, spec)).toList());
  }

  private static Step fromWire(DeliveryStep wire) {
    return new Step(
        name(wire.getFinding()),
        name(wire.getStatus()),
        wire.getSummary(),
        wire.hasSequenceId() ? wire.getSequenceId() : null,
        wire.getAppendTimeMs() == 0 ? null : Instant.ofEpochMilli(wire.getAppendTimeMs()));
  }

  private static Position fromWire(DeliveryCursor wire, DeliverySpec spec) {
    TimelineKey timeline =
        wire.getInInbox()
            ? new TimelineKey(
                spec.request().getInboxStore(), WireValues.fromWire(spec.request().getUser()))
            : new TimelineKey(
                spec.request().getStore(), WireValues.fromWire(spec.request().getTimeline()));
    return new Position(
        new Cursor(
            timeline,
            wire.getReader(),
            wire.getSequenceId(),
            Instant.ofEpochMilli(wire.getUpdateTimeMs())),
        wire.hasReached() ? wire.getReached() : null);
  }

  private static String name(DeliveryFinding finding) {
    return finding.name().replace("DELIVERY_FINDING_", "");
  }

  private static String name(DeliveryStatus status) {
    return status.name().replace("DELIVERY_STATUS_", "");
  }
}
