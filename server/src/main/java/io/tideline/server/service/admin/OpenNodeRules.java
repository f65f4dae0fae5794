package io.tideline.server.service.admin;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;

import io.tideline.server.cluster.Members;
import io.tideline.server.service.error.Failure;

/**
 * An open node refuses the settings of access that it would not enforce. It still lists and removes
 * those that it has from a restore or an earlier release.
 */
final class OpenNodeRules {

  private OpenNodeRules() {}

  /**
   * @param ignored what an open node would do in place of obeying, such as "check no token"
   */
  static void requireSecured(Members members, String ignored) {
    if (members.transport().tls().isEmpty()) {
      throw Failure.of(
              ERROR_REASON_FEATURE_NOT_ACTIVE,
              ("this node is unsecured: it serves everyone, and would %s; nothing was done. Start"
                      + " it with certificates: tls.directory, or `tideline dev --secure`. A running"
                      + " cluster goes through security.mode: observe")
                  .formatted(ignored))
          .withValue("open")
          .withLimit("a secured node")
          .toException();
    }
  }
}
