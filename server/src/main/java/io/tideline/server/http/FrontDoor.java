package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INTERNAL;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_IMPLEMENTED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static java.util.Map.entry;

import io.tideline.server.access.AccessRefusal;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.Texts;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import org.eclipse.jetty.http.HttpStatus;
import org.eclipse.jetty.server.Handler;
import org.eclipse.jetty.server.Request;
import org.eclipse.jetty.server.Response;
import org.eclipse.jetty.server.handler.ErrorHandler;
import org.eclipse.jetty.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * Decides what a request is for, and refuses those that are for nothing. Every refusal is an error
 * of the Connect protocol with an {@code ErrorDetail}.
 *
 * <p>Threading: Jetty's few threads. None waits for a caller.
 */
final class FrontDoor extends Handler.Abstract {

  /** Most starts take less; the next call may go to another node anyway. */
  private static final long START_RETRY_MILLIS = 1_000;

  /** Refusals and other short answers that wait for their callers: some KiB each. */
  static final int UNTAKEN_MAX = 256;

  /** The same for pages of metrics, which may have some hundred KiB. */
  private static final int UNTAKEN_PAGES_MAX = 2 * Api.SCRAPES_MAX;

  private static final List<String> READING = List.of("GET", "HEAD");

  private interface Answer {
    void give(Request request, Response response, Callback done) throws IOException;
  }

  /** What is answered at a path that is no method of the API. */
  private record Route(List<String> methods, Answer answer) {}

  private final Untaken untaken = new Untaken(UNTAKEN_MAX);
  private final Untaken untakenPages = new Untaken(UNTAKEN_PAGES_MAX);
  private final Map<String, Route> routes;
  private final SignIn signIn;
  private final SpareConnections spare;
  private final Origins origins;
  private final Supplier<@Nullable Api> served;
  private final Supplier<String> metrics;
  private final BooleanSupplier isServing;
  private final Supplier<Optional<String>> unready;
  private final MonotonicClock monotonic;

  /**
   * @param served null while the node opens its data, which tell who may call
   */
  FrontDoor(
      Origins origins,
      Supplier<@Nullable Api> served,
      Supplier<String> metrics,
      BooleanSupplier isServing,
      Supplier<Optional<String>> unready,
      SpareConnections spare,
      MonotonicClock monotonic) {
    this.spare = spare;
    this.monotonic = monotonic;
    this.origins = origins;
    this.served = served;
    this.metrics = metrics;
    this.isServing = isServing;
    this.unready = unready;
    this.signIn = new SignIn(origins, untaken);
    ConsolePages console = new ConsolePages();
    this.routes =
        Map.ofEntries(
            entry("/", new Route(READING, console::redirect)),
            entry("/console", new Route(READING, console::redirect)),
            entry(ConsolePages.PATH, new Route(READING, console::send)),
            entry(SignIn.PATH, new Route(List.of("POST", "DELETE"), this::signInOrOut)),
            entry("/metrics", new Route(READING, this::scrape)),
            entry("/health/live", new Route(READING, this::sayLive)),
            entry("/health/ready", new Route(READING, this::sayReady)));
  }

  @Override
  public boolean handle(Request request, Response response, Callback done) throws IOException {
    EarlyAnswer.keep(request);
    try {
      if (!isPreflight(request, response)) {
        route(request, response, done);
      } else {
        response.setStatus(HttpStatus.NO_CONTENT_204);
        done.succeeded();
      }
    } catch (FailureException | AccessRefusal refused) {
      Failure why = CallErrors.toFailure(refused);
      refuse(ConnectErrors.httpStatus(ErrorMapper.code(why.reason())), why, response, done);
    }
    return true;
  }

  /** Refuses the pages of other sites, and sets the headers for those that may call. */
  private boolean isPreflight(Request request, Response response) {
    String origin = request.getHeaders().get("Origin");
    if (origin == null) {
      return false;
    }
    if (origins.isOwn(origin, request)) {
      return false;
    }
    if (!origins.allows(origin)) {
      String advice =
          Origins.isSameOrigin(origin, request)
              ? ", which has no TLS and does not know that name; open it by its IP address or as localhost, or add that site to http.origins"
              : "; add it to http.origins";
      throw Failure.of(
              ERROR_REASON_PERMISSION_DENIED,
              "pages of " + shown(origin) + " may not call this node" + advice)
          .withField("Origin")
          .withValue(origin)
          .toException();
    }
    Origins.show(origin, response.getHeaders());
    boolean isPreflight = request.getMethod().equals("OPTIONS");
    if (isPreflight) {
      Origins.answerPreflight(response.getHeaders());
    }
    return isPreflight;
  }

  private void route(Request request, Response response, Callback done) throws IOException {
    String path = String.valueOf(request.getHttpURI().getPath());
    Route route = routes.get(path.startsWith(ConsolePages.PATH) ? ConsolePages.PATH : path);
    if (spare.carries(request)) {
      response.getHeaders().put("Connection", "close");
      if (!path.startsWith("/health/") && !path.equals("/metrics")) {
        refuse(HttpStatus.SERVICE_UNAVAILABLE_503, spare.refusal(), response, done);
        return;
      }
    }
    if (route == null) {
      call(path, request, response, done);
    } else if (route.methods().contains(request.getMethod())) {
      route.answer().give(request, response, done);
    } else {
      refuseMethod(String.join(", ", route.methods()), request, response, done);
    }
  }

  private void scrape(Request request, Response response, Callback done) {
    requireOwnHost(request);
    Api api = api();
    api.scrape(exchange(api, request, response, done), metrics, untakenPages);
  }

  private void sayLive(Request request, Response response, Callback done) {
    say(HttpStatus.OK_200, "live\n", response, done);
  }

  private void sayReady(Request request, Response response, Callback done) {
    Optional<String> why = unready.get();
    if (why.isEmpty()) {
      say(HttpStatus.OK_200, "ready\n", response, done);
    } else {
      say(HttpStatus.SERVICE_UNAVAILABLE_503, "not ready: " + why.get() + "\n", response, done);
    }
  }

  private void signInOrOut(Request request, Response response, Callback done) {
    // Until then it may not know the newest tokens. A node that is not ready needs its console.
    if (!isServing.getAsBoolean()) {
      throw starting();
    }
    signIn.answer(api().sessions(), request, response, done);
  }

  private Exchange exchange(Api api, Request request, Response response, Callback done) {
    return new Exchange(
        request, response, done, signIn.callerOf(request, api.sessions()), untaken, monotonic);
  }

  /** A page's GET of its own site names no origin. With TLS, the browser checks the name. */
  private void requireOwnHost(Request request) {
    String host = request.getHttpURI().getHost();
    if (host != null && !Origins.isTls(request) && !origins.allowsHost(host)) {
      throw Failure.of(
              ERROR_REASON_PERMISSION_DENIED,
              "this node is on loopback, and "
                  + shown(host)
                  + " is no name of that; call it as localhost, or add that site to http.origins")
          .withField("Host")
          .withValue(host)
          .toException();
    }
  }

  private void call(String path, Request request, Response response, Callback done)
      throws IOException {
    Api api = api();
    Api.Method method = api.find(path);
    if (method == null) {
      Failure unknown =
          Failure.of(
                  ERROR_REASON_NOT_IMPLEMENTED,
                  "there is no "
                      + shown(path)
                      + "; POST to /tideline.v1.SERVICE/METHOD, for example"
                      + " /tideline.v1.StoreService/ListStores, or GET /console/, /metrics, /health/live or"
                      + " /health/ready")
              .withValue(path);
      refuse(HttpStatus.NOT_FOUND_404, unknown, response, done);
      return;
    }
    if (!request.getMethod().equals("POST")) {
      refuseMethod("POST", request, response, done);
      return;
    }
    Exchange exchange = exchange(api, request, response, done);
    Dialect dialect = Api.dialect(method, exchange);
    if (dialect == null) {
      refuse(
          HttpStatus.UNSUPPORTED_MEDIA_TYPE_415, Api.wrongType(method, exchange), response, done);
    } else {
      api.call(method, exchange, dialect);
    }
  }

  private Api api() {
    Api api = served.get();
    if (api == null) {
      throw starting();
    }
    return api;
  }

  private static FailureException starting() {
    return Failure.of(
            ERROR_REASON_PARTITION_UNAVAILABLE,
            "the node is starting and opens its data; retry on another node, or soon")
        .withRetryAfterMillis(START_RETRY_MILLIS)
        .toException();
  }

  /** Answers what Jetty itself refuses: requests that are not HTTP, headers that are too large. */
  boolean handleError(Request request, Response response, Callback done) throws IOException {
    refuse(response.getStatus(), errorOf(request, response, "HTTP/1.1 or HTTP/2"), response, done);
    return true;
  }

  /** Why Jetty has refused a request. */
  static Failure errorOf(Request request, Response response, String protocols) {
    return response.getStatus() == HttpStatus.INTERNAL_SERVER_ERROR_500
        ? Failure.of(ERROR_REASON_INTERNAL, "the request has failed; see the node's log")
        : Failure.of(
            ERROR_REASON_MALFORMED_REQUEST,
            "the request is not "
                + protocols
                + " with at most "
                + HttpPort.HEADER_BYTES_MAX
                + " bytes of headers: "
                + shown(String.valueOf(request.getAttribute(ErrorHandler.ERROR_MESSAGE))));
  }

  private void refuseMethod(String allowed, Request request, Response response, Callback done)
      throws IOException {
    response.getHeaders().put("Allow", allowed);
    Failure why =
        Failure.of(
                ERROR_REASON_MALFORMED_REQUEST,
                shown(request.getMethod()) + " is not answered here; use " + allowed)
            .withValue(request.getMethod())
            .withLimit(allowed);
    refuse(HttpStatus.METHOD_NOT_ALLOWED_405, why, response, done);
  }

  private void refuse(int status, Failure why, Response response, Callback done)
      throws IOException {
    ConnectErrors.refuse(status, why, response, done, untaken);
  }

  private void say(int status, String text, Response response, Callback done) {
    response.setStatus(status);
    response.getHeaders().put("Content-Type", "text/plain; charset=utf-8");
    untaken.send(text.getBytes(StandardCharsets.UTF_8), response, done);
  }

  static String shown(String text) {
    return Texts.shorten(text, Limits.ERROR_VALUE_CHARS_MAX);
  }
}
