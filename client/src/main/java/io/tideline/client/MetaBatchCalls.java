package io.tideline.client;

import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.BatchGetMetaResult;
import io.tideline.proto.v1.BatchPutMetaRequest;
import io.tideline.proto.v1.BatchPutMetaResult;
import io.tideline.proto.v1.MetaServiceGrpc;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;

/** The calls of {@link MetaClient} about many timelines. */
record MetaBatchCalls(Caller caller, MessageKeys requestIds, CallSettings settings) {

  /** One is made for each call, whose later requests begin in other threads. */
  MetaBatchCalls {
    settings = settings.ofCall();
  }

  CompletableFuture<List<MetaPutResult>> put(MetaBatch batch) {
    String requestId = batch.key().orElseGet(requestIds::next);
    String store = batch.store();
    return new ItemRounds<MetaBatch.Item, MetaPutResult>(
            caller,
            (items, round) -> putOnce(store, items, requestId, round),
            MetaPutResult::error,
            (item, error) -> new MetaPutResult(new TimelineKey(store, item.timeline()), 0, error))
        .run(batch.items(), settings);
  }

  private CompletableFuture<List<MetaPutResult>> putOnce(
      String store, List<MetaBatch.Item> items, String requestId, CallSettings round) {
    BatchPutMetaRequest.Builder request =
        BatchPutMetaRequest.newBuilder().setStore(store).setRequestId(requestId);
    for (MetaBatch.Item item : items) {
      request
          .addItemsBuilder()
          .setTimeline(WireValues.toWire(item.timeline()))
          .setFields(WireValues.toWire(item.fields()))
          .setMustNotExist(item.mustNotExist());
    }
    WriteKind kind = requestId.isEmpty() ? WriteKind.SINGLE : WriteKind.REPEATABLE;
    TimelineKey first = new TimelineKey(store, items.get(0).timeline());
    return Futures.map(
        caller.call(
            MetaServiceGrpc.getBatchPutMetaMethod(), request.build(), kind, store, first, round),
        response -> {
          round.saw(response.getSessionToken());
          MultiRead.requireCount(items.size(), response.getResultsCount());
          List<MetaPutResult> results = new ArrayList<>(items.size());
          for (BatchPutMetaResult result : response.getResultsList()) {
            results.add(
                new MetaPutResult(
                    new TimelineKey(store, items.get(results.size()).timeline()),
                    result.getRevision(),
                    result.hasRevision()
                        ? null
                        : MultiRead.failure(result.getError(), store, kind)));
          }
          return List.copyOf(results);
        });
  }

  CompletableFuture<List<MetaResult>> get(
      String store, List<Identifier> timelines, Projection projection) {
    return Futures.map(
        getRest(store, timelines, projection, new HashMap<>()),
        found ->
            timelines.stream()
                .map(timeline -> Objects.requireNonNull(found.get(timeline)))
                .toList());
  }

  /** Asks until no timeline is left out. */
  private CompletableFuture<Map<Identifier, MetaResult>> getRest(
      String store,
      List<Identifier> asked,
      Projection projection,
      Map<Identifier, MetaResult> found) {
    BatchGetMetaRequest.Builder request =
        BatchGetMetaRequest.newBuilder()
            .setStore(store)
            .setProjection(WireValues.toWire(projection))
            .setRead(settings.readOptions());
    asked.forEach(timeline -> request.addTimelines(WireValues.toWire(timeline)));
    return Futures.then(
        caller.call(
            MetaServiceGrpc.getBatchGetMetaMethod(),
            request.build(),
            WriteKind.READ,
            store,
            settings),
        response -> {
          settings.saw(response.getSessionToken());
          MultiRead.requireCount(asked.size(), response.getResultsCount());
          for (int i = 0; i < asked.size(); i++) {
            if (!response.getResults(i).getLeftOut()) {
              found.put(asked.get(i), result(store, asked.get(i), response.getResults(i)));
            }
          }
          List<Identifier> rest = asked.stream().filter(one -> !found.containsKey(one)).toList();
          return rest.isEmpty()
              ? CompletableFuture.completedFuture(found)
              : getRest(store, rest, projection, found);
        });
  }

  private static MetaResult result(String store, Identifier timeline, BatchGetMetaResult result) {
    return new MetaResult(
        new TimelineKey(store, timeline),
        result.hasMeta() ? MetaClient.meta(store, result.getMeta()) : null,
        result.hasError() ? MultiRead.failure(result.getError(), store) : null);
  }
}
