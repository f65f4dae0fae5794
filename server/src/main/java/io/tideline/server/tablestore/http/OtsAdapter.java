package io.tideline.server.tablestore.http;

import com.google.protobuf.Message;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.Deadline;
import io.tideline.server.access.Caller;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.http.Adapter;
import io.tideline.server.http.AdapterRequest;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.local.LocalRequest;
import io.tideline.server.tablestore.call.Action;
import io.tideline.server.tablestore.call.Call;
import io.tideline.server.tablestore.call.Failures;
import io.tideline.server.tablestore.call.Protos;
import io.tideline.server.tablestore.wire.NameForm;
import io.tideline.server.tablestore.wire.OtsCode;
import io.tideline.server.tablestore.wire.OtsException;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;

/**
 * Checks a request, runs its action and signs the reply. A body is read only when the signature of
 * its headers is right and its key counts, so a stranger's takes no memory.
 *
 * <p>Lifetime: it refuses every request until {@link #serve}. Threading: safe for many threads.
 */
public final class OtsAdapter implements Adapter {

  /** From the end of the body. The SDKs wait 30 s for a reply. */
  private static final long DEADLINE_SECONDS = 20;

  /** The port has counted so much for every request. */
  private static final int SMALL_REPLY_BYTES = 4 << 10;

  private static final int UUID_CHARS = 36;
  private static final NameForm UUID_FORM = new NameForm("[0-9a-f-]", "[0-9a-f-]", UUID_CHARS);

  private record Serving(Backend node, Signatures signatures) {}

  private final Actions actions;
  private final RequestMetrics metrics;
  private final InstantSource clock;
  private final MonotonicClock monotonic;

  /** A request's id may become a message's key, so it differs among nodes and their runs. */
  private final UUID firstId = UUID.randomUUID();

  private final AtomicLong requestCount = new AtomicLong();
  private volatile @Nullable Serving serving;

  /**
   * @param clock the machine's, to which clients' dates are compared
   */
  public OtsAdapter(
      List<Action<?>> actions, NodeMetrics metrics, InstantSource clock, MonotonicClock monotonic) {
    this.actions = new Actions(actions);
    this.metrics = new RequestMetrics(metrics.registry());
    this.clock = clock;
    this.monotonic = monotonic;
  }

  public void serve(Backend node) {
    serving = new Serving(node, new Signatures(node.keys()));
  }

  @Override
  public Reply answer(AdapterRequest request) throws IOException {
    Exchange exchange = new Exchange(request.path());
    try {
      return exchange.run(request);
    } catch (OtsException refused) {
      return exchange.refuse(refused);
    } catch (RuntimeException e) {
      // This logs what nobody has expected.
      return exchange.refuse(Failures.of(CallErrors.toFailure(e)));
    }
  }

  @Override
  public Reply refusal(Failure why) {
    return new Exchange("").refuse(Failures.of(why));
  }

  /** One request and its reply. */
  private final class Exchange {
    private final long startNanos = monotonic.nanos();
    private final String id = nextRequestId();
    private final String path;

    /** A handler may add to them from several threads. */
    private final Map<String, String> handlersHeaders = new ConcurrentHashMap<>(0);

    private String actionName = RequestMetrics.NO_ACTION;
    private Signatures.@Nullable Claim claim;

    Exchange(String path) {
      this.path = path;
    }

    Reply run(AdapterRequest request) throws IOException {
      Serving served = serving;
      if (served == null) {
        throw new OtsException(
            OtsCode.PARTITION_UNAVAILABLE, "The node is starting. Retry soon, or on another node.");
      }
      OtsHeaders headers = new OtsHeaders(request);
      // First, because clients want errors signed too.
      claim = served.signatures().claim(headers);
      RequestChecks.requirePostOfAProgram(request);
      Action<?> action = actions.at(path);
      actionName = action.name();
      RequestChecks.requireUnderstood(headers, clock.millis());
      Caller caller = served.signatures().verify(claim, path, headers, request);
      String instance = RequestChecks.instance(headers);
      boolean deflates = Bodies.asksForDeflate(headers, OtsHeaders.RESPONSE_COMPRESSION);
      byte[] body = Bodies.read(request, headers);
      try (LocalRequest node =
          served
              .node()
              .door()
              .open(
                  caller,
                  request.remoteAddress(),
                  Deadline.after(DEADLINE_SECONDS, TimeUnit.SECONDS),
                  request.header("traceparent"))) {
        Call call =
            new Call(
                instance,
                Objects.requireNonNull(claim).keyId(),
                idempotencyKey(request, headers),
                node,
                handlersHeaders);
        Message answer = handle(action, body, call);
        int size = answer.getSerializedSize();
        // A write's reply is about as large as its request, and must not be refused any more.
        if (size > SMALL_REPLY_BYTES && Actions.isRead(action)) {
          request.reserve(deflates ? 3L * size : size);
        }
        return reply(200, RequestMetrics.OK, answer.toByteArray(), deflates);
      }
    }

    private static <Q extends Message> Message handle(Action<Q> action, byte[] body, Call call) {
      Q parsed =
          Protos.parse(action.prototype(), UnsafeByteOperations.unsafeWrap(body), call.node());
      return action.handler().handle(parsed, call);
    }

    /**
     * Only the Java SDK is known to make a new trace id for each call, and to keep it in retries.
     */
    private String idempotencyKey(AdapterRequest request, OtsHeaders headers) {
      String agent = request.header("User-Agent");
      String traceId = headers.get(OtsHeaders.TRACE_ID);
      return agent != null
              && agent.startsWith("ots-java-sdk")
              && traceId != null
              && traceId.length() == UUID_CHARS
              && UUID_FORM.matches(traceId)
          ? traceId + ":" + headers.require(OtsHeaders.CONTENT_MD5)
          : id;
    }

    Reply refuse(OtsException why) {
      handlersHeaders.clear();
      if (why.code() == OtsCode.METHOD_NOT_ALLOWED) {
        handlersHeaders.put("allow", "POST");
      }
      return reply(why.code().httpStatus(), why.code().text(), why.toReply().toByteArray(), false);
    }

    private Reply reply(int status, String code, byte[] plain, boolean deflates) {
      SortedMap<String, String> headers = new TreeMap<>(handlersHeaders);
      headers.put(OtsHeaders.CONTENT_MD5, Bodies.md5(plain));
      headers.put(OtsHeaders.CONTENT_TYPE, "protocol buffer");
      headers.put(OtsHeaders.DATE, Dates.format(clock.millis()));
      headers.put(OtsHeaders.REQUEST_ID, id);
      byte[] body = plain;
      if (deflates && plain.length > 0) {
        body = Bodies.deflate(plain);
        headers.put(OtsHeaders.RESPONSE_COMPRESSION, Bodies.DEFLATE);
        headers.put(OtsHeaders.RESPONSE_SIZE, Integer.toString(plain.length));
      }
      if (claim != null) {
        headers.put(
            "Authorization", "OTS " + claim.keyId() + ":" + claim.signer().ofReply(path, headers));
      }
      metrics.record(actionName, code, monotonic.nanos() - startNanos);
      return new Reply(status, headers, body);
    }
  }

  private String nextRequestId() {
    return new UUID(
            firstId.getMostSignificantBits(),
            firstId.getLeastSignificantBits() + requestCount.getAndIncrement())
        .toString();
  }
}
