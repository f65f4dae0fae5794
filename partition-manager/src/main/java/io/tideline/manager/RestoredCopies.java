package io.tideline.manager;

import io.tideline.proto.internal.v1.StoreState;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/**
 * Which stores an erasure reaches beyond its own. It goes by names, as restores obey erasures, so a
 * copy loses just what it would lack if it were restored again.
 */
public final class RestoredCopies {

  private RestoredCopies() {}

  /**
   * The store's name, and those of the origins that it has outlived and so stands for. An erasure
   * in a mere copy must not cost a live origin anything, now or at its next restore.
   */
  static List<String> names(CatalogImage image, StoreDescriptor store) {
    Stream<String> outlived =
        origins(store).stream()
            .filter(name -> image.find(name).filter(s -> s.state() == StoreState.LIVE).isEmpty());
    return Stream.concat(Stream.of(store.name()), outlived).distinct().toList();
  }

  /**
   * The live and dropped stores, by name, that were restored from one of those {@link #names} or
   * are such an origin.
   */
  public static List<StoreDescriptor> of(CatalogImage image, StoreDescriptor store) {
    List<String> names = names(image, store);
    return image.storesByName().stream()
        .filter(other -> other.state() == StoreState.LIVE || other.state() == StoreState.DROPPED)
        .filter(other -> other.storeId() != store.storeId())
        .filter(
            other -> names.contains(other.name()) || !Collections.disjoint(names, origins(other)))
        .filter(other -> types(other).equals(types(store)))
        .toList();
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
