package io.tideline.server.http;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;

import com.google.protobuf.Descriptors;
import io.grpc.ServerInterceptor;
import io.grpc.ServerInterceptors;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServerStreamTracer;
import io.grpc.protobuf.ProtoMethodDescriptorSupplier;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailSignalsRequest;
import io.tideline.server.access.Sessions;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import java.io.IOException;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The methods that can be called by HTTP, and the threads of their calls: one virtual thread each,
 * for as long as it lasts.
 *
 * <p>Threading: safe for many threads.
 */
final class Api {

  private static final Logger log = LoggerFactory.getLogger(Api.class);

  /** The public contract. What nodes call of each other is not served, whoever asks. */
  private static final String PACKAGE = "tideline.v1.";

  /**
   * Heap of a call: its thread, Jetty's stream, request and response, and the tail itself.
   * Measured: 9 KiB.
   */
  static final long CALL_BYTES = 10 << 10;

  /** The same with the headers of a browser that shows a token. */
  static final long DEVICE_CALL_BYTES = CALL_BYTES + (3 << 10);

  /** Scrapes at once. They run on Jetty's threads, so that a node full of calls still tells so. */
  static final int SCRAPES_MAX = 4;

  /** A scrape takes some milliseconds, and is repeated in seconds. */
  private static final long SCRAPE_RETRY_MILLIS = 1_000;

  /**
   * A method behind its interceptors.
   *
   * @param schema has the types of its messages
   */
  record Method(ServerMethodDefinition<?, ?> definition, Descriptors.MethodDescriptor schema) {}

  /** By path. */
  private final Map<String, Method> methods = new HashMap<>();

  /** Who may ask for the node's status may have its metrics. */
  private final ServerMethodDefinition<?, ?> scrape;

  private final Sessions sessions;
  private final HttpMemory memory;
  private final Semaphore scrapes = new Semaphore(SCRAPES_MAX);
  private final ExecutorService threads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("http-call-", 0).factory());
  private final CallLoop.Surroundings surroundings;

  Api(
      List<ServerServiceDefinition> services,
      List<ServerInterceptor> interceptors,
      ServerStreamTracer.Factory tracers,
      Sessions sessions,
      HttpMemory memory) {
    this.sessions = sessions;
    this.memory = memory;
    for (ServerServiceDefinition service : services) {
      if (service.getServiceDescriptor().getName().startsWith(PACKAGE)) {
        ServerInterceptors.intercept(service, interceptors).getMethods().forEach(this::add);
      }
    }
    ServerServiceDefinition monitoring =
        ServerServiceDefinition.builder(AdminServiceGrpc.SERVICE_NAME)
            .addMethod(AdminServiceGrpc.getGetNodeStatusMethod(), MetricsDialect.handler())
            .build();
    this.scrape =
        ServerInterceptors.intercept(monitoring, interceptors).getMethods().iterator().next();
    ScheduledThreadPoolExecutor timer =
        new ScheduledThreadPoolExecutor(
            1, Thread.ofPlatform().daemon().name("http-deadlines").factory());
    timer.setRemoveOnCancelPolicy(true);
    this.surroundings = new CallLoop.Surroundings(tracers, timer);
  }

  private void add(ServerMethodDefinition<?, ?> method) {
    var described = method.getMethodDescriptor();
    if (!described.getType().clientSendsOneMessage()) {
      return; // A call by HTTP has one request.
    }
    if (!(described.getSchemaDescriptor() instanceof ProtoMethodDescriptorSupplier schema)) {
      throw new IllegalArgumentException(described.getFullMethodName() + " has no form in HTTP");
    }
    methods.put(
        "/" + described.getFullMethodName(), new Method(method, schema.getMethodDescriptor()));
  }

  Sessions sessions() {
    return sessions;
  }

  @Nullable Method find(String path) {
    return methods.get(path);
  }

  /** Null if the method cannot be called with the request's type of content. */
  static @Nullable Dialect dialect(Method method, Exchange exchange) {
    String type = lowerCase(exchange.header("Content-Type")).split(";", 2)[0].strip();
    boolean isStream = method.schema().isServerStreaming();
    for (Codec codec : Codec.values()) {
      if (!isStream && type.equals(codec.unaryType())) {
        return new UnaryDialect(exchange, method.schema(), codec);
      }
      if (isStream && type.equals(codec.streamType())) {
        return new StreamDialect(exchange, method.schema(), codec);
      }
    }
    boolean wantsEvents =
        type.equals(Codec.JSON.unaryType())
            && lowerCase(exchange.header("Accept")).contains(EventDialect.CONTENT_TYPE);
    return wantsEvents && isTail(method) ? new EventDialect(exchange, method.schema()) : null;
  }

  /** What to say if there is no {@link #dialect}. */
  static Failure wrongType(Method method, Exchange exchange) {
    String types =
        method.schema().isServerStreaming()
            ? Codec.JSON.streamType() + " or " + Codec.PROTO.streamType()
            : Codec.JSON.unaryType() + " or " + Codec.PROTO.unaryType();
    String events = isTail(method) ? ", or application/json with Accept: text/event-stream" : "";
    return Failure.of(
            ERROR_REASON_MALFORMED_REQUEST,
            "call " + method.schema().getName() + " with Content-Type: " + types + events)
        .withField("Content-Type")
        .withValue(lowerCase(exchange.header("Content-Type")))
        .withLimit(types + events);
  }

  private static boolean isTail(Method method) {
    Descriptors.Descriptor request = method.schema().getInputType();
    return request.equals(TailRequest.getDescriptor())
        || request.equals(TailCursorsRequest.getDescriptor())
        || request.equals(TailSignalsRequest.getDescriptor())
        || (request.equals(SyncInboxRequest.getDescriptor())
            && method.schema().isServerStreaming());
  }

  private static String lowerCase(@Nullable String header) {
    return Objects.requireNonNullElse(header, "").toLowerCase(Locale.ROOT);
  }

  /**
   * Serves a call on a thread of its own.
   *
   * @throws FailureException if the call is not begun
   */
  void call(Method method, Exchange exchange, Dialect dialect) {
    HttpMemory.Share share = memory.new Share();
    share.reserve(CALL_BYTES + exchange.headerBytes());
    try {
      threads.execute(() -> serve(method.definition(), exchange, dialect, share).run());
    } catch (RejectedExecutionException e) {
      share.close();
      throw Failure.of(
              ERROR_REASON_SHUTTING_DOWN,
              "the node is shutting down; retry on another node, or when it is back")
          .toException();
    }
  }

  /** As {@link #call} for the metrics, on this thread. */
  void scrape(Exchange exchange, Supplier<String> page, Untaken pages) {
    if (!scrapes.tryAcquire()) {
      throw Failure.of(
              ERROR_REASON_IN_FLIGHT_BYTES,
              SCRAPES_MAX + " others are reading the metrics; retry later")
          .withLimit(SCRAPES_MAX + " at once")
          .withRetryAfterMillis(SCRAPE_RETRY_MILLIS)
          .toException();
    }
    Runnable end;
    try {
      end = serve(scrape, exchange, new MetricsDialect(exchange, page, pages), memory.new Share());
    } finally {
      // Before the page is sent: a caller who has it must not count against their own next scrape.
      scrapes.release();
    }
    end.run();
  }

  /** Returns what hands the exchange back to Jetty. */
  private Runnable serve(
      ServerMethodDefinition<?, ?> method,
      Exchange exchange,
      Dialect dialect,
      HttpMemory.Share share) {
    try (share) {
      new CallLoop<>(method, exchange, dialect, share).run(surroundings);
    } catch (IOException | InterruptedException e) {
      // The caller has gone, or the node stops.
      return () -> exchange.failed(e);
    } catch (RuntimeException | Error e) {
      log.error("a call of {} by HTTP failed", method.getMethodDescriptor().getFullMethodName(), e);
      return () -> exchange.failed(e);
    }
    return exchange::succeeded;
  }

  /** Takes no more calls, and waits for those in flight; then cuts them off. */
  void stop(long graceMillis) throws InterruptedException {
    threads.shutdown();
    try {
      if (!threads.awaitTermination(graceMillis, TimeUnit.MILLISECONDS)) {
        log.warn("calls by HTTP still in flight after {} ms are cut off", graceMillis);
        threads.shutdownNow();
        threads.awaitTermination(graceMillis, TimeUnit.MILLISECONDS);
      }
    } finally {
      surroundings.timer().shutdownNow();
    }
  }
}
