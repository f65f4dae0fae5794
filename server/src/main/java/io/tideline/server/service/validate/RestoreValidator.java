package io.tideline.server.service.validate;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.RestoreRequest;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;
import java.util.stream.IntStream;

/** Rules for requests to restore. */
public final class RestoreValidator {

  /** Each becomes a partition. Whoever needs more restores the store. */
  private static final int TIMELINES_MAX = 100;

  private static final FieldPath STORE = FieldPath.of("store");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");

  private RestoreValidator() {}

  /**
   * The request with its defaults filled in.
   *
   * @param target that of the request, or else the setting backup.target; empty for none
   */
  public static RestoreRequest settled(RestoreRequest request, String target) {
    RestoreRequest.Builder settled = request.toBuilder();
    Check.range(
        FieldPath.of("time_ms"),
        request.getTimeMs(),
        0,
        Long.MAX_VALUE,
        "give milliseconds since 1970, or 0 for the newest time");
    Check.countAtMost(
        TIMELINES, request.getTimelinesCount(), TIMELINES_MAX, "restore the whole store instead");
    if (!request.getStore().isEmpty()
        || !request.getNewName().isEmpty()
        || request.getTimelinesCount() > 0) {
      StoreValidator.validateName(STORE, request.getStore());
      if (request.getNewName().isEmpty()) {
        settled.setNewName(
            request.getStore() + (request.getTimelinesCount() > 0 ? "_restored" : ""));
      }
      StoreValidator.validateName(FieldPath.of("new_name"), settled.getNewName());
    }
    if (request.getWithDeliveryStores()
        && (request.getTimelinesCount() > 0 || !settled.getNewName().equals(request.getStore()))) {
      throw Check.refuse(
          ErrorReason.ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of("with_delivery_stores"),
          "true",
          "false",
          "excludes new_name and timelines: a copy gets no delivery");
    }
    if (request.getReplace()
        && (request.getTimelinesCount() > 0
            || !settled.getNewName().equals(request.getStore())
            || request.getBeside()
            || request.getBesideRecreated())) {
      throw Check.refuse(
          ErrorReason.ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of("replace"),
          "true",
          "false",
          "excludes new_name, timelines, beside and beside_recreated");
    }
    // After this question, `restore --replace` of 0.7 purges the stores, and only then restores.
    if (request.getBesideRecreated() && request.getDryRun()) {
      throw Check.refuse(
          ErrorReason.ERROR_REASON_MALFORMED_REQUEST,
          FieldPath.of("beside_recreated"),
          "true",
          "false",
          "excludes dry_run; plan with replace instead. For --replace, use the command line of 0.8, which purges nothing before the restore is complete");
    }
    if (request.getTtlMs() != 0) {
      Check.range(
          FieldPath.of("ttl_ms"),
          request.getTtlMs(),
          Limits.TTL_MILLIS_MIN,
          Limits.TTL_MILLIS_MAX,
          "give milliseconds, or 0 to keep entries for ever");
    }
    StoreValidator.validateReplicas(FieldPath.of("replicas"), request.getReplicas());
    Check.required(
        !target.isEmpty(),
        FieldPath.of("target"),
        "name a folder or s3://BUCKET/PREFIX, since this node has no backup.target");
    return settled.setTarget(target).build();
  }

  /** The request's timelines as keys of a store. */
  public static List<byte[]> encodeTimelines(RestoreRequest request, List<IdentifierField> schema) {
    return IntStream.range(0, request.getTimelinesCount())
        .mapToObj(
            i -> Identifiers.encode(TIMELINES.index(i), true, request.getTimelines(i), schema))
        .toList();
  }
}
