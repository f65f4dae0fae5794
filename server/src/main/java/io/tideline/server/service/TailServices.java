package io.tideline.server.service;

import io.grpc.ServerServiceDefinition;
import io.tideline.server.service.tail.NewsCalls;
import io.tideline.server.service.tail.NewsElsewhere;
import io.tideline.server.service.tail.TailRights;
import io.tideline.server.service.tail.TailedReplicas;
import io.tideline.server.service.tail.TailedStores;
import io.tideline.server.service.tail.Tails;
import java.util.List;

/** Wires the tails, and the news that nodes send each other for them. */
final class TailServices {

  /** Open tails may hold so many times the memory of calls that come and go. */
  private static final int TAILS_SHARE = 2;

  final Tails tails;
  private final NewsElsewhere newsElsewhere;
  private final NewsCalls newsCalls;

  TailServices(NodeParts node, SharedHandlers shared) {
    this.newsElsewhere =
        new NewsElsewhere(
            shared.forwarding,
            node.calls()::follow,
            node.watchers(),
            (before, timeline) ->
                node.catalog()
                    .find(before.storeId())
                    .map(store -> store.partitionOf(timeline))
                    .orElse(before));
    newsElsewhere.lookBy(node.tailThreads().timer());
    TailedReplicas replicas =
        new TailedReplicas(
            TailedReplicas.questions(
                node.catalog(), node.router(), node.localReplicas(), shared.forwarding),
            node.tailThreads());
    replicas.begin();
    this.newsCalls =
        new NewsCalls(
            node.catalog(), node.localReplicas(), node.watchers(), node.tailThreads().workers());
    TailRights rights = new TailRights(node.door());
    rights.lookBy(node.tailThreads());
    TailedStores tailedStores = new TailedStores(node.catalog(), node.tailThreads());
    tailedStores.begin();
    this.tails =
        new Tails(
            shared.stores,
            tailedStores,
            shared.forwarding,
            shared.validator,
            shared.sync,
            node.watchers(),
            newsElsewhere,
            replicas,
            rights,
            node.tailThreads(),
            TAILS_SHARE * node.runner().memory().limitBytes());
  }

  List<ServerServiceDefinition> definitions() {
    return List.of(newsCalls.bindService());
  }

  void stop() {
    tails.stop();
    newsElsewhere.close();
    newsCalls.stop();
  }
}
