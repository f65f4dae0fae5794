package io.tideline.server;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.service.error.ErrorMapper;
import java.io.UncheckedIOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;
import org.jspecify.annotations.NullMarked;

/**
 * Failures that a wait expects to pass, for Awaitility's {@code ignoreExceptionsMatching}. Any
 * other failure, such as INTERNAL, ends the wait and fails the test.
 */
@NullMarked
public final class Transient {

  /** No replica serves at the moment. Nothing was done, so any call may be repeated. */
  public static final Predicate<Throwable> NO_LEADER =
      reasons(
          ErrorReason.ERROR_REASON_NOT_LEADER,
          ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE,
          ErrorReason.ERROR_REASON_SHUTTING_DOWN);

  /** The deadline has passed, whether the node or the caller noticed it first. */
  public static final Predicate<Throwable> DEADLINE =
      reasons(ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED)
          .or(withoutReason(Status.Code.DEADLINE_EXCEEDED));

  /** All that a change of leader causes. A write may have happened, so it needs a key. */
  public static final Predicate<Throwable> FAILOVER =
      NO_LEADER.or(DEADLINE).or(reasons(ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN));

  /** As {@link #FAILOVER}, while a replica is opened again or copied from another one. */
  public static final Predicate<Throwable> REOPENING =
      FAILOVER.or(reasons(ErrorReason.ERROR_REASON_REPLICA_FAILED));

  /**
   * As {@link #FAILOVER}, for a split, merge or move, which is refused until the last has ended.
   */
  public static final Predicate<Throwable> RESHAPING =
      FAILOVER.or(reasons(ErrorReason.ERROR_REASON_OUT_OF_RANGE));

  /** The node lacks memory, or its background work is behind. Nothing was done. */
  public static final Predicate<Throwable> OVERLOAD =
      reasons(
          ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES,
          ErrorReason.ERROR_REASON_MEMTABLE_MEMORY,
          ErrorReason.ERROR_REASON_COMPACTION_BACKLOG,
          ErrorReason.ERROR_REASON_LOG_BACKLOG);

  /** The caller's channel has not connected again since its node was restarted. */
  public static final Predicate<Throwable> NOT_CONNECTED = withoutReason(Status.Code.UNAVAILABLE);

  /** A file is not there yet, or was deleted while its directory was listed. */
  public static final Predicate<Throwable> MISSING_FILE =
      e -> (e instanceof UncheckedIOException ? e.getCause() : e) instanceof NoSuchFileException;

  private Transient() {}

  /** A node has refused a gRPC call for one of the reasons. */
  public static Predicate<Throwable> reasons(ErrorReason... reasons) {
    List<ErrorReason> named = List.of(reasons);
    return e ->
        e instanceof StatusRuntimeException refused
            && ErrorMapper.fromStatus(refused)
                .filter(failure -> named.contains(failure.reason()))
                .isPresent();
  }

  /** A status of gRPC itself, or of a service between nodes that gives no reasons. */
  public static Predicate<Throwable> withoutReason(Status.Code... codes) {
    List<Status.Code> named = List.of(codes);
    return e ->
        e instanceof StatusRuntimeException failed
            && named.contains(failed.getStatus().getCode())
            && ErrorMapper.fromStatus(failed).isEmpty();
  }

  /** Exceptions of code that is called directly. */
  public static Predicate<Throwable> types(Class<?>... types) {
    return e -> Stream.of(types).anyMatch(type -> type.isInstance(e));
  }
}
