package io.tideline.server.backup.repository;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.GeneralSecurityException;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.Objects;
import java.util.Set;
import javax.crypto.KDF;
import javax.crypto.SecretKey;
import javax.crypto.spec.HKDFParameterSpec;
import javax.crypto.spec.SecretKeySpec;

/** The secret that encrypts a repository. Its file holds 32 bytes as 64 hexadecimal digits. */
public final class RepositoryKey {
  static final int BYTES = 32;

  private static final int FILE_BYTES_MAX = 1024;
  private static final SecureRandom RANDOM = new SecureRandom();

  private final byte[] secret;

  private RepositoryKey(byte[] secret) {
    this.secret = secret;
  }

  /**
   * Writes a new key into a file that only its owner can read.
   *
   * @throws java.nio.file.FileAlreadyExistsException if the file exists
   */
  public static void create(Path file) throws IOException {
    ByteBuffer text = UTF_8.encode(HexFormat.of().formatHex(randomBytes()) + "\n");
    try (FileChannel channel =
        FileChannel.open(
            file,
            Set.of(StandardOpenOption.CREATE_NEW, StandardOpenOption.WRITE),
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------")))) {
      while (text.hasRemaining()) {
        channel.write(text);
      }
      channel.force(true);
    }
    new RealFileSystem().syncDirectory(Objects.requireNonNull(file.toAbsolutePath().getParent()));
  }

  /** Reads a key file. No message shows its content. */
  public static RepositoryKey read(Path file) throws TargetException {
    String refusal = "backup.key_file is " + file + ", which ";
    String text;
    try (InputStream in = Files.newInputStream(file)) {
      text = new String(in.readNBytes(FILE_BYTES_MAX), ISO_8859_1).strip();
    } catch (NoSuchFileException e) {
      throw new TargetException(Kind.INVALID, refusal + "does not exist", e);
    } catch (AccessDeniedException e) {
      throw new TargetException(
          Kind.INVALID,
          refusal + "the user " + System.getProperty("user.name") + " may not read",
          e);
    } catch (IOException e) {
      throw new TargetException(Kind.INVALID, refusal + "cannot be read: " + e.getMessage(), e);
    }
    if (!text.matches("[0-9A-Fa-f]{64}")) {
      throw new TargetException(
          Kind.INVALID,
          refusal
              + "must hold 64 hexadecimal digits and nothing else; `tideline backup keygen` makes"
              + " such a file");
    }
    return new RepositoryKey(HexFormat.of().parseHex(text));
  }

  static byte[] randomBytes() {
    byte[] bytes = new byte[BYTES];
    RANDOM.nextBytes(bytes);
    return bytes;
  }

  /** Tells this key from others, and reveals nothing of it. */
  byte[] check(String clusterId) {
    return derive(clusterId.getBytes(UTF_8), "tideline key check");
  }

  /** Each object has a key of its own, so that its nonces can simply count. */
  SecretKey ofObject(byte[] salt) {
    return new SecretKeySpec(derive(salt, "tideline object"), "AES");
  }

  private byte[] derive(byte[] salt, String info) {
    try {
      return KDF.getInstance("HKDF-SHA256")
          .deriveData(
              HKDFParameterSpec.ofExtract()
                  .addIKM(secret)
                  .addSalt(salt)
                  .thenExpand(info.getBytes(UTF_8), BYTES));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("the JDK lacks HKDF-SHA256", e);
    }
  }
}
