package io.tideline.it.tablestore;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Base64;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.zip.DeflaterOutputStream;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** A request to the Tablestore port that is right until a test changes it. */
final class RawRequest {

  private final String action;
  private final byte[] body;
  private final SortedMap<String, String> headers = new TreeMap<>();
  private String method = "POST";
  private String secret = GatewayNodes.KEY;

  RawRequest(String action, byte[] body) {
    this.action = action;
    this.body = body;
    headers.put("host", "localhost");
    headers.put("content-length", Integer.toString(body.length));
    headers.put("x-ots-date", Instant.now().toString());
    headers.put("x-ots-apiversion", "2015-12-31");
    headers.put("x-ots-accesskeyid", GatewayNodes.KEY);
    headers.put("x-ots-instancename", GatewayNodes.INSTANCE);
    headers.put("x-ots-contentmd5", md5(body));
  }

  static RawRequest listTable() {
    return new RawRequest("ListTable", new byte[0]);
  }

  static RawRequest deflated(String action, byte[] plain) throws IOException {
    ByteArrayOutputStream packed = new ByteArrayOutputStream();
    try (DeflaterOutputStream out = new DeflaterOutputStream(packed)) {
      out.write(plain);
    }
    return new RawRequest(action, packed.toByteArray())
        .with("x-ots-request-compress-type", "deflate")
        .with("x-ots-request-compress-size", plain.length);
  }

  RawRequest with(String name, Object value) {
    headers.put(name, value.toString());
    return this;
  }

  RawRequest without(String name) {
    headers.remove(name);
    return this;
  }

  RawRequest by(String otherMethod) {
    method = otherMethod;
    return this;
  }

  RawRequest signedWith(String otherSecret) {
    secret = otherSecret;
    return this;
  }

  String action() {
    return action;
  }

  byte[] body() {
    return body;
  }

  /** Request line and headers, signed as in version 2. */
  String head() {
    StringBuilder head = new StringBuilder(method + " /" + action + " HTTP/1.1\r\n");
    headers.forEach((name, value) -> head.append(name + ": " + value + "\r\n"));
    String signature = sign(secret, "/" + action + "\nPOST\n\n" + canonical(headers));
    return head + "x-ots-signature: " + signature + "\r\n\r\n";
  }

  static String canonical(SortedMap<String, String> headers) {
    return headers.entrySet().stream()
        .filter(header -> header.getKey().startsWith("x-ots-"))
        .map(it -> it.getKey() + ":" + it.getValue().strip() + "\n")
        .collect(Collectors.joining());
  }

  static String sign(String secret, String text) {
    try {
      Mac mac = Mac.getInstance("HmacSHA1");
      mac.init(new SecretKeySpec(secret.getBytes(ISO_8859_1), "HmacSHA1"));
      return Base64.getEncoder().encodeToString(mac.doFinal(text.getBytes(ISO_8859_1)));
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }

  static String md5(byte[] body) {
    try {
      return Base64.getEncoder().encodeToString(MessageDigest.getInstance("MD5").digest(body));
    } catch (GeneralSecurityException e) {
      throw new AssertionError(e);
    }
  }
}
