package io.tideline.tools.dump;

import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.util.List;

/**
 * Refuses a cluster below version 0.7. It cannot tell all that a copy must carry, and it would
 * store a load without its timers and bans.
 */
public final class ClusterFloor {

  private ClusterFloor() {}

  /**
   * To read the version needs the right to monitor, so this makes an empty call that came with 0.7.
   *
   * @param store any that exists there
   * @param role names the cluster in the refusal, such as "the target"
   */
  public static void require(TidelineClient client, String store, String role) {
    try {
      var _ = client.history().conversations(store).withMemberExtras(List.of());
    } catch (TidelineException refused) {
      if (refused.code() == ErrorCode.PERMISSION_DENIED) {
        return; // A load needs no right to read, and only a node that has the call asks for it.
      }
      if (refused.code() != ErrorCode.FEATURE_NOT_ACTIVE
          && refused.code() != ErrorCode.NOT_IMPLEMENTED) {
        throw refused;
      }
      throw new ToolException(
          ExitCode.FAILED,
          role + " has a cluster version below 0.7, so nothing was copied",
          "Upgrade " + role + ", as docs/operating/upgrades.md says. Then repeat the command.",
          refused);
    }
  }
}
