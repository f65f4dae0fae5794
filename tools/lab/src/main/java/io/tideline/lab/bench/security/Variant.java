package io.tideline.lab.bench.security;

import java.util.List;
import java.util.Locale;

/** How a call reaches a node. All but the first two go to the same process. */
enum Variant {
  OPEN("open"),
  /** Differs from {@link #OPEN} only by chance: each JVM compiles in its own way. */
  OPEN_CONTROL("  control: another process"),
  CERTIFICATE("TLS, certificate"),
  /** Differs from {@link #CERTIFICATE} only by chance. */
  CERTIFICATE_CONTROL("  control: other connections"),
  ACCOUNT_TOKEN("TLS, account's token"),
  USER_TOKEN("TLS, user's token, his inbox"),
  MEMBER_TOKEN("TLS, user's token, as a member"),
  /** Each call has a token that the node has not seen. */
  NEW_USER_TOKEN("TLS, user's token, first seen");

  /** End users do not append. */
  static final List<Variant> WRITERS =
      List.of(OPEN, OPEN_CONTROL, CERTIFICATE, CERTIFICATE_CONTROL, ACCOUNT_TOKEN);

  private final String title;

  Variant(String title) {
    this.title = title;
  }

  static Variant ofKey(String key) {
    return valueOf(key.toUpperCase(Locale.ROOT));
  }

  String title() {
    return title;
  }

  /** In JSON. */
  String key() {
    return name().toLowerCase(Locale.ROOT);
  }

  boolean isOpen() {
    return this == OPEN || this == OPEN_CONTROL;
  }
}
