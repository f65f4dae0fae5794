package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CREDENTIAL_EXPIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_MANAGE;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_OPERATE;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.proto.v1.Right.RIGHT_SECURE;

import io.tideline.manager.AccessImage;
import io.tideline.manager.Grants;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.v1.AccessKeyInfo;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.TokenInfo;
import io.tideline.server.tls.RemovedNodes;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * What a caller may do at one moment.
 *
 * @param account without grants if the credentials do not count
 * @param token the one that he has shown, if he has
 * @param accessKey the one that they have signed with, if they have
 * @param invalid why the credentials do not count; null if they do
 */
record Standing(
    Account account,
    @Nullable TokenInfo token,
    @Nullable AccessKeyInfo accessKey,
    @Nullable AccessRefusal invalid) {
  private static final Standing ADMIN =
      builtIn(
          AccountKind.ACCOUNT_KIND_PERSON,
          List.of(RIGHT_MONITOR, RIGHT_OPERATE, RIGHT_SECURE),
          List.of(RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT, RIGHT_MANAGE));

  static Standing builtIn(AccountKind kind, List<Right> onCluster, List<Right> onStores) {
    return new Standing(
        Account.newBuilder()
            .setKind(kind)
            .addGrants(Grant.newBuilder().setStores(Grants.CLUSTER).addAllRights(onCluster))
            .addGrants(Grant.newBuilder().setStores(Grants.ANY).addAllRights(onStores))
            .build(),
        null,
        null,
        null);
  }

  /**
   * @param clock is read only for credentials that end: it has a lock
   */
  static Standing of(Caller caller, AccessImage accounts, InstantSource clock) {
    return switch (caller) {
      case Caller.Node node -> of(node, accounts);
      case Caller.Certified certified -> of(certified, accounts, clock);
      case Caller.Bearer bearer -> of(bearer, accounts, clock);
      case Caller.Signer signer -> of(signer, accounts, clock);
      case Caller.SignedIn(Session session) ->
          session.isOverAt(clock.millis())
              ? none(ERROR_REASON_UNAUTHENTICATED, Sessions.ENDED)
              : of(session.bearer(), accounts, clock);
      case Caller.Stranger(String lacks, String problem) ->
          none(ERROR_REASON_UNAUTHENTICATED, problem, lacks);
    };
  }

  private static Standing of(Caller.Node caller, AccessImage accounts) {
    if (!accounts.retirements().coversNode(caller.nodeId(), caller.issueTimeMillis())) {
      return NodeRights.STANDING;
    }
    // It stops within seconds. Until then its callers should go elsewhere, and not give up.
    return none(
        caller.isPassingOn() ? ERROR_REASON_PARTITION_UNAVAILABLE : ERROR_REASON_UNAUTHENTICATED,
        RemovedNodes.refusal(caller.nodeId()));
  }

  private static Standing of(Caller.Certified caller, AccessImage accounts, InstantSource clock) {
    if (clock.millis() > caller.endMillis()) {
      return ended("the certificate of " + caller.name(), caller.endMillis());
    }
    if (caller.name().equals(Caller.ADMIN)) {
      return ADMIN;
    }
    if (accounts.retirements().coversAccount(caller.name(), caller.issueTimeMillis())) {
      return none(
          ERROR_REASON_UNAUTHENTICATED,
          ("account %s was dropped after this certificate was issued. If there is a new account"
                  + " of that name, `tideline certs renew %1$s` makes its certificate")
              .formatted(caller.name()));
    }
    return accounts
        .find(caller.name())
        .map(record -> new Standing(record.getAccount(), null, null, null))
        .orElseGet(
            () ->
                none(
                    ERROR_REASON_UNAUTHENTICATED,
                    "the certificate is of account "
                        + caller.name()
                        + ", but there is no such account; `tideline account create` makes one"));
  }

  private static Standing of(Caller.Bearer caller, AccessImage accounts, InstantSource clock) {
    AccountRecord owner = accounts.find(caller.name()).orElse(null);
    int index = owner == null ? -1 : AccessImage.indexOfToken(owner, caller.tokenId());
    if (owner == null || index < 0) {
      return none(
          ERROR_REASON_UNAUTHENTICATED,
          "token " + caller.tokenId() + " was revoked; ask for a new one");
    }
    TokenInfo token = owner.getAccount().getTokens(index);
    return token.getEndTimeMs() != 0 && clock.millis() >= token.getEndTimeMs()
        ? ended("token " + caller.tokenId(), token.getEndTimeMs())
        : new Standing(owner.getAccount(), token, null, null);
  }

  private static Standing of(Caller.Signer caller, AccessImage accounts, InstantSource clock) {
    AccountRecord owner = accounts.find(caller.name()).orElse(null);
    int index = owner == null ? -1 : AccessImage.indexOfAccessKey(owner, caller.keyId());
    if (owner == null || index < 0) {
      return none(
          ERROR_REASON_UNAUTHENTICATED,
          "access key " + caller.keyId() + " was revoked; ask for a new one");
    }
    AccessKeyInfo key = owner.getAccount().getAccessKeys(index);
    return key.getEndTimeMs() != 0 && clock.millis() >= key.getEndTimeMs()
        ? ended("access key " + caller.keyId(), key.getEndTimeMs())
        : new Standing(owner.getAccount(), null, key, null);
  }

  private static Standing ended(String what, long endMillis) {
    return none(
        ERROR_REASON_CREDENTIAL_EXPIRED,
        what + " ended at " + Instant.ofEpochMilli(endMillis) + "; repeat the call with a new one");
  }

  private static Standing none(ErrorReason reason, String problem) {
    return none(reason, problem, Caller.Stranger.CREDENTIALS);
  }

  private static Standing none(ErrorReason reason, String problem, String lacks) {
    return new Standing(
        Account.getDefaultInstance(), null, null, new AccessRefusal(reason, problem, "", lacks, 0));
  }

  /**
   * Whether he has what a method needs.
   *
   * @param store is not looked at if that is a right on the cluster
   */
  boolean meets(Need need, String store) {
    return switch (need) {
      case NEED_READ -> has(RIGHT_READ, store);
      case NEED_APPEND -> has(RIGHT_APPEND, store);
      case NEED_EDIT -> has(RIGHT_EDIT, store);
      case NEED_MANAGE -> has(RIGHT_MANAGE, store);
      case NEED_MONITOR -> has(RIGHT_MONITOR, Grants.CLUSTER);
      case NEED_OPERATE -> has(RIGHT_OPERATE, Grants.CLUSTER);
      case NEED_SECURE -> has(RIGHT_SECURE, Grants.CLUSTER);
      case NEED_ANY_RIGHT ->
          has(RIGHT_READ, store)
              || has(RIGHT_APPEND, store)
              || has(RIGHT_EDIT, store)
              || has(RIGHT_MANAGE, store)
              || has(RIGHT_MONITOR, Grants.CLUSTER);
      case NEED_IDENTITY -> invalid == null;
      case NEED_UNSPECIFIED, UNRECOGNIZED -> false;
    };
  }

  private boolean has(Right right, String store) {
    return Grants.give(account.getGrantsList(), right, store);
  }
}
