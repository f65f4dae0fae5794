package io.tideline.server.access;

import io.tideline.server.tls.SessionValues;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.nio.charset.StandardCharsets;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/**
 * What is remembered of the tokens of end users that came over one connection.
 *
 * <p>Threading: safe for many threads.
 */
final class UserConnection {
  private static final SessionValues<UserConnection> ALL = new SessionValues<>();

  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.nativeOrder());

  private record Kept(byte[] text, EndUser user) {}

  private volatile @Nullable Kept last;
  private volatile boolean hasForged;

  private UserConnection() {}

  static UserConnection of(SSLSession session) {
    return ALL.of(session, _ -> new UserConnection());
  }

  /** Null unless the header is the one that was kept last. */
  @Nullable EndUser userOf(String text) {
    Kept kept = last;
    return kept != null && isEqual(text, kept.text()) ? kept.user() : null;
  }

  /** In a time that does not tell where they differ: through a proxy, users share connections. */
  static boolean isEqual(String given, byte[] kept) {
    byte[] bytes = given.getBytes(StandardCharsets.ISO_8859_1);
    if (bytes.length != kept.length) {
      return false;
    }
    // As MessageDigest.isEqual, eight bytes at a time.
    long differences = 0;
    int i = 0;
    for (; i + Long.BYTES <= bytes.length; i += Long.BYTES) {
      differences |= (long) WORDS.get(bytes, i) ^ (long) WORDS.get(kept, i);
    }
    for (; i < bytes.length; i++) {
      differences |= bytes[i] ^ kept[i];
    }
    return differences == 0;
  }

  void keep(String text, EndUser user) {
    last = new Kept(text.getBytes(StandardCharsets.ISO_8859_1), user);
  }

  /** Whether a token on it had a wrong signature. */
  boolean hasForged() {
    return hasForged;
  }

  void noteForgery() {
    hasForged = true;
  }
}
