package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.common.base.Utf8;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.internal.v1.AlterIssuer;
import io.tideline.proto.v1.AlterIssuerRequest;
import io.tideline.proto.v1.CreateIssuerRequest;
import io.tideline.proto.v1.Issuer;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.proto.v1.Policy;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.proto.v1.RevokeUserRequest;
import io.tideline.proto.v1.UserLimits;
import io.tideline.proto.v1.UserTimelines;
import io.tideline.server.access.IssuerKeys;
import io.tideline.server.access.UserToken;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * The rules for requests about issuers. As in {@link AccessValidator}, what is refused is not
 * repeated: it may be a token or a private key in the wrong place.
 */
public final class IssuerValidator {
  private static final Pattern NAME = Pattern.compile("[A-Za-z0-9][A-Za-z0-9_-]{0,31}");
  private static final Pattern KEY_ID = Pattern.compile("[A-Za-z0-9_-]{1,32}");

  /** One of P-256 has 178. */
  private static final int PEM_BYTES_MAX = 1024;

  /** Each call of a user looks through them. */
  private static final int RULES_MAX = 32;

  /** Times in tokens are seconds. */
  private static final long TTL_MILLIS_MIN = 1_000;

  /** Revocations are kept for so long. */
  private static final long TTL_MILLIS_MAX = Duration.ofDays(30).toMillis();

  private static final long TTL_MILLIS_DEFAULT = Duration.ofDays(1).toMillis();

  /** Far above what is of use. */
  private static final int LIMIT_MAX = 1_000_000;

  /** Less would not feed a tail. */
  private static final long BYTES_PER_SECOND_MIN = 1 << 10;

  /** As good as no limit. */
  private static final long BYTES_PER_SECOND_MAX = 1L << 40;

  /** A person with a few devices, one of which catches up. */
  private static final UserLimits LIMITS_DEFAULT =
      UserLimits.newBuilder()
          .setCallsPerSecond(20)
          .setBurst(100)
          .setTails(4)
          .setBytesPerSecond(1 << 20)
          .build();

  private IssuerValidator() {}

  /** The request as the catalog takes it: with defaults, and its keys in one form. */
  public static Issuer settled(CreateIssuerRequest request) {
    validateName(FieldPath.of("name"), request.getName());
    validate(request.getTtlMaxMs(), request.getPolicy(), request.getLimits());
    return Issuer.newBuilder()
        .setName(request.getName())
        .setPolicy(request.getPolicy())
        .addAllKeys(settled(FieldPath.of("keys"), request.getKeysList()))
        .setTtlMaxMs(request.getTtlMaxMs() == 0 ? TTL_MILLIS_DEFAULT : request.getTtlMaxMs())
        .setLimits(LIMITS_DEFAULT.toBuilder().mergeFrom(request.getLimits()))
        .build();
  }

  /** The request as the catalog takes it: with its keys in one form. */
  public static AlterIssuer settled(AlterIssuerRequest request) {
    validateName(FieldPath.of("name"), request.getName());
    validate(request.getTtlMaxMs(), request.getPolicy(), request.getLimits());
    FieldPath removed = FieldPath.of("remove_key_ids");
    Check.countAtMost(
        removed, request.getRemoveKeyIdsCount(), IssuerImage.KEYS_MAX, "an issuer has no more");
    for (int i = 0; i < request.getRemoveKeyIdsCount(); i++) {
      validateKeyId(removed.index(i), request.getRemoveKeyIds(i));
    }
    AlterIssuer.Builder alter =
        AlterIssuer.newBuilder()
            .setName(request.getName())
            .addAllRemoveKeyIds(request.getRemoveKeyIdsList())
            .addAllAddKeys(settled(FieldPath.of("add_keys"), request.getAddKeysList()))
            .setTtlMaxMs(request.getTtlMaxMs())
            .setLimits(request.getLimits());
    return (request.hasPolicy() ? alter.setPolicy(request.getPolicy()) : alter).build();
  }

  public static void validate(RevokeUserRequest request) {
    validateName(FieldPath.of("issuer"), request.getIssuer());
    FieldPath user = FieldPath.of("user");
    Check.required(!request.getUser().isEmpty(), user, "give the sub of the user's tokens");
    if (!UserToken.isUser(request.getUser())) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME,
          user,
          request.getUser().length() + " characters",
          UserToken.USER_FORM,
          "is the sub of no token, for that has " + UserToken.USER_FORM);
    }
  }

  public static void validateName(FieldPath path, String name) {
    Check.required(!name.isEmpty(), path, "name an issuer, " + NAME);
    AccessValidator.requireForm(
        path,
        name,
        NAME,
        "is not an issuer's name; use letters, digits, '_' and '-', beginning with a letter or"
            + " digit, at most 32 characters");
  }

  private static void validateKeyId(FieldPath path, String id) {
    Check.required(!id.isEmpty(), path, "name the key, for example 1");
    AccessValidator.requireForm(
        path,
        id,
        KEY_ID,
        "is not a key's id; use at most 32 letters, digits, '_' and '-', without the issuer's name");
  }

  private static List<IssuerKey> settled(FieldPath path, List<IssuerKey> keys) {
    Check.countAtMost(path, keys.size(), IssuerImage.KEYS_MAX, "an issuer has no more");
    List<IssuerKey> settled = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      String id = keys.get(i).getKeyId();
      validateKeyId(path.index(i).field("key_id"), id);
      String pem = settled(path.index(i).field("public_key_pem"), keys.get(i).getPublicKeyPem());
      settled.add(IssuerKey.newBuilder().setKeyId(id).setPublicKeyPem(pem).build());
    }
    return settled;
  }

  private static String settled(FieldPath path, String pem) {
    String how = "give the public half of an EC key of P-256, as `openssl pkey -pubout` writes it";
    Check.required(!pem.isEmpty(), path, how);
    Check.bytes(path, Utf8.encodedLength(pem), PEM_BYTES_MAX, how);
    return IssuerKeys.parse(pem)
        .map(IssuerKeys::toPem)
        .orElseThrow(
            () ->
                Check.refuse(
                    ERROR_REASON_OUT_OF_RANGE,
                    path,
                    pem.length() + " characters",
                    "a public key of P-256 as PEM",
                    (pem.contains("PRIVATE KEY") ? "is a private key; " : "is no such key; ")
                        + how));
  }

  private static void validate(long ttlMaxMillis, Policy policy, UserLimits limits) {
    if (ttlMaxMillis != 0) {
      Check.range(
          FieldPath.of("ttl_max_ms"),
          ttlMaxMillis,
          TTL_MILLIS_MIN,
          TTL_MILLIS_MAX,
          "give a second to 30 days, or leave it unset");
    }
    FieldPath rules = FieldPath.of("policy").field("rules");
    Check.countAtMost(rules, policy.getRulesCount(), RULES_MAX, "use several issuers");
    Set<String> stores = new HashSet<>();
    for (int i = 0; i < policy.getRulesCount(); i++) {
      PolicyRule rule = policy.getRules(i);
      validate(rules.index(i), rule);
      UserActionValidator.validate(rules.index(i), rule);
      if (!stores.add(rule.getStore())) {
        throw Check.refuse(
            ERROR_REASON_OUT_OF_RANGE,
            rules.index(i).field("store"),
            rule.getStore(),
            "one rule for a store",
            "is " + rule.getStore() + ", which has a rule already; leave one of them out");
      }
    }
    validateLimit("calls_per_second", limits.hasCallsPerSecond(), limits.getCallsPerSecond());
    validateLimit("burst", limits.hasBurst(), limits.getBurst());
    validateLimit("tails", limits.hasTails(), limits.getTails());
    if (limits.hasBytesPerSecond()) {
      Check.range(
          FieldPath.of("limits").field("bytes_per_second"),
          limits.getBytesPerSecond(),
          BYTES_PER_SECOND_MIN,
          BYTES_PER_SECOND_MAX,
          "users always have a limit");
    }
  }

  private static void validate(FieldPath path, PolicyRule rule) {
    StoreValidator.validateName(path.field("store"), rule.getStore());
    Check.knownAndSet(
        path.field("timelines"),
        rule.getTimelines(),
        rule.getTimelinesValue(),
        UserTimelines.USER_TIMELINES_MEMBER_VALUE);
    FieldPath memberships = path.field("membership_store");
    if (rule.getTimelines() == UserTimelines.USER_TIMELINES_MEMBER) {
      StoreValidator.validateName(memberships, rule.getMembershipStore());
    } else if (!rule.getMembershipStore().isEmpty()) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          memberships,
          rule.getMembershipStore().length() + " characters",
          "empty",
          "is set in a rule for the user's OWN timelines; leave it out, or use MEMBER");
    }
  }

  private static void validateLimit(String field, boolean isSet, int value) {
    if (isSet) {
      Check.range(
          FieldPath.of("limits").field(field), value, 1, LIMIT_MAX, "users always have a limit");
    }
  }
}
