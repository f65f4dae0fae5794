package io.tideline.server.access;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.net.HostAndPort;
import io.netty.util.internal.PlatformDependent;
import io.tideline.server.node.TestNode;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.SSLSocket;
import org.jspecify.annotations.Nullable;

/** A connection to the gRPC port whose frames are made by hand (RFC 9113, 7541). */
final class RawConnection implements AutoCloseable {
  static final String HEALTH = "/grpc.health.v1.Health/Check";

  private static final int DATA = 0;
  private static final int HEADERS = 1;
  private static final int SETTINGS = 4;
  private static final int PING = 6;
  private static final int WINDOW_UPDATE = 8;
  private static final int UNKNOWN_TYPE = 99;
  private static final int END_HEADERS = 4;
  private static final byte[] NO_HEADER_TABLE = {0, 1, 0, 0, 0, 0};

  private final SSLSocket socket;
  private int stream = -1;

  private RawConnection(SSLSocket socket) {
    this.socket = socket;
  }

  static RawConnection toGrpc(Callers callers, TestNode node) throws Exception {
    SSLSocket socket = connect(callers, node.server().info().address().grpcAddress(), "h2");
    socket.getOutputStream().write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
    socket.getOutputStream().write(frame(SETTINGS, 0, 0, new byte[0]));
    return new RawConnection(socket);
  }

  /** With TLS, and without a certificate. */
  static SSLSocket connect(Callers callers, String address, String protocol) throws Exception {
    HostAndPort at = HostAndPort.fromString(address);
    SSLSocket socket =
        (SSLSocket)
            callers
                .certificates()
                .clientContext(null)
                .getSocketFactory()
                .createSocket(at.getHost(), at.getPort());
    SSLParameters parameters = socket.getSSLParameters();
    parameters.setApplicationProtocols(new String[] {protocol});
    socket.setSSLParameters(parameters);
    socket.setSoTimeout(30_000);
    return socket;
  }

  /** Sends the headers of a call. */
  void begin(String path, @Nullable String token) throws IOException {
    List<String> headers =
        new ArrayList<>(
            List.of(
                ":method POST",
                ":scheme https",
                ":authority node",
                ":path " + path,
                "content-type application/grpc",
                "te trailers"));
    if (token != null) {
      headers.add("authorization Bearer " + token);
    }
    ByteArrayOutputStream block = new ByteArrayOutputStream();
    for (String header : headers) {
      block.write(0);
      for (String part : header.split(" ", 2)) {
        writeLength(part.length(), block);
        block.writeBytes(part.getBytes(US_ASCII));
      }
    }
    stream += 2;
    socket.getOutputStream().write(frame(HEADERS, END_HEADERS, stream, block.toByteArray()));
  }

  private static void writeLength(int length, ByteArrayOutputStream out) {
    out.write(Math.min(length, 127));
    if (length >= 127) {
      int rest = length - 127;
      for (; rest >= 128; rest >>= 7) {
        out.write(128 | rest);
      }
      out.write(rest);
    }
  }

  /**
   * Sends parts of requests, each byte with 16 KiB of nothing; the most that the network's memory
   * has grown by.
   */
  long bytesHeldByTrickles(String path, @Nullable String token) {
    long before = PlatformDependent.usedDirectMemory();
    long most = before;
    try {
      for (int call = 0; call < 20; call++) {
        begin(path, token);
        socket.getOutputStream().write(frame(DATA, 0, stream, new byte[] {0, 0, 0, 0, 120}));
        for (int i = 0; i < 100; i++) {
          ByteArrayOutputStream record = new ByteArrayOutputStream();
          record.writeBytes(frame(DATA, 0, stream, new byte[1]));
          record.writeBytes(frame(UNKNOWN_TYPE, 0, 0, new byte[16_000]));
          record.writeTo(socket.getOutputStream());
        }
        most = Math.max(most, PlatformDependent.usedDirectMemory());
      }
      awaitRead();
    } catch (IOException cutOff) {
      assertThat(cutOff.toString()).doesNotContain("timed out");
    }
    return Math.max(most, PlatformDependent.usedDirectMemory()) - before;
  }

  /** Begins calls and reads nothing, with headers that are not compressed by earlier ones. */
  void beginUnread(int count, String path, String token) throws IOException {
    socket.setReceiveBufferSize(4 << 10);
    socket.getOutputStream().write(frame(SETTINGS, 0, 0, NO_HEADER_TABLE));
    for (int call = 0; call < count; call++) {
      begin(path, token);
    }
  }

  /** Makes a mistake that ends the last call's stream alone. */
  void breakStream() throws IOException {
    byte[] beyondAnyWindow = ByteBuffer.allocate(4).putInt(Integer.MAX_VALUE).array();
    socket.getOutputStream().write(frame(WINDOW_UPDATE, 0, stream, beyondAnyWindow));
    awaitRead();
  }

  /** Fails if the node has ended the connection. */
  void poke() throws IOException {
    socket.getOutputStream().write(frame(UNKNOWN_TYPE, 0, 0, new byte[0]));
  }

  /** Returns when the node has read all that was sent. */
  private void awaitRead() throws IOException {
    socket.getOutputStream().write(frame(PING, 0, 0, new byte[8]));
    DataInputStream frames = new DataInputStream(socket.getInputStream());
    int lengthAndType;
    do {
      lengthAndType = frames.readInt();
      frames.skipNBytes(1 + Integer.BYTES + (lengthAndType >>> 8));
    } while ((lengthAndType & 0xff) != PING);
  }

  private static byte[] frame(int type, int flags, int stream, byte[] payload) {
    return ByteBuffer.allocate(9 + payload.length)
        .putInt((payload.length << 8) | type)
        .put((byte) flags)
        .putInt(stream)
        .put(payload)
        .array();
  }

  @Override
  public void close() throws IOException {
    socket.close();
  }
}
