package io.tideline.server.http;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import java.io.IOException;
import java.util.function.Supplier;

/** {@code GET /metrics}: a call that does nothing; if it is let through, the page is the answer. */
final class MetricsDialect implements Dialect {

  private static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

  private final Exchange exchange;
  private final Supplier<String> page;
  private final Untaken pages;

  MetricsDialect(Exchange exchange, Supplier<String> page, Untaken pages) {
    this.pages = pages;
    this.exchange = exchange;
    this.page = page;
  }

  /** What stands behind the interceptors. */
  static <Q, R> ServerCallHandler<Q, R> handler() {
    return (call, headers) ->
        new ServerCall.Listener<>() {
          @Override
          public void onHalfClose() {
            call.close(Status.OK, new Metadata());
          }
        };
  }

  @Override
  public byte[] request(HttpMemory.Share memory) {
    return new byte[0];
  }

  @Override
  public void begin(Metadata headers) {}

  @Override
  public void reply(byte[] wire) {
    throw new IllegalStateException("a scrape has no replies");
  }

  @Override
  public void end(Status status, Metadata trailers) throws IOException {
    if (!status.isOk()) {
      ConnectErrors.respond(exchange, status, trailers);
      return;
    }
    byte[] text = page.get().getBytes(UTF_8);
    exchange.respond(200, CONTENT_TYPE).put("Content-Length", text.length);
    exchange.finishLater(text, pages);
  }
}
