package io.tideline.manager;

import io.tideline.proto.internal.v1.AccessOutcome;
import io.tideline.proto.internal.v1.AlterIssuer;
import io.tideline.proto.internal.v1.IssuerRecord;
import io.tideline.proto.internal.v1.RestoredIssuer;
import io.tideline.proto.internal.v1.RevocationRecord;
import io.tideline.proto.v1.Issuer;
import io.tideline.proto.v1.IssuerKey;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.regex.Pattern;

/** Changes of issuers, their keys and their revocations. */
final class IssuerChanges {
  /** A key's id that fits a long. */
  private static final Pattern NUMBER = Pattern.compile("[0-9]{1,18}");

  private final CatalogEdit edit;
  private final long timeMillis;

  IssuerChanges(CatalogEdit edit, long timeMillis) {
    this.edit = edit;
    this.timeMillis = timeMillis;
  }

  AccessOutcome.Builder create(Issuer asked) {
    if (edit.access().issuer(asked.getName()).isPresent()) {
      return outcome().setIssuerExists(asked.getName());
    }
    if (edit.access().issuers().size() >= IssuerImage.ISSUERS_MAX) {
      return outcome().setTooManyIssuers(IssuerImage.ISSUERS_MAX);
    }
    IssuerRecord.Builder stored =
        IssuerRecord.newBuilder()
            .setIssuer(asked.toBuilder().clearKeys().setCreateTimeMs(timeMillis));
    return addKeys(stored, asked.getKeysList());
  }

  AccessOutcome.Builder restore(RestoredIssuer restored) {
    Issuer issuer = restored.getIssuer().getIssuer();
    IssuerImage present = edit.access().issuer(issuer.getName()).orElse(null);
    if (present != null) {
      return edit.isActive(ClusterVersion.V0_8)
          ? addRevocations(present, restored)
          : outcome().setIssuerExists(issuer.getName());
    }
    if (edit.access().issuers().size() >= IssuerImage.ISSUERS_MAX) {
      return outcome().setTooManyIssuers(IssuerImage.ISSUERS_MAX);
    }
    RetiredCredentials retired = edit.access().retirements();
    if (retired.covers(issuer)) {
      return outcome().setKeyRetired(issuer.getKeys(0).getKeyId());
    }
    IssuerRecord.Builder stored = restored.getIssuer().toBuilder();
    removeKeys(stored.getIssuerBuilder(), key -> retired.covers(issuer.getName(), key));
    List<RevocationRecord> revocations =
        restored.getRevocationsList().stream().map(this::asKept).toList();
    edit.changeIssuer(new IssuerDelta(issuer.getName(), stored.build(), revocations, List.of()));
    return outcome().setIssuer(stored.getIssuer());
  }

  /** An issuer that was created again after its cluster was lost may have the same key. */
  private AccessOutcome.Builder addRevocations(IssuerImage image, RestoredIssuer restored) {
    Map<String, Long> known = image.revocations();
    List<RevocationRecord> later =
        restored.getRevocationsList().stream()
            .map(this::asKept)
            .filter(revoked -> revoked.getTimeMs() > known.getOrDefault(revoked.getUser(), 0L))
            .toList();
    long added = later.stream().filter(revoked -> !known.containsKey(revoked.getUser())).count();
    IssuerRecord.Builder stored = image.stored().toBuilder();
    stored.getIssuerBuilder().setRevokedUsers(known.size() + (int) added);
    stored.setForgottenTimeMs(
        Math.max(stored.getForgottenTimeMs(), restored.getIssuer().getForgottenTimeMs()));
    edit.changeIssuer(new IssuerDelta(image.issuer().getName(), stored.build(), later, List.of()));
    return outcome().setIssuer(stored.getIssuer());
  }

  /** Takes the names out of the revocations from before cluster version 0.8. */
  void hashRevocations() {
    for (IssuerImage image : edit.access().issuers()) {
      List<RevocationRecord> named = image.toRestored().getRevocationsList();
      if (!named.isEmpty()) {
        edit.changeIssuer(
            new IssuerDelta(
                image.issuer().getName(),
                image.stored(),
                named.stream().map(IssuerImage::withoutName).toList(),
                named.stream().map(RevocationRecord::getUser).toList()));
      }
    }
  }

  private RevocationRecord asKept(RevocationRecord revocation) {
    return edit.isActive(ClusterVersion.V0_8) ? IssuerImage.withoutName(revocation) : revocation;
  }

  AccessOutcome.Builder alter(AlterIssuer asked) {
    return ofIssuer(asked.getName(), image -> alter(image.stored().toBuilder(), asked));
  }

  private AccessOutcome.Builder alter(IssuerRecord.Builder stored, AlterIssuer asked) {
    Issuer.Builder issuer = stored.getIssuerBuilder();
    List<IssuerKey> removed =
        removeKeys(issuer, key -> asked.getRemoveKeyIdsList().contains(key.getKeyId()));
    issuer.mergeLimits(asked.getLimits());
    if (asked.getTtlMaxMs() != 0) {
      issuer.setTtlMaxMs(asked.getTtlMaxMs());
    }
    if (asked.hasPolicy()) {
      issuer.setPolicy(asked.getPolicy());
    }
    AccessOutcome.Builder outcome = addKeys(stored, asked.getAddKeysList());
    if (outcome.hasIssuer()) {
      // One that the same change adds again, under another id, is still in use.
      removed.stream()
          .filter(key -> !hasKey(outcome.getIssuer(), key))
          .forEach(key -> retire(asked.getName(), key));
    }
    return outcome;
  }

  /** Returns those that it has removed. */
  private static List<IssuerKey> removeKeys(Issuer.Builder issuer, Predicate<IssuerKey> goes) {
    List<IssuerKey> removed = issuer.getKeysList().stream().filter(goes).toList();
    List<IssuerKey> kept = issuer.getKeysList().stream().filter(goes.negate()).toList();
    for (IssuerKey key : removed) {
      if (NUMBER.matcher(key.getKeyId()).matches()) {
        issuer.setRemovedKeyNumberMax(
            Math.max(issuer.getRemovedKeyNumberMax(), Long.parseLong(key.getKeyId())));
      }
    }
    issuer.clearKeys().addAllKeys(kept);
    return removed;
  }

  private static boolean hasKey(Issuer issuer, IssuerKey key) {
    return issuer.getKeysList().stream()
        .anyMatch(own -> own.getPublicKeyPem().equals(key.getPublicKeyPem()));
  }

  private void retire(String issuer, IssuerKey key) {
    edit.retire(RetiredCredentials.of(issuer, key, timeMillis));
  }

  private AccessOutcome.Builder addKeys(IssuerRecord.Builder stored, List<IssuerKey> keys) {
    Issuer.Builder issuer = stored.getIssuerBuilder();
    for (IssuerKey key : keys) {
      Optional<IssuerKey> present =
          issuer.getKeysList().stream().filter(k -> k.getKeyId().equals(key.getKeyId())).findAny();
      if (present.isEmpty()) {
        if (edit.access().retirements().covers(issuer.getName(), key)) {
          return outcome().setKeyRetired(key.getKeyId());
        }
        issuer.addKeys(key.toBuilder().setCreateTimeMs(timeMillis));
      } else if (!present.get().getPublicKeyPem().equals(key.getPublicKeyPem())) {
        return outcome().setKeyIdTaken(key.getKeyId());
      }
    }
    if (issuer.getKeysCount() > IssuerImage.KEYS_MAX) {
      return outcome().setTooManyKeys(IssuerImage.KEYS_MAX);
    }
    edit.changeIssuer(new IssuerDelta(issuer.getName(), stored.build(), List.of(), List.of()));
    return outcome().setIssuer(stored.getIssuer());
  }

  AccessOutcome.Builder drop(String name) {
    return ofIssuer(
        name,
        image -> {
          List<String> users = List.copyOf(image.revocations().keySet());
          edit.changeIssuer(new IssuerDelta(name, null, List.of(), users));
          image.issuer().getKeysList().forEach(key -> retire(name, key));
          return outcome().setIssuer(image.issuer());
        });
  }

  AccessOutcome.Builder revoke(RevocationRecord asked) {
    return ofIssuer(asked.getIssuer(), image -> revoke(image, asKept(asked).getUser()));
  }

  /**
   * Forgets the oldest revocation if there is no room, and only then. Its time then holds for all
   * users, so one that a wrong clock has put into the future must be the last to go.
   */
  private AccessOutcome.Builder revoke(IssuerImage image, String user) {
    IssuerRecord.Builder stored = image.stored().toBuilder();
    List<String> forgotten = List.of();
    int count = image.revocations().size() + (image.revocations().containsKey(user) ? 0 : 1);
    if (count > IssuerImage.REVOCATIONS_MAX) {
      Map.Entry<String, Long> oldest =
          Collections.min(image.revocations().entrySet(), Map.Entry.comparingByValue());
      long endedMillis = timeMillis - image.issuer().getTtlMaxMs() - IssuerImage.SKEW_MILLIS;
      if (oldest.getValue() >= endedMillis) {
        return outcome().setTooManyRevocations(IssuerImage.REVOCATIONS_MAX);
      }
      forgotten = List.of(oldest.getKey());
      stored.setForgottenTimeMs(Math.max(stored.getForgottenTimeMs(), oldest.getValue()));
    }
    String name = image.issuer().getName();
    stored.getIssuerBuilder().setRevokedUsers(count - forgotten.size());
    // The issuer's clock may be ahead by so much. Ours may have gone back: what was revoked stays
    // so.
    long throughMillis =
        Math.max(timeMillis + IssuerImage.SKEW_MILLIS, image.revocations().getOrDefault(user, 0L));
    RevocationRecord revoked =
        RevocationRecord.newBuilder()
            .setIssuer(name)
            .setUser(user)
            .setTimeMs(throughMillis)
            .build();
    edit.changeIssuer(new IssuerDelta(name, stored.build(), List.of(revoked), forgotten));
    return outcome().setRevoked(revoked);
  }

  private AccessOutcome.Builder ofIssuer(
      String name, Function<IssuerImage, AccessOutcome.Builder> change) {
    return edit.access()
        .issuer(name)
        .map(change)
        .orElseGet(() -> outcome().setIssuerNotFound(name));
  }

  private static AccessOutcome.Builder outcome() {
    return AccessOutcome.newBuilder();
  }
}
