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

  /** A token or the secret of an access key, or so much of its beginning that it tells. */
  private static final Pattern WITH_SECRET =
      Pattern.compile(
          "("
              + PREFIX
              + ID_FORM
              + "|"
              + AccessKeys.SECRET_PREFIX
              + ")[0-9a-f]{"
              + SECRET_BYTES
              + ",}");

  /** How a JWT begins: the first two characters of a JSON object, in base64. */
  private static final String JWT_START = "eyJ";

  /** Header and claims are no secret, the signature is. */
  private static final Pattern SIGNED =
      Pattern.compile("(?<![\\w-])(" + JWT_START + "[\\w-]++\\.[\\w-]++\\.)[\\w-]++");

  private static final String PRIVATE_KEY = "PRIVATE KEY-----";

  /** In PEM, also with its line breaks escaped: it is easily given for an issuer's public key. */
  private static final Pattern KEY_BODY =
      Pattern.compile(
          "(BEGIN [A-Z ]{0,16}" + PRIVATE_KEY + ")(?:[A-Za-z0-9+/=\\s]++|\\\\++[nr])*+");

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

  /**
   * A text in which somebody may have put a token, an access key or a private key by mistake,
   * without their secrets.
   */
  public static String withoutSecrets(String text) {
    String rest =
        text.contains(PREFIX) || text.contains(AccessKeys.SECRET_PREFIX)
            ? WITH_SECRET.matcher(text).replaceAll("$1...")
            : text;
    rest = rest.contains(PRIVATE_KEY) ? KEY_BODY.matcher(rest).replaceAll("$1...") : rest;
    return rest.contains(JWT_START) ? SIGNED.matcher(rest).replaceAll("$1...") : rest;
  }

  private static String checksum(String body) {
    return HexFormat.of()
        .toHexDigits(Hashing.crc32().hashString(body, StandardCharsets.UTF_8).asInt());
  }
}
