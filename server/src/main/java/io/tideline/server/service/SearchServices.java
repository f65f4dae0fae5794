package io.tideline.server.service;

import static io.tideline.server.service.rpc.Binding.delayingRefusals;
import static io.tideline.server.service.rpc.Binding.forUsers;

import io.grpc.ServerServiceDefinition;
import io.tideline.proto.internal.v1.PartitionSearchServiceGrpc;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.server.service.rpc.ServiceTable;
import io.tideline.server.service.search.IndexDescriptions;
import io.tideline.server.service.search.LateRefusals;
import io.tideline.server.service.search.PartitionSearches;
import io.tideline.server.service.search.QueryParsing;
import io.tideline.server.service.search.ReplicaSearches;
import io.tideline.server.service.search.ScatterSearch;
import io.tideline.server.service.search.SearchCalls;
import io.tideline.server.service.user.UserSearches;
import java.util.List;

/** Binds the methods for searches. */
final class SearchServices {

  final PartitionSearches searches;
  final IndexDescriptions descriptions;
  final LateRefusals lateRefusals;
  private final NodeParts node;
  private final SharedHandlers shared;

  SearchServices(NodeParts node, SharedHandlers shared) {
    this.node = node;
    this.shared = shared;
    this.searches =
        new PartitionSearches(
            node.localReplicas(),
            node.members(),
            shared.stores,
            node.runner().rightOfWay(),
            node.searchMillisMax(),
            node.monotonic());
    this.descriptions =
        new IndexDescriptions(node.members(), shared.stores, searches, node.calls());
    this.lateRefusals = new LateRefusals(node.monotonic(), node.callsPerConnection());
  }

  List<ServerServiceDefinition> definitions() {
    SearchCalls search =
        new SearchCalls(
            shared.stores,
            new ScatterSearch.Ways(
                searches,
                new ReplicaSearches(node.members(), node.calls()::call, node.monotonic())),
            shared.walks);
    QueryParsing parsing = new QueryParsing(shared.stores, node.clock());
    return List.of(
        new ServiceTable(SearchServiceGrpc.getServiceDescriptor(), node.runner(), true)
            .on(
                SearchServiceGrpc.getSearchMessagesMethod(),
                search::searchMessages,
                forUsers(new UserSearches(shared.gate, search::searchMessages)::search),
                delayingRefusals(lateRefusals))
            .on(
                SearchServiceGrpc.getSearchMetaMethod(),
                search::searchMeta,
                delayingRefusals(lateRefusals))
            .on(
                SearchServiceGrpc.getAggregateMethod(),
                search::aggregate,
                delayingRefusals(lateRefusals))
            .on(
                SearchServiceGrpc.getParseQueryMethod(),
                parsing::parse,
                delayingRefusals(lateRefusals))
            .on(SearchServiceGrpc.getDescribeIndexesMethod(), descriptions::describe)
            .build(),
        new ServiceTable(PartitionSearchServiceGrpc.getServiceDescriptor(), node.runner(), false)
            .on(PartitionSearchServiceGrpc.getSearchPartitionMethod(), searches::searchPartition)
            .on(
                PartitionSearchServiceGrpc.getDescribeOwnIndexesMethod(),
                searches::describeOwnIndexes)
            .build());
  }
}
