package io.tideline.server.tablestore.http;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.util.Base64;
import java.util.List;
import java.util.SortedMap;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * Signs requests and replies with one secret.
 *
 * <p>Threading: safe for many threads, which each sign with a copy of a keyed {@link Mac}.
 */
final class Signer {

  private static final String SHA_1 = "HmacSHA1";
  private static final String SHA_256 = "HmacSHA256";
  private static final String PRODUCT = "ots";

  private final Mac ofRequests;
  private final Mac ofReplies;
  private final String requestSuffix;

  private Signer(String algorithm, String key, String requestSuffix) {
    this.ofRequests = keyed(algorithm, key.getBytes(UTF_8));
    this.ofReplies = keyed(SHA_1, key.getBytes(UTF_8));
    this.requestSuffix = requestSuffix;
  }

  static Signer v2(String secret) {
    return new Signer(SHA_1, secret, "");
  }

  static Signer v4(String secret, String date, String region) {
    byte[] key = ("aliyun_v4" + secret).getBytes(UTF_8);
    for (String scope : List.of(date, region, PRODUCT, "aliyun_v4_request")) {
      key = keyed(SHA_256, key).doFinal(scope.getBytes(UTF_8));
    }
    return new Signer(SHA_256, Base64.getEncoder().encodeToString(key), PRODUCT);
  }

  /** Takes the same time wherever a wrong signature differs. */
  boolean accepts(String path, SortedMap<String, String> headers, String signature) {
    StringBuilder text = new StringBuilder(512).append(path).append("\nPOST\n\n");
    appendCanonical(headers, text);
    return MessageDigest.isEqual(
        sign(ofRequests, text.append(requestSuffix)), signature.getBytes(ISO_8859_1));
  }

  String ofReply(String path, SortedMap<String, String> headers) {
    StringBuilder text = new StringBuilder(256);
    appendCanonical(headers, text);
    return new String(sign(ofReplies, text.append(path)), ISO_8859_1);
  }

  private static void appendCanonical(SortedMap<String, String> headers, StringBuilder text) {
    headers.forEach(
        (name, value) -> {
          if (name.startsWith(OtsHeaders.PREFIX)
              && !name.equals(OtsHeaders.SIGNATURE)
              && !name.equals(OtsHeaders.SIGNATURE_V4)) {
            text.append(name).append(':').append(value).append('\n');
          }
        });
  }

  /** Each character of a header stands for one byte on the wire. */
  private static byte[] sign(Mac keyed, StringBuilder text) {
    try {
      Mac mac = (Mac) keyed.clone();
      return Base64.getEncoder().encode(mac.doFinal(text.toString().getBytes(ISO_8859_1)));
    } catch (CloneNotSupportedException e) {
      throw new IllegalStateException("this Java cannot copy " + keyed.getAlgorithm(), e);
    }
  }

  private static Mac keyed(String algorithm, byte[] key) {
    try {
      Mac mac = Mac.getInstance(algorithm);
      mac.init(new SecretKeySpec(key, algorithm));
      mac.update(new byte[0]); // Digests the key's block once, and not in each copy.
      return mac;
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("this Java has no " + algorithm, e);
    }
  }
}
