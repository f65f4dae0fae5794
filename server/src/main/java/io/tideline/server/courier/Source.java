package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.server.command.delivery.ExpiryRecords;
import io.tideline.server.health.FailingWork;
import io.tideline.server.health.Work;
import io.tideline.server.replica.Refusal;
import java.io.IOException;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** A conversation partition, for as long as this node leads it in one term and its route stays. */
final class Source {
  private static final Logger LOG = LoggerFactory.getLogger(Source.class);

  /** Senders are refused while work waits longer for a lane that is up. */
  private static final long QUEUED_MILLIS_MAX = 2_000;

  private static final long RETRY_AFTER_MILLIS = 200;

  /** For so long a failure is reported, and no other is logged. */
  private static final long FAILURE_MILLIS = 10_000;

  final long partitionId;
  final long term;
  final Route route;
  final LongAdder sentRows;
  final News news;
  final Settlements settlements;
  final ExpiryQueue expiries = new ExpiryQueue();
  final Walk walk;
  final Freezes freezes = new Freezes(this);

  /** Stands for this source in caches that outlive it. */
  final Object identity = new Object();

  private final Map<ByteString, Conversation> conversations = new ConcurrentHashMap<>();

  /** Those whose reactions wait. */
  private final Set<Conversation> holding = new LinkedHashSet<>();

  private final FailingWork failing;
  private final Work.Task task;

  private boolean hasFailedInRound;
  private long admissions;
  private boolean refusesAppends;
  private String failure = "";
  private long failureEndMillis = Long.MIN_VALUE;
  private volatile String problem = "";
  private volatile boolean isClosed;

  Source(
      long partitionId,
      long term,
      Route route,
      News news,
      LongAdder sentRows,
      FailingWork failing) {
    this.failing = failing;
    this.task = Work.DELIVERY.ofPartition(partitionId);
    this.partitionId = partitionId;
    this.term = term;
    this.route = route;
    this.news = news;
    this.sentRows = sentRows;
    this.settlements = new Settlements(partitionId);
    this.walk = new Walk(this);
  }

  /** Any thread. */
  @Nullable Conversation resident(ByteString name) {
    return conversations.get(name);
  }

  /** What holds delivery up; empty for nothing. Any thread. */
  String problem() {
    return route.isOpen() ? problem : route.problem();
  }

  long admissions() {
    return admissions;
  }

  void takeNews(News.Taken taken, Step step) {
    if (isClosed) {
      return; // Its successor begins with a walk.
    }
    step.renewView(this);
    walk.noteNews(step);
    if (!taken.isComplete()) {
      walk.hurry(step);
    }
    if (route.isOpen()) {
      Prefetch.forEach(
          List.copyOf(taken.conversations()),
          name -> prefetch(name, step.cluster),
          name -> look(name, null, step));
    }
    taken.conversations().forEach(name -> schedule(name, step));
  }

  private void schedule(ByteString name, Step step) {
    try {
      expiries.put(name, ExpiryRecords.next(step.view(this), name.toByteArray()), step);
      freezes.look(name, step);
    } catch (IOException | RuntimeException e) {
      failed(name, e, step);
    }
  }

  /** A hint for {@link #look}. Any thread. */
  private void prefetch(ByteString name, Cluster cluster) throws IOException {
    byte[] key = name.toByteArray();
    try (ReadView view = cluster.view(partitionId)) {
      if (Due.read(view, key) != null && resident(name) == null) {
        var _ = MemberPage.first(view, MemberPage.Of.ALL, key, UserRange.ALL.start());
      }
    }
  }

  /** Reads what a conversation has to deliver now. */
  void look(ByteString name, @Nullable Waiter waiter, Step step) {
    boolean isSettled = false;
    try {
      Conversation conversation = conversations.get(name);
      Due due =
          Due.read(step.view(this), conversation == null ? name.toByteArray() : conversation.key);
      isSettled = due == null;
      if (due != null && conversation == null && route.isOpen()) {
        // Those that the walk has reached have waited longer.
        conversation = walk.isStalled() && waiter == null ? null : admit(name, due, step);
        if (conversation == null) {
          walk.hurry(step);
        }
      }
      if (due != null && conversation != null) {
        if (waiter != null) {
          conversation.waiters.add(waiter);
        }
        advance(conversation, due, step);
        return;
      }
    } catch (IOException | RuntimeException e) {
      failed(name, e, step);
    }
    if (waiter != null) {
      waiter.done().complete(isSettled);
    }
  }

  /** Null if there is no room. */
  @Nullable Conversation admit(ByteString name, Due due, Step step) throws IOException {
    if (!step.residents.makeRoom(step)) {
      return null;
    }
    Conversation conversation = new Conversation(this, name, due, step);
    conversations.put(name, conversation);
    admissions++;
    step.residents.used(conversation);
    step.changed(conversation);
    return conversation;
  }

  void advance(Conversation conversation, Due due, Step step) throws IOException {
    settlements.goOn(conversation.name, due.state());
    if (conversation.advanceTo(due, step)) {
      step.changed(conversation);
    } else {
      holding.add(conversation);
    }
    step.residents.used(conversation);
  }

  /** For {@link Residents#evict}. */
  void remove(Conversation conversation) {
    conversations.remove(conversation.name);
    holding.remove(conversation);
  }

  /** Proposes expiry, and releases reactions. */
  void tick(Step step) {
    expiries.tick(this, step);
    freezes.tick(step);
    for (Conversation conversation : List.copyOf(holding)) {
      if (!conversation.holdsReactions(step)) {
        holding.remove(conversation);
        look(conversation.name, null, step);
      }
    }
  }

  /** One conversation cannot be read. The others go on, and the walk tries it again. */
  void failed(ByteString name, Exception cause, Step step) {
    Conversation conversation = conversations.get(name);
    if (conversation != null) {
      step.residents.evict(conversation);
    }
    failed(cause, step);
  }

  void failed(Exception cause, Step step) {
    walk.resume(step);
    walk.keepPace();
    hasFailedInRound = true;
    failing.failed(task, cause.getClass().getSimpleName(), () -> !isClosed);
    // A replica that has just stopped or split cannot be read, and is no longer a source.
    if (step.nowMillis >= failureEndMillis && step.cluster.ledTerm(partitionId) == term) {
      LOG.error("partition {}: delivery has failed and will be tried again", partitionId, cause);
      failure =
          "partition %d cannot be read (%s); see its leader's log"
              .formatted(partitionId, cause.getClass().getSimpleName());
      failureEndMillis = step.nowMillis + FAILURE_MILLIS;
    }
  }

  /** The walk has tried all that had failed again. */
  void endRound() {
    if (!hasFailedInRound) {
      failing.ended(task);
    }
    hasFailedInRound = false;
  }

  /**
   * Slows senders who outrun delivery.
   *
   * @param down why one of its lanes is down; empty if none is
   * @param queuedMillis the longest that its work has waited in the other lanes
   */
  void noteLanes(String down, long queuedMillis, Step step) {
    problem = step.nowMillis < failureEndMillis ? failure : down;
    long waited = Math.max(queuedMillis, down.isEmpty() ? walk.stalledMillis(step) : 0);
    if (!down.isEmpty() || waited > QUEUED_MILLIS_MAX) {
      walk.keepPace();
    }
    if (waited > QUEUED_MILLIS_MAX) {
      refusesAppends = true;
      step.cluster.refuseAppends(
          partitionId,
          new Refusal(
              Refusal.Reason.DELIVERY_BACKLOG,
              "delivery from partition %d is %d ms behind, and may be %d ms: send less, or add nodes"
                  .formatted(partitionId, waited, QUEUED_MILLIS_MAX),
              waited,
              QUEUED_MILLIS_MAX,
              RETRY_AFTER_MILLIS));
    } else {
      acceptAppends(step);
    }
  }

  private void acceptAppends(Step step) {
    if (refusesAppends) {
      refusesAppends = false;
      step.cluster.refuseAppends(partitionId, null);
    }
  }

  void close(Step step) {
    List.copyOf(conversations.values()).forEach(step.residents::evict);
    acceptAppends(step);
    isClosed = true;
  }
}
