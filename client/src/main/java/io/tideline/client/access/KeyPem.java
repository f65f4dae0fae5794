package io.tideline.client.access;

import java.math.BigInteger;
import java.security.AlgorithmParameters;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.interfaces.ECPrivateKey;
import java.security.spec.ECGenParameterSpec;
import java.security.spec.ECParameterSpec;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.Base64;

/** Keys of ES256 as text. No message repeats any part of a key. */
final class KeyPem {
  static final String PRIVATE = "PRIVATE KEY";
  static final String PUBLIC = "PUBLIC KEY";

  /** The only curve of ES256. */
  static final ECGenParameterSpec P256 = new ECGenParameterSpec("secp256r1");

  /** As RFC 7468 has it. */
  private static final int LINE_CHARS = 64;

  private static final String HOW_TO_MAKE =
      "; 'tideline issuer key add' or IssuerKeyPair.generate() makes one";

  private KeyPem() {}

  static String write(String label, byte[] encoded) {
    String lines = Base64.getMimeEncoder(LINE_CHARS, new byte[] {'\n'}).encodeToString(encoded);
    return begin(label) + "\n" + lines + "\n" + end(label) + "\n";
  }

  static ECPrivateKey readPrivate(String pem) {
    int begin = pem.indexOf(begin(PRIVATE));
    int end = pem.indexOf(end(PRIVATE), Math.max(0, begin) + begin(PRIVATE).length());
    if (begin < 0 || end < 0) {
      throw new IllegalArgumentException(
          pem.contains(begin("EC " + PRIVATE)) || pem.contains(begin("ENCRYPTED " + PRIVATE))
              ? "the key is not PKCS#8 without a password; 'openssl pkcs8 -topk8 -nocrypt' converts it"
              : "the key has no lines " + begin(PRIVATE) + " and " + end(PRIVATE) + HOW_TO_MAKE);
    }
    try {
      byte[] encoded =
          Base64.getMimeDecoder().decode(pem.substring(begin + begin(PRIVATE).length(), end));
      ECPrivateKey key =
          (ECPrivateKey)
              KeyFactory.getInstance("EC").generatePrivate(new PKCS8EncodedKeySpec(encoded));
      if (key.getParams().getOrder().equals(orderOfP256())) {
        return key;
      }
    } catch (GeneralSecurityException | IllegalArgumentException e) {
      throw new IllegalArgumentException("the key is damaged, or no EC key" + HOW_TO_MAKE, e);
    }
    throw new IllegalArgumentException("the key is not of the curve P-256" + HOW_TO_MAKE);
  }

  private static BigInteger orderOfP256() throws GeneralSecurityException {
    AlgorithmParameters parameters = AlgorithmParameters.getInstance("EC");
    parameters.init(P256);
    return parameters.getParameterSpec(ECParameterSpec.class).getOrder();
  }

  private static String begin(String label) {
    return "-----BEGIN " + label + "-----";
  }

  private static String end(String label) {
    return "-----END " + label + "-----";
  }
}
