package io.tideline.lab.bench.tablestore;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.Message;
import io.tideline.proto.internal.tablestore.ErrorReply;
import io.tideline.server.access.AccessKeys;
import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Duration;
import java.time.InstantSource;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.Base64;
import java.util.Locale;
import java.util.UUID;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/**
 * A connection to a gateway on loopback. Its requests have the headers of Tablestore's Java SDK,
 * and are signed with the development key.
 *
 * <p>Threading: one thread at a time has it.
 */
final class GatewayConnection implements AutoCloseable {

  private static final DateTimeFormatter DATE =
      DateTimeFormatter.ofPattern("yyyy-MM-dd'T'HH:mm:ss.SSS'Z'", Locale.ROOT)
          .withZone(ZoneOffset.UTC);

  private static final String CONTENT_LENGTH = "content-length:";

  private final InstantSource clock;
  private final MessageDigest md5;
  private final Mac signer;
  private final Socket socket;
  private final InputStream in;
  private final OutputStream out;

  GatewayConnection(int port, Duration timeout, InstantSource clock) throws IOException {
    this.clock = clock;
    try {
      md5 = MessageDigest.getInstance("MD5");
      signer = Mac.getInstance("HmacSHA1");
      signer.init(new SecretKeySpec(AccessKeys.DEVELOPMENT.getBytes(US_ASCII), "HmacSHA1"));
    } catch (GeneralSecurityException e) {
      throw new IllegalStateException("every JDK has MD5 and HmacSHA1", e);
    }
    socket = new Socket(InetAddress.ofLiteral("127.0.0.1"), port);
    socket.setTcpNoDelay(true);
    socket.setSoTimeout(Math.toIntExact(timeout.toMillis()));
    in = new BufferedInputStream(socket.getInputStream());
    out = new BufferedOutputStream(socket.getOutputStream());
  }

  /**
   * Returns the body of the reply.
   *
   * @throws IOException also if the gateway answers with an error
   */
  byte[] call(String action, Message request) throws IOException {
    byte[] body = request.toByteArray();
    out.write(head(action, body).getBytes(US_ASCII));
    out.write(body);
    out.flush();
    String status = line();
    int length = 0;
    for (String header = line(); !header.isEmpty(); header = line()) {
      if (header.regionMatches(true, 0, CONTENT_LENGTH, 0, CONTENT_LENGTH.length())) {
        length = Integer.parseInt(header.substring(CONTENT_LENGTH.length()).strip());
      }
    }
    byte[] reply = in.readNBytes(length);
    if (!status.startsWith("HTTP/1.1 200")) {
      throw failed(action, ErrorReply.parseFrom(reply));
    }
    return reply;
  }

  static IOException failed(String action, ErrorReply error) {
    return new IOException(action + " has failed: " + error.getCode() + ": " + error.getMessage());
  }

  private String head(String action, byte[] body) {
    String signed =
        ("x-ots-accesskeyid:" + AccessKeys.DEVELOPMENT + "\n")
            + "x-ots-apiversion:2015-12-31\n"
            + ("x-ots-contentmd5:" + base64(md5.digest(body)) + "\n")
            + ("x-ots-date:" + DATE.format(clock.instant()) + "\n")
            + "x-ots-instancename:tideline\n"
            + ("x-ots-sdk-traceid:" + UUID.randomUUID() + "\n");
    byte[] signature = signer.doFinal(("/" + action + "\nPOST\n\n" + signed).getBytes(US_ASCII));
    return ("POST /" + action + " HTTP/1.1\r\n")
        + signed.replace("\n", "\r\n")
        + ("x-ots-signature: " + base64(signature) + "\r\n")
        + "User-Agent: ots-java-sdk 5.17.10\r\n"
        + ("Content-Length: " + body.length + "\r\n")
        + ("Host: 127.0.0.1:" + socket.getPort() + "\r\n")
        + "Connection: Keep-Alive\r\n\r\n";
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }

  private String line() throws IOException {
    StringBuilder line = new StringBuilder();
    for (int next = in.read(); next != '\n'; next = in.read()) {
      if (next < 0) {
        throw new EOFException("the gateway has closed the connection");
      }
      line.append((char) next);
    }
    return line.toString().strip();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
