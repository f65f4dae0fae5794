package io.tideline.manager;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;
import java.util.HexFormat;

/** What stands for a text that the catalog must recognise, but not keep. On disk: never changes. */
final class NameHash {

  private NameHash() {}

  /** The first 16 bytes of SHA-256 over "SCOPE/TEXT", as hexadecimal digits. */
  static String of(String scope, String text) {
    ByteString hash = ErasureHash.of(ByteString.copyFromUtf8(scope + "/"), text.getBytes(UTF_8));
    return HexFormat.of().formatHex(hash.toByteArray());
  }
}
