package io.tideline.server.backup.storage;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpExchange;
import com.sun.net.httpserver.HttpServer;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.URI;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicLong;

/** An HTTP server on loopback that gives prepared answers in turn, and then repeats the last. */
public final class MockServer implements AutoCloseable {
  public static final Answer OK = Answer.of("");
  public static final Answer SLOW_DOWN = Answer.error(503, "SlowDown", "Reduce your rate.");
  static final Map<String, String> KEYS =
      Map.of(
          "AWS_ACCESS_KEY_ID",
          "id",
          "AWS_SECRET_ACCESS_KEY",
          "hidden-secret",
          "AWS_SESSION_TOKEN",
          "hidden-token");

  /**
   * @param length as announced; if the body is shorter, the connection breaks
   */
  public record Answer(int status, String body, int length) {
    static Answer of(String body) {
      return new Answer(200, body, body.length());
    }

    public static Answer error(int status, String code, String message) {
      String body = "<Error><Code>%s</Code><Message>%s</Message></Error>".formatted(code, message);
      return new Answer(status, body, body.length());
    }
  }

  record Request(String method, URI uri, Headers headers, String body) {
    String header(String name) {
      return headers.getFirst(name);
    }
  }

  /** The time of its stores, which only their pauses move. These end at once. */
  public final Scheduler time =
      new Scheduler() {
        private final AtomicLong nowMillis = new AtomicLong();

        @Override
        public long millis() {
          return nowMillis.get();
        }

        @Override
        public boolean await(CountDownLatch latch, long millis) {
          nowMillis.addAndGet(millis);
          return latch.getCount() == 0;
        }
      };

  final List<Request> requests = new CopyOnWriteArrayList<>();

  private final Queue<Answer> answers = new ConcurrentLinkedQueue<>(List.of(OK));
  private final List<ObjectStore> stores = new CopyOnWriteArrayList<>();
  private final HttpServer server;

  public MockServer() throws IOException {
    server = HttpServer.create(new InetSocketAddress("127.0.0.1", 0), 0, "/", this::serve);
    server.start();
  }

  /** Also forgets the requests so far. */
  public void answer(Answer... inTurn) {
    requests.clear();
    answers.clear();
    answers.addAll(List.of(inTurn));
  }

  public String endpoint() {
    return "http://127.0.0.1:" + server.getAddress().getPort();
  }

  TargetSettings settings(Map<String, String> environment, String... more) throws ConfigException {
    return NodeConfig.load(null, environment, List.of("backup.s3_endpoint=" + endpoint()))
        .with(more)
        .targetSettings();
  }

  /** Of s3://bucket/p. It is closed with the server. */
  ObjectStore store(TargetSettings settings) throws TargetException {
    stores.add(new S3Store(TargetName.bucket("s3://bucket/p"), settings, 1_000, time));
    return stores.getLast();
  }

  public ObjectStore storeOfJob() throws ConfigException, TargetException {
    return store(settings(KEYS).forJob());
  }

  private void serve(HttpExchange exchange) throws IOException {
    try (exchange) {
      String method = exchange.getRequestMethod();
      String body = new String(exchange.getRequestBody().readAllBytes(), ISO_8859_1);
      requests.add(
          new Request(method, exchange.getRequestURI(), exchange.getRequestHeaders(), body));
      Answer answer = answers.size() > 1 ? answers.remove() : answers.element();
      exchange.getResponseHeaders().add("Connection", "close");
      exchange.getResponseHeaders().add("Last-Modified", "Thu, 01 Jan 1970 00:00:07 GMT");
      exchange.getResponseHeaders().add("Content-Length", Integer.toString(answer.length()));
      if (method.equals("HEAD") || answer.length() == 0) {
        exchange.sendResponseHeaders(answer.status(), -1);
      } else {
        exchange.sendResponseHeaders(answer.status(), answer.length());
        exchange.getResponseBody().write(answer.body().getBytes(ISO_8859_1));
        exchange.getResponseBody().flush();
      }
    }
  }

  void stop() {
    server.stop(0);
  }

  @Override
  public void close() throws IOException {
    stop();
    for (ObjectStore store : stores) {
      store.close();
    }
  }
}
