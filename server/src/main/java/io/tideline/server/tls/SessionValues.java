package io.tideline.server.tls;

import com.google.common.collect.MapMaker;
import java.util.Optional;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Function;
import javax.net.ssl.SSLSession;

/**
 * Keeps a value for each TLS session, for as long as the session is in use.
 *
 * <p>{@link SSLSession#putValue} would make TLS 1.3 send a new ticket behind the next reply.
 * Node.js takes bytes on an idle connection for an attack, and may fail its next request.
 *
 * <p>Threading: safe for many threads.
 *
 * @param <V> must not refer to its session
 */
public final class SessionValues<V> {

  /** Those of {@link CertificateIdentity#of(SSLSession)}. */
  static final SessionValues<Optional<CertificateIdentity>> IDENTITIES = new SessionValues<>();

  private final ConcurrentMap<SSLSession, V> values = new MapMaker().weakKeys().makeMap();

  /** The session's value, which the first call makes. */
  public V of(SSLSession session, Function<SSLSession, V> first) {
    return values.computeIfAbsent(session, first);
  }
}
