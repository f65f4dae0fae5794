package io.tideline.manager;

import io.tideline.proto.internal.v1.StoreState;
import java.util.Collections;
import java.util.List;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Which stores an erasure reaches beyond its own: only those that are plainly its copies. Any other
 * relative may be the one that applications use, and the named store a scratch copy of it.
 */
public final class RestoredCopies {

  /** Ends the names that a restore chooses for copies, perhaps with a number after it. */
  private static final String SUFFIX = "_restored";

  private RestoredCopies() {}

  /**
   * The store's name, and those of the origins that it has outlived and so stands for. An erasure
   * in a mere copy must not cost a live origin anything, now or at its next restore. From cluster
   * version 0.8, a live origin stands for those before it.
   */
  static List<String> names(CatalogImage image, StoreDescriptor store) {
    Predicate<String> isGone =
        name -> image.find(name).filter(holder -> holder.state() == StoreState.LIVE).isEmpty();
    Stream<String> earlier = origins(store).stream().filter(name -> !name.equals(store.name()));
    Stream<String> outlived =
        image.activeVersion().isAtLeast(ClusterVersion.V0_8)
            ? earlier.takeWhile(isGone)
            : earlier.filter(isGone);
    return Stream.concat(Stream.of(store.name()), outlived).distinct().toList();
  }

  /**
   * By name: the live and dropped copies of a store, and the dropped origins that it stands for.
   */
  public static List<StoreDescriptor> of(CatalogImage image, StoreDescriptor store) {
    List<String> names = names(image, store);
    return image.storesByName().stream()
        .filter(other -> other.state() == StoreState.LIVE || other.state() == StoreState.DROPPED)
        .filter(other -> other.storeId() != store.storeId() && types(other).equals(types(store)))
        .filter(
            other ->
                isCopy(other, store)
                    || (names.contains(other.name()) && haveOneOrigin(other, store)))
        .toList();
  }

  /**
   * The ids of a messenger's stores, each followed by those of its copies. A store that delivers is
   * listed twice, so that the list changes when a copy is given delivery. Empty unless the
   * conversation store is live, and before cluster version 0.8.
   */
  public static List<Long> idsOfMessenger(CatalogImage image, long conversationStoreId) {
    if (!image.activeVersion().isAtLeast(ClusterVersion.V0_8)) {
      return List.of();
    }
    return image.find(conversationStoreId).stream()
        .filter(store -> store.state() == StoreState.LIVE)
        .flatMap(store -> Stream.concat(Stream.of(store.name()), store.deliveryTargets().stream()))
        .flatMap(name -> image.find(name).stream())
        .flatMap(store -> Stream.concat(Stream.of(store), of(image, store).stream()))
        .flatMap(store -> Collections.nCopies(delivers(store) ? 2 : 1, store.storeId()).stream())
        .toList();
  }

  public static boolean delivers(StoreDescriptor store) {
    return store.state() == StoreState.LIVE && store.options().hasDelivery();
  }

  private static boolean isCopy(StoreDescriptor other, StoreDescriptor store) {
    List<String> own = origins(store);
    // Of two that were restored from each other, the one with the first name is the original.
    if (!origins(other).contains(store.name())
        || (own.contains(other.name()) && !own.getLast().equals(store.name()))) {
      return false;
    }
    // What a lost cluster had under this name counts only if a restore has put it beside this one.
    return haveOneOrigin(other, store) || other.name().startsWith(store.name() + SUFFIX);
  }

  /** False for the copy of a namesake, such as a store that a lost cluster had. */
  public static boolean haveOneOrigin(StoreDescriptor one, StoreDescriptor other) {
    return one.oldestEntryTimeMillis() == other.oldestEntryTimeMillis();
  }

  private static List<String> origins(StoreDescriptor store) {
    return store.facts().getRestore().getRestoredFromList();
  }

  private static List<Integer> types(StoreDescriptor store) {
    return store.schema().stream().map(field -> field.getTypeValue()).toList();
  }
}
