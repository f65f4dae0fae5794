package io.tideline.client.access;

import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;

/**
 * A key that signs the tokens of end users: EC P-256, in PEM. The cluster gets only the public
 * half.
 *
 * @param privatePem PKCS#8, for {@link UserTokenSigner} or any JWT library. Whoever has it can be
 *     any user
 * @param publicPem X.509 SubjectPublicKeyInfo
 */
public record IssuerKeyPair(String privatePem, String publicPem) {

  /** A new one, made in this process. */
  public static IssuerKeyPair generate() {
    try {
      KeyPairGenerator generator = KeyPairGenerator.getInstance("EC");
      generator.initialize(KeyPem.P256);
      KeyPair pair = generator.generateKeyPair();
      return new IssuerKeyPair(
          KeyPem.write(KeyPem.PRIVATE, pair.getPrivate().getEncoded()),
          KeyPem.write(KeyPem.PUBLIC, pair.getPublic().getEncoded()));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java runtime cannot make keys of P-256", e);
    }
  }

  /** Without the private half. */
  @Override
  public String toString() {
    return "IssuerKeyPair[" + publicPem.strip() + "]";
  }
}
