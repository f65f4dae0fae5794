package io.tideline.client;

import io.grpc.Attributes;
import io.grpc.EquivalentAddressGroup;
import io.grpc.NameResolver;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;
import io.grpc.Status;
import io.grpc.StatusOr;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.URI;
import java.net.URLEncoder;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Resolves a given list of nodes: every host by DNS, each node one endpoint. A host that cannot be
 * resolved is left out while another can, and looked up again: gRPC asks only when a connection
 * breaks, which those to the others may not do for months.
 */
final class StaticAddresses extends NameResolver {

  private static final String SCHEME = "tideline";

  /** For so long a JVM remembers that a host is unknown, unless told otherwise. */
  private static final long UNKNOWN_SECONDS = 10;

  static {
    NameResolverRegistry.getDefaultRegistry().register(new Provider());
  }

  private final List<ServerAddress> addresses;
  private final Executor blocking;
  private final Consumer<Runnable> later;
  private final HostLookup hosts;
  private volatile @Nullable Listener2 listener;

  /** Whether unknown hosts are about to be looked up again. */
  private final AtomicBoolean waiting = new AtomicBoolean();

  /** {@link InetAddress#getAllByName}, but for tests. */
  interface HostLookup {
    InetAddress[] addressesOf(String host) throws UnknownHostException;
  }

  /**
   * @param blocking runs look-ups
   * @param later runs a task after {@link #UNKNOWN_SECONDS}
   */
  StaticAddresses(
      List<ServerAddress> addresses,
      Executor blocking,
      Consumer<Runnable> later,
      HostLookup hosts) {
    this.addresses = addresses;
    this.blocking = blocking;
    this.later = later;
    this.hosts = hosts;
  }

  /** A channel target that this resolver answers. */
  static String target(List<ServerAddress> addresses) {
    String list = addresses.stream().map(ServerAddress::toString).collect(Collectors.joining(","));
    return SCHEME + ":///" + URLEncoder.encode(list, StandardCharsets.UTF_8);
  }

  @Override
  public String getServiceAuthority() {
    return addresses.get(0).toString();
  }

  @Override
  public void start(Listener2 listener) {
    this.listener = listener;
    resolve(listener);
  }

  @Override
  public void refresh() {
    Listener2 started = listener;
    if (started != null) {
      resolve(started);
    }
  }

  @Override
  public void shutdown() {
    listener = null;
  }

  private void resolve(Listener2 target) {
    blocking.execute(
        () -> target.onResult(ResolutionResult.newBuilder().setAddressesOrError(lookUp()).build()));
  }

  private StatusOr<List<EquivalentAddressGroup>> lookUp() {
    List<EquivalentAddressGroup> found = new ArrayList<>();
    List<String> unknown = new ArrayList<>();
    for (ServerAddress address : addresses) {
      try {
        List<SocketAddress> sockets = new ArrayList<>();
        for (InetAddress host : hosts.addressesOf(address.host())) {
          sockets.add(new InetSocketAddress(host, address.port()));
        }
        // Each node's certificate is compared with its own host, not with that of the first.
        Attributes name =
            Attributes.newBuilder()
                .set(EquivalentAddressGroup.ATTR_AUTHORITY_OVERRIDE, address.toString())
                .build();
        found.add(new EquivalentAddressGroup(sockets, name));
      } catch (UnknownHostException e) {
        unknown.add(address.host());
      }
    }
    if (!unknown.isEmpty() && waiting.compareAndSet(false, true)) {
      later.accept(
          () -> {
            waiting.set(false);
            refresh();
          });
    }
    return found.isEmpty()
        ? StatusOr.fromStatus(Status.UNAVAILABLE.withDescription("unknown host " + unknown))
        : StatusOr.fromValue(found);
  }

  private static final class Provider extends NameResolverProvider {
    /** The registry's middle: no other provider has this scheme. */
    private static final int PRIORITY = 5;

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
      return SCHEME;
    }

    @Override
    public @Nullable NameResolver newNameResolver(URI target, NameResolver.Args args) {
      if (!SCHEME.equals(target.getScheme())) {
        return null;
      }
      List<ServerAddress> addresses =
          Arrays.stream(target.getPath().substring(1).split(","))
              .map(ServerAddress::parse)
              .toList();
      Executor blocking = args.getOffloadExecutor();
      if (blocking == null) {
        throw new IllegalStateException("the channel has no executor for blocking work");
      }
      ScheduledExecutorService timer = args.getScheduledExecutorService();
      return new StaticAddresses(
          addresses,
          blocking,
          task -> {
            ScheduledFuture<?> unused = timer.schedule(task, UNKNOWN_SECONDS, TimeUnit.SECONDS);
          },
          InetAddress::getAllByName);
    }
  }
}
