package io.tideline.server.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Optional;
import java.util.regex.Pattern;
import javax.crypto.KDF;
import javax.crypto.spec.HKDFParameterSpec;

/**
 * A secret that all nodes of a cluster share, and from which they derive others by HKDF (RFC 5869)
 * with SHA-256 and no salt. Its file has 64 hexadecimal digits. Immutable.
 */
public final class MasterKey {

  public static final String FILE = "master.key";

  private static final int BYTES = 32;
  private static final int FINGERPRINT_BYTES = 8;
  private static final Pattern FORM = Pattern.compile("\\p{XDigit}{" + 2 * BYTES + "}");

  private final byte[] bytes;
  private final String fingerprint;

  private MasterKey(byte[] bytes) {
    this.bytes = bytes;
    this.fingerprint =
        HexFormat.of().formatHex(derive("tideline fingerprint"), 0, FINGERPRINT_BYTES);
  }

  static MasterKey create() {
    byte[] bytes = new byte[BYTES];
    new SecureRandom().nextBytes(bytes);
    return new MasterKey(bytes);
  }

  /**
   * @return empty if the folder has none
   * @throws TlsException if its file is damaged or cannot be read; no message has its content
   */
  public static Optional<MasterKey> read(Path folder) throws TlsException {
    Path file = folder.resolve(FILE);
    if (!Files.exists(file)) {
      return Optional.empty();
    }
    String text = new String(Pem.read(file), ISO_8859_1).strip();
    if (!FORM.matcher(text).matches()) {
      throw new TlsException(
          "%s is damaged: it must have %d hexadecimal digits; copy it from another node"
              .formatted(file, 2 * BYTES));
    }
    return Optional.of(new MasterKey(HexFormat.of().parseHex(text)));
  }

  void write(Path folder) throws IOException {
    Pem.writeSecret(folder.resolve(FILE), HexFormat.of().formatHex(bytes) + "\n");
  }

  /** 32 bytes, which tell nothing of this key, or of those for another {@code info}. */
  public byte[] derive(String info) {
    try {
      return KDF.getInstance("HKDF-SHA256")
          .deriveData(
              HKDFParameterSpec.ofExtract().addIKM(bytes).thenExpand(info.getBytes(UTF_8), BYTES));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no HKDF", e);
    }
  }

  /** 16 hexadecimal digits that tell master keys apart. They are no secret. */
  public String fingerprint() {
    return fingerprint;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof MasterKey key && MessageDigest.isEqual(bytes, key.bytes);
  }

  @Override
  public int hashCode() {
    return fingerprint.hashCode();
  }

  @Override
  public String toString() {
    return "master key " + fingerprint;
  }
}
