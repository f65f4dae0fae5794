package io.tideline.server.service;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.NodeChangeServiceGrpc;
import io.tideline.proto.v1.ChangeServiceGrpc;
import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.server.service.changes.ChangeCalls;
import io.tideline.server.service.changes.ConsumerCalls;
import io.tideline.server.service.changes.ConsumerLags;
import io.tideline.server.service.changes.PartitionChanges;
import io.tideline.server.service.rpc.ServiceTable;
import java.util.List;

/** Binds the methods for change streams and their consumers. */
final class ChangeServices {

  final ChangeCalls changes;
  final ConsumerLags consumerLags;
  private final NodeParts node;
  private final SharedHandlers shared;

  ChangeServices(NodeParts node, SharedHandlers shared) {
    this.node = node;
    this.shared = shared;
    this.changes =
        new ChangeCalls(
            shared.stores,
            new PartitionChanges(
                shared.stores, shared.forwarding, node.localReplicas(), node.clock()),
            node.members().clusterId(),
            node.clock(),
            node.monotonic());
    this.consumerLags =
        new ConsumerLags(node.catalog(), node.router(), node.clock(), node.monotonic());
  }

  List<ServerServiceDefinition> definitions() {
    ConsumerCalls consumers =
        new ConsumerCalls(shared.stores, shared.versions, shared.forwarding, changes, node.clock());
    return List.of(
        new ServiceTable(ChangeServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(ChangeServiceGrpc.getReadChangesMethod(), changes::read)
            .build(),
        new ServiceTable(NodeChangeServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(NodeChangeServiceGrpc.getReadLocalChangesMethod(), changes::readLocal)
            .build(),
        new ServiceTable(ConsumerServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(ConsumerServiceGrpc.getLeaseSharesMethod(), consumers::lease)
            .on(ConsumerServiceGrpc.getAlterConsumerMethod(), consumers::alter)
            .on(ConsumerServiceGrpc.getListConsumersMethod(), consumers::list)
            .on(ConsumerServiceGrpc.getDeleteConsumerMethod(), consumers::delete)
            .build());
  }
}
