package io.tideline.server.service;

import static io.tideline.server.service.rpc.Binding.forUsers;
import static io.tideline.server.service.rpc.Binding.networkThreadFirst;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.NodeSignalServiceGrpc;
import io.tideline.proto.v1.SignalServiceGrpc;
import io.tideline.server.clock.Periodic;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.messenger.signal.SignalBoard;
import io.tideline.server.service.messenger.signal.SignalReads;
import io.tideline.server.service.messenger.signal.SignalSends;
import io.tideline.server.service.messenger.signal.SignalSpread;
import io.tideline.server.service.rpc.ServiceTable;
import io.tideline.server.service.tail.Tails;
import java.util.List;

/** Binds the methods for signals. */
final class SignalServices {
  /** Signals may hold one part in so many of the memory of calls, beside it. */
  private static final int SIGNALS_SHARE = 4;

  private final NodeParts node;
  private final SharedHandlers shared;
  private final SignalBoard board;
  private final SignalSpread spread;
  private final Periodic sweeps;

  SignalServices(NodeParts node, SharedHandlers shared) {
    this.node = node;
    this.shared = shared;
    this.board =
        new SignalBoard(
            node.catalog(),
            node.watchers(),
            node.clock(),
            node.monotonic(),
            node.runner().memory().limitBytes() / SIGNALS_SHARE);
    this.sweeps = board.sweepBy(node.monotonic());
    this.spread = new SignalSpread(node.calls()::call);
  }

  List<ServerServiceDefinition> definitions(Tails tails) {
    SignalSends sends =
        new SignalSends(
            node.catalog(), shared.stores, shared.forwarding, shared.gate, board, spread);
    SignalReads reads =
        new SignalReads(shared.stores, shared.forwarding, shared.gate, board, tails);
    return List.of(
        new ServiceTable(SignalServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(
                SignalServiceGrpc.getSendSignalMethod(),
                sends::send,
                forUsers(sends::send),
                networkThreadFirst())
            .onStream(SignalServiceGrpc.getTailSignalsMethod(), reads::tail, reads::tail)
            .build(),
        // On the network's thread, the pieces of a draft keep their order.
        new ServiceTable(NodeSignalServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeSignalServiceGrpc.getPutSignalMethod(), sends::put, networkThreadFirst())
            .on(
                NodeSignalServiceGrpc.getReadSignalsMethod(),
                reads::readForNode,
                networkThreadFirst())
            .build());
  }

  void bindTo(NodeMetrics metrics) {
    board.bindTo(metrics);
    spread.bindTo(metrics);
  }

  void close() {
    sweeps.close();
  }
}
