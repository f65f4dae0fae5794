package io.tideline.server.service.routing;

import com.google.protobuf.ByteString;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.RouteHint;
import io.tideline.server.replica.Partition;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.SessionToken;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.Outcomes;
import java.util.ArrayList;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * A write of items that each concern one timeline. It groups them by partition, writes to all
 * partitions at once, and awaits them. Each log entry is atomic; the whole is not.
 *
 * <p>A call that is over is refused before the first write: a request that was held up may have
 * been repeated elsewhere, and its keys forgotten since.
 *
 * <p>Threading: one thread at a time has it. It writes once.
 *
 * @param <T> an item; its <i>place</i> is the number of items that were added before it
 */
public final class WriteScatter<T> {

  /** Proposes one log entry. A partition's later entries are proposed by any thread. */
  public interface Writer<T, R> {
    CompletableFuture<WriteOutcome<R>> write(Partition partition, List<T> items);
  }

  /** Makes an item's result, by its index in its log entry and its place. */
  public interface ItemResult<R, A> {
    A of(R applied, int index, int place);
  }

  /** A log entry that was applied at a position of its partition's log. */
  public record Written<T, R>(
      long partitionId, long position, List<T> items, List<Integer> places, R result) {

    public ByteString sessionToken() {
      return SessionToken.of(partitionId, position);
    }
  }

  /**
   * @param results by place
   */
  public record Answer<A>(List<A> results, ByteString sessionToken) {}

  private record Group<T>(
      StoreDescriptor store, PartitionDescriptor descriptor, List<T> items, List<Integer> places) {

    Group<T> slice(int start, int end) {
      return end - start == items.size()
          ? this
          : new Group<>(store, descriptor, items.subList(start, end), places.subList(start, end));
    }
  }

  private record Routed<T>(Group<T> group, Partition partition) {}

  private record Proposal<T, R>(Group<T> group, CompletableFuture<WriteOutcome<R>> outcome) {}

  private final Stores stores;
  private final RouteHint hint;
  private final CallContext context;

  /** By partition id, in the order of their first items. */
  private final Map<Long, Group<T>> groups = new LinkedHashMap<>();

  private ToIntFunction<List<T>> entryItems = List::size;
  private int count;
  private @Nullable Failure firstRefusal;
  private @Nullable Failure unknownOutcome;

  public WriteScatter(Stores stores, CallContext context) {
    this(stores, RouteHint.getDefaultInstance(), context);
  }

  /**
   * @param hint the caller's belief about the partition of all items
   */
  public WriteScatter(Stores stores, RouteHint hint, CallContext context) {
    this.stores = stores;
    this.hint = hint;
    this.context = context;
  }

  /** Adds the next item; refuses the call if its hint is stale. */
  public void add(StoreDescriptor store, byte[] timeline, T item) {
    PartitionDescriptor descriptor = store.partitionOf(timeline);
    Group<T> group = groups.get(descriptor.partitionId());
    if (group == null) {
      stores.refuseIfStale(store, timeline, hint);
      group = new Group<>(store, descriptor, new ArrayList<>(), new ArrayList<>());
      groups.put(descriptor.partitionId(), group);
    }
    group.items().add(item);
    group.places().add(count++);
  }

  /**
   * Lets a partition get several log entries, one after the other. A refusal of one also holds for
   * those behind it.
   *
   * @param fitting how many of the first of these items fit into one entry; at least 1
   */
  public void limitEntries(ToIntFunction<List<T>> fitting) {
    entryItems = fitting;
  }

  /**
   * Plans to write what it can. A partition that cannot be used, refuses or does not answer in time
   * fails its own items.
   *
   * @param failed gets the places of such items
   * @return fails with the first refusal if it is certain that nothing was written, so that callers
   *     back off as they do for a single write
   */
  public <R> Write<List<Written<T, R>>> plan(
      Writer<T, R> writer, BiConsumer<Failure, List<Integer>> failed) {
    List<Routed<T>> usable = route(failed);
    return new Write<>() {
      private List<Proposal<T, R>> proposals = List.of();

      @Override
      public CompletableFuture<?> propose() {
        proposals = proposeAll(usable, writer);
        if (usable.size() > 1) {
          context.keepTimeToAnswer();
        }
        return proposals.size() == 1
            ? proposals.getFirst().outcome()
            : CompletableFuture.allOf(
                proposals.stream().map(Proposal::outcome).toArray(CompletableFuture<?>[]::new));
      }

      @Override
      public List<Written<T, R>> finish() throws InterruptedException, ExecutionException {
        List<Written<T, R>> written = await(proposals, failed);
        if (written.isEmpty() && unknownOutcome == null) {
          throwIfAny(firstRefusal);
        }
        return written;
      }
    };
  }

  /** As {@link #plan}, for a reply with a result for each item and one session token. */
  public <R, A> Write<Answer<A>> planAnswer(
      Writer<T, R> writer, ItemResult<R, A> result, Function<ItemError, A> failed) {
    List<A> results = new ArrayList<>(Collections.nCopies(count, null));
    return plan(
            writer,
            (failure, places) -> {
              A same = failed.apply(ErrorMapper.toItemError(failure));
              places.forEach(place -> results.set(place, same));
            })
        .map(written -> answer(written, result, results));
  }

  private <R, A> Answer<A> answer(
      List<Written<T, R>> written, ItemResult<R, A> result, List<A> results) {
    for (Written<T, R> entry : written) {
      for (int i = 0; i < entry.places().size(); i++) {
        int place = entry.places().get(i);
        results.set(place, result.of(entry.result(), i, place));
      }
    }
    return new Answer<>(results, sessionToken(written));
  }

  /**
   * One attempt of a {@link CompleteWrite}. Each partition has all of the call's time.
   *
   * @param applied gets each entry that was written, also if this then fails
   * @throws FailureException unless all was written
   */
  <R> void writeAll(Writer<T, R> writer, Consumer<Written<T, R>> applied)
      throws InterruptedException, ExecutionException {
    List<Routed<T>> usable = route((_, _) -> {});
    throwIfAny(firstRefusal);
    await(proposeAll(usable, writer), (_, _) -> {}).forEach(applied);
    throwIfAny(unknownOutcome);
    throwIfAny(firstRefusal);
  }

  /** The token of a session that has seen all these entries. */
  public static ByteString sessionToken(List<? extends Written<?, ?>> written) {
    if (written.size() == 1) {
      return written.getFirst().sessionToken();
    }
    SessionToken seen = SessionToken.NONE;
    for (Written<?, ?> entry : written) {
      seen = seen.and(entry.partitionId(), entry.position());
    }
    return seen.encode();
  }

  private List<Routed<T>> route(BiConsumer<Failure, List<Integer>> failed) {
    List<Routed<T>> usable = new ArrayList<>(groups.size());
    for (Group<T> group : groups.values()) {
      try {
        usable.add(
            new Routed<>(
                group, context.writesTo(stores.partition(group.store(), group.descriptor()))));
      } catch (FailureException unusable) {
        failed.accept(noteRefusal(unusable.failure()), group.places());
      }
    }
    return usable;
  }

  private <R> List<Proposal<T, R>> proposeAll(List<Routed<T>> usable, Writer<T, R> writer) {
    context.refuseIfOver();
    List<Proposal<T, R>> proposals = new ArrayList<>(usable.size());
    for (Routed<T> routed : usable) {
      Partition partition = routed.partition();
      int size = routed.group().items().size();
      CompletableFuture<WriteOutcome<R>> outcome = null;
      for (int start = 0; start < size; ) {
        int end = start + entryItems.applyAsInt(routed.group().slice(start, size).items());
        Group<T> entry = routed.group().slice(start, end);
        outcome =
            outcome == null
                ? writer.write(partition, entry.items())
                : outcome.thenCompose(
                    previous ->
                        previous instanceof WriteOutcome.Refused
                            ? CompletableFuture.completedFuture(previous)
                            : writer.write(partition, entry.items()));
        proposals.add(new Proposal<>(entry, outcome));
        start = end;
      }
    }
    return proposals;
  }

  /** Goes on after a failure, so that the call's memory stays counted while proposals hold it. */
  private <R> List<Written<T, R>> await(
      List<Proposal<T, R>> proposals, BiConsumer<Failure, List<Integer>> failed)
      throws InterruptedException, ExecutionException {
    List<Written<T, R>> written = new ArrayList<>(proposals.size());
    for (Proposal<T, R> proposal : proposals) {
      Group<T> group = proposal.group();
      switch (context.awaitPart(proposal.outcome())) {
        case WriteOutcome.Applied<R>(R result, long position) -> {
          long partitionId = group.descriptor().partitionId();
          written.add(new Written<>(partitionId, position, group.items(), group.places(), result));
        }
        case WriteOutcome.Refused<R> refused -> {
          Failure failure = Outcomes.toFailure(refused.refusal()).withStore(group.store().name());
          failed.accept(noteRefusal(failure), group.places());
        }
        case WriteOutcome.Unknown<R>(String why) -> {
          unknownOutcome = Outcomes.unknown(why).withStore(group.store().name());
          failed.accept(unknownOutcome, group.places());
        }
      }
    }
    return written;
  }

  private Failure noteRefusal(Failure refusal) {
    if (firstRefusal == null) {
      firstRefusal = refusal;
    }
    return refusal;
  }

  private static void throwIfAny(@Nullable Failure failure) {
    if (failure != null) {
      throw failure.toException();
    }
  }
}
