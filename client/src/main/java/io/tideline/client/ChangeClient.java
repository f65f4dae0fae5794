package io.tideline.client;

import io.tideline.proto.v1.ConsumerServiceGrpc;
import io.tideline.proto.v1.DeleteConsumerRequest;
import io.tideline.proto.v1.ListConsumersRequest;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/**
 * The changes of a whole store: at least once, in order within each timeline, and never with a
 * silent gap. Get it from {@link TidelineClient#changes}.
 *
 * <p>Reads fail with POSITION_EXPIRED or POSITION_RESET if changes are no longer known, and with
 * INVALID_TOKEN for a position of another store. Thread-safe.
 */
public final class ChangeClient {

  /** How often {@link #follow} gives a new position of an idle store. */
  private static final Duration FOLLOW_WAIT = Duration.ofSeconds(5);

  /** A handler that has not asked for it must never run beside itself. */
  private static final Duration ENDLESS_PATIENCE = Duration.ofNanos(Long.MAX_VALUE);

  private final ClientCore core;
  private final StoreCalls calls;
  private final ChangeReads reads;

  ChangeClient(ClientCore core, CallSettings settings, String store) {
    this.core = core;
    this.calls = new StoreCalls(core.caller(), settings, store);
    this.reads = new ChangeReads(core.caller(), settings, store);
  }

  /** Up to 500 changes after the position, without waiting for new ones. */
  public ChangePage read(ChangePosition position) {
    return read(position, ChangeReads.LIMIT, Duration.ZERO);
  }

  /**
   * The changes after the position.
   *
   * @param limit 1 to 1,000 events
   * @param wait how long to wait if nothing is new, up to 30 seconds; it extends the deadline
   */
  public ChangePage read(ChangePosition position, int limit, Duration wait) {
    return Caller.await(readAsync(position, limit, wait), false);
  }

  public CompletableFuture<ChangePage> readAsync(
      ChangePosition position, int limit, Duration wait) {
    return reads.read(position, limit, wait);
  }

  /**
   * All pages after the position, without end. This call reads the first, and an idle store gives
   * an empty one every few seconds.
   *
   * <p>After the first page, outages are waited out. The iterator throws refusals, CANCELLED if its
   * thread is interrupted, and CLIENT_CLOSED.
   */
  public Iterable<ChangePage> follow(ChangePosition position) {
    ChangePage first = read(position);
    return () -> Stream.iterate(first, this::after).iterator();
  }

  private ChangePage after(ChangePage previous) {
    Optional<ChangePage> page;
    do {
      page =
          Caller.await(reads.tryRead(previous.position(), ChangeReads.LIMIT, FOLLOW_WAIT), false);
    } while (page.isEmpty());
    return page.get();
  }

  /** Starts a worker of a named consumer, which begins now if it is new. */
  public ChangeWorker consume(String consumer, ChangeWorker.Handler handler) {
    return consume(consumer, ChangePosition.NOW, handler);
  }

  /**
   * Starts a worker of a named consumer. The workers of one name share the store's timelines, and
   * the cluster keeps their positions. The consumer exists when this returns. The handler is called
   * for one page at a time, however long it takes, and again if it throws.
   *
   * <p>Errors: PERMISSION_DENIED (the consumer is another account's, or has no owner while this one
   * may only read), CONDITION_FAILED (SNAPSHOT, but the consumer has begun without one).
   *
   * @param consumer {@code [a-z][a-z0-9_-]{0,62}}
   * @param start {@link ChangePosition#NOW} or {@link ChangePosition#SNAPSHOT}: where a new
   *     consumer begins
   */
  public ChangeWorker consume(String consumer, ChangePosition start, ChangeWorker.Handler handler) {
    if (!start.bytes.isEmpty()) {
      throw new IllegalArgumentException("a consumer starts at NOW or SNAPSHOT, not at " + start);
    }
    return consume(consumer, start, ENDLESS_PATIENCE, handler);
  }

  /** Starts a worker that also outlives a handler which hangs. */
  public ChangeWorker consume(
      String consumer, WorkerOptions options, ChangeWorker.Handler handler) {
    return consume(consumer, options.start, options.patience, handler);
  }

  private ChangeWorker consume(
      String consumer, ChangePosition start, Duration patience, ChangeWorker.Handler handler) {
    ShareLease lease = new ShareLease(calls, consumer, core.requestIds().next(), start);
    lease.acquire();
    return new ChangeWorker(core, lease, new ShareReads(reads), handler, patience).begin();
  }

  /** The store's consumers, by name. */
  public List<ConsumerStatus> consumers() {
    ListConsumersRequest request =
        ListConsumersRequest.newBuilder().setStore(calls.store()).build();
    return calls
        .read(ConsumerServiceGrpc.getListConsumersMethod(), request)
        .getConsumersList()
        .stream()
        .map(ConsumerStatus::new)
        .toList();
  }

  /** What an operator does to a consumer. Makes no call. */
  public ConsumerAdmin consumer(String name) {
    return new ConsumerAdmin(calls, name);
  }

  /**
   * Forgets a consumer and its positions. Stop its workers first.
   *
   * @return whether it existed at the last attempt
   */
  public boolean deleteConsumer(String consumer) {
    DeleteConsumerRequest request =
        DeleteConsumerRequest.newBuilder().setStore(calls.store()).setConsumer(consumer).build();
    return calls.write(ConsumerServiceGrpc.getDeleteConsumerMethod(), request, null).getExisted();
  }
}
