package io.tideline.client;

import io.grpc.ClientInterceptor;
import java.security.SecureRandom;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Settings of a client. Only the addresses are required.
 *
 * <p>Not thread-safe.
 */
public final class TidelineClientBuilder {

  /** Outlasts an election, and a quick restart, yet an application's own caller may still wait. */
  private static final Duration DEADLINE_DEFAULT = Duration.ofSeconds(10);

  private final List<ServerAddress> addresses = new ArrayList<>();
  private final List<RequestListener> listeners = new ArrayList<>();
  private Duration deadline = DEADLINE_DEFAULT;
  private RetryPolicy retryPolicy = RetryPolicy.defaults();
  private boolean autoMessageKeys = true;
  private boolean multiplex = true;
  private boolean gatherReads = true;
  private ReadConsistency readConsistency = ReadConsistency.LINEARIZABLE;
  private String userAgent = "";
  private @Nullable String clusterId;
  private @Nullable ClientTls tls;
  private @Nullable Supplier<String> tokens;
  private @Nullable Supplier<@Nullable String> traces;

  TidelineClientBuilder() {}

  /**
   * Adds addresses of nodes, "host:port" or "host" (port 7420), also several with commas. Any node
   * serves any call; several keep the client going while one is down, and share its calls.
   */
  public TidelineClientBuilder addresses(String... addresses) {
    for (String address : addresses) {
      for (String one : address.split(",", -1)) {
        this.addresses.add(ServerAddress.parse(one));
      }
    }
    return this;
  }

  /**
   * Talks to the nodes by TLS; by default in plain text, which only open nodes take. If the nodes
   * are not trusted, or refuse the certificate, calls fail as UNAVAILABLE at their deadline.
   *
   * @throws IllegalArgumentException if one of the files is missing or damaged
   */
  public TidelineClientBuilder tls(TlsOptions options) {
    this.tls = new ClientTls(Objects.requireNonNull(options, "options"));
    return this;
  }

  /**
   * Calls as the account or the end user that has this token. Needs {@link #tls}. Spaces and line
   * ends around the token are ignored.
   *
   * @throws IllegalArgumentException if it is empty, or has characters that no token has
   */
  public TidelineClientBuilder token(String token) {
    BearerToken.headerOf(token);
    return token(() -> token);
  }

  /**
   * As {@link #token(String)}, for a token that is replaced while the client runs. Tails whose
   * token ends or is revoked go on from their positions, if there is another one by then.
   *
   * @param tokens asked for each request, by any thread; must not block. If it throws, the call
   *     fails as UNAUTHENTICATED. A {@link io.tideline.client.access.TokenSupplier} is also told of
   *     refusals
   */
  public TidelineClientBuilder token(Supplier<String> tokens) {
    this.tokens = Objects.requireNonNull(tokens, "tokens");
    return this;
  }

  /** How long a call may take, retries included; 10 seconds by default. */
  public TidelineClientBuilder deadline(Duration deadline) {
    this.deadline = Limits.positive("deadline", deadline);
    return this;
  }

  /** How often and how soon failed calls are tried again. */
  public TidelineClientBuilder retryPolicy(RetryPolicy policy) {
    this.retryPolicy = policy;
    return this;
  }

  /**
   * Whether appends without a message key get one of the client's making; true by default.
   *
   * <p>An answer can be lost whenever a server restarts or a leader changes. Without a key the
   * client must then report that the outcome is unknown, and an application that appends again
   * risks a second copy. With a key the client repeats the append until it knows. The cost: some 20
   * bytes per append on the wire, and on the server for the store's dedup window. Turn it off for
   * data where an unknown outcome matters less than that.
   */
  public TidelineClientBuilder autoMessageKeys(boolean enabled) {
    this.autoMessageKeys = enabled;
    return this;
  }

  /**
   * Whether the reads, writes and searches of a busy client share one stream to each node; true by
   * default.
   *
   * <p>A call of its own costs more than an append or a read from memory. Results, errors and
   * deadlines stay the same, and no call waits for another. Turn it off if a proxy must see each
   * call.
   */
  public TidelineClientBuilder multiplex(boolean enabled) {
    this.multiplex = enabled;
    return this;
  }

  /** Whether {@link #multiplex} covers more than single appends; true by default. */
  public TidelineClientBuilder gatherReads(boolean enabled) {
    this.gatherReads = enabled;
    return this;
  }

  /**
   * How fresh reads must be; LINEARIZABLE by default. SESSION makes one session of all the client
   * does; {@link TidelineClient#withReadConsistency} begins others.
   */
  public TidelineClientBuilder readConsistency(ReadConsistency consistency) {
    this.readConsistency = consistency;
    return this;
  }

  /** Names the application to the server, before the client's own name and version. */
  public TidelineClientBuilder userAgent(String userAgent) {
    this.userAgent = userAgent;
    return this;
  }

  /**
   * The cluster that the addresses must belong to, as {@link NodeStatus#clusterId} names it. By
   * default it is that of the first node that answers. Nodes of other clusters are never used, even
   * if an address passes to one.
   */
  public TidelineClientBuilder clusterId(String clusterId) {
    this.clusterId = clusterId;
    return this;
  }

  /**
   * Sends a W3C {@code traceparent} with each call, so that the nodes' logs and {@link
   * TidelineException#traceId} name the application's trace.
   *
   * @param traceparent asked in the thread that begins a call, and must not block. If it returns
   *     null or an invalid value, the call has no trace. A {@link BatchingAppender} asks it for
   *     each item; a batch has a trace only if all its items have the same.
   */
  public TidelineClientBuilder traceparent(Supplier<@Nullable String> traceparent) {
    this.traces = Objects.requireNonNull(traceparent, "traceparent");
    return this;
  }

  /** Adds one who is told of each request, for metrics. */
  public TidelineClientBuilder requestListener(RequestListener listener) {
    listeners.add(Objects.requireNonNull(listener, "listener"));
    return this;
  }

  /**
   * The client. Connects at the first call and whenever it must, so a server that is not there yet
   * is not an error here.
   */
  public TidelineClient build() {
    if (addresses.isEmpty()) {
      throw new IllegalArgumentException("no address; add that of a node, like \"localhost:7420\"");
    }
    if (tokens != null && tls == null) {
      throw new IllegalArgumentException(BearerToken.NEEDS_TLS);
    }
    ClientExecutor executor = new ClientExecutor();
    return build(new SystemClock(executor), executor, executor::close);
  }

  /** With a clock of the caller's, which is released last when the client is closed. */
  TidelineClient build(ClientClock clock, Runnable release) {
    ClientExecutor executor = new ClientExecutor();
    return build(
        clock,
        executor,
        () -> {
          release.run();
          executor.close();
        });
  }

  private TidelineClient build(ClientClock clock, ClientExecutor executor, Runnable release) {
    List<ClientInterceptor> interceptors = new ArrayList<>();
    ClusterBinding binding = new ClusterBinding(clusterId);
    interceptors.add(binding);
    BearerToken token = tokens == null ? null : new BearerToken(tokens);
    if (tls != null) {
      interceptors.add(BearerToken.interceptor(token));
    }
    if (traces != null) {
      interceptors.add(Traceparent.interceptor());
    }
    List<ListenedRequests> listened =
        listeners.stream().map(listener -> new ListenedRequests(listener, clock)).toList();
    interceptors.addAll(listened);
    Connection connection =
        new Connection(addresses, tls, userAgent, interceptors, clock, executor);
    MessageKeys keys = new MessageKeys(new SecureRandom());
    Multiplexing multiplexing =
        new Multiplexing(multiplex, multiplex && gatherReads, binding, token, listened);
    Caller caller = new Caller(connection, clock, multiplexing);
    ClientCore core = new ClientCore(caller, executor, keys, autoMessageKeys, tls != null);
    core.onClose(
        () -> {
          connection.close();
          release.run();
        });
    CallSettings settings =
        CallSettings.of(deadline.toNanos(), retryPolicy).withConsistency(readConsistency);
    return new TidelineClient(core, traces == null ? settings : settings.withTraces(traces));
  }
}
