package io.tideline.server.backup.restore;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;

import io.tideline.manager.AccessImage;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AccountRecord;
import java.time.Instant;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The accounts and issuers that a restore of all stores adds.
 *
 * <p>They come from the newest state that the target has, whatever time the stores go back to. So
 * no token returns that is known to be revoked. Those that the cluster has stay as they are, and so
 * does its access mode, so the caller is not locked out.
 */
record RestoredAccess(List<AccountRecord> accounts, List<IssuerImage> issuers) {

  static final RestoredAccess NONE = new RestoredAccess(List.of(), List.of());

  /**
   * @param newestMillis the time that {@code newest} stands for
   */
  static RestoredAccess plan(
      AccessImage newest, long newestMillis, AccessImage live, Consumer<String> warnings)
      throws RestoreException {
    RestoredAccess added =
        new RestoredAccess(
            newest.accounts().stream()
                .filter(record -> live.find(record.getAccount().getName()).isEmpty())
                .toList(),
            newest.issuers().stream()
                .filter(image -> live.issuer(image.issuer().getName()).isEmpty())
                .toList());
    requireRoom(
        "accounts", live.accounts().size() + added.accounts.size(), AccessImage.ACCOUNTS_MAX);
    requireRoom("issuers", live.issuers().size() + added.issuers.size(), IssuerImage.ISSUERS_MAX);
    List<String> kept =
        Stream.concat(
                newest.accounts().stream()
                    .map(record -> record.getAccount().getName())
                    .filter(name -> live.find(name).isPresent())
                    .map(name -> "account " + name),
                newest.issuers().stream()
                    .map(image -> image.issuer().getName())
                    .filter(name -> live.issuer(name).isPresent())
                    .map(name -> "issuer " + name))
            .toList();
    if (!kept.isEmpty()) {
      warnings.accept("the cluster keeps its own " + StorePlanner.names(kept));
    }
    if (!added.equals(NONE)) {
      warnings.accept(
          "accounts and issuers return as they were at %s. Revoke again whatever was revoked later"
              .formatted(Instant.ofEpochMilli(newestMillis)));
    }
    if (newest.settings().getEnforced() && !live.settings().getEnforced()) {
      warnings.accept(
          "`tideline access enforce` was in force, and is not restored. Run it again if these nodes"
              + " have security.mode: observe");
    }
    return added;
  }

  private static void requireRoom(String what, int count, int max) throws RestoreException {
    if (count > max) {
      throw new RestoreException(
          ERROR_REASON_QUOTA_EXCEEDED,
          "",
          "the cluster would have %d %s; the limit is %d. Drop some, or restore without accounts"
              .formatted(count, what, max));
    }
  }

  List<String> accountNames() {
    return accounts.stream().map(record -> record.getAccount().getName()).toList();
  }

  List<String> issuerNames() {
    return issuers.stream().map(image -> image.issuer().getName()).toList();
  }

  /** One for each: all together could be too large for a log entry. */
  List<AccessChange> changes() {
    return Stream.concat(
            accounts.stream().map(record -> AccessChange.newBuilder().setRestoreAccount(record)),
            issuers.stream()
                .map(image -> AccessChange.newBuilder().setRestoreIssuer(image.toRestored())))
        .map(change -> change.setByEntryTime(true).build())
        .toList();
  }
}
