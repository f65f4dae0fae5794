package io.tideline.server.tablestore.table;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.tablestore.call.Call;
import io.tideline.server.tablestore.call.Failures;
import io.tideline.server.tablestore.wire.OtsCode;
import io.tideline.server.tablestore.wire.OtsException;

/** Calls that change stores. */
public final class CatalogCalls {

  private static final long PAUSE_MILLIS = 100;

  private CatalogCalls() {}

  /**
   * Repeats a call for as long as its outcome is unknown.
   *
   * @param request one that has its effect once, however often it is sent
   * @throws OtsException OTSTimeout if the deadline comes first
   */
  public static <Q extends Message, R extends Message> R untilKnown(
      Call call, MethodDescriptor<Q, R> method, Q request) {
    boolean isInDoubt = false;
    while (true) {
      try {
        return call.node().call(method, request);
      } catch (FailureException e) {
        OtsCode code = Failures.of(e.failure()).code();
        boolean isPassing = code == OtsCode.PARTITION_UNAVAILABLE || code == OtsCode.SERVER_BUSY;
        isInDoubt = code == OtsCode.TIMEOUT || (isInDoubt && isPassing);
        if (!isInDoubt) {
          throw e;
        }
      }
      if (call.node().remainingMillis() <= PAUSE_MILLIS || !pause()) {
        throw new OtsException(
            OtsCode.TIMEOUT,
            "The table may or may not have been changed. Describe it to find out.");
      }
    }
  }

  private static boolean pause() {
    try {
      Thread.sleep(PAUSE_MILLIS);
      return true;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }
}
