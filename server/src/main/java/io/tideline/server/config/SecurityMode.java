package io.tideline.server.config;

/** Whom a node lets in. */
public enum SecurityMode {

  /** Plain text; whoever reaches a port may do everything. */
  OPEN,

  /** TLS on every port, and callers must say who they are. */
  ENFORCE
}
