package io.tideline.client.access;

import java.time.Instant;
import java.util.List;

/**
 * A person or a service that may call a cluster.
 *
 * @param name unique in the cluster
 * @param kind decides what is audited
 * @param grants one for each {@link Grant#stores}
 * @param limits on each node
 * @param tokens the oldest first
 * @param createTime when it was made
 */
public record Account(
    String name,
    AccountKind kind,
    List<Grant> grants,
    AccountLimits limits,
    List<TokenInfo> tokens,
    Instant createTime) {
  /** Keeps copies of the lists. */
  public Account {
    grants = List.copyOf(grants);
    tokens = List.copyOf(tokens);
  }
}
