package io.tideline.it.clients;

import static io.tideline.it.clients.JavaValues.identifier;
import static io.tideline.it.clients.JavaValues.identifiers;
import static io.tideline.it.clients.JavaValues.store;
import static io.tideline.it.clients.JavaValues.toJson;
import static java.util.Objects.requireNonNull;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.NullNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Cursor;
import io.tideline.client.CursorEvent;
import io.tideline.client.CursorTail;
import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.SyncResult;
import io.tideline.client.Tail;
import io.tideline.client.TailEvent;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/** The driver of the Java client: the calls that keep state. {@link JavaCalls} has the others. */
final class JavaDriver implements Driver {

  private final Queue<JsonNode> tailed = new ArrayDeque<>();
  private @Nullable TidelineClient client;
  private @Nullable Tail tail;
  private @Nullable CursorTail cursorTail;

  /** One that needs the call {@code connect} first. */
  JavaDriver() {}

  /** One that uses this client, and closes it. */
  JavaDriver(TidelineClient client) {
    this.client = client;
  }

  @Override
  public JsonNode call(JsonNode request) throws Exception {
    try {
      return Trees.object().set("ok", result(request));
    } catch (TidelineException e) {
      return Trees.object()
          .set(
              "error",
              error(e.code().name(), e)
                  .put("field", e.field())
                  .put("value", e.value())
                  .put("limit", e.limit())
                  .put("unknown", e.isOutcomeUnknown()));
    } catch (IllegalArgumentException e) {
      return Trees.object().set("error", error("ARGUMENT", e));
    }
  }

  private static ObjectNode error(String reason, Exception e) {
    return Trees.object().put("reason", reason).put("message", e.getMessage());
  }

  private JsonNode result(JsonNode request) throws Exception {
    return switch (request.required("op").asText()) {
      case "connect" -> connect(request);
      case "tail" -> tail(request);
      case "next" -> next(request.required("count").asInt());
      case "tailCursors" -> tailCursors(request);
      case "nextCursor" -> nextCursor(request);
      case "parallel" -> parallel(request.required("calls"));
      default -> new JavaCalls(client()).result(request);
    };
  }

  private TidelineClient client() {
    return requireNonNull(client, "not connected");
  }

  private JsonNode connect(JsonNode request) {
    close();
    TidelineClientBuilder builder =
        TidelineClient.builder()
            .addresses(JavaValues.strings(request.required("addresses")).toArray(String[]::new))
            .deadline(Duration.ofMillis(request.required("timeoutMs").asLong()))
            // The proxy must see each call. The node with TLS has none.
            .multiplex(request.has("ca"));
    if (request.has("ca")) {
      builder.tls(TlsOptions.trusting(Path.of(request.get("ca").asText())));
    }
    if (request.has("token")) {
      builder.token(request.get("token").asText());
    }
    if (request.has("tokenFile")) {
      builder.token(() -> read(Path.of(request.get("tokenFile").asText())));
    }
    client = builder.build();
    return NullNode.getInstance();
  }

  private static String read(Path file) {
    try {
      return Files.readString(file);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private JsonNode tail(JsonNode request) {
    TailSpec.Builder spec = TailSpec.builder(store(request));
    for (JsonNode position : request.required("timelines")) {
      spec.after(identifier(position.required("timeline")), position.required("after").asLong());
    }
    tail = client().tail(spec.build());
    return NullNode.getInstance();
  }

  private JsonNode next(int count) throws InterruptedException, TimeoutException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (tailed.size() < count) {
      if (requireNonNull(tail).next(left(deadline)).orElse(null)
          instanceof TailEvent.Entries(SyncResult result)) {
        for (Entry entry : result.orThrow().entries()) {
          tailed.add(toJson(result.timeline().identifier(), entry));
        }
      }
    }
    ArrayNode events = Trees.object().arrayNode();
    while (events.size() < count) {
      events.add(tailed.remove());
    }
    return events;
  }

  private JsonNode tailCursors(JsonNode request) {
    List<Identifier> timelines = identifiers(request.required("timelines"));
    cursorTail =
        request.has("reader")
            ? client().cursors().tail(store(request), request.get("reader").asText(), timelines)
            : client().cursors().tailAll(store(request), timelines);
    return NullNode.getInstance();
  }

  private JsonNode nextCursor(JsonNode request) throws InterruptedException, TimeoutException {
    long deadline = System.nanoTime() + PATIENCE.toNanos();
    while (true) {
      if (requireNonNull(cursorTail).next(left(deadline)).orElse(null)
          instanceof CursorEvent.Moved moved) {
        for (Cursor cursor : moved.cursors()) {
          if (cursor.reader().equals(request.required("reader").asText())
              && cursor.sequenceId() == request.required("id").asLong()) {
            return Trees.object()
                .put("reader", cursor.reader())
                .put("id", cursor.sequenceId())
                .set("timeline", toJson(moved.timeline().identifier()));
          }
        }
      }
    }
  }

  private static Duration left(long deadlineNanoTime) throws TimeoutException {
    long nanos = deadlineNanoTime - System.nanoTime();
    if (nanos <= 0) {
      throw new TimeoutException("the tail has not told it after " + PATIENCE);
    }
    return Duration.ofNanos(nanos);
  }

  private JsonNode parallel(JsonNode calls) throws InterruptedException {
    JavaCalls java = new JavaCalls(client());
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      List<Callable<JsonNode>> tasks = Trees.list(calls, call -> () -> java.result(call));
      return Trees.array(threads.invokeAll(tasks), JavaDriver::resultOf);
    }
  }

  private static JsonNode resultOf(Future<JsonNode> done) {
    if (done.state() == Future.State.FAILED && done.exceptionNow() instanceof RuntimeException e) {
      throw e;
    }
    return done.resultNow();
  }

  @Override
  public void close() {
    if (tail != null) {
      tail.close();
    }
    if (cursorTail != null) {
      cursorTail.close();
    }
    if (client != null) {
      client.close();
    }
    tail = null;
    cursorTail = null;
    client = null;
    tailed.clear();
  }
}
