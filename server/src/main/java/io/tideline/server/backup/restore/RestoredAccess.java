package io.tideline.server.backup.restore;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;

import com.google.common.collect.Lists;
import com.google.common.collect.Streams;
import io.tideline.manager.AccessImage;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.internal.v1.AccessChange;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.internal.v1.Retirements;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * The accounts and issuers that a restore of all stores adds.
 *
 * <p>They come from the newest state that the target has, whatever time the stores go back to. So
 * nothing returns that either cluster has revoked or dropped. Those that the cluster has stay as
 * they are, and so does its access mode, so the caller is not locked out.
 *
 * @param merged issuers whose names the cluster has; those get only the revocations
 * @param retirements what the backup's cluster has dropped, so that it cannot be used here either
 */
record RestoredAccess(
    List<AccountRecord> accounts,
    List<IssuerImage> issuers,
    List<IssuerImage> merged,
    List<Retirement> retirements) {

  static final RestoredAccess NONE = new RestoredAccess(List.of(), List.of(), List.of(), List.of());

  /** In one log entry, of about 100 bytes each. */
  private static final int RETIREMENTS_AT_ONCE = 1_000;

  /**
   * @param age tells people what {@code newest} stands for
   * @param hasSameId whether credentials of the backup's cluster may count in this one
   */
  static RestoredAccess plan(
      AccessImage newest,
      String age,
      boolean hasSameId,
      CatalogImage cluster,
      Consumer<String> warnings)
      throws RestoreException {
    AccessImage live = cluster.access();
    boolean merges = cluster.activeVersion().isAtLeast(ClusterVersion.V0_8);
    RestoredAccess added =
        new RestoredAccess(
            newest.accounts().stream()
                .filter(record -> live.find(record.getAccount().getName()).isEmpty())
                .filter(record -> !live.retirements().covers(record.getAccount()))
                .toList(),
            newest.issuers().stream()
                .filter(image -> live.issuer(image.issuer().getName()).isEmpty())
                .filter(image -> !live.retirements().covers(image.issuer()))
                .toList(),
            newest.issuers().stream()
                .filter(image -> merges && live.issuer(image.issuer().getName()).isPresent())
                .toList(),
            // A mere namesake in another cluster must not lock out an account of this one.
            newest.retirements().all().stream()
                .filter(retired -> !live.retirements().covers(retired))
                .filter(retired -> hasSameId || live.find(retired.getAccount()).isEmpty())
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
    if (added.addsAny()) {
      warnings.accept("accounts and issuers return " + age);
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

  boolean addsAny() {
    return !accounts.isEmpty() || !issuers.isEmpty();
  }

  /** Retirements first, then one for each: all together could be too large for a log entry. */
  List<AccessChange> changes() {
    return Streams.concat(
            Lists.partition(retirements, RETIREMENTS_AT_ONCE).stream()
                .map(some -> Retirements.newBuilder().addAllRetirements(some))
                .map(some -> AccessChange.newBuilder().setRestoreRetirements(some)),
            accounts.stream().map(record -> AccessChange.newBuilder().setRestoreAccount(record)),
            Stream.concat(issuers.stream(), merged.stream())
                .map(image -> AccessChange.newBuilder().setRestoreIssuer(image.toRestored())))
        .map(change -> change.setByEntryTime(true).build())
        .toList();
  }
}
