package io.tideline.manager;

import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.IssuerRecord;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.internal.v1.RevocationRecord;
import io.tideline.proto.v1.AccessKeyInfo;
import io.tideline.proto.v1.TokenInfo;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * All accounts and issuers of a cluster at one moment. Immutable; a change of the catalog that is
 * about something else keeps the same object.
 *
 * <p>Invariant: no two tokens or access keys have one id.
 */
public final class AccessImage {
  /** Most accounts: they are listed in one reply, and each may have 4 KiB. */
  public static final int ACCOUNTS_MAX = 1024;

  /** Most grants of an account: each call looks through them. A prefix covers many stores. */
  public static final int GRANTS_MAX = 32;

  /** Most tokens of an account: enough to replace them, too few to lose track of. */
  public static final int TOKENS_MAX = 5;

  /** Most access keys of an account, for the same reason. */
  public static final int ACCESS_KEYS_MAX = 5;

  /** A cluster without an account. */
  public static final AccessImage EMPTY =
      new AccessImage(
          TreePMap.empty(),
          TreePMap.empty(),
          AccessRecord.getDefaultInstance(),
          TreePMap.empty(),
          RetiredCredentials.NONE);

  private final TreePMap<String, AccountRecord> byName;

  /** Names of accounts by the ids of their tokens and access keys. */
  private final TreePMap<String, String> owners;

  private final AccessRecord settings;
  private final TreePMap<String, IssuerImage> issuers;
  private final RetiredCredentials retirements;

  private AccessImage(
      TreePMap<String, AccountRecord> byName,
      TreePMap<String, String> owners,
      AccessRecord settings,
      TreePMap<String, IssuerImage> issuers,
      RetiredCredentials retirements) {
    this.retirements = retirements;
    this.issuers = issuers;
    this.byName = byName;
    this.owners = owners;
    this.settings = settings;
  }

  /** The image made of persisted records. */
  public static AccessImage of(Collection<AccountRecord> accounts, AccessRecord settings) {
    AccessImage image = EMPTY.with(settings);
    for (AccountRecord account : accounts) {
      image = image.with(account);
    }
    return image;
  }

  /** By name. */
  public Collection<AccountRecord> accounts() {
    return byName.values();
  }

  public Optional<AccountRecord> find(String name) {
    return Optional.ofNullable(byName.get(name));
  }

  /** The account that has a token. */
  public Optional<AccountRecord> ownerOf(String tokenId) {
    return owner(tokenId).filter(record -> indexOfToken(record, tokenId) >= 0);
  }

  /** The account that has an access key. */
  public Optional<AccountRecord> ownerOfAccessKey(String keyId) {
    return owner(keyId).filter(record -> indexOfAccessKey(record, keyId) >= 0);
  }

  private Optional<AccountRecord> owner(String id) {
    return Optional.ofNullable(owners.get(id)).map(byName::get);
  }

  /** Where an access key is among those of an account; -1 if it is not. */
  public static int indexOfAccessKey(AccountRecord record, String keyId) {
    for (int i = 0; i < record.getAccount().getAccessKeysCount(); i++) {
      if (record.getAccount().getAccessKeys(i).getAccessKeyId().equals(keyId)) {
        return i;
      }
    }
    return -1;
  }

  /** Where a token is among those of an account; -1 if it is not. */
  public static int indexOfToken(AccountRecord record, String tokenId) {
    for (int i = 0; i < record.getAccount().getTokensCount(); i++) {
      if (record.getAccount().getTokens(i).getTokenId().equals(tokenId)) {
        return i;
      }
    }
    return -1;
  }

  /** What holds for all accounts. */
  public AccessRecord settings() {
    return settings;
  }

  /** By name. */
  public Collection<IssuerImage> issuers() {
    return issuers.values();
  }

  public Optional<IssuerImage> issuer(String name) {
    return Optional.ofNullable(issuers.get(name));
  }

  public RetiredCredentials retirements() {
    return retirements;
  }

  /** With a retirement that is new; or as it was persisted. */
  public AccessImage with(Retirement retired) {
    return new AccessImage(byName, owners, settings, issuers, retirements.with(retired));
  }

  /** With an issuer changed; or added, as it was persisted. */
  public AccessImage with(IssuerDelta delta) {
    IssuerRecord stored = delta.stored();
    if (stored == null) {
      return new AccessImage(byName, owners, settings, issuers.minus(delta.name()), retirements);
    }
    IssuerImage image =
        issuer(delta.name()).map(was -> was.with(stored)).orElseGet(() -> IssuerImage.of(stored));
    for (String user : delta.forgotten()) {
      image = image.withoutRevocation(user);
    }
    for (RevocationRecord revoked : delta.revoked()) {
      image = image.withRevocation(revoked.getUser(), revoked.getTimeMs());
    }
    return new AccessImage(
        byName, owners, settings, issuers.plus(delta.name(), image), retirements);
  }

  AccessImage with(AccessRecord changed) {
    return new AccessImage(byName, owners, changed, issuers, retirements);
  }

  AccessImage with(AccountRecord record) {
    String name = record.getAccount().getName();
    TreePMap<String, String> owned = without(name).owners;
    for (String id : idsOf(record)) {
      owned = owned.plus(id, name);
    }
    return new AccessImage(byName.plus(name, record), owned, settings, issuers, retirements);
  }

  AccessImage without(String name) {
    AccountRecord record = byName.get(name);
    if (record == null) {
      return this;
    }
    return new AccessImage(
        byName.minus(name), owners.minusAll(idsOf(record)), settings, issuers, retirements);
  }

  private static List<String> idsOf(AccountRecord record) {
    return Stream.concat(
            record.getAccount().getTokensList().stream().map(TokenInfo::getTokenId),
            record.getAccount().getAccessKeysList().stream().map(AccessKeyInfo::getAccessKeyId))
        .toList();
  }
}
