package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;

import io.tideline.manager.StoreDescriptor;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.routing.WriteScatter.Written;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.function.Function;

/**
 * A write to many partitions for a call that has no results by item, and so fails unless all is
 * written. While a partition splits or lacks a leader, only its items are tried again: a repeat of
 * the others would find them done, and their results would be lost.
 *
 * <p>Threading: confined to the call's thread. It writes once.
 */
public final class CompleteWrite<T, R> {
  private final Stores stores;
  private final Function<T, byte[]> timelineOf;
  private final WriteScatter.Writer<T, R> writer;
  private final CallContext context;
  private final List<Written<T, R>> written = new ArrayList<>();
  private final Set<T> done = Collections.newSetFromMap(new IdentityHashMap<>());

  public CompleteWrite(
      Stores stores,
      Function<T, byte[]> timelineOf,
      WriteScatter.Writer<T, R> writer,
      CallContext context) {
    this.stores = stores;
    this.timelineOf = timelineOf;
    this.writer = writer;
    this.context = context;
  }

  /**
   * Returns the log entries, whose places are those of their attempt.
   *
   * @param heapBytes what the caller has reserved for the items
   * @throws FailureException unless all was written; it says so if a part was
   */
  public List<Written<T, R>> write(StoreDescriptor store, List<T> items, long heapBytes)
      throws InterruptedException, ExecutionException {
    try {
      StoreDescriptor present = store;
      while (!attempt(present, items)) {
        context.reserve(heapBytes); // The wait has given it back.
        present = stores.require(store.name(), context);
        if (present.storeId() != store.storeId()) {
          throw Stores.notFound(store.name()).toException();
        }
      }
      return written;
    } catch (FailureException e) {
      throw done.isEmpty()
          ? e
          : partly(e.failure(), items.size()).withStore(store.name()).toException();
    }
  }

  /** False after a pause, if the rest is to be tried again. */
  private boolean attempt(StoreDescriptor store, List<T> items)
      throws InterruptedException, ExecutionException {
    WriteScatter<T> scatter = new WriteScatter<>(stores, context);
    for (T item : items) {
      if (!done.contains(item)) {
        scatter.add(store, timelineOf.apply(item), item);
      }
    }
    try {
      scatter.writeAll(
          writer,
          entry -> {
            written.add(entry);
            done.addAll(entry.items());
          });
      return true;
    } catch (FailureException e) {
      if (context.retriesAfterPause(e.failure())) {
        return false;
      }
      throw e;
    }
  }

  private Failure partly(Failure ofRest, int count) {
    String part =
        done.size()
            + " of "
            + count
            + " items were written, and the call may be repeated. Of the others: ";
    // DEADLINE_EXCEEDED from a node tells clients that nothing was done.
    return ofRest.reason() == ERROR_REASON_DEADLINE_EXCEEDED
        ? Failure.of(ERROR_REASON_OUTCOME_UNKNOWN, part + "the deadline passed")
        : Failure.of(ofRest.reason(), part + ofRest.message())
            .withValue(ofRest.value())
            .withLimit(ofRest.limit())
            .withRetryAfterMillis(ofRest.retryAfterMillis());
  }
}
