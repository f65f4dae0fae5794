package io.tideline.server.tls;

import java.io.IOException;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateException;
import java.security.cert.CertificateExpiredException;
import java.security.cert.CertificateNotYetValidException;
import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509ExtendedTrustManager;
import javax.net.ssl.X509TrustManager;

/**
 * Accepts a certificate that is valid, is signed by a trusted CA, and names somebody of this
 * cluster who is expected. Host names are not looked at, so that addresses may change.
 */
final class ClusterTrust extends X509ExtendedTrustManager {

  /**
   * Who may be at the other end.
   *
   * @param text for people
   */
  record Expected(String text, Predicate<CertificateIdentity> is) {

    static final Expected ANYBODY = new Expected("a node or an account", identity -> true);
    static final Expected NODE =
        new Expected("a node", identity -> identity instanceof CertificateIdentity.Node);

    static Expected node(String nodeId) {
      return new Expected(
          "node " + nodeId,
          identity -> identity instanceof CertificateIdentity.Node n && n.covers(nodeId));
    }
  }

  /** What the JDK calls the key exchange of TLS 1.3: it then asks for a key that may sign. */
  private static final String ANY_KEY_EXCHANGE = "UNKNOWN";

  private final X509TrustManager chains;
  private final String clusterId;
  private final boolean acceptsShared;
  private final Expected expected;
  private final RemovedNodes removed;
  private final Refusals refusals;

  ClusterTrust(NodeMaterial material, Expected expected, RemovedNodes removed, Refusals refusals) {
    this.removed = removed;
    this.chains = chains(material.trusted());
    this.clusterId = material.identity().clusterId();
    this.acceptsShared = material.source().acceptsShared();
    this.expected = expected;
    this.refusals = refusals;
  }

  /** Checks a node's own chain as the others will: it both calls and is called. */
  static void requireUsableByNode(List<X509Certificate> trusted, List<X509Certificate> own)
      throws CertificateException {
    X509TrustManager chains = chains(trusted);
    X509Certificate[] chain = own.toArray(X509Certificate[]::new);
    try {
      chains.checkClientTrusted(chain, ANY_KEY_EXCHANGE);
      chains.checkServerTrusted(chain, ANY_KEY_EXCHANGE);
    } catch (CertificateException e) {
      throw new CertificateException(reason(chain[0], e), e);
    }
  }

  private static X509TrustManager chains(List<X509Certificate> trusted) {
    try {
      KeyStore anchors = KeyStore.getInstance(KeyStore.getDefaultType());
      anchors.load(null, null);
      for (X509Certificate ca : trusted) {
        anchors.setCertificateEntry("ca-" + anchors.size(), ca);
      }
      TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
      factory.init(anchors);
      return (X509TrustManager) factory.getTrustManagers()[0];
    } catch (GeneralSecurityException | IOException e) {
      throw new IllegalStateException("this Java cannot check certificates", e);
    }
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    try {
      chains.checkClientTrusted(chain, authType);
    } catch (CertificateException e) {
      throw refused(chain[0], reason(chain[0], e));
    }
    requireExpected(chain[0]);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType)
      throws CertificateException {
    try {
      chains.checkServerTrusted(chain, authType);
    } catch (CertificateException e) {
      throw refused(chain[0], reason(chain[0], e));
    }
    requireExpected(chain[0]);
  }

  private void requireExpected(X509Certificate certificate) throws CertificateException {
    Optional<CertificateIdentity> identity = CertificateIdentity.of(certificate);
    if (identity.isEmpty()) {
      throw refused(certificate, "it has not exactly one name tideline://CLUSTER-ID/...");
    }
    if (!identity.get().clusterId().equals(clusterId)) {
      throw refused(
          certificate,
          "it is of cluster " + identity.get().clusterId() + ", and this is " + clusterId);
    }
    if (!acceptsShared && identity.get() instanceof CertificateIdentity.Node n && n.isShared()) {
      throw refused(certificate, "it is shared, and tls.shared_certificate is false here");
    }
    if (!expected.is().test(identity.get())) {
      throw refused(certificate, expected.text() + " is expected here");
    }
    if (identity.get() instanceof CertificateIdentity.Node node
        && removed.cover(node.nodeId(), Certificates.issueTimeMillis(certificate))) {
      throw refused(certificate, RemovedNodes.refusal(node.nodeId()));
    }
  }

  private static String reason(X509Certificate certificate, CertificateException error) {
    for (Throwable cause = error; cause != null; cause = cause.getCause()) {
      if (cause instanceof CertificateExpiredException) {
        return "it has expired (" + cause.getMessage() + ")";
      }
      if (cause instanceof CertificateNotYetValidException) {
        return "it is not valid yet (" + cause.getMessage() + ")";
      }
    }
    return error.getCause() == null
        ? String.valueOf(error.getMessage())
        : "it is not signed by a trusted CA, but by " + certificate.getIssuerX500Principal();
  }

  private CertificateException refused(X509Certificate certificate, String why) {
    String holder = CertificateIdentity.of(certificate).map(Object::toString).orElse("a stranger");
    String text = "the certificate of " + holder + " is refused: " + why;
    refusals.note(text);
    return new CertificateException(text);
  }

  // The JDK's own methods with a connection would compare host names.

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkClientTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkClientTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, SSLEngine engine)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public void checkServerTrusted(X509Certificate[] chain, String authType, Socket socket)
      throws CertificateException {
    checkServerTrusted(chain, authType);
  }

  @Override
  public X509Certificate[] getAcceptedIssuers() {
    return chains.getAcceptedIssuers();
  }
}
