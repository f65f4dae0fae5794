package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CREDENTIAL_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;

import com.google.common.hash.Hashing;
import io.tideline.manager.AccessImage;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.v1.Issuer;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/**
 * The bearer of a token whose signature was checked. Whether it counts is decided at each use, by
 * the issuer as it is then.
 *
 * @param name in messages and in the audit log
 * @param shareName the same for all users of his issuer
 * @param keyPem the key that has signed: another one may get its id
 * @param usage shared by all tokens of the user
 */
record EndUser(String name, String shareName, UserToken token, String keyPem, UserUsage usage) {

  /**
   * Tails that were opened together end over so long, or over a tenth of their token's life. With
   * the 10 s after which an idle one is looked at, it is less than the clocks may differ.
   */
  private static final long SPREAD_MILLIS_MAX = 15_000;

  private static final int SPREAD_SHARE = 10;

  /**
   * Its issuer, if the token counts.
   *
   * @param isTail a tail ends soon after {@code exp}, and the same token opens no other
   * @throws AccessRefusal if it does not
   */
  Issuer requireValid(AccessImage accounts, long nowMillis, boolean isTail) {
    IssuerImage image = accounts.issuer(token.issuer()).orElse(null);
    if (image == null || !keyPem.equals(keyOf(image.issuer(), token.keyId()))) {
      throw invalid("the key that has signed it was removed");
    }
    Issuer issuer = image.issuer();
    if (image.isRevoked(token.user(), token.issueTimeMillis())) {
      throw invalid("it was revoked");
    }
    if (token.endMillis() - token.issueTimeMillis() > issuer.getTtlMaxMs()) {
      throw invalid(
          "its exp is after its iat by more than the issuer's ttl_max_ms, " + issuer.getTtlMaxMs());
    }
    if (nowMillis < token.startMillis() - IssuerImage.SKEW_MILLIS) {
      throw invalid(
          "it begins at "
              + Instant.ofEpochMilli(token.startMillis())
              + ", and the cluster's time is "
              + Instant.ofEpochMilli(nowMillis));
    }
    if (nowMillis >= token.endMillis() + (isTail ? spreadMillis() : IssuerImage.SKEW_MILLIS)) {
      throw new AccessRefusal(
          ERROR_REASON_CREDENTIAL_EXPIRED,
          "the user's token ended at "
              + Instant.ofEpochMilli(token.endMillis())
              + "; repeat the call with a new one",
          "",
          Caller.Stranger.CREDENTIALS,
          0);
    }
    return issuer;
  }

  /** The same on all nodes. */
  private long spreadMillis() {
    long most =
        Math.min(SPREAD_MILLIS_MAX, (token.endMillis() - token.issueTimeMillis()) / SPREAD_SHARE);
    return Math.floorMod(Hashing.murmur3_32_fixed().hashUnencodedChars(name).asInt(), most + 1);
  }

  /** Null if the issuer has none of this id. */
  static @Nullable String keyOf(Issuer issuer, String keyId) {
    for (int i = 0; i < issuer.getKeysCount(); i++) {
      if (issuer.getKeys(i).getKeyId().equals(keyId)) {
        return issuer.getKeys(i).getPublicKeyPem();
      }
    }
    return null;
  }

  static AccessRefusal invalid(String problem) {
    return new AccessRefusal(
        ERROR_REASON_UNAUTHENTICATED,
        "the user's token does not count: " + problem + ". Ask the application for a new one",
        "",
        Caller.Stranger.CREDENTIALS,
        0);
  }
}
