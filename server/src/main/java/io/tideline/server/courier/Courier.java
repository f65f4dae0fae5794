package io.tideline.server.courier;

import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.PartitionBacklog;
import io.tideline.server.catalog.Catalog;
import io.tideline.server.catalog.LocalReplicas;
import io.tideline.server.catalog.Router;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.health.FailingWork;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.replica.ChangeListener;
import java.io.IOException;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Delivers for the conversation partitions that this node leads, on one thread. Only the simulation
 * extends it, to take the steps itself.
 *
 * <p>Threading: safe for many threads.
 */
public class Courier implements AutoCloseable {
  /** Longer than an election, and than reactions are held. */
  private static final long WARNING_LAG_MILLIS = 30_000;

  /** Counting stops at so many waiting conversations of a partition. */
  private static final int COUNTED_MAX = 100_000;

  private final Cluster cluster;
  private final FailingWork failing;
  private final Scheduler scheduler;
  private final Dispatcher dispatcher;
  private final Thread thread = Thread.ofPlatform().name("courier").daemon().unstarted(this::run);
  private volatile boolean isClosed;

  /**
   * @param passed the time by which entries expire
   */
  public Courier(
      Catalog catalog,
      Router router,
      LocalReplicas replicas,
      InstantSource passed,
      FailingWork failing,
      Scheduler scheduler) {
    this(
        new NodeCluster(catalog, router, replicas, passed),
        failing,
        scheduler,
        Residents.WEIGHT_MAX,
        Intake.QUIET_WRITES);
  }

  Courier(
      Cluster cluster, FailingWork failing, Scheduler scheduler, int weightMax, int quietWrites) {
    this.failing = failing;
    this.cluster = cluster;
    this.scheduler = scheduler;
    this.dispatcher = new Dispatcher(cluster, failing, scheduler, weightMax, quietWrites);
  }

  /** Must hear of what this node's replicas apply, from before {@link #start}. */
  public ChangeListener listener() {
    return dispatcher;
  }

  /** For tests, which put a network of their own before it. */
  Cluster cluster() {
    return cluster;
  }

  /** For tests, which take the steps themselves. */
  Dispatcher dispatcher() {
    return dispatcher;
  }

  /**
   * @param fatal told if an error ends the thread: the node must not go on leading then
   */
  public void start(Consumer<Throwable> fatal) {
    thread.setUncaughtExceptionHandler((_, error) -> fatal.accept(error));
    thread.start();
  }

  private void run() {
    try {
      while (!isClosed) {
        long millis = dispatcher.step();
        if (millis > 0 && !isClosed) {
          scheduler.await(dispatcher.mailbox.posted(), millis);
        }
      }
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }

  /** How far delivery must come for all that a conversation has in a view. */
  public static Progress goal(ReadView view, byte[] conversation) throws IOException {
    return Due.read(
            view,
            conversation,
            ConversationRecords.due(view, conversation).orElse(DueWork.getDefaultInstance()))
        .goal();
  }

  /**
   * Completes with true once delivery has come so far, and with false if the caller has to ask
   * again. A caller who gives up completes it.
   *
   * @param wanted at most the {@link #goal} in an earlier view of this node's replica
   * @param isForMembers whether only membership records count
   */
  public CompletableFuture<Boolean> await(
      long partitionId, ByteString conversation, Progress wanted, boolean isForMembers) {
    CompletableFuture<Boolean> done = new CompletableFuture<>();
    dispatcher.await(new Waiter(partitionId, conversation, wanted, isForMembers, done));
    return done;
  }

  /** What holds up delivery from a partition; empty for nothing. */
  public String problem(long partitionId) {
    Source source = dispatcher.sources().get(partitionId);
    return source == null ? "" : source.problem();
  }

  /**
   * Counts what waits in a view of a partition, on the caller's thread. It ends the window, because
   * the caller may be waiting for an empty backlog.
   */
  public PartitionBacklog.Builder backlog(long partitionId, ReadView view) throws IOException {
    Source source = dispatcher.sources().get(partitionId);
    Backlog backlog = new Backlog();
    ByteString from = ByteString.EMPTY;
    while (from != null && backlog.conversations() < COUNTED_MAX) {
      DuePage page = DuePage.read(view, from);
      for (ByteString name : page.conversations()) {
        byte[] key = name.toByteArray();
        Due due = Objects.requireNonNull(Due.read(view, key));
        if (!due.hasWork()) {
          continue;
        }
        Conversation resident = source == null ? null : source.resident(name);
        if (resident == null) {
          backlog.add(due, view, key, cluster.timeMillis());
        } else {
          backlog.add(due, resident.status(), scheduler.millis());
        }
      }
      from = page.next();
    }
    if (backlog.conversations() > 0) {
      dispatcher.released(partitionId);
    }
    return backlog.toProto().setPartitionId(partitionId).setProblem(problem(partitionId));
  }

  /** What an operator should see to: at most one line for each store. */
  public List<String> warnings() {
    Map<String, String> byStore = new TreeMap<>();
    for (Source source : dispatcher.sources().values()) {
      String store = source.route.store().name();
      PartitionBacklog backlog = source.walk.backlog();
      String problem = source.problem();
      if (!source.route.isOpen()) {
        byStore.put(store, "delivery from store %s has stopped: %s".formatted(store, problem));
      } else if (backlog.getLagMs() >= WARNING_LAG_MILLIS) {
        byStore.put(
            store,
            "delivery from store %s is %d s behind, with %d entries in partition %d: %s"
                .formatted(
                    store,
                    backlog.getLagMs() / 1_000,
                    backlog.getEntries(),
                    source.partitionId,
                    problem.isEmpty() ? "send less, or add nodes" : problem));
      }
    }
    List<StoreDescriptor> stores = dispatcher.stores();
    for (StoreDescriptor store : stores) {
      String inboxes = store.facts().getLastDelivery().getInboxStore();
      if (!store.options().hasDelivery()
          && stores.stream().anyMatch(other -> other.name().equals(inboxes))
          && cluster.ledTerm(store.partitions().getFirst().partitionId()) != 0) {
        byStore.put(store.name(), switchedOff(store));
      }
    }
    return List.copyOf(byStore.values());
  }

  /** Releases up to 0.7 could switch delivery off, and their backups bring that state back. */
  private static String switchedOff(StoreDescriptor store) {
    String inboxes = store.lastDelivery().getInboxStore();
    return ("delivery from store %s is switched off, so %s keeps recalled and expired text: run"
            + " 'tideline store alter %s --inboxes %s --memberships %s', or drop the inboxes")
        .formatted(
            store.name(),
            inboxes,
            store.name(),
            inboxes,
            store.lastDelivery().getMembershipStore());
  }

  /** The conversations of the partitions led here whose restore in place has stopped. */
  public List<InterruptedRestore> interruptedRestores() {
    long untilMillis = cluster.timeMillis() - failing.patienceMillis();
    return dispatcher.sources().values().stream()
        .flatMap(source -> source.freezes.idleSince(untilMillis).stream())
        .toList();
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.gauge(
        "tideline.restores.interrupted",
        "Conversations that an interrupted restore in place has left frozen",
        "",
        () -> interruptedRestores().size());
    metrics.beforeScrape(new CourierMetrics(dispatcher, metrics.registry())::followStores);
  }

  /** Does not interrupt the thread, which would close the files that it reads. */
  @Override
  public void close() {
    isClosed = true;
    dispatcher.mailbox.wake();
    Uninterruptibles.joinUninterruptibly(thread);
  }
}
