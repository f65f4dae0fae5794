package io.tideline.client.access;

/** Something that an account may do. No right includes another one. */
public enum Right {
  /** On stores: read, tail and search entries, meta and cursors. */
  READ,
  /** On stores: add entries, write meta, move cursors. */
  APPEND,
  /** On stores: change and delete entries, timelines and meta. */
  EDIT,
  /** On stores: create, alter and drop them. */
  MANAGE,
  /** On the cluster: see nodes, stores, partitions and metrics. */
  MONITOR,
  /** On the cluster: flush, split, merge and move partitions; drain and remove nodes. */
  OPERATE,
  /** On the cluster: accounts, tokens and the mode. Who has it can give himself all others. */
  SECURE;

  /** Whether it is given on stores, not on the cluster. */
  public boolean isOnStores() {
    return this == READ || this == APPEND || this == EDIT || this == MANAGE;
  }
}
