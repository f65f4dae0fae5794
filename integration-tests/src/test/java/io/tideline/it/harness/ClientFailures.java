package io.tideline.it.harness;

import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineException;
import java.util.List;
import java.util.function.Predicate;
import org.jspecify.annotations.NullMarked;

/** As {@link io.tideline.server.Transient}, for calls through the Java client. */
@NullMarked
public final class ClientFailures {

  private static final List<ErrorCode> FAILOVER =
      List.of(
          ErrorCode.NOT_LEADER,
          ErrorCode.STALE_EPOCH,
          ErrorCode.PARTITION_UNAVAILABLE,
          ErrorCode.SHUTTING_DOWN,
          ErrorCode.UNAVAILABLE,
          ErrorCode.OUTCOME_UNKNOWN,
          ErrorCode.DEADLINE_EXCEEDED);

  private ClientFailures() {}

  /** What the client reports when a change of leader outlasts its retries, or one of the codes. */
  public static Predicate<Throwable> failoverOr(ErrorCode... codes) {
    List<ErrorCode> named = List.of(codes);
    return e ->
        e instanceof TidelineException failed
            && (FAILOVER.contains(failed.code()) || named.contains(failed.code()));
  }
}
