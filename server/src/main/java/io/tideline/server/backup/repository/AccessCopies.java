package io.tideline.server.backup.repository;

import io.tideline.manager.AccessImage;
import io.tideline.manager.IssuerDelta;
import io.tideline.manager.IssuerImage;
import io.tideline.proto.internal.v1.AccessCopy;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.proto.internal.v1.RestoredIssuer;
import io.tideline.proto.internal.v1.Retirement;
import io.tideline.proto.v1.Account;
import io.tideline.proto.v1.Issuer;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.server.backup.storage.ObjectStore;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.util.List;
import java.util.Optional;

/**
 * The newest accounts and issuers in a repository, so that a restore brings back nothing that was
 * revoked after the last backup.
 *
 * <p>Several nodes write them without a lock, and the highest name counts. A writer lists the
 * names, then reads the catalog, and writes the next number with the catalog's log index. So a
 * higher number was read after a lower one was written, and of equal numbers the higher index has
 * seen more. The index alone would not do, because a recovery can take it back.
 */
public final class AccessCopies {

  /** What the catalog has now: at least its log through {@code index}. */
  public record Present(AccessImage access, long index, long timeMillis) {}

  /** Reads the catalog, with all that was acknowledged before the call. */
  public interface Source {
    Present read() throws IOException, InterruptedException;
  }

  private AccessCopies() {}

  /** Writes nothing if the repository is up to date, and else replaces what it has. */
  public static void update(Repository repository, Source source)
      throws IOException, InterruptedException {
    List<String> earlier = names(repository);
    Present present = source.read();
    AccessCopy copy = copyOf(present.access());
    if (!earlier.isEmpty() && has(repository, earlier.getLast(), copy)) {
      return;
    }
    long number = earlier.isEmpty() ? 1 : Layout.accessNumber(earlier.getLast()) + 1;
    repository
        .objects()
        .put(
            Layout.access(number, present.index()),
            copy.toBuilder().setTimeMs(present.timeMillis()).build().toByteArray());
    for (String outdated : earlier) {
      repository.store().delete(outdated);
    }
  }

  private static boolean has(Repository repository, String name, AccessCopy copy)
      throws IOException {
    try {
      AccessCopy stored = repository.objects().get(name, AccessCopy.parser());
      return stored.toBuilder().clearTimeMs().build().equals(copy);
    } catch (TargetException e) {
      if (e.kind() != Kind.DAMAGED && e.kind() != Kind.MISSING) {
        throw e;
      }
      return false;
    }
  }

  /**
   * Empty if the repository's cluster had no account or issuer, or ran a version before 0.8.
   *
   * @throws IOException if it cannot be read: a restore must not take older accounts instead
   */
  public static Optional<AccessCopy> newest(Repository repository) throws IOException {
    List<String> names = names(repository);
    while (!names.isEmpty()) {
      try {
        return Optional.of(repository.objects().get(names.getLast(), AccessCopy.parser()));
      } catch (TargetException e) {
        List<String> now = names(repository);
        if (e.kind() != Kind.MISSING || now.equals(names)) {
          throw e;
        }
        names = now; // A writer has replaced it.
      }
    }
    return Optional.empty();
  }

  /** Oldest first. */
  private static List<String> names(Repository repository) throws IOException {
    return repository.store().list(Layout.ACCESS).stream()
        .map(ObjectStore.Stored::name)
        .filter(Layout::isKnown)
        .toList();
  }

  private static AccessCopy copyOf(AccessImage access) {
    return AccessCopy.newBuilder()
        .addAllAccounts(access.accounts())
        .addAllIssuers(access.issuers().stream().map(IssuerImage::toRestored).toList())
        .setSettings(access.settings())
        .addAllRetirements(access.retirements().all())
        .build();
  }

  /**
   * The accounts and issuers of an earlier cluster, with what a cluster that has restored them has
   * done to them since. Those that it has not restored stay as they are, and its own are not added.
   */
  public static AccessCopy continued(AccessCopy earlier, AccessImage heir) {
    AccessImage all = imageOf(earlier);
    for (Retirement retired : heir.retirements().all()) {
      all = all.retirements().covers(retired) ? all : all.with(retired);
    }
    AccessCopy.Builder now =
        earlier.toBuilder()
            .clearAccounts()
            .clearIssuers()
            .clearRetirements()
            .addAllRetirements(all.retirements().all());
    for (AccountRecord record : earlier.getAccountsList()) {
      Account account = record.getAccount();
      if (!heir.retirements().covers(account)) {
        now.addAccounts(
            heir.find(account.getName())
                .filter(its -> its.getAccount().getCreateTimeMs() == account.getCreateTimeMs())
                .orElse(record));
      }
    }
    for (RestoredIssuer one : earlier.getIssuersList()) {
      Issuer issuer = one.getIssuer().getIssuer();
      Optional<IssuerImage> its =
          heir.issuer(issuer.getName()).filter(image -> continues(image.issuer(), issuer));
      if (its.isPresent() || !heir.retirements().covers(issuer)) {
        now.addIssuers(its.map(IssuerImage::toRestored).orElse(one));
      }
    }
    return now.build();
  }

  /** Also one that was created again with the same key accepts the earlier one's tokens. */
  private static boolean continues(Issuer later, Issuer earlier) {
    List<String> keys = earlier.getKeysList().stream().map(IssuerKey::getPublicKeyPem).toList();
    return later.getCreateTimeMs() == earlier.getCreateTimeMs()
        || later.getKeysList().stream().map(IssuerKey::getPublicKeyPem).anyMatch(keys::contains);
  }

  public static AccessImage imageOf(AccessCopy copy) {
    AccessImage image = AccessImage.of(copy.getAccountsList(), copy.getSettings());
    for (RestoredIssuer one : copy.getIssuersList()) {
      String name = one.getIssuer().getIssuer().getName();
      image =
          image.with(new IssuerDelta(name, one.getIssuer(), one.getRevocationsList(), List.of()));
    }
    for (Retirement retired : copy.getRetirementsList()) {
      image = image.with(retired);
    }
    return image;
  }
}
