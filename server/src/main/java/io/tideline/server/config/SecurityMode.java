package io.tideline.server.config;

/** Whom a node lets in. */
public enum SecurityMode {

  /** Plain text; whoever reaches a port may do everything. */
  OPEN,

  /**
   * As {@link #ENFORCE} between nodes. But until the catalog says otherwise, clients without TLS,
   * credentials or rights are served, and counted.
   */
  OBSERVE,

  /** TLS on every port, and callers must say who they are. */
  ENFORCE
}
