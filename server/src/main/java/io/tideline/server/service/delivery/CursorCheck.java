package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_DEVICE_BEHIND;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_READ;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_RECEIVED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_UNREAD;

import com.google.common.base.Utf8;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.CheckDeliveryResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.DeliveryCursor;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.service.error.Limits;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.stream.Collectors;

/** The last step: whether the cursors of the user and their devices have reached the message. */
final class CursorCheck {

  /** Of each timeline. End users may have 32. */
  private static final int DEVICES_MAX = 100;

  private final CheckDeliveryRequest request;
  private final Lookups lookups;
  private final String reader;
  private final List<DeliveryCursor> cursors = new ArrayList<>();
  private boolean hasMoreDevices;

  CursorCheck(CheckDeliveryRequest request, Lookups lookups) {
    this.request = request;
    this.lookups = lookups;
    this.reader =
        request.getReader().isEmpty()
            ? request.getUser().getFieldsList().stream()
                .map(CursorCheck::text)
                .collect(Collectors.joining(","))
            : request.getReader();
  }

  /** The report has the other steps already. */
  void addTo(CheckDeliveryResponse.Builder report) throws Exception {
    report.setReading(run(report.getMessage(), report.getInbox())).addAllCursors(cursors);
  }

  private DeliveryStep run(DeliveryStep message, DeliveryStep inbox) throws Exception {
    if (Utf8.encodedLength(reader) > Limits.READER_BYTES_MAX || reader.contains("\0")) {
      return Steps.skipped("No cursor can have the user's name. Name the reader.");
    }
    try {
      read(false, message);
      if (!request.getInboxStore().isEmpty()) {
        read(true, inbox);
      }
    } catch (Lookups.Unanswered why) {
      return Steps.unknown("Some cursors", why).build();
    }
    DeliveryStep.Builder step = judge();
    if (hasMoreDevices) {
      step.setSummary(
          step.getSummary() + " Only the first " + DEVICES_MAX + " devices were looked at.");
    }
    return step.build();
  }

  private void read(boolean inInbox, DeliveryStep target) throws Exception {
    List<Cursor> found = new ArrayList<>(list(inInbox, reader, 1));
    found.removeIf(cursor -> !cursor.getReader().equals(reader));
    if (Utf8.encodedLength(reader) < Limits.READER_BYTES_MAX) {
      List<Cursor> devices =
          list(inInbox, reader + "/", DEVICES_MAX + 1).stream()
              .filter(cursor -> cursor.getReader().startsWith(reader + "/"))
              .toList();
      hasMoreDevices |= devices.size() > DEVICES_MAX;
      devices.stream().limit(DEVICES_MAX).forEach(found::add);
    }
    for (Cursor cursor : found) {
      DeliveryCursor.Builder told =
          DeliveryCursor.newBuilder()
              .setReader(cursor.getReader())
              .setInInbox(inInbox)
              .setSequenceId(cursor.getSequenceId())
              .setUpdateTimeMs(cursor.getUpdateTimeMs());
      if (target.hasSequenceId()) {
        told.setReached(cursor.getSequenceId() >= target.getSequenceId());
      }
      cursors.add(told.build());
    }
  }

  private List<Cursor> list(boolean inInbox, String from, int limit) throws Exception {
    return inInbox
        ? lookups.cursors(request.getInboxStore(), request.getUser(), from, limit)
        : lookups.cursors(request.getStore(), request.getTimeline(), from, limit);
  }

  private DeliveryStep.Builder judge() {
    Set<String> arrived =
        cursors.stream()
            .filter(DeliveryCursor::getReached)
            .map(DeliveryCursor::getReader)
            .collect(Collectors.toSet());
    if (arrived.isEmpty()) {
      return Steps.of(
          DELIVERY_FINDING_UNREAD,
          cursors.isEmpty()
              ? "The user has no cursor here."
              : "No cursor of the user is known to have reached the message.");
    }
    long behind =
        cursors.stream()
            .filter(DeliveryCursor::hasReached)
            .map(DeliveryCursor::getReader)
            .filter(name -> !name.equals(reader) && !arrived.contains(name))
            .distinct()
            .count();
    if (behind > 0) {
      return Steps.of(
          DELIVERY_FINDING_DEVICE_BEHIND,
          "A cursor has reached the message, but "
              + (behind == 1 ? "one device is" : behind + " devices are")
              + " behind.");
    }
    return cursors.stream()
            .anyMatch(
                cursor ->
                    cursor.getReached()
                        && !cursor.getInInbox()
                        && cursor.getReader().equals(reader))
        ? Steps.of(
            DELIVERY_FINDING_READ, "The user's cursor in the conversation has reached the message.")
        : Steps.of(
            DELIVERY_FINDING_RECEIVED,
            "A device has reached the message, but the user's cursor in the conversation has not.");
  }

  private static String text(IdentifierValue field) {
    return switch (field.getKindCase()) {
      case STRING_VALUE -> field.getStringValue();
      case INT64_VALUE -> Long.toString(field.getInt64Value());
      case BYTES_VALUE -> HexFormat.of().formatHex(field.getBytesValue().toByteArray());
      case KIND_NOT_SET ->
          throw new IllegalArgumentException("an empty identifier field was not refused");
    };
  }
}
