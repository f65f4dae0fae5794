package io.tideline.manager;

import io.tideline.proto.internal.v1.AccessRecord;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.IssuerRecord;
import io.tideline.proto.internal.v1.RevocationRecord;
import io.tideline.proto.v1.TokenInfo;
import java.util.Collection;
import java.util.Optional;
import org.pcollections.TreePMap;

/**
 * All accounts and issuers of a cluster at one moment. Immutable; a change of the catalog that is
 * about something else keeps the same object.
 *
 * <p>Invariant: no two tokens have one id.
 */
public final class AccessImage {
  /** Most accounts: they are listed in one reply, and each may have 3 KiB. */
  public static final int ACCOUNTS_MAX = 1024;

  /** Most grants of an account: each call looks through them. A prefix covers many stores. */
  public static final int GRANTS_MAX = 32;

  /** Most tokens of an account: enough to replace them, too few to lose track of. */
  public static final int TOKENS_MAX = 5;

  /** A cluster without an account. */
  public static final AccessImage EMPTY =
      new AccessImage(
          TreePMap.empty(), TreePMap.empty(), AccessRecord.getDefaultInstance(), TreePMap.empty());

  private final TreePMap<String, AccountRecord> byName;

  /** Names of accounts by the ids of their tokens. */
  private final TreePMap<String, String> owners;

  private final AccessRecord settings;
  private final TreePMap<String, IssuerImage> issuers;

  private AccessImage(
      TreePMap<String, AccountRecord> byName,
      TreePMap<String, String> owners,
      AccessRecord settings,
      TreePMap<String, IssuerImage> issuers) {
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
    return Optional.ofNullable(owners.get(tokenId)).map(byName::get);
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

  /** With an issuer changed; or added, as it was persisted. */
  public AccessImage with(IssuerDelta delta) {
    IssuerRecord stored = delta.stored();
    if (stored == null) {
      return new AccessImage(byName, owners, settings, issuers.minus(delta.name()));
    }
    IssuerImage image =
        issuer(delta.name()).map(was -> was.with(stored)).orElseGet(() -> IssuerImage.of(stored));
    for (String user : delta.forgotten()) {
      image = image.withoutRevocation(user);
    }
    for (RevocationRecord revoked : delta.revoked()) {
      image = image.withRevocation(revoked.getUser(), revoked.getTimeMs());
    }
    return new AccessImage(byName, owners, settings, issuers.plus(delta.name(), image));
  }

  AccessImage with(AccessRecord changed) {
    return new AccessImage(byName, owners, changed, issuers);
  }

  AccessImage with(AccountRecord record) {
    String name = record.getAccount().getName();
    TreePMap<String, String> tokens = without(name).owners;
    for (TokenInfo token : record.getAccount().getTokensList()) {
      tokens = tokens.plus(token.getTokenId(), name);
    }
    return new AccessImage(byName.plus(name, record), tokens, settings, issuers);
  }

  AccessImage without(String name) {
    AccountRecord record = byName.get(name);
    if (record == null) {
      return this;
    }
    return new AccessImage(
        byName.minus(name),
        owners.minusAll(
            record.getAccount().getTokensList().stream().map(TokenInfo::getTokenId).toList()),
        settings,
        issuers);
  }
}
