package io.tideline.manager;

import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AccessOutcome;
import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.AddAccessKey;
import io.tideline.proto.internal.v1.AddToken;
import io.tideline.proto.internal.v1.AlterAccount;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.internal.v1.Retirements;
import io.tideline.proto.v1.AccessKeyInfo;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.TokenInfo;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.ObjIntConsumer;

/** Changes of accounts, their grants, tokens and access keys. */
final class AccessChanges {
  private final CatalogEdit edit;
  private final long timeMillis;
  private final IssuerChanges issuers;

  AccessChanges(CatalogEdit edit, long timeMillis) {
    this.edit = edit;
    this.timeMillis = timeMillis;
    this.issuers = new IssuerChanges(edit, timeMillis);
  }

  CatalogOutcome apply(AccessChange change) {
    AccessOutcome.Builder outcome =
        switch (change.getChangeCase()) {
          case CREATE_ACCOUNT -> create(change.getCreateAccount());
          case ALTER_ACCOUNT ->
              ofAccount(
                  change.getAlterAccount().getName(),
                  record -> alter(record, change.getAlterAccount()));
          case DROP_ACCOUNT -> ofAccount(change.getDropAccount(), this::drop);
          case ADD_TOKEN ->
              ofAccount(
                  change.getAddToken().getAccount(), record -> add(record, change.getAddToken()));
          case REVOKE_TOKEN ->
              ofToken(change.getRevokeToken(), record -> revoke(record, change.getRevokeToken()));
          case TOKEN_USED ->
              ofToken(change.getTokenUsed(), record -> used(record, change.getTokenUsed()));
          case ADD_ACCESS_KEY ->
              ofAccount(
                  change.getAddAccessKey().getAccount(),
                  record -> add(record, change.getAddAccessKey()));
          case REVOKE_ACCESS_KEY ->
              changeAccessKey(change.getRevokeAccessKey(), Account.Builder::removeAccessKeys);
          case ACCESS_KEY_USED ->
              changeAccessKey(
                  change.getAccessKeyUsed(),
                  (account, index) ->
                      account.getAccessKeysBuilder(index).setLastUseTimeMs(timeMillis));
          case ENFORCE -> enforce(change.getEnforce());
          case CREATE_ISSUER -> issuers.create(change.getCreateIssuer());
          case ALTER_ISSUER -> issuers.alter(change.getAlterIssuer());
          case DROP_ISSUER -> issuers.drop(change.getDropIssuer());
          case REVOKE_USER -> issuers.revoke(change.getRevokeUser());
          case RESTORE_ACCOUNT -> restore(change.getRestoreAccount());
          case RESTORE_ISSUER -> issuers.restore(change.getRestoreIssuer());
          case RESTORE_RETIREMENTS -> restore(change.getRestoreRetirements());
          case CHANGE_NOT_SET -> throw new IllegalArgumentException("the change is empty");
        };
    return CatalogOutcome.newBuilder().setAccess(outcome).build();
  }

  private AccessOutcome.Builder ofAccount(
      String name, Function<AccountRecord, AccessOutcome.Builder> change) {
    return edit.access().find(name).map(change).orElseGet(() -> outcome().setAccountNotFound(name));
  }

  private AccessOutcome.Builder ofToken(
      String id, Function<AccountRecord, AccessOutcome.Builder> change) {
    return edit.access().ownerOf(id).map(change).orElseGet(() -> outcome().setTokenNotFound(id));
  }

  private AccessOutcome.Builder create(Account asked) {
    if (edit.access().find(asked.getName()).isPresent()) {
      return outcome().setAccountExists(asked.getName());
    }
    if (edit.access().accounts().size() >= AccessImage.ACCOUNTS_MAX) {
      return outcome().setTooManyAccounts(AccessImage.ACCOUNTS_MAX);
    }
    return withGrants(
        AccountRecord.newBuilder().setAccount(asked.toBuilder().setCreateTimeMs(timeMillis)),
        Grants.changed(List.of(), List.of(), asked.getGrantsList()));
  }

  private AccessOutcome.Builder restore(AccountRecord record) {
    if (edit.access().find(record.getAccount().getName()).isPresent()) {
      return outcome().setAccountExists(record.getAccount().getName());
    }
    if (edit.access().retirements().covers(record.getAccount())) {
      return outcome().setAccountRetired(record.getAccount().getName());
    }
    if (edit.access().accounts().size() >= AccessImage.ACCOUNTS_MAX) {
      return outcome().setTooManyAccounts(AccessImage.ACCOUNTS_MAX);
    }
    for (TokenInfo token : record.getAccount().getTokensList()) {
      if (edit.access().ownerOf(token.getTokenId()).isPresent()) {
        return outcome().setTokenIdTaken(token.getTokenId());
      }
    }
    for (AccessKeyInfo key : record.getAccount().getAccessKeysList()) {
      if (edit.access().ownerOfAccessKey(key.getAccessKeyId()).isPresent()) {
        return outcome().setAccessKeyIdTaken(key.getAccessKeyId());
      }
    }
    return put(record.toBuilder());
  }

  /** A member may have the id of a node that another cluster has removed. It is not locked out. */
  private AccessOutcome.Builder restore(Retirements restored) {
    List<String> members = NodeList.knownIds(edit.nodes());
    restored.getRetirementsList().stream()
        .filter(retired -> !(retired.hasNode() && members.contains(retired.getNode())))
        .forEach(edit::retire);
    return outcome().setSettings(edit.access().settings());
  }

  private AccessOutcome.Builder alter(AccountRecord record, AlterAccount change) {
    List<Grant> left =
        Grants.changed(record.getAccount().getGrantsList(), change.getRevokeList(), List.of());
    Optional<Grant> still = stillGranted(left, change.getRevokeList());
    if (still.isPresent()) {
      return outcome().setStillGranted(still.get());
    }
    AccountRecord.Builder changed = record.toBuilder();
    changed.getAccountBuilder().mergeLimits(change.getLimits());
    return withGrants(changed, Grants.changed(left, List.of(), change.getGrantList()));
  }

  /** Who takes a right away must be able to rely on its being gone. */
  private static Optional<Grant> stillGranted(List<Grant> left, List<Grant> taken) {
    for (Grant gone : taken) {
      for (Right right : gone.getRightsList()) {
        for (Grant grant : left) {
          if (grant.getRightsList().contains(right)
              && Grants.overlap(grant.getStores(), gone.getStores())) {
            return Optional.of(grant.toBuilder().clearRights().addRights(right).build());
          }
        }
      }
    }
    return Optional.empty();
  }

  private AccessOutcome.Builder withGrants(AccountRecord.Builder record, List<Grant> grants) {
    if (grants.size() > AccessImage.GRANTS_MAX) {
      return outcome().setTooManyGrants(AccessImage.GRANTS_MAX);
    }
    record.getAccountBuilder().clearGrants().addAllGrants(grants);
    return put(record);
  }

  private AccessOutcome.Builder drop(AccountRecord record) {
    Account account = record.getAccount();
    edit.dropAccount(account.getName());
    // The clock may have gone back since the account was created.
    long throughMillis = Math.max(timeMillis, account.getCreateTimeMs());
    edit.retire(
        Retirement.newBuilder().setAccount(account.getName()).setTimeMs(throughMillis).build());
    return outcome().setDone(account);
  }

  private AccessOutcome.Builder add(AccountRecord record, AddToken token) {
    if (edit.access().ownerOf(token.getTokenId()).isPresent()) {
      return outcome().setTokenIdTaken(token.getTokenId());
    }
    if (record.getAccount().getTokensCount() >= AccessImage.TOKENS_MAX) {
      return outcome().setTooManyTokens(AccessImage.TOKENS_MAX);
    }
    AccountRecord.Builder changed = record.toBuilder().addTokenHashes(token.getSha256());
    changed
        .getAccountBuilder()
        .addTokens(
            TokenInfo.newBuilder()
                .setTokenId(token.getTokenId())
                .setNote(token.getNote())
                .setCreateTimeMs(timeMillis)
                .setEndTimeMs(token.getTtlMs() == 0 ? 0 : timeMillis + token.getTtlMs()));
    return put(changed);
  }

  private AccessOutcome.Builder add(AccountRecord record, AddAccessKey key) {
    if (edit.access().ownerOfAccessKey(key.getAccessKeyId()).isPresent()) {
      return outcome().setAccessKeyIdTaken(key.getAccessKeyId());
    }
    if (record.getAccount().getAccessKeysCount() >= AccessImage.ACCESS_KEYS_MAX) {
      return outcome().setTooManyAccessKeys(AccessImage.ACCESS_KEYS_MAX);
    }
    AccountRecord.Builder changed = record.toBuilder();
    changed
        .getAccountBuilder()
        .addAccessKeys(
            AccessKeyInfo.newBuilder()
                .setAccessKeyId(key.getAccessKeyId())
                .setMasterKeyFingerprint(key.getMasterKeyFingerprint())
                .setNote(key.getNote())
                .setCreateTimeMs(timeMillis)
                .setEndTimeMs(key.getTtlMs() == 0 ? 0 : timeMillis + key.getTtlMs()));
    return put(changed);
  }

  /**
   * @param change is given the key's account, and the key's index in it
   */
  private AccessOutcome.Builder changeAccessKey(String id, ObjIntConsumer<Account.Builder> change) {
    AccountRecord record = edit.access().ownerOfAccessKey(id).orElse(null);
    if (record == null) {
      return outcome().setAccessKeyNotFound(id);
    }
    AccountRecord.Builder changed = record.toBuilder();
    change.accept(changed.getAccountBuilder(), AccessImage.indexOfAccessKey(record, id));
    return put(changed);
  }

  private AccessOutcome.Builder revoke(AccountRecord record, String tokenId) {
    int index = AccessImage.indexOfToken(record, tokenId);
    var hashes = new ArrayList<>(record.getTokenHashesList());
    hashes.remove(index);
    AccountRecord.Builder changed = record.toBuilder().clearTokenHashes().addAllTokenHashes(hashes);
    changed.getAccountBuilder().removeTokens(index);
    return put(changed);
  }

  private AccessOutcome.Builder used(AccountRecord record, String tokenId) {
    AccountRecord.Builder changed = record.toBuilder();
    changed
        .getAccountBuilder()
        .getTokensBuilder(AccessImage.indexOfToken(record, tokenId))
        .setLastUseTimeMs(timeMillis);
    return put(changed);
  }

  private AccessOutcome.Builder enforce(boolean enforced) {
    AccessRecord settings = edit.access().settings().toBuilder().setEnforced(enforced).build();
    edit.setAccessSettings(settings);
    return outcome().setSettings(settings);
  }

  private AccessOutcome.Builder put(AccountRecord.Builder changed) {
    AccountRecord record = changed.build();
    edit.putAccount(record);
    return outcome().setDone(record.getAccount());
  }

  private static AccessOutcome.Builder outcome() {
    return AccessOutcome.newBuilder();
  }
}
