package io.tideline.server.access;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSAVerifier;
import com.nimbusds.jose.crypto.utils.ECChecks;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.util.Base64URL;
import io.tideline.proto.pem.PemReader;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.PublicKey;
import java.security.interfaces.ECPublicKey;
import java.security.spec.X509EncodedKeySpec;
import java.util.Base64;
import java.util.List;
import java.util.Optional;

/** The public keys of issuers, and signatures by ES256. */
public final class IssuerKeys {
  /** Two numbers of 256 bits. */
  static final int SIGNATURE_BYTES = 64;

  private static final String BEGIN = "-----BEGIN PUBLIC KEY-----";
  private static final String END = "-----END PUBLIC KEY-----";
  private static final int LINE_CHARS = 64;

  private IssuerKeys() {}

  /** Empty unless the text has one public key of P-256 as PEM, and no other block. */
  public static Optional<ECPublicKey> parse(String pem) {
    try {
      List<PemReader.Block> blocks = PemReader.blocks(pem);
      if (blocks.size() != 1 || !blocks.getFirst().label().equals("PUBLIC KEY")) {
        return Optional.empty();
      }
      X509EncodedKeySpec encoded = new X509EncodedKeySpec(blocks.getFirst().bytes());
      return Optional.of(KeyFactory.getInstance("EC").generatePublic(encoded))
          .map(ECPublicKey.class::cast)
          .filter(IssuerKeys::isOnTheCurve);
    } catch (IllegalArgumentException | GeneralSecurityException notAKey) {
      return Optional.empty();
    }
  }

  /** The JDK takes any two numbers for a key. */
  private static boolean isOnTheCurve(ECPublicKey key) {
    return Curve.P_256.equals(Curve.forECParameterSpec(key.getParams()))
        && ECChecks.isPointOnCurve(key, key.getParams());
  }

  /** Equal for equal keys. */
  public static String toPem(PublicKey key) {
    String body =
        Base64.getMimeEncoder(LINE_CHARS, new byte[] {'\n'}).encodeToString(key.getEncoded());
    return BEGIN + "\n" + body + "\n" + END + "\n";
  }

  /**
   * Takes a large part of a millisecond.
   *
   * @param pem of which {@link #parse} makes a key
   */
  static boolean hasSigned(String pem, byte[] content, byte[] signature) {
    try {
      // The token's own header has no say in the algorithm or the key.
      return new ECDSAVerifier(parse(pem).orElseThrow())
          .verify(new JWSHeader(JWSAlgorithm.ES256), content, Base64URL.encode(signature));
    } catch (JOSEException e) {
      throw new IllegalStateException("this JVM cannot check ES256", e);
    }
  }
}
