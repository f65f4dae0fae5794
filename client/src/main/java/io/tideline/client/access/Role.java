package io.tideline.client.access;

import java.util.Collections;
import java.util.EnumSet;
import java.util.Set;

/** Names for usual sets of rights. The cluster keeps the rights, not the name. */
public enum Role {
  /** On stores: read. */
  READER(EnumSet.of(Right.READ)),
  /** On stores: read and append. */
  WRITER(EnumSet.range(Right.READ, Right.APPEND)),
  /** On stores: read, append and edit. */
  EDITOR(EnumSet.range(Right.READ, Right.EDIT)),
  /** On stores: all rights. */
  OWNER(EnumSet.range(Right.READ, Right.MANAGE)),
  /** On the cluster: monitor. */
  VIEWER(EnumSet.of(Right.MONITOR)),
  /** On the cluster: monitor and operate. */
  OPERATOR(EnumSet.range(Right.MONITOR, Right.OPERATE));

  @SuppressWarnings("ImmutableEnumChecker") // Nobody has the set but through an unmodifiable view.
  private final Set<Right> rights;

  Role(Set<Right> rights) {
    this.rights = Collections.unmodifiableSet(rights);
  }

  /** What it stands for. */
  public Set<Right> rights() {
    return rights;
  }
}
