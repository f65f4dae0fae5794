package io.tideline.manager;

import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.EndedErasure;
import io.tideline.proto.internal.v1.ErasureSettings;
import io.tideline.proto.internal.v1.OpenCleanup;
import io.tideline.proto.internal.v1.OpenErasure;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.pcollections.TreePMap;

/**
 * The erasures that are not complete. The list of all erasures only grows, so it stays on disk.
 * Immutable.
 */
public final class ErasureImage {

  /** Most open erasures: they pile up only while a node is away, and all are in memory. */
  public static final int OPEN_MAX = 10_000;

  public static final ErasureImage EMPTY =
      new ErasureImage(ErasureSettings.getDefaultInstance(), TreePMap.empty());

  private final ErasureSettings settings;
  private final TreePMap<Long, OpenErasure> open;

  private ErasureImage(ErasureSettings settings, TreePMap<Long, OpenErasure> open) {
    this.settings = settings;
    this.open = open;
  }

  /** The id of an erasure within its cluster. */
  public static long idOf(OpenErasure erasure) {
    return erasure.getErasure().getTimeMs();
  }

  public ErasureSettings settings() {
    return settings;
  }

  /** Backups until this time may be in targets that the settings do not list; 0 if none are. */
  public long unlistedUntilMillis(ClusterNodes nodes) {
    return settings.getUsedTargetsCount() == 0 && !settings.getHasForgottenTargets()
        ? nodes.getLastBackupMs()
        : settings.getUnlistedUntilMs();
  }

  /** Oldest first. */
  public Collection<OpenErasure> open() {
    return open.values();
  }

  /** Those of one store, oldest first. */
  public List<OpenErasure> open(long storeId) {
    return open.values().stream().filter(erasure -> erasure.getStoreId() == storeId).toList();
  }

  /** Empty once it is complete. */
  public Optional<OpenErasure> find(long erasureId) {
    return Optional.ofNullable(open.get(erasureId));
  }

  /** The id of the erasure, open or lately ended, that a request has begun. */
  public Optional<Long> findRequest(long storeId, String requestId) {
    if (requestId.isEmpty()) {
      return Optional.empty();
    }
    return Stream.concat(
            open().stream().map(ErasureChanges::ended), settings().getEndedList().stream())
        .filter(known -> known.getStoreId() == storeId && known.getRequestId().equals(requestId))
        .map(EndedErasure::getErasureId)
        .findFirst();
  }

  /** The open cleanup that will end with this request. */
  public Optional<OpenCleanup> findCleanup(long storeId, String requestId) {
    return settings.getCleanupsList().stream()
        .filter(open -> open.getStoreId() == storeId && open.getRequestId().equals(requestId))
        .findFirst();
  }

  /** When the oldest erasure was asked for that is not complete. */
  public OptionalLong oldestOpenMillis() {
    return LongStream.concat(
            open.keySet().stream().limit(1).mapToLong(Long::longValue),
            settings.getCleanupsList().stream().mapToLong(OpenCleanup::getTimeMs))
        .min();
  }

  /** The image after a change. */
  public ErasureImage with(ErasureDelta delta) {
    TreePMap<Long, OpenErasure> next = open.minusAll(delta.ended());
    for (OpenErasure erasure : delta.open()) {
      next = next.plus(idOf(erasure), erasure);
    }
    ErasureSettings changed = delta.settings();
    return new ErasureImage(changed == null ? settings : changed, next);
  }
}
