package io.tideline.server.service.records;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ItemError;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Outcomes;
import io.tideline.server.service.routing.Stores;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;

/**
 * A write of items that each concern one timeline. Every partition gets its items in one log entry,
 * all at once. One that refuses or does not answer fails its own items; if all refuse, the call
 * fails.
 *
 * @param <O> what a partition answers
 * @param <T> the result of an item
 */
record ScatteredWrite<O, T>(Write<O> write, Result<O, T> result, Function<ItemError, T> failed) {

  /** Writes the items at these places of the request. */
  interface Write<O> {
    CompletableFuture<WriteOutcome<O>> to(Partition partition, List<Integer> places);
  }

  /** Makes an item's result, by its index in its partition's write and its place in the request. */
  interface Result<O, T> {
    T of(O outcome, int index, int place);
  }

  /**
   * @param results one per item, in the order of the request
   */
  record Answer<T>(List<T> results, ByteString sessionToken) {}

  private record Part<O>(
      Partition partition, List<Integer> places, CompletableFuture<WriteOutcome<O>> outcome) {}

  /**
   * @param keys the encoded identifier of each item
   */
  Answer<T> run(Stores stores, StoreDescriptor store, List<byte[]> keys, CallContext context)
      throws Exception {
    Map<Integer, T> results = new TreeMap<>();
    List<Failure> refusals = new ArrayList<>();
    Map<Partition, List<Integer>> groups = new LinkedHashMap<>();
    for (int place = 0; place < keys.size(); place++) {
      try {
        groups
            .computeIfAbsent(stores.route(store, keys.get(place)), _ -> new ArrayList<>())
            .add(place);
      } catch (FailureException unusable) {
        refusals.add(unusable.failure());
        fail(results, List.of(place), unusable.failure());
      }
    }
    List<Part<O>> parts = new ArrayList<>();
    groups.forEach(
        (partition, places) ->
            parts.add(
                new Part<>(partition, places, write.to(context.writesTo(partition), places))));
    if (parts.size() > 1) {
      context.keepTimeToAnswer();
    }
    boolean anythingWritten = false;
    SessionToken seen = SessionToken.NONE;
    for (Part<O> part : parts) {
      List<Integer> places = part.places();
      switch (context.awaitPart(part.outcome())) {
        case WriteOutcome.Applied<O> applied -> {
          anythingWritten = true;
          seen = seen.and(part.partition().partitionId(), applied.position());
          for (int i = 0; i < places.size(); i++) {
            results.put(places.get(i), result.of(applied.result(), i, places.get(i)));
          }
        }
        case WriteOutcome.Refused<O> refused -> {
          Failure failure = Outcomes.toFailure(refused.refusal()).withStore(store.name());
          refusals.add(failure);
          fail(results, places, failure);
        }
        case WriteOutcome.Unknown<O> unknown -> {
          anythingWritten = true;
          fail(results, places, Outcomes.unknown(unknown.why()).withStore(store.name()));
        }
      }
    }
    if (!anythingWritten) {
      throw refusals.getFirst().toException();
    }
    return new Answer<>(List.copyOf(results.values()), seen.encode());
  }

  private void fail(Map<Integer, T> results, List<Integer> places, Failure failure) {
    T same = failed.apply(ErrorMapper.toItemError(failure));
    places.forEach(place -> results.put(place, same));
  }
}
