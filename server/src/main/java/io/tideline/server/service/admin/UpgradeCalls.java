package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.v1.FinalizeUpgradeRequest;
import io.tideline.proto.v1.FinalizeUpgradeResponse;
import io.tideline.server.controller.Controller;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.routing.Stores;

/** Ends a rolling upgrade for operators. */
public final class UpgradeCalls {

  private final Controller controller;
  private final Stores stores;

  public UpgradeCalls(Controller controller, Stores stores) {
    this.controller = controller;
    this.stores = stores;
  }

  public Reply finalizeUpgrade(FinalizeUpgradeRequest request, CallContext context)
      throws Exception {
    stores.awaitCurrent(); // This node must know all members.
    CatalogOutcome outcome = context.awaitApplied(controller.finalizeVersion()).result().outcome();
    if (outcome.hasInvalid()) {
      throw Failure.of(
              ERROR_REASON_CONDITION_FAILED,
              "cluster version %s was not activated: %s"
                  .formatted(ClusterVersion.NEWEST, outcome.getInvalid().getProblem()))
          .withLimit(ClusterVersion.NEWEST.toString())
          .toException();
    }
    ClusterVersion active = ClusterVersion.of(outcome.getNodes().getActiveVersion());
    return Reply.of(
        FinalizeUpgradeResponse.newBuilder().setClusterVersion(active.toString()).build());
  }
}
