package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_NAME;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import com.google.common.base.Utf8;
import io.tideline.manager.AccessImage;
import io.tideline.manager.Grants;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.AccountLimits;
import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.CreateAccessKeyRequest;
import io.tideline.proto.v1.CreateAccountRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Right;
import io.tideline.server.access.AccessKeys;
import io.tideline.server.access.Caller;
import io.tideline.server.access.Tokens;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import io.tideline.server.tls.CertificateIdentity;
import java.time.Duration;
import java.util.List;
import java.util.regex.Pattern;

/**
 * The rules for requests of AccessService. What passes goes into the catalog's log, where a value
 * that nodes do not know would stop them. A name that is refused is not repeated: it may be a token
 * in the wrong place.
 */
public final class AccessValidator {
  private static final Pattern ACCOUNT_NAME = Pattern.compile(CertificateIdentity.NAME_FORM);
  private static final Pattern TOKEN_ID = Pattern.compile(Tokens.ID_FORM);
  private static final Pattern ACCESS_KEY_ID = Pattern.compile(AccessKeys.ID_FORM);
  private static final Pattern STORES = Pattern.compile("(" + Limits.STORE_NAME_FORM + ")?\\*?");

  /** A line of a table. */
  private static final int NOTE_BYTES_MAX = 100;

  // Each far above what is of use, and far below an overflow.
  private static final long TTL_MILLIS_MAX = Duration.ofDays(36_525).toMillis();
  private static final long CALLS_PER_SECOND_MAX = 1_000_000_000;
  private static final long BYTES_PER_SECOND_MAX = 1L << 40;
  private static final int TAILS_MAX = 1_000_000;

  private static final FieldPath NAME = FieldPath.of("name");

  private AccessValidator() {}

  public static void validate(CreateAccountRequest request) {
    validateName(request.getName());
    Check.knownAndSet(
        FieldPath.of("kind"),
        request.getKind(),
        request.getKindValue(),
        AccountKind.ACCOUNT_KIND_SERVICE_VALUE);
    validate(FieldPath.of("grants"), request.getGrantsList());
    validate(request.getLimits());
  }

  public static void validate(AlterAccountRequest request) {
    validateName(request.getName());
    validate(FieldPath.of("revoke"), request.getRevokeList());
    validate(FieldPath.of("grant"), request.getGrantList());
    validate(request.getLimits());
  }

  public static void validate(CreateTokenRequest request) {
    validateCredential(request.getAccount(), request.getNote(), request.getTtlMs());
  }

  public static void validate(CreateAccessKeyRequest request) {
    validateCredential(request.getAccount(), request.getNote(), request.getTtlMs());
  }

  private static void validateCredential(String account, String note, long ttlMillis) {
    validateName(FieldPath.of("account"), account);
    Check.bytes(FieldPath.of("note"), Utf8.encodedLength(note), NOTE_BYTES_MAX, "shorten it");
    Check.range(FieldPath.of("ttl_ms"), ttlMillis, 0, TTL_MILLIS_MAX, "0 stands for no end");
  }

  public static void validateName(String name) {
    validateName(NAME, name);
  }

  private static void validateName(FieldPath path, String name) {
    Check.required(!name.isEmpty(), path, "name an account, " + ACCOUNT_NAME);
    requireForm(
        path,
        name,
        ACCOUNT_NAME,
        "is not an account's name; use letters, digits, '.', '_', '@' and '-', beginning"
            + " with a letter or digit, at most 64 characters");
    if (name.equals(Caller.ADMIN) || name.equals(Caller.ANONYMOUS)) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME,
          path,
          name,
          "neither admin nor anonymous",
          "is "
              + name
              + ", which is built in and has neither grants nor tokens; use an account of another"
              + " name");
    }
  }

  public static void validateTokenId(String id) {
    FieldPath path = FieldPath.of("token_id");
    Check.required(!id.isEmpty(), path, "list the accounts to find it");
    requireForm(path, id, TOKEN_ID, "is not a token's id; give the 12 digits after tl_");
  }

  public static void validateAccessKeyId(String id) {
    FieldPath path = FieldPath.of("access_key_id");
    Check.required(!id.isEmpty(), path, "list the accounts to find it");
    requireForm(path, id, ACCESS_KEY_ID, "is not an access key's id; give tlk and its 16 digits");
  }

  private static void validate(FieldPath path, List<Grant> grants) {
    Check.countAtMost(
        path, grants.size(), AccessImage.GRANTS_MAX, "name several stores by a prefix and *");
    for (int i = 0; i < grants.size(); i++) {
      Grant grant = grants.get(i);
      requireForm(
          path.index(i).field("stores"),
          grant.getStores(),
          STORES,
          "names no stores; give a store's name, a prefix and *, or nothing for the cluster");
      FieldPath rights = path.index(i).field("rights");
      Check.count(rights, grant.getRightsCount(), Right.RIGHT_SECURE_VALUE, "name each once");
      for (int k = 0; k < grant.getRightsCount(); k++) {
        Right right = grant.getRights(k);
        Check.knownAndSet(
            rights.index(k), right, grant.getRightsValue(k), Right.RIGHT_SECURE_VALUE);
        requireFit(rights.index(k), right, grant.getStores());
      }
    }
  }

  private static void requireFit(FieldPath path, Right right, String stores) {
    boolean isOnStores = Grants.isOnStores(right);
    if (isOnStores == stores.equals(Grants.CLUSTER)) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          path,
          Texts.of(right),
          isOnStores ? "MONITOR, OPERATE, SECURE" : "READ, APPEND, EDIT, MANAGE",
          "is "
              + Texts.of(right)
              + (isOnStores
                  ? ", a permission on stores; name them, or * for all"
                  : ", a permission on the cluster; give it in a grant without stores"));
    }
  }

  private static void validate(AccountLimits limits) {
    FieldPath path = FieldPath.of("limits");
    String none = "0 stands for no limit";
    Check.range(
        path.field("calls_per_second"), limits.getCallsPerSecond(), 0, CALLS_PER_SECOND_MAX, none);
    Check.range(
        path.field("bytes_per_second"), limits.getBytesPerSecond(), 0, BYTES_PER_SECOND_MAX, none);
    Check.range(path.field("tails"), limits.getTails(), 0, TAILS_MAX, none);
  }

  static void requireForm(FieldPath path, String text, Pattern form, String what) {
    if (!form.matcher(text).matches()) {
      throw Check.refuse(
          ERROR_REASON_INVALID_NAME, path, text.length() + " characters", form.pattern(), what);
    }
  }
}
