package io.tideline.server.access;

import io.grpc.Attributes;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.tideline.manager.AccessImage;
import io.tideline.proto.internal.v1.AccountRecord;
import io.tideline.server.tls.CertificateIdentity;
import io.tideline.server.tls.Certificates;
import io.tideline.server.tls.SessionValues;
import java.security.MessageDigest;
import java.security.cert.X509Certificate;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Finds out who calls, from memory alone: a stranger causes no work on other nodes. */
final class Credentials {
  private static final Metadata.Key<String> AUTHORIZATION =
      Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
  private static final String BEARER = "Bearer ";

  /** The caller of each TLS session, so that its certificate is read once. */
  private static final SessionValues<Caller> KEPT = new SessionValues<>();

  static final Caller PLAIN =
      new Caller.Stranger("TLS", "the connection is not encrypted; connect with TLS");
  private static final Caller NOBODY =
      new Caller.Stranger(
          "the call has no credentials; send the header \"authorization: Bearer TOKEN\", or"
              + " connect with the certificate of an account (the HTTP port takes none under the"
              + " node's public name)");
  private static final Caller DAMAGED =
      new Caller.Stranger(
          "the header authorization has no whole token; it must be \"Bearer \", \"tl_\" and 84"
              + " hexadecimal digits. Copy the token again");
  private static final Caller UNKNOWN =
      new Caller.Stranger(
          "the token is unknown here: it was revoked, or is of another cluster. Ask for a new one");
  private static final Caller FOREIGN =
      new Caller.Stranger("the certificate is of another cluster; connect with one of this");

  private Credentials() {}

  /**
   * A token counts before a certificate, also a wrong one: a proxy with a certificate of its own
   * must not lend it to those whose calls it passes on.
   *
   * @param connection may have a TLS session, and {@link Doorkeeper#PAGE_CALLER}
   */
  static Caller identify(
      Metadata headers, Attributes connection, String clusterId, AccessImage accounts) {
    SSLSession session = connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
    if (session == null) {
      return PLAIN;
    }
    String authorization = headers.get(AUTHORIZATION);
    if (authorization != null) {
      return ofToken(authorization, session, accounts);
    }
    Caller ofPage = connection.get(Doorkeeper.PAGE_CALLER);
    Caller caller = ofPage != null ? ofPage : ofCertificate(session, clusterId);
    return caller instanceof Caller.Node node && headers.containsKey(NodeRights.FORWARDED_BY)
        ? new Caller.Node(node.nodeId(), node.issueTimeMillis(), true)
        : caller;
  }

  private static Caller ofCertificate(SSLSession session, String clusterId) {
    return KEPT.of(session, first -> certified(first, clusterId));
  }

  /**
   * By the header authorization alone.
   *
   * @param session null on a connection without TLS
   */
  static Caller ofToken(String authorization, @Nullable SSLSession session, AccessImage accounts) {
    if (session == null) {
      return PLAIN;
    }
    return authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
        ? bearer(tokenOf(authorization), accounts)
        : DAMAGED;
  }

  /**
   * The header authorization. Null unless it has what is meant to be the token of an end user: only
   * those have dots.
   */
  static @Nullable String userHeader(Metadata headers) {
    String authorization = headers.get(AUTHORIZATION);
    return authorization != null
            && authorization.indexOf('.') >= 0
            && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
        ? authorization
        : null;
  }

  /** Whether the call shows a token of any kind. A proxy's own login has another scheme. */
  static boolean hasToken(Metadata headers) {
    String authorization = headers.get(AUTHORIZATION);
    return authorization != null
        && authorization.regionMatches(true, 0, BEARER, 0, BEARER.length());
  }

  /** What follows the scheme in such a header. */
  static String tokenOf(String header) {
    return header.substring(BEARER.length());
  }

  /** The id in the header's token if an account has it, whatever the secret is; else empty. */
  static String knownTokenId(String authorization, AccessImage accounts) {
    String id = authorization.length() > BEARER.length() ? Tokens.id(tokenOf(authorization)) : "";
    return accounts.ownerOf(id).isPresent() ? id : "";
  }

  private static Caller bearer(String token, AccessImage accounts) {
    String id = Tokens.id(token);
    AccountRecord owner = accounts.ownerOf(id).orElse(null);
    if (owner != null
        && MessageDigest.isEqual(
            Tokens.hash(token),
            owner.getTokenHashes(AccessImage.indexOfToken(owner, id)).toByteArray())) {
      return new Caller.Bearer(owner.getAccount().getName(), id);
    }
    return Tokens.isWhole(token) ? UNKNOWN : DAMAGED;
  }

  private static Caller certified(SSLSession session, String clusterId) {
    CertificateIdentity identity = CertificateIdentity.of(session).orElse(null);
    if (identity == null) {
      return NOBODY;
    }
    if (!identity.clusterId().equals(clusterId)) {
      return FOREIGN;
    }
    X509Certificate certificate = Certificates.ofPeer(session);
    long issued = Certificates.issueTimeMillis(certificate);
    return switch (identity) {
      case CertificateIdentity.Node node -> new Caller.Node(node.nodeId(), issued, false);
      case CertificateIdentity.Account account ->
          new Caller.Certified(
              account.name(), issued, Certificates.end(certificate).toEpochMilli());
    };
  }
}
