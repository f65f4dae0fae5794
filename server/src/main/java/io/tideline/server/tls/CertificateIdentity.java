package io.tideline.server.tls;

import java.security.cert.X509Certificate;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;

/**
 * Who holds a certificate: its subject alternative name {@code tideline://CLUSTER-ID/node/NODE-ID}
 * or {@code tideline://CLUSTER-ID/account/NAME}. A certificate that all nodes share has {@code *}
 * as its NODE-ID. Host names and the subject do not count.
 */
public sealed interface CertificateIdentity {

  /** Of a cluster's id: a UUID in small letters. */
  String CLUSTER_ID_FORM = "[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}";

  /** Of a node's id and an account's name. Such a name is safe as that of a folder. */
  String NAME_FORM = "[A-Za-z0-9][A-Za-z0-9._@-]{0,63}";

  /** A node of a cluster. */
  record Node(String clusterId, String nodeId) implements CertificateIdentity {

    /** The id in a shared certificate. No node can have it. */
    public static final String ANY = "*";

    public boolean isShared() {
      return nodeId.equals(ANY);
    }

    /** Whether the holder may act as this node. */
    public boolean covers(String claimedNodeId) {
      return isShared() || nodeId.equals(claimedNodeId);
    }

    @Override
    public String uri() {
      return "tideline://" + clusterId + "/node/" + nodeId;
    }

    @Override
    public String toString() {
      return isShared() ? "any node" : "node " + nodeId;
    }
  }

  /** A person or a service. */
  record Account(String clusterId, String name) implements CertificateIdentity {

    @Override
    public String uri() {
      return "tideline://" + clusterId + "/account/" + name;
    }

    @Override
    public String toString() {
      return "account " + name;
    }
  }

  String clusterId();

  /** As it stands in a certificate. */
  String uri();

  /**
   * Who is at the other end of a connection; empty if it has shown no certificate. On connections
   * of a {@link NodeTls} the certificate is signed by a trusted CA and is of this cluster. The
   * answer is kept for the session, so asking for every call is cheap.
   *
   * @param session whose handshake has ended
   */
  static Optional<CertificateIdentity> of(SSLSession session) {
    return SessionValues.IDENTITIES.of(session, CertificateIdentity::ofPeer);
  }

  private static Optional<CertificateIdentity> ofPeer(SSLSession session) {
    try {
      return of((X509Certificate) session.getPeerCertificates()[0]);
    } catch (SSLPeerUnverifiedException noCertificate) {
      return Optional.empty();
    }
  }

  /** Whom a certificate names, trusted or not; empty if it names nobody, or several. */
  static Optional<CertificateIdentity> of(X509Certificate certificate) {
    List<String> uris =
        Certificates.uris(certificate).stream().filter(u -> u.startsWith("tideline:")).toList();
    if (uris.size() != 1) {
      return Optional.empty();
    }
    Matcher parts =
        Pattern.compile(
                "tideline://("
                    + CLUSTER_ID_FORM
                    + ")/(node|account)/("
                    + NAME_FORM
                    + "|(?<=/node/)\\*)")
            .matcher(uris.getFirst());
    if (!parts.matches()) {
      return Optional.empty();
    }
    return Optional.of(
        parts.group(2).equals("node")
            ? new Node(parts.group(1), parts.group(3))
            : new Account(parts.group(1), parts.group(3)));
  }
}
