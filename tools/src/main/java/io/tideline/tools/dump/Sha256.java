package io.tideline.tools.dump;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;

/** The checksum of a dump's lines, as {@code sha256sum} prints it. Not thread-safe. */
final class Sha256 {
  private final MessageDigest digest;

  Sha256() {
    try {
      digest = MessageDigest.getInstance("SHA-256");
    } catch (NoSuchAlgorithmException impossible) {
      throw new AssertionError("every Java runtime has SHA-256", impossible);
    }
  }

  /** Adds a line and its line feed. */
  void addLine(byte[] line) {
    digest.update(line);
    digest.update((byte) '\n');
  }

  String finish() {
    return HexFormat.of().formatHex(digest.digest());
  }
}
