package io.tideline.client;

import io.grpc.Status;

/** The failure of a call of which a node before version 0.5 has ignored a part. */
final class OlderNodes {

  private OlderNodes() {}

  static Failure refusal(String what) {
    return Failure.local(
        ErrorCode.FEATURE_NOT_ACTIVE,
        Status.Code.FAILED_PRECONDITION,
        what
            + " needs cluster version 0.5, but the node is older; upgrade all nodes, then run"
            + " `tideline cluster finalize`");
  }
}
