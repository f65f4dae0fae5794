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
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_UNSPECIFIED;
import static io.tideline.proto.v1.DeliveryStatus.DELIVERY_STATUS_WARNING;

import io.tideline.proto.v1.CheckDeliveryResponse;
import io.tideline.proto.v1.DeliveryCursor;
import io.tideline.proto.v1.DeliveryFinding;
import io.tideline.proto.v1.DeliveryStatus;
import io.tideline.proto.v1.DeliveryStep;
import java.util.List;

/** Picks the step that decides, and says what to do about it. */
final class Verdicts {

  private record Words(String summary, String advice) {}

  private static final String BY_DESIGN =
      "Members see only the messages of their membership. To show it, ";

  private Verdicts() {}

  /**
   * The report has all its steps.
   *
   * @param isByCluster whether the cluster delivers, and not the application
   */
  static void addTo(CheckDeliveryResponse.Builder report, boolean isByCluster) {
    DeliveryStep deciding = deciding(report);
    Words words = words(deciding.getFinding(), report);
    report
        .setVerdict(deciding.getFinding())
        .setStatus(deciding.getStatus())
        .setSummary(words.summary())
        .setAdvice(
            isByCluster
                ? adviceIfByCluster(deciding.getFinding(), words.advice())
                : words.advice());
  }

  private static String adviceIfByCluster(DeliveryFinding verdict, String usual) {
    return switch (verdict) {
      case DELIVERY_FINDING_RECALLED -> "Its content is gone for everybody.";
      case DELIVERY_FINDING_JOINED_LATER,
          DELIVERY_FINDING_LEFT_BEFORE,
          DELIVERY_FINDING_REJOINED_LATER ->
          BY_DESIGN + "have the user join anew, with history.";
      case DELIVERY_FINDING_NOT_IN_INBOX ->
          "The entry was removed, or is from before the cluster delivered to this user. Have the device read the conversation.";
      case DELIVERY_FINDING_INBOX_EXPIRED ->
          "The conversation still has it, and the device's next sync reads it there.";
      default -> usual;
    };
  }

  private static DeliveryStep deciding(CheckDeliveryResponse.Builder report) {
    // A certain reason counts even if the step before it is unknown.
    for (DeliveryStatus status : List.of(DELIVERY_STATUS_FAILED, DELIVERY_STATUS_UNKNOWN)) {
      for (DeliveryStep step : List.of(report.getMessage(), report.getMembership())) {
        if (step.getStatus() == status) {
          return step;
        }
      }
    }
    DeliveryStep inbox = report.getInbox();
    // Once a device has the message, it no longer matters what has become of the inbox.
    boolean inboxDecides =
        switch (inbox.getStatus()) {
          case DELIVERY_STATUS_FAILED -> true;
          case DELIVERY_STATUS_WARNING, DELIVERY_STATUS_UNKNOWN ->
              report.getReading().getStatus() != DELIVERY_STATUS_PASSED;
          case DELIVERY_STATUS_PASSED,
              DELIVERY_STATUS_SKIPPED,
              DELIVERY_STATUS_UNSPECIFIED,
              UNRECOGNIZED ->
              false;
        };
    return inboxDecides ? inbox : report.getReading();
  }

  private static Words words(DeliveryFinding verdict, CheckDeliveryResponse.Builder report) {
    return switch (verdict) {
      case DELIVERY_FINDING_UNKNOWN ->
          new Words(
              "There is no verdict, because a partition could not be read.",
              "Check again in a moment. If that does not help, run 'tideline cluster health'.");
      case DELIVERY_FINDING_NOT_WRITTEN ->
          new Words(
              "The message has not been written.",
              "Check the conversation and the id. If they are right, the sender has to send it again.");
      case DELIVERY_FINDING_RECALLED ->
          new Words(
              "The message was recalled.",
              "Its content is gone for everybody. Only a copy in an inbox can still show it.");
      case DELIVERY_FINDING_DELETED ->
          new Words(
              "The message was deleted.",
              "The application removed it for everybody. Only a backup can bring it back.");
      case DELIVERY_FINDING_TRIMMED ->
          new Words(
              "The message was trimmed from the conversation.",
              "A trim, a retention cap or the deletion of the conversation removed it. Only a backup can bring it back.");
      case DELIVERY_FINDING_EXPIRED ->
          new Words(
              "The message has expired or was deleted.",
              "If it was older than the store's TTL, raise the TTL to keep later messages longer. Otherwise the application removed it.");
      case DELIVERY_FINDING_LOST ->
          new Words(
              "If a message had this id, it was lost in a restore or a recovery.",
              "The sender has to send it again.");
      case DELIVERY_FINDING_NEVER_MEMBER ->
          new Words(
              "The user is not a member of this conversation.",
              "Check both names. If they are right, the user never joined, or the join did not finish and has to be repeated.");
      case DELIVERY_FINDING_JOINED_LATER ->
          new Words(
              "The user joined after the message was written.",
              BY_DESIGN + "lower the field after in the membership record.");
      case DELIVERY_FINDING_LEFT_BEFORE ->
          new Words(
              "The user left before the message was written.",
              BY_DESIGN + "raise the field through in the membership record.");
      case DELIVERY_FINDING_REJOINED_LATER ->
          new Words(
              "The user was away when the message was written, and rejoined later.",
              BY_DESIGN + "add a range to the field earlier in the membership record.");
      case DELIVERY_FINDING_HIDDEN ->
          new Words(
              "The user has removed the message for themselves.",
              "Other members still have it, and can send it again.");
      case DELIVERY_FINDING_MALFORMED_MEMBERSHIP ->
          new Words(
              "The membership record is malformed, so it lets the user read nothing.",
              "Write it again: after and through are integers, and earlier is a list of strings such as 7-12.");
      case DELIVERY_FINDING_NOT_IN_INBOX -> notInInbox(report);
      case DELIVERY_FINDING_WAITING ->
          new Words(
              "The message waits for delivery.",
              "Check again in a moment. If it still waits, 'tideline cluster health' names the cause.");
      case DELIVERY_FINDING_INBOX_EXPIRED ->
          new Words(
              "The inbox no longer reaches back to the message.",
              "The conversation still has it. A device that was away so long must fall back to reading its conversations; check that it does.");
      case DELIVERY_FINDING_SEARCH_INCOMPLETE ->
          new Words(
              "The message was not found, but the inbox is too large to be searched to its ends.",
              "It is not near the time at which it was written. Look through the rest with 'tideline timeline scan' and a filter.");
      case DELIVERY_FINDING_UNRECOGNIZABLE ->
          new Words(
              "The message cannot be recognized in this inbox.",
              "Look at an entry of the inbox, and name the fields by which it refers to its original.");
      case DELIVERY_FINDING_READ ->
          new Words(
              "The message was delivered, and is marked as read.",
              "The server has done its part. If the user does not see it, look at what the app hides, or have it load the conversation again.");
      case DELIVERY_FINDING_RECEIVED ->
          new Words(
              "A device has received the message. It is not marked as read.",
              "The server has done its part. If the user does not see it, have the app load the conversation again.");
      case DELIVERY_FINDING_DEVICE_BEHIND ->
          new Words(
              "The message has reached the user, but not all of their devices.",
              "See which cursor is behind. Have that device connect and catch up.");
      case DELIVERY_FINDING_UNREAD ->
          new Words(
              "The message is ready for the user, who has not marked it as read.",
              "Have the user open the app. If it does not appear, check that the device connects and catches up.");
      case DELIVERY_FINDING_SKIPPED ->
          new Words(
              "The message is ready for the user.",
              "Name the reader to see how far the user has read.");
      case DELIVERY_FINDING_WRITTEN,
          DELIVERY_FINDING_MEMBER,
          DELIVERY_FINDING_COPY,
          DELIVERY_FINDING_NOTICE,
          DELIVERY_FINDING_LARGE_GROUP,
          DELIVERY_FINDING_HISTORY,
          DELIVERY_FINDING_UNSPECIFIED,
          UNRECOGNIZED ->
          throw new IllegalArgumentException("not a verdict: " + verdict);
    };
  }

  private static Words notInInbox(CheckDeliveryResponse.Builder report) {
    String cause =
        report.getMembership().getFinding() == DELIVERY_FINDING_MEMBER
            ? "The fan-out did not finish, or the entry was removed. "
            : "The fan-out did not include this user or did not finish, or the entry was removed. ";
    String remedy =
        report.getCursorsList().stream().anyMatch(DeliveryCursor::getReached)
            ? "A cursor has reached it nevertheless, so have the app load the conversation again."
            : "Repeat the fan-out with the same message key, or have the device read the conversation.";
    return new Words("The message is not in the user's inbox.", cause + remedy);
  }
}
