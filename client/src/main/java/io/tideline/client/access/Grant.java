package io.tideline.client.access;

import java.util.Arrays;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * Rights on some stores, or on the cluster.
 *
 * @param stores the name of a store, or the beginning of names and a star ({@code im_*}, or {@code
 *     *} for all); empty for the cluster. The stores need not exist.
 * @param rights all on stores, or all on the cluster
 */
public record Grant(String stores, Set<Right> rights) {
  /** Keeps a copy of the rights, in their order. */
  public Grant {
    Set<Right> copy = EnumSet.noneOf(Right.class);
    copy.addAll(rights);
    rights = Collections.unmodifiableSet(copy);
  }

  /** A role on some stores. */
  public static Grant on(String stores, Role role) {
    return new Grant(stores, role.rights());
  }

  /** Single rights on some stores. */
  public static Grant on(String stores, Right... rights) {
    return new Grant(stores, Set.copyOf(Arrays.asList(rights)));
  }

  /** A role on the cluster. */
  public static Grant onCluster(Role role) {
    return on("", role);
  }

  /** Single rights on the cluster. */
  public static Grant onCluster(Right... rights) {
    return on("", rights);
  }

  /** All rights on the cluster and on all stores. */
  public static List<Grant> admin() {
    return List.of(onCluster(Right.MONITOR, Right.OPERATE, Right.SECURE), on("*", Role.OWNER));
  }
}
