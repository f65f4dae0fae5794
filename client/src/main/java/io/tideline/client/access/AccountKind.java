package io.tideline.client.access;

/** Who uses an account. */
public enum AccountKind {
  /** Each call about the content of a store is written to the audit log. */
  PERSON,
  /** Such calls are not. */
  SERVICE
}
