package io.tideline.server.tls;

/**
 * Tells the certificates that nodes had when they were removed. A shared one is never among them.
 */
@FunctionalInterface
public interface RemovedNodes {

  /** Until the catalog is open. */
  RemovedNodes NONE = (nodeId, issueTimeMillis) -> false;

  /**
   * @param issueTimeMillis as {@link Certificates#issueTimeMillis}
   */
  boolean cover(String nodeId, long issueTimeMillis);

  /** Why such a certificate is refused, and the way out. */
  static String refusal(String nodeId) {
    return ("node %s was removed from the cluster after this certificate was issued. To add it"
            + " again, empty its data directory, run `tideline certs renew %1$s`, and copy its folder")
        .formatted(nodeId);
  }
}
