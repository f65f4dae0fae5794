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

  private final IssuerRecord stored;

  /** Times by user. */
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
    return issueTimeMillis
        <= Math.max(stored.getForgottenTimeMs(), revocations.getOrDefault(user, 0L));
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
