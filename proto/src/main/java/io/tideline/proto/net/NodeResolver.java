package io.tideline.proto.net;

import com.google.common.net.HostAndPort;
import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import io.grpc.SynchronizationContext;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a list of nodes for a gRPC channel, each to one endpoint, and follows their names. An
 * unknown host is left out while another is known.
 *
 * <p>gRPC asks only when a connection breaks. Then the name often still has its old address, which
 * may stay silent or belong to another node, so that nothing breaks again. Names are therefore
 * polled: each second after a break, and less often from then on. A poll reports only new
 * addresses, so an outage of DNS ends no connection.
 *
 * <p>Threading: all fields are confined to the channel's synchronization context.
 */
public final class NodeResolver extends NameResolver {

  private static final String SCHEME = "tideline";
  private static final int PORT_DEFAULT = 7420;

  private static final long PAUSE_MILLIS_MIN = 1_000;

  /** Below the keep-alive times, which notice a host that vanished without a word. */
  private static final long PAUSE_MILLIS_MAX = 10_000;

  /** A node that returns after a minute is found within four seconds. */
  private static final double PAUSE_GROWTH = 1.05;

  static {
    NameResolverRegistry.getDefaultRegistry()
        .register(new Provider(SCHEME, HostNames::addressesOf));
  }

  /** Runs a task in the synchronization context, later. */
  interface Timer {
    /** Returns what cancels the task. */
    Runnable schedule(Runnable task, long millis);
  }

  private final List<HostAndPort> nodes;
  private final Function<String, List<InetAddress>> hosts;
  private final Executor blocking;
  private final Executor context;
  private final Timer timer;

  private @Nullable Listener2 listener;
  private Runnable cancelPoll = () -> {};
  private long pauseMillis;
  private boolean isLookingUp;

  /** Whether gRPC waits for an answer, even if it is the same. */
  private boolean isAsked;

  /** Whether the last report was an error. */
  private boolean hasFailed;

  /** The last addresses that gRPC was given. */
  private Map<HostAndPort, Set<SocketAddress>> reported = Map.of();

  NodeResolver(
      List<HostAndPort> nodes,
      Function<String, List<InetAddress>> hosts,
      Executor blocking,
      Executor context,
      Timer timer) {
    this.nodes = nodes;
    this.hosts = hosts;
    this.blocking = blocking;
    this.context = context;
    this.timer = timer;
  }

  /**
   * A channel target that this resolver answers.
   *
   * @param addresses each {@code host[:port]}, with an IPv6 address in brackets
   */
  public static String target(String... addresses) {
    return SCHEME + ":///" + URLEncoder.encode(String.join(",", addresses), StandardCharsets.UTF_8);
  }

  @Override
  public String getServiceAuthority() {
    return nodes.get(0).toString();
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    refresh();
  }

  @Override
  public void refresh() {
    isAsked = true;
    pauseMillis = PAUSE_MILLIS_MIN;
    cancelPoll.run();
    resolve();
  }

  @Override
  public void shutdown() {
    listener = null;
    cancelPoll.run();
  }

  private void resolve() {
    if (listener == null || isLookingUp) {
      return;
    }
    isLookingUp = true;
    blocking.execute(
        () -> {
          Map<HostAndPort, Set<SocketAddress>> found = new LinkedHashMap<>();
          try {
            for (HostAndPort node : nodes) {
              for (InetAddress host : hosts.apply(node.getHost())) {
                found
                    .computeIfAbsent(node, first -> new LinkedHashSet<>())
                    .add(new InetSocketAddress(host, node.getPort()));
              }
            }
          } finally {
            context.execute(() -> resolved(found));
          }
        });
  }

  private void resolved(Map<HostAndPort, Set<SocketAddress>> found) {
    isLookingUp = false;
    Listener2 channel = listener;
    if (channel == null) {
      return;
    }
    if (!nodes.stream().map(HostAndPort::getHost).allMatch(HostNames::isFixed)) {
      cancelPoll = timer.schedule(this::resolve, pauseMillis);
      pauseMillis = Math.min((long) (pauseMillis * PAUSE_GROWTH), PAUSE_MILLIS_MAX);
    }
    boolean isNews =
        hasFailed ? !found.isEmpty() : !reported.entrySet().containsAll(found.entrySet());
    if (isAsked || isNews) {
      isAsked = false;
      report(channel, found);
    }
  }

  private void report(Listener2 channel, Map<HostAndPort, Set<SocketAddress>> found) {
    hasFailed = found.isEmpty();
    if (hasFailed) {
      List<String> unknown = nodes.stream().map(HostAndPort::getHost).toList();
      channel.onError(Status.UNAVAILABLE.withDescription("unknown host " + unknown));
      return;
    }
    // gRPC knows an endpoint by its addresses alone, and would check a new owner's certificate
    // against the former one's name. Listing that endpoint differently once makes gRPC drop it.
    Map<HostAndPort, Set<SocketAddress>> interim = new LinkedHashMap<>();
    found.forEach(
        (node, sockets) -> {
          Set<SocketAddress> listed = new LinkedHashSet<>(sockets);
          if (!owners(reported, sockets).equals(owners(found, sockets))
              && reported.containsValue(sockets)) {
            listed.add(InetSocketAddress.createUnresolved(node.getHost(), node.getPort()));
          }
          interim.put(node, listed);
        });
    reported = found;
    if (!interim.equals(found)) {
      channel.onResult(result(interim));
    }
    channel.onResult(result(found));
  }

  private List<HostAndPort> owners(
      Map<HostAndPort, Set<SocketAddress>> endpoints, Set<SocketAddress> sockets) {
    return nodes.stream().filter(node -> sockets.equals(endpoints.get(node))).toList();
  }

  private static ResolutionResult result(Map<HostAndPort, Set<SocketAddress>> endpoints) {
    List<EquivalentAddressGroup> groups = new ArrayList<>();
    endpoints.forEach(
        (node, sockets) -> {
          // Each node's certificate is compared with its own host, not with that of the first.
          Attributes name =
              Attributes.newBuilder()
                  .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, node.toString())
                  .build();
          groups.add(new EquivalentAddressGroup(List.copyOf(sockets), name));
        });
    return ResolutionResult.newBuilder().setAddressesOrError(StatusOr.fromValue(groups)).build();
  }

  static final class Provider extends NameResolverProvider {
    /** The lowest, so that it never becomes the default for targets without a scheme. */
    private static final int PRIORITY = 0;

    private final String scheme;
    private final Function<String, List<InetAddress>> hosts;

    Provider(String scheme, Function<String, List<InetAddress>> hosts) {
      this.scheme = scheme;
      this.hosts = hosts;
    }

    @Override
    protected boolean isAvailable() {
      return true;
    }

    @Override
    protected int priority() {
      return PRIORITY;
    }

    @Override
    public String getDefaultScheme() {
      return scheme;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
      if (!scheme.equals(target.getScheme())) {
        return null;
      }
      SynchronizationContext context = args.getSynchronizationContext();
      return new NodeResolver(
          Arrays.stream(target.getPath().substring(1).split(","))
              .map(address -> HostAndPort.fromString(address).withDefaultPort(PORT_DEFAULT))
              .toList(),
          hosts,
          Objects.requireNonNull(args.getOffloadExecutor(), "the executor for blocking work"),
          context,
          (task, millis) ->
              context.schedule(
                      task, millis, TimeUnit.MILLISECONDS, args.getScheduledExecutorService())
                  ::cancel);
    }
  }
}
