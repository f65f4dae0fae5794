package io.tideline.server.access;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.util.JsonRecyclerPools;
import com.google.common.base.Utf8;
import com.google.protobuf.ByteString;
import com.nimbusds.jose.util.JSONObjectUtils;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.text.ParseException;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * What the token of an end user says; {@code issuer.proto} has its form. Reading one checks that
 * form alone: not its signature, its times or its audience.
 *
 * <p>It does not use Nimbus's {@code SignedJWT}. That takes a number as {@code sub} and several
 * spellings of one signature, and it parses the keys in a stranger's header.
 *
 * @param user its {@code sub}
 * @param issueTimeMillis its {@code iat}
 * @param startMillis the later of {@code iat} and {@code nbf}
 * @param endMillis its {@code exp}
 * @param only null if it does not narrow the policy
 */
public record UserToken(
    String issuer,
    String keyId,
    List<String> audiences,
    String user,
    long issueTimeMillis,
    long startMillis,
    long endMillis,
    @Nullable List<String> only) {

  /** Room for an {@code only} with some 20 stores. Usual tokens have 250. */
  static final int CHARS_MAX = 2048;

  /** A user is a reader of cursors, whose name has no more. */
  private static final int USER_BYTES_MAX = 128;

  /** In words. With a "/", the cursors of one user could be those of a device of another. */
  public static final String USER_FORM =
      "1 to " + USER_BYTES_MAX + " bytes of UTF-8, without \"/\" and control characters";

  /** The year 5138. Who gives milliseconds is above it. */
  private static final double SECONDS_MAX = 1e11;

  private static final double MILLIS_PER_SECOND = 1e3;

  /** By these a token brings a key, or says where to fetch one. */
  private static final List<String> KEY_HEADERS = List.of("jku", "jwk", "x5u", "x5c");

  /**
   * Media types (RFC 7515, 4.1.9). A token for another purpose, such as logout+jwt, opens nothing.
   */
  private static final Pattern TYPE = Pattern.compile("(?i)(application/)?(jwt|at\\+jwt|jose)");

  /** Names are a stranger's, so none is remembered; nor are buffers kept by thread. */
  private static final JsonFactory JSON =
      JsonFactory.builder()
          .disable(JsonFactory.Feature.CANONICALIZE_FIELD_NAMES)
          .enable(StreamReadFeature.STRICT_DUPLICATE_DETECTION)
          .recyclerPool(JsonRecyclerPools.nonRecyclingPool())
          .build();

  /** A text that is no token. The message repeats nothing of it. */
  static final class MalformedException extends Exception {
    private static final long serialVersionUID = 1L;

    MalformedException(String problem) {
      // Strangers can cause them at will, so they are cheap: no stack trace.
      super(problem, null, false, false);
    }
  }

  /** A token, and what is needed to check its signature. */
  record Signed(UserToken token, byte[] content, byte[] signature) {}

  /** Whether a text can be the {@code sub} of a token. */
  public static boolean isUser(String text) {
    return !text.isEmpty()
        && text.codePoints()
            .noneMatch(
                c ->
                    c == '/'
                        || Character.isISOControl(c)
                        || Character.getType(c) == Character.SURROGATE)
        && Utf8.encodedLength(text) <= USER_BYTES_MAX;
  }

  static Signed read(String text) throws MalformedException {
    if (text.length() > CHARS_MAX) {
      throw new MalformedException(
          "it has " + text.length() + " characters, more than " + CHARS_MAX);
    }
    String[] parts = text.split("\\.", -1);
    if (parts.length != 3) {
      throw new MalformedException("it is not three parts with dots between them");
    }
    String kid = kidOf(object(parts[0], "header"));
    UserToken token = of(kid, object(parts[1], "claims"));
    byte[] signature = decode(parts[2], "signature");
    if (signature.length != IssuerKeys.SIGNATURE_BYTES) {
      throw new MalformedException(
          "its signature has " + signature.length + " bytes; ES256 has R and S in 64, not in DER");
    }
    byte[] content = text.substring(0, text.lastIndexOf('.')).getBytes(StandardCharsets.US_ASCII);
    return new Signed(token, content, signature);
  }

  /** Fields that are not known are ignored, as RFC 7515 says in section 4. */
  private static String kidOf(Map<String, Object> header) throws MalformedException {
    if (!"ES256".equals(header.get("alg"))) {
      throw new MalformedException("its alg is not ES256");
    }
    if (header.containsKey("crit")) {
      throw new MalformedException("its header has crit, and this node knows no extension");
    }
    for (String name : KEY_HEADERS) {
      if (header.containsKey(name)) {
        throw new MalformedException(
            "its header has " + name + ", but only the issuer's own keys count; leave it out");
      }
    }
    if (!(header.getOrDefault("typ", "JWT") instanceof String type
        && TYPE.matcher(type).matches())) {
      throw new MalformedException("its typ is not JWT, at+jwt or JOSE");
    }
    if (header.get("kid") instanceof String kid && kid.contains(".")) {
      return kid;
    }
    throw new MalformedException("its header has no kid of the form ISSUER.KEY_ID");
  }

  private static UserToken of(String kid, Map<String, Object> claims) throws MalformedException {
    if (!(claims.get("sub") instanceof String user) || !isUser(user)) {
      throw new MalformedException("its sub is not a string of " + USER_FORM);
    }
    long issued = millis(claims, "iat");
    long end = millis(claims, "exp");
    if (end <= issued) {
      throw new MalformedException("its exp is not after its iat");
    }
    int dot = kid.indexOf('.');
    return new UserToken(
        kid.substring(0, dot),
        kid.substring(dot + 1),
        claims.get("aud") instanceof String one ? List.of(one) : strings(claims, "aud"),
        user,
        issued,
        claims.containsKey("nbf") ? Math.max(issued, millis(claims, "nbf")) : issued,
        end,
        claims.containsKey("only") ? strings(claims, "only") : null);
  }

  private static long millis(Map<String, Object> claims, String name) throws MalformedException {
    if (claims.get(name) instanceof Number seconds
        && seconds.doubleValue() >= 1
        && seconds.doubleValue() < SECONDS_MAX) {
      return Math.round(seconds.doubleValue() * MILLIS_PER_SECOND);
    }
    throw new MalformedException("its " + name + " is not a number of seconds since 1970");
  }

  private static List<String> strings(Map<String, Object> claims, String name)
      throws MalformedException {
    if (claims.get(name) instanceof List<?> all
        && all.stream().allMatch(String.class::isInstance)) {
      return all.stream().map(String.class::cast).toList();
    }
    throw new MalformedException("its " + name + " is missing, or not a list of strings");
  }

  private static Map<String, Object> object(String part, String what) throws MalformedException {
    ByteString bytes = ByteString.copyFrom(decode(part, what));
    if (!bytes.isValidUtf8()) {
      throw notJson(what);
    }
    String text = bytes.toStringUtf8();
    try (JsonParser json = JSON.createParser(text)) {
      // Nimbus alone would take a list of pairs, and a name twice in an inner object.
      if (json.nextToken() != JsonToken.START_OBJECT) {
        throw notJson(what);
      }
      json.skipChildren();
      return JSONObjectUtils.parse(text);
    } catch (IOException | ParseException quotesTheToken) {
      throw notJson(what);
    }
  }

  private static MalformedException notJson(String what) {
    return new MalformedException("its " + what + " must be one JSON object, each name once");
  }

  /** Takes one spelling of the bytes only. */
  private static byte[] decode(String part, String what) throws MalformedException {
    String problem = "its " + what + " must be base64url without padding";
    byte[] bytes;
    try {
      bytes = Base64.getUrlDecoder().decode(part);
    } catch (IllegalArgumentException notBase64) {
      throw new MalformedException(problem);
    }
    if (!Base64.getUrlEncoder().withoutPadding().encodeToString(bytes).equals(part)) {
      throw new MalformedException(problem);
    }
    return bytes;
  }
}
