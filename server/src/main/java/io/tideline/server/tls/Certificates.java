package io.tideline.server.tls;

import com.google.common.net.InetAddresses;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.InvalidKeyException;
import java.security.PrivateKey;
import java.security.Signature;
import java.security.SignatureException;
import java.security.cert.CertificateParsingException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Collection;
import java.util.List;
import java.util.Set;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import javax.security.auth.x500.X500Principal;

/** What is read from a single certificate. */
public final class Certificates {

  // Kinds of subject alternative names, RFC 5280 4.2.1.6.
  static final int DNS_NAME = 2;
  static final int URI = 6;
  static final int IP_ADDRESS = 7;

  private Certificates() {}

  /** The last moment at which it is valid. */
  public static Instant end(X509Certificate certificate) {
    return certificate.getNotAfter().toInstant();
  }

  /** As {@link CertificateAuthority#issueTimeOf}, in milliseconds since the epoch. */
  public static long issueTimeMillis(X509Certificate certificate) {
    return CertificateAuthority.issueTimeOf(certificate).toEpochMilli();
  }

  /**
   * The certificate at the other end of a connection.
   *
   * @param session that has a {@link CertificateIdentity}
   */
  public static X509Certificate ofPeer(SSLSession session) {
    try {
      return (X509Certificate) session.getPeerCertificates()[0];
    } catch (SSLPeerUnverifiedException e) {
      throw new IllegalStateException("a session has an identity but no certificate", e);
    }
  }

  /** The names and addresses by which clients may call its holder. */
  public static List<String> hosts(X509Certificate certificate) {
    return names(certificate, Set.of(DNS_NAME, IP_ADDRESS)).stream()
        .map(Certificates::canonical)
        .toList();
  }

  /** An address in its shortest form and without a zone; a name as it is. */
  public static String canonical(String host) {
    String withoutZone = host.replaceFirst("%.*", "");
    return InetAddresses.isInetAddress(withoutZone)
        ? InetAddresses.toAddrString(InetAddresses.forString(withoutZone))
        : host;
  }

  /** What its holder is called, for people. */
  public static String subject(X509Certificate certificate) {
    return firstPart(certificate.getSubjectX500Principal());
  }

  /** What its CA is called, for people. */
  public static String issuer(X509Certificate certificate) {
    return firstPart(certificate.getIssuerX500Principal());
  }

  private static String firstPart(X500Principal name) {
    return name.getName().replaceFirst("^CN=([^,]*).*", "$1");
  }

  static List<String> uris(X509Certificate certificate) {
    return names(certificate, Set.of(URI));
  }

  private static List<String> names(X509Certificate certificate, Set<Integer> kinds) {
    Collection<List<?>> names;
    try {
      names = certificate.getSubjectAlternativeNames();
    } catch (CertificateParsingException unreadable) {
      return List.of(); // Then it names nobody, and is refused for that.
    }
    return names == null
        ? List.of()
        : names.stream()
            .filter(name -> kinds.contains((Integer) name.get(0)))
            .map(name -> (String) name.get(1))
            .toList();
  }

  /** Whether the certificate is that of this key. */
  static boolean fits(X509Certificate certificate, PrivateKey key) {
    byte[] text = "does it fit".getBytes(StandardCharsets.US_ASCII);
    try {
      Signature signature = Signature.getInstance(signatureAlgorithm(key));
      signature.initSign(key);
      signature.update(text);
      byte[] signed = signature.sign();
      signature.initVerify(certificate.getPublicKey());
      signature.update(text);
      return signature.verify(signed);
    } catch (InvalidKeyException | SignatureException ofAnotherKind) {
      return false;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java cannot sign with " + key.getAlgorithm(), e);
    }
  }

  private static String signatureAlgorithm(PrivateKey key) {
    return key.getAlgorithm().equals("RSA") ? "SHA256withRSA" : "SHA256withECDSA";
  }
}
