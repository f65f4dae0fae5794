package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;

import io.tideline.proto.v1.AlterConsumerRequest;
import io.tideline.proto.v1.ChangeEventKind;
import io.tideline.proto.v1.ChangeStart;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.ReadChangesRequest;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;
import java.util.regex.Pattern;

/** Checks the requests of the change stream and its consumers. */
public final class ChangeValidator {

  /** Of one consumer. */
  public static final int SHARES_MAX = 1_000;

  private static final int WAIT_MILLIS_MAX = 30_000;
  private static final int WORKER_BYTES_MAX = 128;
  private static final Pattern CONSUMER = Pattern.compile("[a-z][a-z0-9_-]{0,62}");

  private static final int OWNER_BYTES_MAX = 128;

  private ChangeValidator() {}

  public static void validate(ReadChangesRequest request) {
    validateStart(request.getStart(), request.getStartValue());
    if (request.hasLimit()) {
      Check.range(
          FieldPath.of("limit"), request.getLimit(), 1, Limits.PAGE_ENTRIES_MAX, "read in pages");
    }
    Check.range(
        FieldPath.of("wait_ms"),
        request.getWaitMs(),
        0,
        WAIT_MILLIS_MAX,
        "call again to wait longer");
  }

  public static void validate(LeaseSharesRequest request) {
    validateConsumer(request.getConsumer());
    FieldPath worker = FieldPath.of("worker");
    Check.required(
        !request.getWorker().isEmpty(), worker, "give each run of a worker its own name");
    Check.bytes(worker, request.getWorkerBytes().size(), WORKER_BYTES_MAX, "use a shorter name");
    validateStart(request.getStart(), request.getStartValue());
    Check.countAtMost(
        FieldPath.of("shares"),
        request.getSharesCount(),
        SHARES_MAX,
        "send the shares of the last reply");
  }

  public static void validateConsumer(String name) {
    FieldPath path = FieldPath.of("consumer");
    Check.required(!name.isEmpty(), path, "name a consumer");
    if (!CONSUMER.matcher(name).matches()) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME,
          path,
          name,
          CONSUMER.pattern(),
          "is not a consumer name; use lower-case letters, digits, '_' and '-', beginning with a letter, at most 63 characters");
    }
  }

  private static void validateStart(ChangeStart start, int number) {
    Check.known(FieldPath.of("start"), start, number, ChangeStart.CHANGE_START_SNAPSHOT_VALUE);
  }

  /**
   * @param schema of the store
   */
  public static void validate(AlterConsumerRequest request, List<IdentifierField> schema) {
    validateConsumer(request.getConsumer());
    Check.required(
        request.getChangeCase() != AlterConsumerRequest.ChangeCase.CHANGE_NOT_SET
            || request.hasOwner(),
        FieldPath.of("change"),
        "name one, or an owner");
    validateStart(request.getCreate(), request.getCreateValue());
    Check.bytes(
        FieldPath.of("owner"), request.getOwnerBytes().size(), OWNER_BYTES_MAX, "name an account");
    if (request.hasSkip()) {
      FieldPath skip = FieldPath.of("skip");
      Check.required(
          request.getSkip().getKind() != ChangeEventKind.CHANGE_EVENT_KIND_UNSPECIFIED,
          skip.field("kind"),
          "name the event's");
      var _ =
          Identifiers.encode(
              skip.field("timeline"),
              request.getSkip().hasTimeline(),
              request.getSkip().getTimeline(),
              schema);
    }
  }
}
