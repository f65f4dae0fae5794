package io.tideline.manager;

import com.google.protobuf.ByteString;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;

/** What stands for an erased identifier or prefix. On disk: it never changes. */
public final class ErasureHash {

  /** Of a hash and of a salt. */
  public static final int BYTES = 16;

  private ErasureHash() {}

  /**
   * The first {@link #BYTES} bytes of SHA-256 over the salt and an encoded identifier or prefix.
   */
  public static ByteString of(ByteString salt, byte[] key) {
    try {
      MessageDigest digest = MessageDigest.getInstance("SHA-256");
      digest.update(salt.asReadOnlyByteBuffer());
      return ByteString.copyFrom(digest.digest(key), 0, BYTES);
    } catch (NoSuchAlgorithmException e) {
      throw new AssertionError("every JDK has SHA-256", e);
    }
  }
}
