package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;

import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.IOException;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.eclipse.jetty.http.HttpField;
import org.eclipse.jetty.http.HttpFields;
import org.eclipse.jetty.http.HttpHeader;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.util.Callback;

/**
 * Hands requests to an {@link Adapter}, and sends its replies.
 *
 * <p>Threading: one virtual thread reads a request, serves it and sends the reply.
 */
final class AdapterDoor extends Handler.Abstract {

  private static final String CONTENT_TYPE = "application/octet-stream";

  /** A reply of up to this size is covered by {@link Api#CALL_BYTES}, and nobody waits for it. */
  private static final int SHORT_BYTES_MAX = 4 << 10;

  private final Adapter adapter;
  private final HttpMemory memory;
  private final Executor virtualThreads;
  private final MonotonicClock monotonic;
  private final Untaken untaken = new Untaken(FrontDoor.UNTAKEN_MAX);

  /** Each request holds one, so who has all knows that none is in flight. */
  private final Semaphore inFlight = new Semaphore(Integer.MAX_VALUE);

  private volatile boolean isStopping;

  AdapterDoor(
      Adapter adapter, HttpMemory memory, Executor virtualThreads, MonotonicClock monotonic) {
    this.adapter = adapter;
    this.memory = memory;
    this.virtualThreads = virtualThreads;
    this.monotonic = monotonic;
  }

  @Override
  public boolean handle(Request request, Response response, Callback done) {
    if (Thread.currentThread().isVirtual() || isStopping) {
      serve(request, response, done);
    } else {
      // Jetty uses its own few threads for bytes that it has read ahead, as when it looks for TLS.
      virtualThreads.execute(() -> serve(request, response, done));
    }
    return true;
  }

  private void serve(Request request, Response response, Callback done) {
    Exchange exchange = new Exchange(request, response, done, null, untaken, monotonic);
    boolean isCounted = inFlight.tryAcquire();
    try (HttpMemory.Share share = memory.new Share()) {
      Adapter.Reply reply = answer(request, exchange, share);
      UnreadBody.discard(request, monotonic);
      if (isStopping) {
        response.getHeaders().put(HttpFields.CONNECTION_CLOSE);
      }
      send(reply, exchange);
    } catch (IOException gone) {
      exchange.failed(gone);
    } catch (RuntimeException | Error defect) {
      done.failed(defect);
    } finally {
      if (isCounted) {
        inFlight.release();
      }
    }
  }

  private Adapter.Reply answer(Request request, Exchange exchange, HttpMemory.Share share)
      throws IOException {
    if (isStopping) {
      return adapter.refusal(
          Failure.of(
              ERROR_REASON_SHUTTING_DOWN,
              "the node is shutting down; retry on another node, or when it is back"));
    }
    try {
      share.reserve(Api.CALL_BYTES + exchange.headerBytes());
    } catch (FailureException full) {
      return adapter.refusal(full.failure());
    }
    return adapter.answer(new AdapterRequest(request, share));
  }

  /** Answers what Jetty itself refuses. */
  boolean handleError(Request request, Response response, Callback done) throws IOException {
    send(
        adapter.refusal(FrontDoor.errorOf(request, response, "HTTP/1.1")),
        new Exchange(request, response, done, null, untaken, monotonic));
    return true;
  }

  private void send(Adapter.Reply reply, Exchange exchange) throws IOException {
    HttpFields.Mutable headers = exchange.respond(reply.status(), CONTENT_TYPE);
    // Jetty would spell the names that it knows in its own way.
    reply.headers().forEach((name, value) -> headers.add(new HttpField(null, name, value)));
    headers.put(HttpHeader.CONTENT_LENGTH, reply.body().length);
    if (reply.body().length <= SHORT_BYTES_MAX) {
      exchange.finishLater(reply.body(), untaken);
    } else {
      exchange.out().write(reply.body());
      exchange.finish();
    }
    exchange.succeeded();
  }

  void refuseFurther() {
    isStopping = true;
  }

  /** Whether all requests in flight have ended in time. */
  boolean awaitIdle(long millis) throws InterruptedException {
    boolean isIdle = inFlight.tryAcquire(Integer.MAX_VALUE, millis, TimeUnit.MILLISECONDS);
    if (isIdle) {
      inFlight.release(Integer.MAX_VALUE);
    }
    return isIdle;
  }
}
