package io.tideline.server.access;

import io.tideline.manager.AccessImage;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.v1.AccessKeyInfo;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.tls.MasterKey;
import java.net.SocketAddress;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Access keys, for ports whose callers sign their requests. The port checks a signature with the
 * key's secret. Then it calls as the key's {@link Caller}.
 *
 * <p>A signature cannot be checked with a hash of the secret. So the catalog keeps only the id, and
 * each node derives the secret from that and its {@link MasterKey}.
 *
 * <p>Threading: safe for many threads. Nothing blocks.
 */
public final class AccessKeys {
  /** Id and secret of the key that nodes take unless they enforce rights. */
  public static final String DEVELOPMENT = "tideline";

  /** As a regular expression. */
  public static final String ID_FORM = "tlk[0-9a-f]{16}";

  /** By which scanners and {@link Tokens#withoutSecrets} find a secret. */
  static final String SECRET_PREFIX = "tlsk_";

  private static final Logger LOG = LoggerFactory.getLogger(AccessKeys.class);

  private static final Key DEVELOPMENT_KEY =
      new Key(
          DEVELOPMENT,
          new Caller.Stranger(
              "the development key counts only until permissions are enforced; `tideline access-key"
                  + " create` makes a key for an account"));

  /** What a port needs of a key. */
  public record Key(String secret, Caller caller) {
    @Override
    public String toString() {
      return "key of " + caller.name();
    }
  }

  /**
   * What was found among the accounts of one moment, so that each request need not look again.
   *
   * @param fingerprint of the node's master key then
   */
  private record Checked(AccessImage accounts, String fingerprint, Optional<String> warning) {}

  private final Doorkeeper door;
  private final Supplier<Optional<MasterKey>> masterKey;

  /** Guarded by this. */
  private Checked checked = new Checked(AccessImage.EMPTY, "", Optional.empty());

  AccessKeys(Doorkeeper door, Supplier<Optional<MasterKey>> masterKey) {
    this.door = door;
    this.masterKey = masterKey;
  }

  public static String newId(SecureRandom random) {
    return "tlk" + HexFormat.of().toHexDigits(random.nextLong());
  }

  /** Part of the format: applications keep what it has returned. */
  public static String secretOf(String id, MasterKey masterKey) {
    return SECRET_PREFIX + HexFormat.of().formatHex(masterKey.derive("tideline access key " + id));
  }

  /** The node's, at the moment. */
  public Optional<MasterKey> masterKey() {
    return masterKey.get();
  }

  /** Of {@link #masterKey}; empty without one. */
  public String fingerprint() {
    return masterKey().map(MasterKey::fingerprint).orElse("");
  }

  /**
   * A key that has ended is found too: {@link #admit} refuses it.
   *
   * @return empty if there is no such key
   * @throws AccessRefusal if there is one, but this node cannot derive its secret; the message is
   *     for the caller
   */
  public Optional<Key> find(String id) {
    if (id.equals(DEVELOPMENT)) {
      return door.isEnforcing() ? Optional.empty() : Optional.of(DEVELOPMENT_KEY);
    }
    return door.accounts().ownerOfAccessKey(id).map(owner -> keyOf(owner, id));
  }

  private Key keyOf(AccountRecord owner, String id) {
    AccessKeyInfo key = owner.getAccount().getAccessKeys(AccessImage.indexOfAccessKey(owner, id));
    MasterKey own = masterKey().orElse(null);
    if (own == null || !own.fingerprint().equals(key.getMasterKeyFingerprint())) {
      var _ = warning();
      throw refusal(
          "this node cannot check access key %s: it has %s; `tideline cluster health` says what to do"
              .formatted(
                  id,
                  own == null
                      ? "no master key"
                      : "another master key than the access key was made with"));
    }
    return new Key(secretOf(id, own), new Caller.Signer(owner.getAccount().getName(), id));
  }

  /**
   * Who the signer of a request counts as. Like a token, a key counts only over TLS: a node that
   * has observed still has its port open for plain text when it begins to enforce.
   *
   * @param method as for {@link #refused}
   * @throws AccessRefusal if rights are enforced and the key does not count
   */
  public Caller admit(
      Caller signer, boolean isEncrypted, String method, @Nullable SocketAddress from) {
    Caller caller = isEncrypted ? signer : Credentials.PLAIN;
    AccessRefusal invalid = door.isEnforcing() ? door.standingOf(caller).invalid() : null;
    if (invalid != null) {
      door.refused(
          new Offences.Kind(caller.name(), CheckedPermit.address(from), invalid.limit(), ""),
          method,
          invalid);
      throw invalid;
    }
    return caller;
  }

  /** Of keys whose secret this node cannot derive. It is logged when it is new. */
  synchronized Optional<String> warning() {
    AccessImage accounts = door.accounts();
    String own = fingerprint();
    if (!accounts.equals(checked.accounts()) || !own.equals(checked.fingerprint())) {
      Optional<String> warning = warning(accounts, own);
      if (!warning.equals(checked.warning())) {
        warning.ifPresent(text -> LOG.warn("this node {}", text));
      }
      checked = new Checked(accounts, own, warning);
    }
    return checked.warning();
  }

  private static Optional<String> warning(AccessImage accounts, String own) {
    List<AccessKeyInfo> foreign =
        accounts.accounts().stream()
            .flatMap(record -> record.getAccount().getAccessKeysList().stream())
            .filter(key -> !key.getMasterKeyFingerprint().equals(own))
            .toList();
    if (foreign.isEmpty()) {
      return Optional.empty();
    }
    return Optional.of(
        ("refuses access key %s%s: it was made with master key %s, and the node has %s. Put that"
                + " %s into its tls.directory, or revoke the access key")
            .formatted(
                foreign.getFirst().getAccessKeyId(),
                foreign.size() == 1 ? "" : " (and " + (foreign.size() - 1) + " more)",
                foreign.getFirst().getMasterKeyFingerprint(),
                own.isEmpty() ? "none" : own,
                MasterKey.FILE));
  }

  /**
   * Counts a failed authentication: a request whose key or signature did not count.
   *
   * @param method one of the port's own names, never text of the caller
   */
  public void refused(String method, @Nullable SocketAddress from) {
    if (!door.isOpen()) {
      door.refused(
          new Offences.Kind(
              Caller.ANONYMOUS, CheckedPermit.address(from), Caller.Stranger.CREDENTIALS, ""),
          method,
          refusal("the access key or its signature is wrong"));
    }
  }

  private static AccessRefusal refusal(String message) {
    return new AccessRefusal(
        ErrorReason.ERROR_REASON_UNAUTHENTICATED, message, "", Caller.Stranger.CREDENTIALS, 0);
  }
}
