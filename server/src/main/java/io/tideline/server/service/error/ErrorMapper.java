package io.tideline.server.service.error;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ACCOUNT_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ACCOUNT_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_BACKUP_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_COMPACTION_BACKLOG;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONSUMER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONVERSATION_CLOSED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CREDENTIAL_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEDUP_WINDOW_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DELIVERY_BACKLOG;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DISK_FULL;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ENTRY_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_BLOCKED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ERASURE_RUNNING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_NOT_INDEXED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FIELD_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_HOT_TIMELINE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_ARITY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_LAG;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INDEX_REBUILDING;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_UTF8;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVERTED_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ISSUER_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_ISSUER_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_JOB_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_LOG_BACKLOG;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MEMTABLE_MEMORY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_META_ALREADY_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_META_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_FINITE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_RETAINED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_POSITION_RESET;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_RATE_LIMITED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REPLICA_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEARCH_BUSY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_ID_EXISTS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STALE_EPOCH;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TIMELINE_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOKEN_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_DEEP;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY_TAILS;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNKNOWN_ENUM_VALUE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNSPECIFIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_WRONG_CLUSTER;

import com.google.protobuf.Any;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.RetryInfo;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.MultiplexError;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.server.trace.Trace;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * The one place where failures take gRPC's form: a status code by reason, one {@link ErrorDetail},
 * and a wait in the forms that stock clients read.
 */
public final class ErrorMapper {

  /** Where gRPC's richer error model has its message, as {@link StatusProto} reads it. */
  private static final Metadata.Key<byte[]> DETAILS =
      Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

  /** How long gRPC's own retries wait, in milliseconds (gRFC A6). */
  public static final Metadata.Key<String> PUSHBACK =
      Metadata.Key.of("grpc-retry-pushback-ms", Metadata.ASCII_STRING_MARSHALLER);

  /** After these a write may have happened, or a retry cannot help. */
  private static final Set<ErrorReason> NOT_FOR_BLIND_RETRIES =
      EnumSet.of(
          ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN,
          ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED,
          ErrorReason.ERROR_REASON_REPLICA_FAILED,
          ErrorReason.ERROR_REASON_INTERNAL,
          ErrorReason.ERROR_REASON_CORRUPTION);

  private ErrorMapper() {}

  /** The status code that goes with a reason; the pairs are part of the contract. */
  public static Status.Code code(ErrorReason reason) {
    return switch (reason) {
      case ERROR_REASON_REQUIRED,
          ERROR_REASON_OUT_OF_RANGE,
          ERROR_REASON_TOO_LARGE,
          ERROR_REASON_TOO_MANY,
          ERROR_REASON_TOO_DEEP,
          ERROR_REASON_INVALID_NAME,
          ERROR_REASON_IDENTIFIER_ARITY,
          ERROR_REASON_IDENTIFIER_TYPE,
          ERROR_REASON_UNKNOWN_ENUM_VALUE,
          ERROR_REASON_NOT_FINITE,
          ERROR_REASON_INVALID_UTF8,
          ERROR_REASON_MALFORMED_REQUEST,
          ERROR_REASON_INVERTED_RANGE,
          ERROR_REASON_FIELD_NOT_INDEXED,
          ERROR_REASON_FIELD_TYPE,
          ERROR_REASON_INVALID_TOKEN ->
          Status.Code.INVALID_ARGUMENT;
      case ERROR_REASON_STORE_NOT_FOUND,
          ERROR_REASON_ENTRY_NOT_FOUND,
          ERROR_REASON_TIMELINE_NOT_FOUND,
          ERROR_REASON_META_NOT_FOUND,
          ERROR_REASON_ACCOUNT_NOT_FOUND,
          ERROR_REASON_TOKEN_NOT_FOUND,
          ERROR_REASON_ISSUER_NOT_FOUND,
          ERROR_REASON_JOB_NOT_FOUND,
          ERROR_REASON_CONSUMER_NOT_FOUND,
          ERROR_REASON_PARTITION_NOT_FOUND ->
          Status.Code.NOT_FOUND;
      case ERROR_REASON_STORE_ALREADY_EXISTS,
          ERROR_REASON_META_ALREADY_EXISTS,
          ERROR_REASON_ACCOUNT_ALREADY_EXISTS,
          ERROR_REASON_ISSUER_ALREADY_EXISTS,
          ERROR_REASON_SEQUENCE_ID_EXISTS ->
          Status.Code.ALREADY_EXISTS;
      case ERROR_REASON_SEQUENCE_MODE,
          ERROR_REASON_CONDITION_FAILED,
          ERROR_REASON_DEDUP_WINDOW_EXPIRED,
          ERROR_REASON_NOT_RETAINED,
          ERROR_REASON_STALE_EPOCH,
          ERROR_REASON_INDEX_NOT_FOUND,
          ERROR_REASON_FEATURE_NOT_ACTIVE,
          ERROR_REASON_BACKUP_FAILED,
          ERROR_REASON_ERASURE_RUNNING,
          ERROR_REASON_ERASURE_BLOCKED,
          ERROR_REASON_NOT_A_MEMBER,
          ERROR_REASON_CONVERSATION_CLOSED,
          ERROR_REASON_POSITION_EXPIRED,
          ERROR_REASON_POSITION_RESET,
          ERROR_REASON_WRONG_CLUSTER ->
          Status.Code.FAILED_PRECONDITION;
      case ERROR_REASON_UNAUTHENTICATED, ERROR_REASON_CREDENTIAL_EXPIRED ->
          Status.Code.UNAUTHENTICATED;
      case ERROR_REASON_PERMISSION_DENIED -> Status.Code.PERMISSION_DENIED;
      case ERROR_REASON_MESSAGE_KEY_REUSED -> Status.Code.ABORTED;
      case ERROR_REASON_NOT_LEADER,
          ERROR_REASON_PARTITION_UNAVAILABLE,
          ERROR_REASON_SHUTTING_DOWN,
          ERROR_REASON_INDEX_REBUILDING,
          ERROR_REASON_REPLICA_FAILED ->
          Status.Code.UNAVAILABLE;
      case ERROR_REASON_QUOTA_EXCEEDED,
          ERROR_REASON_IN_FLIGHT_BYTES,
          ERROR_REASON_MEMTABLE_MEMORY,
          ERROR_REASON_COMPACTION_BACKLOG,
          ERROR_REASON_LOG_BACKLOG,
          ERROR_REASON_DISK_FULL,
          ERROR_REASON_TOO_MANY_TAILS,
          ERROR_REASON_INDEX_LAG,
          ERROR_REASON_SEARCH_BUSY,
          ERROR_REASON_RATE_LIMITED,
          ERROR_REASON_DELIVERY_BACKLOG,
          ERROR_REASON_HOT_TIMELINE ->
          Status.Code.RESOURCE_EXHAUSTED;
      case ERROR_REASON_OUTCOME_UNKNOWN -> Status.Code.UNKNOWN;
      case ERROR_REASON_DEADLINE_EXCEEDED -> Status.Code.DEADLINE_EXCEEDED;
      case ERROR_REASON_NOT_IMPLEMENTED -> Status.Code.UNIMPLEMENTED;
      case ERROR_REASON_CORRUPTION -> Status.Code.DATA_LOSS;
      case ERROR_REASON_INTERNAL, ERROR_REASON_UNSPECIFIED, UNRECOGNIZED -> Status.Code.INTERNAL;
    };
  }

  /** The failure of a whole call. */
  public static StatusRuntimeException toStatus(Failure failure) {
    Status.Code code = code(failure.reason());
    String message = Texts.shorten(failure.message(), Limits.ERROR_MESSAGE_CHARS_MAX);
    com.google.rpc.Status.Builder told =
        com.google.rpc.Status.newBuilder()
            .setCode(code.value())
            .setMessage(message)
            .addDetails(Any.pack(detail(failure)));
    Metadata trailers = new Metadata();
    long waitMillis = pushbackMillis(failure);
    if (waitMillis > 0) {
      told.addDetails(Any.pack(retryInfo(Duration.ofMillis(waitMillis))));
      trailers.put(PUSHBACK, Long.toString(waitMillis));
    }
    trailers.put(DETAILS, told.build().toByteArray());
    return new Told(code.toStatus().withDescription(message), trailers);
  }

  /** Names a trace in the error that the trailers have from {@link #toStatus}, if they have one. */
  public static void addTraceId(Metadata trailers, String traceId) {
    byte[] status = trailers.get(DETAILS);
    if (status == null) {
      return;
    }
    try {
      com.google.rpc.Status.Builder told = com.google.rpc.Status.parseFrom(status).toBuilder();
      ErrorDetail detail = told.getDetails(0).unpack(ErrorDetail.class);
      told.setDetails(0, Any.pack(detail.toBuilder().setTraceId(traceId).build()));
      trailers.discardAll(DETAILS);
      trailers.put(DETAILS, told.build().toByteArray());
    } catch (InvalidProtocolBufferException e) {
      throw new IllegalStateException("this node's own error cannot be read", e);
    }
  }

  /**
   * The failure of a call on a stream; it says all that {@link #toStatus} does.
   *
   * @param traceId empty for none
   */
  public static MultiplexError toMultiplexError(Failure failure, String traceId) {
    return MultiplexError.newBuilder()
        .setCode(code(failure.reason()).value())
        .setMessage(Texts.shorten(failure.message(), Limits.ERROR_MESSAGE_CHARS_MAX))
        .setDetail(detail(failure).toBuilder().setTraceId(traceId))
        .setRetryPushbackMs(pushbackMillis(failure))
        .build();
  }

  private static long pushbackMillis(Failure failure) {
    return NOT_FOR_BLIND_RETRIES.contains(failure.reason()) ? 0 : failure.retryAfterMillis();
  }

  private static RetryInfo retryInfo(Duration wait) {
    RetryInfo.Builder info = RetryInfo.newBuilder();
    info.getRetryDelayBuilder().setSeconds(wait.toSeconds()).setNanos(wait.toNanosPart());
    return info.build();
  }

  /** Callers can cause them at will, so they are cheap: no stack trace. */
  private static final class Told extends StatusRuntimeException {
    private static final long serialVersionUID = 1L;

    Told(Status status, Metadata trailers) {
      super(status, trailers);
    }

    @Override
    public synchronized Throwable fillInStackTrace() {
      return this;
    }
  }

  /** What a node has told by {@link #toStatus}; empty if no node has spoken. */
  public static Optional<Failure> fromStatus(StatusRuntimeException status) {
    com.google.rpc.Status told = StatusProto.fromThrowable(status);
    if (told == null) {
      return Optional.empty();
    }
    for (Any any : told.getDetailsList()) {
      if (any.is(ErrorDetail.class)) {
        try {
          return Optional.of(failure(any.unpack(ErrorDetail.class), told.getMessage()));
        } catch (InvalidProtocolBufferException e) {
          throw new IllegalStateException("another node's error cannot be read", e);
        }
      }
    }
    return Optional.empty();
  }

  /** What a node has told by {@link #toItemError}. */
  public static Failure fromItemError(ItemError error) {
    return failure(error.getDetail(), "");
  }

  private static Failure failure(ErrorDetail detail, String message) {
    return new Failure(
        detail.getReason(),
        message,
        detail.getStore(),
        detail.hasTimeline() ? detail.getTimeline() : null,
        detail.getField(),
        detail.getValue(),
        detail.getLimit(),
        detail.getRetryAfterMs(),
        detail.hasPartition() ? detail.getPartition() : null,
        detail.getSessionToken());
  }

  /** The failure of one item of a call about several. */
  public static ItemError toItemError(Failure failure) {
    return ItemError.newBuilder()
        .setCode(code(failure.reason()).value())
        .setDetail(fitItem(detail(failure)))
        .build();
  }

  /**
   * Leaves out what the caller knows, or can ask for, if the detail is too large for a reply about
   * many items.
   */
  private static ErrorDetail fitItem(ErrorDetail detail) {
    ErrorDetail.Builder fit = detail.toBuilder().setTraceId(Trace.currentId());
    List<Runnable> less =
        List.of(
            fit::clearTraceId,
            fit::clearTimeline,
            fit::clearPartition,
            fit::clearValue,
            fit::clearLimit);
    for (Runnable leaveOut : less) {
      if (fit.build().getSerializedSize() <= Limits.ITEM_DETAIL_BYTES_MAX) {
        break;
      }
      leaveOut.run();
    }
    return fit.build();
  }

  private static ErrorDetail detail(Failure failure) {
    ErrorDetail.Builder detail =
        ErrorDetail.newBuilder()
            .setReason(failure.reason())
            .setStore(Texts.shorten(failure.store(), Limits.ERROR_VALUE_CHARS_MAX))
            .setField(Texts.shorten(failure.field(), Limits.ERROR_MESSAGE_CHARS_MAX))
            .setValue(Texts.shorten(failure.value(), Limits.ERROR_VALUE_CHARS_MAX))
            .setLimit(failure.limit())
            .setSessionToken(failure.sessionToken())
            .setRetryAfterMs(failure.retryAfterMillis());
    if (failure.timeline() != null) {
      detail.setTimeline(failure.timeline());
    }
    if (failure.partition() != null) {
      detail.setPartition(failure.partition());
    }
    return fitHeaders(detail);
  }

  /**
   * Leaves out the large parts if the detail would not fit gRPC's headers: the caller knows which
   * timeline it asked for, and can ask for the partition.
   */
  private static ErrorDetail fitHeaders(ErrorDetail.Builder detail) {
    ErrorDetail full = detail.build();
    if (full.getSerializedSize() <= Limits.ERROR_DETAIL_BYTES_MAX) {
      return full;
    }
    ErrorDetail withoutTimeline = detail.clearTimeline().build();
    if (withoutTimeline.getSerializedSize() <= Limits.ERROR_DETAIL_BYTES_MAX) {
      return withoutTimeline;
    }
    PartitionDescriptor.Builder partition =
        detail.getPartition().toBuilder().clearStartKey().clearEndKey();
    return detail.setPartition(partition).build();
  }
}
