package io.tideline.client.access;

import java.util.List;

/**
 * Who a node takes the caller for, and what every caller may know of the node.
 *
 * @param name an account's, "admin", "user:ISSUER/USER" for an end user, or "anonymous" on a node
 *     that does not enforce
 * @param grants what holds when rights are enforced
 * @param mode of the node
 * @param clusterId of the node
 * @param nodeId the node that has answered
 * @param version of its program
 * @param messageBytesMax the largest encoded message that it takes
 */
public record CallerInfo(
    String name,
    List<Grant> grants,
    AccessMode mode,
    String clusterId,
    String nodeId,
    String version,
    int messageBytesMax) {
  /** Keeps a copy of the list. */
  public CallerInfo {
    grants = List.copyOf(grants);
  }
}
