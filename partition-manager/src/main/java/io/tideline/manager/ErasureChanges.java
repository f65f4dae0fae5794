package io.tideline.manager;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.BeginErasure;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.EndErasures;
import io.tideline.proto.internal.v1.EndedErasure;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.ErasureSettings;
import io.tideline.proto.internal.v1.OpenCleanup;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.internal.v1.UsedTarget;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Erasures begin, reach the logs of their partitions, and end. */
final class ErasureChanges {

  /** Completed erasures whose request ids are remembered: callers ask again within seconds. */
  private static final int ENDED_MAX = 256;

  /** Years of a new folder each day. They share one record. */
  static final int TARGETS_MAX = 1_000;

  /** Of all open cleanups, which share that record too. */
  private static final int CLEANUP_BYTES_MAX = 2 << 20;

  private final CatalogEdit edit;
  private final ErasureImage erasures;

  ErasureChanges(CatalogEdit edit) {
    this.edit = edit;
    this.erasures = edit.erasures();
  }

  CatalogOutcome apply(ErasureChange change, long timeMillis) {
    return switch (change.getChangeCase()) {
      case BEGIN -> begin(change.getBegin(), timeMillis);
      case APPLIED -> applied(change.getApplied());
      case END -> end(change.getEnd());
      case USE_TARGET -> useTarget(change.getUseTarget(), timeMillis);
      case FORGET_TARGET -> forgetTarget(change.getForgetTarget());
      case OPEN_CLEANUP -> openCleanup(change.getOpenCleanup(), timeMillis);
      case GIVE_UP_CLEANUP -> {
        EndedErasure gone = change.getGiveUpCleanup();
        yield changeSettings(withoutCleanup(gone.getStoreId(), gone.getRequestId()));
      }
      case INHERIT -> {
        List<Erasure> inherited = change.getInherit().getErasuresList();
        edit.changeErasures(new ErasureDelta(inherited, List.of(), List.of(), null));
        yield done(0);
      }
      case CHANGE_NOT_SET -> throw new IllegalArgumentException("the change of erasures is empty");
    };
  }

  private CatalogOutcome openCleanup(OpenCleanup cleanup, long timeMillis) {
    String requestId = cleanup.getRequestId();
    if (erasures.findRequest(cleanup.getStoreId(), requestId).isPresent()
        || erasures.findCleanup(cleanup.getStoreId(), requestId).isPresent()) {
      return done(0);
    }
    ErasureSettings.Builder settings =
        erasures.settings().toBuilder().addCleanups(cleanup.toBuilder().setTimeMs(timeMillis));
    return settings.getCleanupsList().stream().mapToLong(OpenCleanup::getSerializedSize).sum()
            > CLEANUP_BYTES_MAX
        ? Outcomes.invalid("erasures", "name more than " + CLEANUP_BYTES_MAX + " bytes")
        : changeSettings(settings);
  }

  private ErasureSettings.Builder withoutCleanup(long storeId, String requestId) {
    List<OpenCleanup> rest = new ArrayList<>(erasures.settings().getCleanupsList());
    erasures
        .findCleanup(storeId, requestId)
        .ifPresent(ended -> rest.removeIf(other -> covers(ended, other)));
    return erasures.settings().toBuilder().clearCleanups().addAllCleanups(rest);
  }

  /** An earlier attempt under another request id must not erase whoever gets the name next. */
  private static boolean covers(OpenCleanup ended, OpenCleanup other) {
    return other.getStoreId() == ended.getStoreId()
        && other.getTimeMs() <= ended.getTimeMs()
        && ended.getUserFacts().getReactionPrefix().equals(other.getUserFacts().getReactionPrefix())
        && (ended.getUserFacts().getWithMessages() || !other.getUserFacts().getWithMessages())
        && other.getSubject().equals(ended.getSubject());
  }

  private CatalogOutcome changeSettings(ErasureSettings.Builder settings) {
    edit.changeErasures(new ErasureDelta(List.of(), List.of(), List.of(), settings.build()));
    return done(0);
  }

  private CatalogOutcome begin(BeginErasure begin, long timeMillis) {
    Optional<Long> repeated = erasures.findRequest(begin.getStoreId(), begin.getRequestId());
    if (repeated.isPresent()) {
      return done(repeated.get());
    }
    Optional<StoreDescriptor> store =
        edit.store(begin.getStoreId()).filter(known -> known.state() == StoreState.LIVE);
    if (store.isEmpty()) {
      return Outcomes.storeNotFound("store " + begin.getStoreId());
    }
    if (erasures.open().size() >= ErasureImage.OPEN_MAX) {
      return Outcomes.invalid("erasures", ErasureImage.OPEN_MAX + " are not complete");
    }
    Optional<OpenCleanup> cleanup = erasures.findCleanup(begin.getStoreId(), begin.getRequestId());
    // A restore either ends before this and is noticed here, or after it and obeys the erasure.
    if (cleanup
        .map(open -> RestoredCopies.idsOfMessenger(edit.image(), open.getConversationStoreId()))
        .filter(present -> !present.equals(begin.getCleanedStoreIdsList()))
        .isPresent()) {
      return Outcomes.invalid("cleaned_store_ids", "are not the messenger's stores and copies");
    }
    ErasureSettings before = erasures.settings();
    ByteString salt = before.getSalt().isEmpty() ? begin.getSalt() : before.getSalt();
    // Restores take an erasure from before a store's creation for one of a namesake.
    long notBefore = Math.max(before.getLastTimeMs() + 1, store.get().createTimeMillis());
    long id = Math.max(timeMillis, notBefore);
    Erasure.Builder facts = Erasure.newBuilder();
    cleanup.filter(OpenCleanup::hasUserFacts).ifPresent(open -> facts.setUser(open.getUserFacts()));
    Erasure erasure =
        facts
            .setTimeMs(id)
            .addAllStores(RestoredCopies.names(edit.image(), store.get()))
            .setSalt(salt)
            .addAllHashes(
                begin.getKeysList().stream()
                    .map(key -> ErasureHash.of(salt, key.toByteArray()))
                    .toList())
            .build();
    OpenErasure open =
        OpenErasure.newBuilder()
            .setErasure(erasure)
            .setStoreId(begin.getStoreId())
            .setRequestId(begin.getRequestId())
            .addAllKeys(begin.getIsRestored() ? List.of() : begin.getKeysList())
            .setIsListed(!begin.getIsRestored())
            .build();
    ErasureSettings.Builder after = withoutCleanup(begin.getStoreId(), begin.getRequestId());
    for (OpenCleanup covered : before.getCleanupsList()) {
      String requestId = covered.getRequestId();
      if (!after.getCleanupsList().contains(covered) && !requestId.equals(begin.getRequestId())) {
        // Its job stops, and its caller waits for this erasure.
        after.addEnded(ended(open).toBuilder().setRequestId(requestId));
      }
    }
    List<OpenErasure> all = withCopies(open, store.get());
    edit.changeErasures(
        new ErasureDelta(
            open.getIsListed() ? List.of(erasure) : List.of(),
            all,
            List.of(),
            after.setSalt(salt).setLastTimeMs(ErasureImage.idOf(all.getLast())).build()));
    return done(id);
  }

  /** The erasure, and then one for each restored copy. Those need no entry in the list. */
  private List<OpenErasure> withCopies(OpenErasure original, StoreDescriptor store) {
    List<OpenErasure> all = new ArrayList<>(List.of(original));
    CatalogImage image = edit.image();
    if (!original.getIsListed() || !image.activeVersion().isAtLeast(ClusterVersion.V0_8)) {
      return all;
    }
    for (StoreDescriptor copy : RestoredCopies.of(image, store)) {
      long id = Math.max(ErasureImage.idOf(all.getLast()) + 1, copy.createTimeMillis());
      all.add(
          OpenErasure.newBuilder()
              .setErasure(
                  original.getErasure().toBuilder()
                      .setTimeMs(id)
                      .clearStores()
                      .addStores(copy.name()))
              .setStoreId(copy.storeId())
              .addAllKeys(original.getKeysList())
              .setOriginalId(ErasureImage.idOf(original))
              .build());
    }
    return all;
  }

  private CatalogOutcome applied(long erasureId) {
    erasures
        .find(erasureId)
        .filter(open -> open.getKeysCount() > 0)
        .map(open -> open.toBuilder().clearKeys().build())
        .ifPresent(
            open ->
                edit.changeErasures(new ErasureDelta(List.of(), List.of(open), List.of(), null)));
    return done(erasureId);
  }

  private CatalogOutcome end(EndErasures end) {
    List<OpenErasure> open =
        end.getErasureIdsList().stream().flatMap(id -> erasures.find(id).stream()).toList();
    if (!open.isEmpty()) {
      List<EndedErasure> ended = new ArrayList<>(erasures.settings().getEndedList());
      open.stream()
          .filter(one -> one.getOriginalId() == 0)
          .map(ErasureChanges::ended)
          .forEach(ended::add);
      ErasureSettings settings =
          erasures.settings().toBuilder()
              .clearEnded()
              .addAllEnded(ended.subList(Math.max(0, ended.size() - ENDED_MAX), ended.size()))
              .clearMissedTargets()
              .putAllMissedTargets(end.getMissedTargetsMap())
              .clearBackupTargets()
              .addAllBackupTargets(end.getBackupTargetsList())
              .build();
      List<Long> ids = open.stream().map(ErasureImage::idOf).toList();
      edit.changeErasures(new ErasureDelta(List.of(), List.of(), ids, settings));
    }
    return done(0);
  }

  private CatalogOutcome useTarget(UsedTarget target, long timeMillis) {
    List<UsedTarget> used = new ArrayList<>(erasures.settings().getUsedTargetsList());
    long unlistedUntilMillis = erasures.unlistedUntilMillis(edit.nodes());
    used.remove(target);
    used.add(target);
    if (used.size() > TARGETS_MAX) {
      used.removeFirst();
      unlistedUntilMillis = timeMillis;
    }
    return changeSettings(
        erasures.settings().toBuilder()
            .clearUsedTargets()
            .addAllUsedTargets(used)
            .setUnlistedUntilMs(unlistedUntilMillis));
  }

  private CatalogOutcome forgetTarget(String location) {
    ErasureSettings before = erasures.settings();
    List<UsedTarget> rest =
        before.getUsedTargetsList().stream()
            .filter(used -> !used.getLocation().equals(location))
            .toList();
    if (rest.size() == before.getUsedTargetsCount()) {
      return Outcomes.invalid("target", "is not known");
    }
    return changeSettings(
        before.toBuilder()
            .clearUsedTargets()
            .addAllUsedTargets(rest)
            .removeMissedTargets(location)
            .setHasForgottenTargets(true));
  }

  static EndedErasure ended(OpenErasure open) {
    return EndedErasure.newBuilder()
        .setErasureId(ErasureImage.idOf(open))
        .setStoreId(open.getStoreId())
        .setRequestId(open.getRequestId())
        .build();
  }

  private static CatalogOutcome done(long erasureId) {
    return CatalogOutcome.newBuilder().setErasureId(erasureId).build();
  }
}
