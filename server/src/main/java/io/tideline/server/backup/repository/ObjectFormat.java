package io.tideline.server.backup.repository;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import io.tideline.server.backup.storage.TargetException;
import io.tideline.server.backup.storage.TargetException.Kind;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.security.GeneralSecurityException;
import java.util.Arrays;
import java.util.zip.CRC32C;
import javax.crypto.AEADBadTagException;
import javax.crypto.Cipher;
import javax.crypto.SecretKey;
import javax.crypto.spec.GCMParameterSpec;
import org.jspecify.annotations.Nullable;

/**
 * The envelope of one object, as the package describes it: its header, and how its chunks are
 * sealed and opened.
 *
 * <p>Threading: for one thread at a time.
 */
final class ObjectFormat {
  static final int CHUNK_BYTES = 64 << 10;

  private static final byte[] MAGIC = "TLBK".getBytes(US_ASCII);
  private static final int VERSION = 1;
  private static final int PLAIN_HEADER_BYTES = 6;
  private static final int TAG_BYTES = 16;
  private static final int NONCE_BYTES = 12;

  // In objects; never renumber.
  private static final byte NO_CIPHER = 0;
  private static final byte AES_256_GCM = 1;

  private record Encryption(SecretKey key, Cipher cipher) {}

  private final byte[] header;
  private final byte[] context;
  private final @Nullable Encryption encryption;

  private ObjectFormat(String name, byte[] header, @Nullable RepositoryKey key) {
    this.header = header;
    this.context = Bytes.concat(header, name.getBytes(UTF_8));
    try {
      this.encryption =
          key == null
              ? null
              : new Encryption(
                  key.ofObject(Arrays.copyOfRange(header, PLAIN_HEADER_BYTES, header.length)),
                  Cipher.getInstance("AES/GCM/NoPadding"));
    } catch (GeneralSecurityException e) {
      throw new AssertionError("the JDK lacks AES-GCM", e);
    }
  }

  /** The envelope of a new object. */
  static ObjectFormat create(String name, @Nullable RepositoryKey key) {
    byte[] header =
        key == null
            ? Bytes.concat(MAGIC, new byte[] {VERSION, NO_CIPHER})
            : Bytes.concat(MAGIC, new byte[] {VERSION, AES_256_GCM}, RepositoryKey.randomBytes());
    return new ObjectFormat(name, header, key);
  }

  /**
   * Reads the header of an object.
   *
   * @param where names the object in messages
   */
  static ObjectFormat read(InputStream in, String name, @Nullable RepositoryKey key, String where)
      throws IOException {
    byte[] header = in.readNBytes(headerBytes(key));
    if (header.length < headerBytes(key)) {
      throw damaged(where, "it ends after " + header.length + " bytes");
    }
    if (!Arrays.equals(header, 0, MAGIC.length, MAGIC, 0, MAGIC.length)) {
      throw damaged(where, "it does not begin as an object of a Tideline repository does");
    }
    int version = Byte.toUnsignedInt(header[MAGIC.length]);
    if (version > VERSION) {
      throw new TargetException(
          Kind.TOO_NEW,
          where
              + " has format "
              + version
              + ", but this version of Tideline reads up to "
              + VERSION
              + "; a later version wrote it, or it is damaged");
    }
    // An encrypted repository takes no plain object: anybody could have written it.
    if (version != VERSION || header[MAGIC.length + 1] != (key == null ? NO_CIPHER : AES_256_GCM)) {
      throw damaged(where, "its version or cipher is not the repository's");
    }
    return new ObjectFormat(name, header, key);
  }

  static TargetException damaged(String where, String reason) {
    return new TargetException(Kind.DAMAGED, where + " is damaged: " + reason);
  }

  static int headerBytes(@Nullable RepositoryKey key) {
    return PLAIN_HEADER_BYTES + (key == null ? 0 : RepositoryKey.BYTES);
  }

  static int trailerBytes(@Nullable RepositoryKey key) {
    return key == null ? Integer.BYTES : TAG_BYTES;
  }

  /** The size of an object with so much content. */
  static long storedBytes(long contentBytes, @Nullable RepositoryKey key) {
    return headerBytes(key) + contentBytes + (contentBytes / CHUNK_BYTES + 1) * trailerBytes(key);
  }

  byte[] header() {
    return header.clone();
  }

  /**
   * Turns the content at the start of a buffer into a chunk, in place.
   *
   * @return the chunk's length
   */
  int seal(long number, byte[] buffer, int length) {
    if (encryption == null) {
      littleEndian(buffer).putInt(length, checksum(number, buffer, length));
      return length + Integer.BYTES;
    }
    try {
      return cipher(encryption, Cipher.ENCRYPT_MODE, number).doFinal(buffer, 0, length, buffer, 0);
    } catch (GeneralSecurityException e) {
      throw new AssertionError("AES-GCM failed to encrypt", e);
    }
  }

  /**
   * Turns the chunk at the start of a buffer into its content, in place.
   *
   * @return the content's length, or -1 if the chunk is not intact
   */
  int open(long number, byte[] buffer, int length) {
    if (encryption == null) {
      int content = length - Integer.BYTES;
      return content >= 0
              && littleEndian(buffer).getInt(content) == checksum(number, buffer, content)
          ? content
          : -1;
    }
    try {
      return length < TAG_BYTES
          ? -1
          : cipher(encryption, Cipher.DECRYPT_MODE, number).doFinal(buffer, 0, length, buffer, 0);
    } catch (AEADBadTagException altered) {
      return -1;
    } catch (GeneralSecurityException e) {
      throw new AssertionError("AES-GCM failed to decrypt", e);
    }
  }

  private int checksum(long number, byte[] content, int length) {
    CRC32C crc = new CRC32C();
    crc.update(context);
    crc.update(littleEndian(new byte[Long.BYTES]).putLong(number).array());
    crc.update(content, 0, length);
    return (int) crc.getValue();
  }

  private Cipher cipher(Encryption with, int mode, long number) throws GeneralSecurityException {
    byte[] nonce = littleEndian(new byte[NONCE_BYTES]).putLong(number).array();
    with.cipher().init(mode, with.key(), new GCMParameterSpec(TAG_BYTES * Byte.SIZE, nonce));
    with.cipher().updateAAD(context);
    return with.cipher();
  }

  private static ByteBuffer littleEndian(byte[] bytes) {
    return ByteBuffer.wrap(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
