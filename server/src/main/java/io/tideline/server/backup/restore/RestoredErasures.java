package io.tideline.server.backup.restore;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.ErasureHash;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BeginErasure;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.ErasureList;
import io.tideline.server.erasure.Erasures;
import java.security.SecureRandom;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** What the catalog must learn of the erasures that a restore has obeyed. */
final class RestoredErasures {

  /** In one log entry. Each has up to 18 KB of hashes. */
  private static final int INHERITED_AT_ONCE = 50;

  private static final SecureRandom RANDOM = new SecureRandom();

  private RestoredErasures() {}

  /**
   * Lists the target's erasures of the restored stores in this cluster, for later restores from
   * other targets. Erasures go by name, so those that would hit a namesake here are left out.
   *
   * @param before this cluster without the restored stores
   */
  static List<CatalogChange.Builder> inherit(
      List<Erasure> ofTarget, List<PlannedStore> stores, CatalogImage before) {
    Set<String> restored =
        stores.stream().map(store -> store.source().name()).collect(Collectors.toSet());
    List<Erasure> inherited =
        ofTarget.stream()
            .filter(erasure -> !Collections.disjoint(erasure.getStoresList(), restored))
            .filter(
                erasure ->
                    erasure.getStoresList().stream().allMatch(name -> before.find(name).isEmpty()))
            .toList();
    return Lists.partition(inherited, INHERITED_AT_ONCE).stream()
        .map(some -> ErasureList.newBuilder().addAllErasures(some))
        .map(list -> change(ErasureChange.newBuilder().setInherit(list)))
        .toList();
  }

  /** Has the cluster merge away the boundaries of a live store that are erased identifiers. */
  static List<CatalogChange.Builder> removeBoundaries(StoreDescriptor store, Erasures erasures) {
    byte[] salt = new byte[ErasureHash.BYTES];
    RANDOM.nextBytes(salt);
    return store.partitions().stream()
        .skip(1)
        .flatMap(partition -> erasures.prefixOf(partition.start()).stream())
        .map(ByteString::copyFrom)
        .distinct()
        .map(
            key ->
                BeginErasure.newBuilder()
                    .setStoreId(store.storeId())
                    .addKeys(key)
                    .setRequestId(UUID.randomUUID().toString())
                    .setSalt(ByteString.copyFrom(salt))
                    .setIsRestored(true))
        .map(begin -> change(ErasureChange.newBuilder().setBegin(begin)))
        .toList();
  }

  private static CatalogChange.Builder change(ErasureChange.Builder change) {
    return CatalogChange.newBuilder().setErasure(change);
  }
}
