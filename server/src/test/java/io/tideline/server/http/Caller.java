package io.tideline.server.http;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Struct;
import com.google.protobuf.util.JsonFormat;
import io.tideline.proto.v1.ErrorDetail;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse;
import java.net.http.HttpResponse.BodyHandlers;
import java.time.Duration;
import java.util.Base64;

/** Calls a node by HTTP, with the JDK's client or a bare socket. */
final class Caller implements AutoCloseable {

  /** Far above what a slow machine needs, so that it ends only what hangs. */
  static final Duration PATIENCE = Duration.ofSeconds(30);

  private final URI root;
  private final HttpClient client;

  /** An error of the Connect protocol. */
  record Refusal(String code, String message, ErrorDetail detail) {

    /** Checks that both forms of the detail say the same. */
    static Refusal of(Struct error) throws InvalidProtocolBufferException {
      Struct detail =
          error.getFieldsOrThrow("details").getListValue().getValues(0).getStructValue();
      assertThat(detail.getFieldsOrThrow("type").getStringValue())
          .isEqualTo("tideline.v1.ErrorDetail");
      ErrorDetail value =
          ErrorDetail.parseFrom(
              Base64.getDecoder().decode(detail.getFieldsOrThrow("value").getStringValue()));
      String debug = JsonFormat.printer().print(detail.getFieldsOrThrow("debug"));
      assertThat(parse(debug, ErrorDetail.newBuilder()).build()).isEqualTo(value);
      return new Refusal(
          error.getFieldsOrThrow("code").getStringValue(),
          error.getFieldsOrThrow("message").getStringValue(),
          value);
    }

    static Refusal of(String json) throws InvalidProtocolBufferException {
      return of(parse(json, Struct.newBuilder()).build());
    }

    String reason() {
      return detail.getReason().name().substring("ERROR_REASON_".length());
    }
  }

  Caller(TestNode node) {
    this(node, "http", HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1));
  }

  Caller(TestNode node, String scheme, HttpClient.Builder client) {
    this.root = URI.create(scheme + "://" + node.server().info().address().httpAddress());
    this.client = client.build();
  }

  static <B extends Message.Builder> B parse(String json, B builder)
      throws InvalidProtocolBufferException {
    JsonFormat.parser().merge(json, builder);
    return builder;
  }

  /**
   * @param headers names and values in turn
   */
  HttpRequest.Builder to(String path, String... headers) {
    HttpRequest.Builder request = HttpRequest.newBuilder(root.resolve(path)).timeout(PATIENCE);
    for (int i = 0; i < headers.length; i += 2) {
      request.setHeader(headers[i], headers[i + 1]);
    }
    return request;
  }

  HttpRequest.Builder json(String method, String json, String... headers) {
    return to(Contract.path(Contract.method(method)), headers)
        .setHeader("Content-Type", "application/json")
        .POST(BodyPublishers.ofString(json));
  }

  HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
    return send(request, BodyHandlers.ofString());
  }

  <T> HttpResponse<T> send(HttpRequest.Builder request, HttpResponse.BodyHandler<T> body)
      throws IOException, InterruptedException {
    return client.send(request.build(), body);
  }

  /** Sends a request that must be refused with this status. */
  Refusal refused(int status, HttpRequest.Builder request) throws Exception {
    HttpResponse<String> response = send(request);
    assertThat(response.statusCode()).as(response.body()).isEqualTo(status);
    assertThat(response.headers().firstValue("Content-Type")).hasValue("application/json");
    return Refusal.of(response.body());
  }

  /** With small buffers, so that the node notices soon if nothing is read. */
  Socket connect() throws IOException {
    Socket socket = new Socket();
    socket.setReceiveBufferSize(8 << 10);
    socket.setSoTimeout((int) PATIENCE.toMillis());
    socket.setTcpNoDelay(true);
    socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), root.getPort()));
    return socket;
  }

  /** The line and headers of a call in HTTP/1.1 with JSON, without the empty line. */
  static String head(String method) {
    return "POST "
        + Contract.path(Contract.method(method))
        + " HTTP/1.1\r\nHost: node\r\nContent-Type: application/json\r\nAccept: text/event-stream\r\n";
  }

  /** A whole call in HTTP/1.1, of ASCII. */
  static String raw(String method, String json) {
    return head(method) + "Content-Length: " + json.length() + "\r\n\r\n" + json;
  }

  static String timeline(String name) {
    return "{\"fields\":[{\"stringValue\":\"" + name + "\"}]}";
  }

  /** A series without labels. */
  static long metric(TestNode node, String name) throws IOException, InterruptedException {
    String page = node.metrics();
    return page.lines()
        .filter(line -> line.startsWith(name + " "))
        .map(line -> (long) Double.parseDouble(line.substring(name.length())))
        .findFirst()
        .orElseThrow(() -> new AssertionError(name + " is not in: " + page));
  }

  @Override
  public void close() {
    client.shutdownNow();
  }
}
