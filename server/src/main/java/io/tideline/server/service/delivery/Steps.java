package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_COPY;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_DELETED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_DEVICE_BEHIND;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_EXPIRED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_HISTORY;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_INBOX_EXPIRED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_JOINED_LATER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_LARGE_GROUP;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_LEFT_BEFORE;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_LOST;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_MALFORMED_MEMBERSHIP;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_MEMBER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NEVER_MEMBER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOTICE;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOT_IN_INBOX;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_NOT_WRITTEN;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_READ;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_RECALLED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_RECEIVED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_REJOINED_LATER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_SEARCH_INCOMPLETE;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_SKIPPED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_TRIMMED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_UNKNOWN;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_UNREAD;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_UNRECOGNIZABLE;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_UNSPECIFIED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_WAITING;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_WRITTEN;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_FAILED;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_PASSED;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_SKIPPED;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_UNKNOWN;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_WARNING;

import io.tideline.proto.v1.DeliveryFinding;
import io.tideline.proto.v1.DeliveryStatus;
import io.tideline.proto.v1.DeliveryStep;
import io.tideline.server.service.error.ErrorMapper;

/** Makes the steps of a report. */
final class Steps {

  private Steps() {}

  static DeliveryStep.Builder of(DeliveryFinding finding, String summary) {
    return DeliveryStep.newBuilder()
        .setFinding(finding)
        .setStatus(statusOf(finding))
        .setSummary(summary);
  }

  static DeliveryStep skipped(String why) {
    return of(DELIVERY_FINDING_SKIPPED, why).build();
  }

  /**
   * @param what could not be read, as the subject of a sentence
   */
  static DeliveryStep.Builder unknown(String what, Lookups.Unanswered why) {
    return of(
            DELIVERY_FINDING_UNKNOWN, what + " could not be read: " + why.failure().message() + ".")
        .setError(ErrorMapper.toItemError(why.failure()));
  }

  private static DeliveryStatus statusOf(DeliveryFinding finding) {
    return switch (finding) {
      case DELIVERY_FINDING_WRITTEN,
          DELIVERY_FINDING_MEMBER,
          DELIVERY_FINDING_COPY,
          DELIVERY_FINDING_NOTICE,
          DELIVERY_FINDING_LARGE_GROUP,
          DELIVERY_FINDING_HISTORY,
          DELIVERY_FINDING_READ,
          DELIVERY_FINDING_RECEIVED ->
          DELIVERY_STATUS_PASSED;
      case DELIVERY_FINDING_INBOX_EXPIRED,
          DELIVERY_FINDING_WAITING,
          DELIVERY_FINDING_DEVICE_BEHIND,
          DELIVERY_FINDING_UNREAD ->
          DELIVERY_STATUS_WARNING;
      case DELIVERY_FINDING_NOT_WRITTEN,
          DELIVERY_FINDING_RECALLED,
          DELIVERY_FINDING_DELETED,
          DELIVERY_FINDING_TRIMMED,
          DELIVERY_FINDING_EXPIRED,
          DELIVERY_FINDING_LOST,
          DELIVERY_FINDING_NEVER_MEMBER,
          DELIVERY_FINDING_JOINED_LATER,
          DELIVERY_FINDING_LEFT_BEFORE,
          DELIVERY_FINDING_REJOINED_LATER,
          DELIVERY_FINDING_MALFORMED_MEMBERSHIP,
          DELIVERY_FINDING_HIDDEN,
          DELIVERY_FINDING_NOT_IN_INBOX ->
          DELIVERY_STATUS_FAILED;
      case DELIVERY_FINDING_UNKNOWN,
          DELIVERY_FINDING_SEARCH_INCOMPLETE,
          DELIVERY_FINDING_UNRECOGNIZABLE ->
          DELIVERY_STATUS_UNKNOWN;
      case DELIVERY_FINDING_SKIPPED -> DELIVERY_STATUS_SKIPPED;
      case DELIVERY_FINDING_UNSPECIFIED, UNRECOGNIZED ->
          throw new IllegalArgumentException("not a finding: " + finding);
    };
  }
}
