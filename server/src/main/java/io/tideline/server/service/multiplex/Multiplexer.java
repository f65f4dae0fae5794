package io.tideline.server.service.multiplex;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_IMPLEMENTED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;

import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.server.access.Doorkeeper;
import io.tideline.server.access.MethodRule;
import io.tideline.server.access.Permit;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.ReplicaWrites;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.rpc.CallRunner;
import io.tideline.server.service.rpc.DuplexStream;
import java.net.SocketAddress;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * The streams of a node, and what they share. There is one for clients, and one for other nodes.
 *
 * <p>Threading: safe for many threads.
 */
public final class Multiplexer {

  private static final Metadata.Key<String> METHODS =
      Metadata.Key.of("tideline-multiplex-methods", Metadata.ASCII_STRING_MARSHALLER);

  final CallRunner runner;
  final Doorkeeper door;

  final Executor threads;
  final MonotonicClock monotonic;
  final int openCallsMax;

  final LongAdder calls = new LongAdder();

  /** By full name. Set before the port opens. */
  private volatile Map<String, CarriedMethod> methods = Map.of();

  /** Whether other nodes are its callers. Likewise. */
  volatile boolean isForPeers;

  /** By the caller's address. Guarded by this. */
  private final Map<@Nullable SocketAddress, Set<MultiplexStream>> streams = new HashMap<>();

  /**
   * @param threads for calls that have to wait
   * @param openCallsMax a stream with so many unanswered calls is not read
   */
  public Multiplexer(
      CallRunner runner,
      Doorkeeper door,
      Executor threads,
      int openCallsMax,
      MonotonicClock monotonic) {
    this.runner = runner;
    this.door = door;
    this.threads = threads;
    this.openCallsMax = openCallsMax;
    this.monotonic = monotonic;
  }

  /** Takes its methods from the node's services, of which it is a part itself. */
  public void carry(List<ServerServiceDefinition> services) {
    methods = Map.copyOf(CarriedMethod.allOf(services, MethodRule::isMultiplexed));
  }

  /** The same for other nodes, which may pass on any call, and their writes. */
  public void carryForPeers(
      List<ServerServiceDefinition> services, ReplicaWrites writes, Catalog catalog) {
    Map<String, CarriedMethod> all = CarriedMethod.allOf(services, _ -> true);
    all.put(
        ReplicaServiceGrpc.getWriteMethod().getFullMethodName(),
        new CarriedWrites(writes, catalog).method());
    methods = Map.copyOf(all);
    isForPeers = true;
  }

  /** How many calls have come on its streams. */
  public long calls() {
    return calls.sum();
  }

  /** Registers the counts of streams and of their calls. */
  public void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.multiplex.streams", "Open Multiplex streams", "", this::count);
    metrics.counter("tideline.multiplex.calls", "Calls that came on such streams", calls::sum);
  }

  private synchronized long count() {
    return streams.values().stream().mapToLong(Set::size).sum();
  }

  /** As {@link DuplexStream.Opener#open}. */
  public synchronized DuplexStream.Listener open(DuplexStream duplex) {
    runner.requireServing();
    // While a cluster is being secured, only the guard of plain calls knows whom it lets pass.
    if (isForPeers
        && (!duplex.permit().isOfANode()
            || (duplex.permit().equals(Permit.OPEN) && !door.isOpen()))) {
      throw Failure.of(
              ERROR_REASON_NOT_IMPLEMENTED, "a stream needs a node's certificate; make plain calls")
          .toException();
    }
    Set<MultiplexStream> ofConnection =
        streams.computeIfAbsent(caller(duplex), _ -> new HashSet<>());
    if (ofConnection.size() >= Limits.MULTIPLEX_STREAMS_MAX) {
      throw Failure.of(
              ERROR_REASON_TOO_MANY,
              "the connection has %d Multiplex streams; use one of them, or plain calls"
                  .formatted(ofConnection.size()))
          .withValue(Integer.toString(ofConnection.size() + 1))
          .withLimit(Limits.MULTIPLEX_STREAMS_MAX + " streams on a connection")
          .toException();
    }
    MultiplexStream stream = new MultiplexStream(this, duplex);
    ofConnection.add(stream);
    return stream;
  }

  synchronized void ended(MultiplexStream stream, DuplexStream duplex) {
    streams.computeIfPresent(
        caller(duplex), (_, open) -> open.remove(stream) && open.isEmpty() ? null : open);
  }

  static @Nullable SocketAddress caller(DuplexStream duplex) {
    return duplex.connection().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
  }

  /** Ends the streams once their calls are answered. The runner must refuse new ones by then. */
  public synchronized void stop() {
    streams.values().forEach(open -> open.forEach(MultiplexStream::stop));
  }

  /** Null if it is not carried. */
  @Nullable CarriedMethod method(String fullName) {
    return methods.get(fullName);
  }

  /** Those with which a stream is accepted. */
  Metadata headers() {
    Metadata headers = new Metadata();
    if (!isForPeers) {
      headers.put(METHODS, String.join(",", new TreeSet<>(methods.keySet())));
    }
    return headers;
  }
}
