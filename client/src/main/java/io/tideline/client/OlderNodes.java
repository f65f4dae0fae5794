package io.tideline.client;

import io.grpc.Status;

/** The failure of a call of which an older node has ignored a part. */
final class OlderNodes {

  private OlderNodes() {}

  static Failure refusal(String what) {
    return refusal(what, "0.5");
  }

  static Failure refusal(String what, String version) {
    return Failure.local(
        ErrorCode.FEATURE_NOT_ACTIVE,
        Status.Code.FAILED_PRECONDITION,
        what
            + " needs cluster version "
            + version
            + ", but the node is older; upgrade all nodes, then run"
            + " `tideline cluster finalize`");
  }
}
