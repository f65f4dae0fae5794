package io.tideline.manager;

import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.Issuer;
import io.tideline.proto.v1.IssuerKey;
import java.util.Collection;
import java.util.List;
import org.pcollections.TreePMap;

/**
 * What the cluster remembers of dropped accounts, removed nodes and issuers' removed keys, so that
 * their credentials do not count again when a name or a key is reused. Immutable.
 *
 * <p>Nothing is forgotten: a record takes about 100 bytes, and a name has only one.
 */
public final class RetiredCredentials {

  static final RetiredCredentials NONE = new RetiredCredentials(TreePMap.empty());

  // Beginnings of ids. On disk: they never change.
  private static final String ACCOUNT = "account/";
  private static final String NODE = "node/";
  private static final String ISSUER_KEY = "key/";

  private final TreePMap<String, Retirement> byId;

  private RetiredCredentials(TreePMap<String, Retirement> byId) {
    this.byId = byId;
  }

  /** The same for all records about one thing. */
  public static String idOf(Retirement retirement) {
    return switch (retirement.getWhatCase()) {
      case ACCOUNT -> ACCOUNT + retirement.getAccount();
      case NODE -> NODE + retirement.getNode();
      case ISSUER_KEY -> ISSUER_KEY + retirement.getIssuerKey();
      case WHAT_NOT_SET -> throw new IllegalArgumentException("a retirement names nothing");
    };
  }

  static Retirement of(String issuer, IssuerKey key, long timeMillis) {
    return Retirement.newBuilder().setIssuerKey(hashOf(issuer, key)).setTimeMs(timeMillis).build();
  }

  /**
   * Tokens name their issuer, so the key does not bring them back under another name. Nodes bring
   * each key into one spelling before the catalog sees it.
   */
  private static String hashOf(String issuer, IssuerKey key) {
    return NameHash.of(issuer, key.getPublicKeyPem());
  }

  public Collection<Retirement> all() {
    return byId.values();
  }

  /** Whether an account was dropped since a credential of it was issued. */
  public boolean coversAccount(String name, long issueTimeMillis) {
    return covers(ACCOUNT + name, issueTimeMillis);
  }

  /** Whether a node was removed since a certificate of it was issued. */
  public boolean coversNode(String nodeId, long issueTimeMillis) {
    return covers(NODE + nodeId, issueTimeMillis);
  }

  /** Whether an account, as a backup has it, was dropped since. */
  public boolean covers(Account account) {
    return coversAccount(account.getName(), account.getCreateTimeMs());
  }

  /** Whether an issuer, as a backup has it, has lost all of its keys since. */
  public boolean covers(Issuer issuer) {
    List<IssuerKey> keys = issuer.getKeysList();
    return !keys.isEmpty() && keys.stream().allMatch(key -> covers(issuer.getName(), key));
  }

  /** Whether an issuer of this name has had the key, and lost it. */
  public boolean covers(String issuer, IssuerKey key) {
    return byId.containsKey(ISSUER_KEY + hashOf(issuer, key));
  }

  /** Whether a record would tell nothing new. */
  public boolean covers(Retirement retirement) {
    return covers(idOf(retirement), retirement.getTimeMs());
  }

  private boolean covers(String id, long timeMillis) {
    Retirement found = byId.get(id);
    return found != null && timeMillis <= found.getTimeMs();
  }

  RetiredCredentials with(Retirement retirement) {
    return new RetiredCredentials(byId.plus(idOf(retirement), retirement));
  }
}
