package io.tideline.server.access;

import com.google.common.hash.Hashing;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.HexFormat;
import java.util.regex.Pattern;

/**
 * The form of a token. Its digits are hexadecimal, in lower case:
 *
 * <pre>
 * tl_ | id: 12 digits | secret: 64 digits | CRC-32 of all before it: 8 digits
 * </pre>
 *
 * Prefix and checksum let scanners find tokens that have leaked. The secret is 256 random bits, so
 * a plain SHA-256 keeps it as well as a slow hash would.
 */
public final class Tokens {
  /** As a regular expression. */
  public static final String ID_FORM = "[0-9a-f]{12}";

  private static final String PREFIX = "tl_";
  private static final int ID_BYTES = 6;
  private static final int SECRET_BYTES = 32;
  private static final int CHECKSUM_CHARS = 8;
  private static final int CHARS = PREFIX.length() + 2 * (ID_BYTES + SECRET_BYTES) + CHECKSUM_CHARS;
  private static final Pattern FORM = Pattern.compile(PREFIX + "[0-9a-f]+");

  /** Also the beginning of a token, if that has much of the secret. */
  private static final Pattern WITH_SECRET =
      Pattern.compile("(" + PREFIX + ID_FORM + ")[0-9a-f]{" + SECRET_BYTES + ",}");

  private Tokens() {}

  /** A new token. */
  public static String create(SecureRandom random) {
    byte[] bytes = new byte[ID_BYTES + SECRET_BYTES];
    random.nextBytes(bytes);
    String body = PREFIX + HexFormat.of().formatHex(bytes);
    return body + checksum(body);
  }

  /** The id of a token; empty if the text is not as long as one. */
  public static String id(String token) {
    return token.length() == CHARS
        ? token.substring(PREFIX.length(), PREFIX.length() + 2 * ID_BYTES)
        : "";
  }

  /** What the catalog keeps of a token. */
  public static byte[] hash(String token) {
    return Hashing.sha256().hashBytes(token.getBytes(StandardCharsets.UTF_8)).asBytes();
  }

  /** Whether a text was made by {@link #create}, as far as its form tells. */
  static boolean isWhole(String token) {
    return token.length() == CHARS
        && FORM.matcher(token).matches()
        && token.endsWith(checksum(token.substring(0, CHARS - CHECKSUM_CHARS)));
  }

  /** A text in which somebody may have put a token by mistake, with only the ids of tokens. */
  public static String withoutSecrets(String text) {
    return text.contains(PREFIX) ? WITH_SECRET.matcher(text).replaceAll("$1...") : text;
  }

  private static String checksum(String body) {
    return HexFormat.of()
        .toHexDigits(Hashing.crc32().hashString(body, StandardCharsets.UTF_8).asInt());
  }
}
