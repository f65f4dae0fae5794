package io.tideline.server.service;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.PeerStreamServiceGrpc;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.cluster.PeerStream;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.multiplex.Multiplexer;
import io.tideline.server.service.repair.Repairer;
import io.tideline.server.service.rpc.ServiceTable;
import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** All services of the contract, wired. The other classes of this package bind their methods. */
public final class GrpcServices {

  private final SharedHandlers shared;
  private final TailServices tails;
  private final TimelineServices timelines;
  private final MessengerServices messenger;
  private final SignalServices signals;
  private final ChangeServices streams;
  private final SearchServices search;
  private final StoreServices stores;
  private final Multiplexer multiplexer;
  private final Multiplexer peerStreams;
  private final PeerCalls peerCalls;
  private final Repairer repairer;
  private final List<ServerServiceDefinition> definitions;

  public GrpcServices(NodeParts node) {
    shared = new SharedHandlers(node);
    tails = new TailServices(node, shared);
    timelines = new TimelineServices(node, shared, tails.tails);
    messenger = new MessengerServices(node, shared);
    signals = new SignalServices(node, shared);
    streams = new ChangeServices(node, shared);
    search = new SearchServices(node, shared);
    stores = new StoreServices(node, shared, search.descriptions);
    multiplexer = newMultiplexer(node, node.callsPerConnection());
    peerStreams = newMultiplexer(node, Math.max(node.callsPerConnection(), PeerStream.CALLS_MAX));
    peerCalls = node.calls();

    repairer =
        new Repairer(
            node.catalog(),
            node.router(),
            shared.stores,
            node.events(),
            shared.inspections,
            shared.repairs,
            node.failing(),
            node.runner().memory(),
            node.monotonic());
    Supplier<List<String>> warnings =
        () ->
            Stream.of(
                    node.warnings().get(), streams.consumerLags.warnings(), tails.tails.warnings())
                .flatMap(List::stream)
                .toList();
    List<ServerServiceDefinition> served =
        Stream.of(
                tails.definitions(),
                timelines.definitions(multiplexer),
                messenger.definitions(tails.tails),
                signals.definitions(tails.tails),
                streams.definitions(),
                search.definitions(),
                stores.definitions(),
                List.of(
                    new ServiceTable(
                            PeerStreamServiceGrpc.getServiceDescriptor(), node.runner(), false)
                        .onDuplex(PeerStreamServiceGrpc.getCarryMethod(), peerStreams::open)
                        .build()))
            .flatMap(List::stream)
            .toList();
    definitions =
        Stream.concat(
                served.stream(),
                new AdminServices(node, shared, warnings).definitions(served).stream())
            .toList();
    multiplexer.carry(definitions);
    peerStreams.carryForPeers(definitions, node.replicaWrites(), node.catalog());
  }

  private static Multiplexer newMultiplexer(NodeParts node, int openCallsMax) {
    return new Multiplexer(
        node.runner(), node.door(), node.tailThreads().workers(), openCallsMax, node.monotonic());
  }

  /** What gRPC serves. */
  public List<ServerServiceDefinition> definitions() {
    return definitions;
  }

  /** Registers the metrics of the services. */
  public void bindTo(NodeMetrics metrics) {
    tails.tails.bindTo(metrics);
    signals.bindTo(metrics);
    search.searches.bindTo(metrics);
    metrics.gauge(
        "tideline.search.late.refusals",
        "Refusals of searches that are held back, for their caller keeps sending wrong ones",
        "",
        search.lateRefusals::waiting);
    timelines.batchReads.bindTo(metrics);
    multiplexer.bindTo(metrics);
    metrics.counter(
        "tideline.peer.calls.sent",
        "Calls and writes that were passed on to other nodes",
        peerCalls::count);
    metrics.counter(
        "tideline.peer.calls.streamed",
        "Calls and writes that came from other nodes on a stream",
        peerStreams::calls);
    streams.consumerLags.bindTo(metrics);
    metrics.counter(
        "tideline.user.membership.reads",
        "Reads of end users' membership records",
        shared.memberships::reads);
  }

  /** Waits for what calls have left running, after the server has stopped. */
  public void close() {
    stores.restoreCalls.close();
    repairer.close();
    streams.consumerLags.close();
    signals.close();
    messenger.cleanups.close();
    search.searches.close();
  }

  /** Ends what does not end by itself, before the server stops. */
  public void endStreams() {
    stores.restoreCalls.stop();
    repairer.stop();
    streams.changes.stop();
    messenger.cleanups.stop();
    search.lateRefusals.close();
    multiplexer.stop();
    peerStreams.stop();
    tails.stop();
  }
}
