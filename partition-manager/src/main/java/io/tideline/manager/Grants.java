package io.tideline.manager;

import io.tideline.proto.v1.Grant;
import io.tideline.proto.v1.Right;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;

/** What grants give, and how they add up. */
public final class Grants {
  /** In place of a store's name: the cluster. */
  public static final String CLUSTER = "";

  /** Ends a prefix of names. */
  public static final String ANY = "*";

  private Grants() {}

  /** Whether a right is one on stores, not on the cluster. */
  public static boolean isOnStores(Right right) {
    return right == Right.RIGHT_READ
        || right == Right.RIGHT_APPEND
        || right == Right.RIGHT_EDIT
        || right == Right.RIGHT_MANAGE;
  }

  /**
   * Whether some grants give a right.
   *
   * @param store {@link #CLUSTER} for a right on the cluster
   */
  public static boolean give(List<Grant> grants, Right right, String store) {
    for (Grant grant : grants) {
      if (covers(grant.getStores(), store) && grant.getRightsList().contains(right)) {
        return true;
      }
    }
    return false;
  }

  /** Whether a grant's {@code stores} include a name, or all names of a prefix with its star. */
  static boolean covers(String stores, String name) {
    return stores.endsWith(ANY)
        ? name.regionMatches(0, stores, 0, stores.length() - ANY.length())
        : stores.equals(name);
  }

  /** Whether some store, or the cluster, is covered by both. */
  static boolean overlap(String stores, String others) {
    return covers(stores, others) || covers(others, stores);
  }

  /** Without some rights and with others: one grant for each {@code stores}, all in order. */
  static List<Grant> changed(List<Grant> present, List<Grant> taken, List<Grant> given) {
    Map<String, Set<Right>> all = new TreeMap<>();
    present.forEach(grant -> rights(all, grant).addAll(grant.getRightsList()));
    taken.forEach(grant -> grant.getRightsList().forEach(rights(all, grant)::remove));
    given.forEach(grant -> rights(all, grant).addAll(grant.getRightsList()));
    return all.entrySet().stream()
        .filter(one -> !one.getValue().isEmpty())
        .map(one -> Grant.newBuilder().setStores(one.getKey()).addAllRights(one.getValue()).build())
        .toList();
  }

  private static Set<Right> rights(Map<String, Set<Right>> all, Grant grant) {
    return all.computeIfAbsent(grant.getStores(), stores -> EnumSet.noneOf(Right.class));
  }
}
