package io.tideline.client.access;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * An application server that signs tokens for its end users, as the cluster knows it.
 *
 * @param name its name
 * @param clusterId what its tokens must name as their audience
 * @param keys the oldest first; at most 2
 * @param nextKeyId a number above those of all keys that it has or had, like "2"
 * @param policy what its users may read, without rules that this client is too old to know; a
 *     {@link Policy}
 * @param ttlMax tokens that are valid for longer are refused
 * @param limits of each user
 * @param revokedUsers how many revocations are kept
 * @param createTime when it was made
 */
public record Issuer(
    String name,
    String clusterId,
    List<Key> keys,
    String nextKeyId,
    List<PolicyRule> policy,
    Duration ttlMax,
    UserLimits limits,
    int revokedUsers,
    Instant createTime) {

  /** Keeps copies of the lists. */
  public Issuer {
    keys = List.copyOf(keys);
    policy = Policy.of(policy);
  }

  /**
   * The public half of a key.
   *
   * @param id among the issuer's keys, like "1"
   * @param kid as tokens and {@link UserTokenSigner} name it, like "app.1"
   * @param publicPem X.509 SubjectPublicKeyInfo
   * @param createTime when it was added
   */
  public record Key(String id, String kid, String publicPem, Instant createTime) {}

  /**
   * What each user may take of each node. Beyond it, calls are refused as RATE_LIMITED.
   *
   * @param callsPerSecond in the long run
   * @param burst calls that may come at once
   * @param tails open at the same time
   * @param bytesPerSecond of requests and replies
   */
  public record UserLimits(int callsPerSecond, int burst, int tails, long bytesPerSecond) {}
}
