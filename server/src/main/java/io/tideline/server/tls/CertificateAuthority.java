package io.tideline.server.tls;

import com.google.common.hash.Hashing;
import com.google.common.net.InetAddresses;
import java.io.ByteArrayInputStream;
import java.math.BigInteger;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.SecureRandom;
import java.security.Signature;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.ECGenParameterSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.security.auth.x500.X500Principal;

/**
 * The CA of one cluster: it makes keys (EC P-256) and signs certificates for them (RFC 5280).
 *
 * <p>The JDK has no public interface for that. Its {@code keytool} needs a process and a key store
 * for each certificate, and Bouncy Castle would be a tenth of the distribution. So the fields are
 * put together here; the JDK makes the keys, signs, and parses the result.
 *
 * @param certificate signed by itself; its alternative name is {@code tideline://CLUSTER-ID}
 */
public record CertificateAuthority(String clusterId, X509Certificate certificate, PrivateKey key) {

  /** Replacing a CA is work on every node and client. */
  public static final Duration CA_LIFE = Duration.ofDays(3_650);

  /** Apple's systems refuse a server whose certificate is valid for more than 825 days. */
  public static final Duration CERTIFICATE_LIFE = Duration.ofDays(730);

  /** A new certificate is valid on a machine whose clock is so far behind. */
  static final Duration BACKDATED = Duration.ofHours(1);

  /** Begins the name of each such CA. */
  private static final String NAME = "Tideline CA ";

  private static final Pattern HOST_NAME =
      Pattern.compile(
          "(?=.{1,253}$)(\\*\\.)?[A-Za-z0-9][A-Za-z0-9-]*(\\.[A-Za-z0-9][A-Za-z0-9-]*)*");

  /** What the certificate of all nodes is called, in its subject and as a folder. */
  public static final String SHARED = "shared";

  /** A serial number is a set bit, the time of issue in milliseconds, and random bits. */
  private static final int SERIAL_BITS = 127;

  private static final int SERIAL_RANDOM_BITS = 78;
  private static final int KEY_ID_BYTES = 20;
  private static final String URI_PREFIX = "tideline://";

  private static final String ECDSA_WITH_SHA256 = "1.2.840.10045.4.3.2";
  private static final String SUBJECT_KEY_ID = "2.5.29.14";
  private static final String KEY_USAGE = "2.5.29.15";
  private static final String ALTERNATIVE_NAMES = "2.5.29.17";
  private static final String BASIC_CONSTRAINTS = "2.5.29.19";
  private static final String AUTHORITY_KEY_ID = "2.5.29.35";
  private static final String EXTENDED_KEY_USAGE = "2.5.29.37";
  private static final String SERVER_AUTH = "1.3.6.1.5.5.7.3.1";
  private static final String CLIENT_AUTH = "1.3.6.1.5.5.7.3.2";

  /**
   * A new CA, valid for {@link #CA_LIFE}.
   *
   * @throws IllegalArgumentException if the id is not a UUID in small letters
   */
  public static CertificateAuthority create(String clusterId, Instant now) {
    require("the cluster's id", clusterId, CertificateIdentity.CLUSTER_ID_FORM);
    KeyPair keys = newKeys();
    // Two CAs of a cluster are trusted side by side while one replaces the other.
    String mark = HexFormat.of().formatHex(keyId(keys.getPublic()), 0, Integer.BYTES);
    X500Principal name = new X500Principal("CN=" + NAME + mark + ",O=" + clusterId);
    List<byte[]> extensions =
        List.of(
            critical(BASIC_CONSTRAINTS, Der.sequence(Der.TRUE, Der.integer(BigInteger.ZERO))),
            critical(KEY_USAGE, Der.bits(1, new byte[] {0x06})), // Signs certificates and CRLs.
            extension(ALTERNATIVE_NAMES, Der.sequence(uri(URI_PREFIX + clusterId))),
            extension(SUBJECT_KEY_ID, Der.octets(keyId(keys.getPublic()))));
    X509Certificate certificate =
        sign(name, keys.getPrivate(), name, keys.getPublic(), now, now.plus(CA_LIFE), extensions);
    return new CertificateAuthority(clusterId, certificate, keys.getPrivate());
  }

  /** The cluster of a CA that was made here; empty for any other certificate. */
  static Optional<String> clusterOf(X509Certificate certificate) {
    return Certificates.uris(certificate).stream()
        .filter(uri -> uri.matches(URI_PREFIX + CertificateIdentity.CLUSTER_ID_FORM))
        .map(uri -> uri.substring(URI_PREFIX.length()))
        .findFirst();
  }

  /**
   * A new key and its certificate. That of an account cannot be used by a server.
   *
   * @param hosts names and addresses by which clients call a node; none for an account
   * @param life from now on; it ends with the CA at the latest
   * @throws IllegalArgumentException if the holder's name or a host is not of the right form
   */
  public CertifiedKey issue(
      CertificateIdentity holder, List<String> hosts, Instant now, Duration life) {
    String name =
        switch (holder) {
          case CertificateIdentity.Node node -> node.isShared() ? SHARED : node.nodeId();
          case CertificateIdentity.Account account -> account.name();
        };
    requireNames(name, hosts);
    List<byte[]> names = new ArrayList<>(List.of(uri(holder.uri())));
    hosts.forEach(host -> names.add(host(host)));
    KeyPair keys = newKeys();
    List<byte[]> extensions =
        List.of(
            critical(BASIC_CONSTRAINTS, Der.sequence()),
            critical(KEY_USAGE, Der.bits(7, new byte[] {(byte) 0x80})), // Signs handshakes.
            extension(
                EXTENDED_KEY_USAGE,
                holder instanceof CertificateIdentity.Node
                    ? Der.sequence(Der.oid(SERVER_AUTH), Der.oid(CLIENT_AUTH))
                    : Der.sequence(Der.oid(CLIENT_AUTH))),
            extension(ALTERNATIVE_NAMES, Der.sequence(names.toArray(byte[][]::new))),
            extension(SUBJECT_KEY_ID, Der.octets(keyId(keys.getPublic()))),
            extension(
                AUTHORITY_KEY_ID,
                Der.sequence(Der.implicit(0, keyId(certificate.getPublicKey())))));
    Instant caEnd = Certificates.end(certificate);
    X509Certificate signed =
        sign(
            certificate.getSubjectX500Principal(),
            key,
            new X500Principal("CN=" + name + ",O=" + holder.clusterId()),
            keys.getPublic(),
            now,
            now.plus(life).isBefore(caEnd) ? now.plus(life) : caEnd,
            extensions);
    return new CertifiedKey(List.of(signed), keys.getPrivate());
  }

  /**
   * Checks what {@link #issue} would.
   *
   * @throws IllegalArgumentException if the holder's name or a host is not of the right form
   */
  public static void requireNames(String name, List<String> hosts) {
    require("the name", name, CertificateIdentity.NAME_FORM);
    for (String host : hosts) {
      if (!InetAddresses.isInetAddress(host) && !HOST_NAME.matcher(host).matches()) {
        throw new IllegalArgumentException(
            "the host \""
                + host
                + "\" must be an IP address or a name of letters, digits, '-', '.'");
      }
    }
  }

  private static void require(String what, String value, String form) {
    if (!value.matches(form)) {
      throw new IllegalArgumentException(what + " is \"" + value + "\", but must match " + form);
    }
  }

  private static X509Certificate sign(
      X500Principal issuer,
      PrivateKey issuerKey,
      X500Principal subject,
      PublicKey subjectKey,
      Instant now,
      Instant end,
      List<byte[]> extensions) {
    byte[] algorithm = Der.sequence(Der.oid(ECDSA_WITH_SHA256));
    byte[] fields =
        Der.sequence(
            Der.explicit(0, Der.integer(BigInteger.TWO)), // Version 3.
            Der.integer(serialNumber(now)),
            algorithm,
            issuer.getEncoded(),
            Der.sequence(Der.time(now.minus(BACKDATED)), Der.time(end)),
            subject.getEncoded(),
            subjectKey.getEncoded(),
            Der.explicit(3, Der.sequence(extensions.toArray(byte[][]::new))));
    try {
      Signature signature = Signature.getInstance("SHA256withECDSA");
      signature.initSign(issuerKey);
      signature.update(fields);
      byte[] encoded = Der.sequence(fields, algorithm, Der.bits(0, signature.sign()));
      return (X509Certificate)
          CertificateFactory.getInstance("X.509")
              .generateCertificate(new ByteArrayInputStream(encoded));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("cannot sign the certificate of " + subject, e);
    }
  }

  private static BigInteger serialNumber(Instant now) {
    return BigInteger.valueOf(now.toEpochMilli())
        .shiftLeft(SERIAL_RANDOM_BITS)
        .or(new BigInteger(SERIAL_RANDOM_BITS, new SecureRandom()))
        .setBit(SERIAL_BITS - 1);
  }

  /**
   * When a certificate was issued, by its CA's clock. Of another CA's, only the start of its
   * validity is known. Releases before 0.8 wrote whole seconds, and random serial numbers.
   */
  static Instant issueTimeOf(X509Certificate certificate) {
    Instant start = certificate.getNotBefore().toInstant();
    if (!Certificates.issuer(certificate).startsWith(NAME)) {
      return start;
    }
    Instant second = start.plus(BACKDATED);
    BigInteger millis =
        certificate.getSerialNumber().clearBit(SERIAL_BITS - 1).shiftRight(SERIAL_RANDOM_BITS);
    Instant exact = Instant.ofEpochMilli(millis.longValue());
    return exact.getEpochSecond() == second.getEpochSecond() ? exact : second;
  }

  private static KeyPair newKeys() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(new ECGenParameterSpec("secp256r1"));
      return generator.generateKeyPair();
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java cannot make keys on the curve P-256", e);
    }
  }

  private static byte[] keyId(PublicKey key) {
    return Arrays.copyOf(Hashing.sha256().hashBytes(key.getEncoded()).asBytes(), KEY_ID_BYTES);
  }

  private static byte[] uri(String uri) {
    return Der.implicit(Certificates.URI, uri.getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] host(String host) {
    return InetAddresses.isInetAddress(host)
        ? Der.implicit(Certificates.IP_ADDRESS, InetAddresses.forString(host).getAddress())
        : Der.implicit(Certificates.DNS_NAME, host.getBytes(StandardCharsets.US_ASCII));
  }

  private static byte[] extension(String oid, byte[] value) {
    return Der.sequence(Der.oid(oid), Der.octets(value));
  }

  private static byte[] critical(String oid, byte[] value) {
    return Der.sequence(Der.oid(oid), Der.TRUE, Der.octets(value));
  }

  /** Without the key. */
  @Override
  public String toString() {
    return certificate.getSubjectX500Principal().getName();
  }
}
