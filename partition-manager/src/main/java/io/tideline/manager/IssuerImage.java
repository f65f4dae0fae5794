package io.tideline.manager;

import io.tideline.proto.internal.v1.IssuerRecord;
import io.tideline.proto.internal.v1.RestoredIssuer;
import io.tideline.proto.internal.v1.RevocationRecord;
import io.tideline.proto.v1.Issuer;
import java.util.Map;
import org.pcollections.TreePMap;

/**
 * An issuer of tokens for end users, with its revocations, at one moment. Immutable; a change that
 * is about something else keeps the same object.
 */
public final class IssuerImage {
  /** Most issuers: one for each application. They are listed in one reply. */
  public static final int ISSUERS_MAX = 16;

  /** Most keys of an issuer: the one in use, and the one that replaces it. */
  public static final int KEYS_MAX = 2;

  /** Most revocations of an issuer: each node has them in memory, some 200 bytes each. */
  public static final int REVOCATIONS_MAX = 10_000;

  /** By how much the clocks of an issuer and of the cluster may differ. */
  public static final long SKEW_MILLIS = 30_000;

  /** Begins the hash of a user. No user's name has it. */
  private static final String HASHED = "/";

  private final IssuerRecord stored;

  /** Times by the user's hash, or before cluster version 0.8 by their name. */
  private final TreePMap<String, Long> revocations;

  private IssuerImage(IssuerRecord stored, TreePMap<String, Long> revocations) {
    this.stored = stored;
    this.revocations = revocations;
  }

  static IssuerImage of(IssuerRecord stored) {
    return new IssuerImage(stored, TreePMap.empty());
  }

  /** As it is shown to operators. */
  public Issuer issuer() {
    return stored.getIssuer();
  }

  /** Whether the tokens of a user that were signed at a time are refused. */
  public boolean isRevoked(String user, long issueTimeMillis) {
    long throughMillis = stored.getForgottenTimeMs();
    if (!revocations.isEmpty()) {
      long byName = revocations.getOrDefault(user, 0L);
      long byHash = revocations.getOrDefault(HASHED + hashOf(issuer().getName(), user), 0L);
      throughMillis = Math.max(throughMillis, Math.max(byName, byHash));
    }
    return issueTimeMillis <= throughMillis;
  }

  /** What stands for a revoked user, whose name must not outlast their erasure. */
  public static String hashOf(String issuer, String user) {
    return NameHash.of(issuer, user);
  }

  /** With the user's hash in place of their name. Needs cluster version 0.8. */
  public static RevocationRecord withoutName(RevocationRecord revocation) {
    String user = revocation.getUser();
    return user.startsWith(HASHED)
        ? revocation
        : revocation.toBuilder().setUser(HASHED + hashOf(revocation.getIssuer(), user)).build();
  }

  /** All of it, for a catalog that lacks it. */
  public RestoredIssuer toRestored() {
    RestoredIssuer.Builder restored = RestoredIssuer.newBuilder().setIssuer(stored);
    revocations.forEach(
        (user, timeMillis) ->
            restored.addRevocations(
                RevocationRecord.newBuilder()
                    .setIssuer(issuer().getName())
                    .setUser(user)
                    .setTimeMs(timeMillis)));
    return restored.build();
  }

  IssuerRecord stored() {
    return stored;
  }

  Map<String, Long> revocations() {
    return revocations;
  }

  IssuerImage with(IssuerRecord changed) {
    return new IssuerImage(changed, revocations);
  }

  IssuerImage withRevocation(String user, long timeMillis) {
    return new IssuerImage(stored, revocations.plus(user, timeMillis));
  }

  IssuerImage withoutRevocation(String user) {
    return new IssuerImage(stored, revocations.minus(user));
  }
}
