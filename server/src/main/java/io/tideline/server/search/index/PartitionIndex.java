package io.tideline.server.search.index;

import io.tideline.lsm.Engine;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.Reclaimed;
import io.tideline.lsm.disk.DiskHangsException;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.StoreOptions;
import java.io.IOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One index of one replica: follows the log, commits before the engine flushes, shows searches an
 * exact moment, and builds itself again when it must.
 *
 * <p>All of it happens in <em>turns</em> on the node's indexer threads, one at a time. A turn takes
 * the requests that have come, indexes whole log entries, and then serves the requests. So commits
 * and refreshes always lie between two entries.
 *
 * <p><b>A search</b> needs documents and rows of the same moment. Its turn first takes a view of
 * the engine, say at position 17; indexes the feed up to 17 and no further; and refreshes. All
 * searches that waited share that. Each came before the view was taken, so it sees what was
 * acknowledged before it. A search needs no turn if its timelines have got at most a few new
 * messages since the last refresh ({@link RecentChanges}).
 *
 * <p><b>A crash</b> leaves the engine at its durable position, say 10, and the log is applied from
 * 11. If the last commit is at 14, the entries up to 14 are passed over. If it is at 9, entry 10 is
 * missing and the index is built again. That is why a flush waits for a commit. It waits only for
 * seconds: being late costs a rebuild at worst, never a wrong answer.
 *
 * <p><b>A new schema</b> is built beside the old index ({@link Rebuilds}), which is fed and answers
 * meanwhile.
 *
 * <p>Invariants: (1) a commit and a reader hold exactly the entries up to their positions; (2) an
 * index is gone on with only if the feed has all changes after its commit; (3) no failure in here
 * reaches the engine.
 *
 * <p>Threading: safe for many threads.
 */
final class PartitionIndex {

  /** A search that waits for a turn. */
  private record Waiter(Set<IndexField> fields, CompletableFuture<IndexView> view) {}

  private final OpenIndex.Setting setting;
  private final Engine engine;
  private final NodeIndexes node;
  private final IndexFeed feed;
  private final IndexHome home;
  private final Rebuilds rebuilds;
  private final Chores chores;
  private final Expunging expunging;
  private final Cooling cooling;
  private final Consumer<PartitionIndex> dropped;

  /** Null if the index is to be dropped. */
  private volatile @Nullable IndexSchema wanted;

  /** The index that answers, while it is open. Set on turns. */
  private volatile @Nullable OpenIndex serving;

  private volatile IndexStatus status = IndexStatus.NEW;
  private volatile long bufferBytes;

  private volatile long searchedAtMillis;
  private volatile boolean isWriteOutAsked;
  private volatile boolean hasLooked;
  private volatile @Nullable Thread turnThread;

  // Guarded by this.
  private final List<Waiter> newWaiters = new ArrayList<>();
  private final List<CompletableFuture<Void>> newGates = new ArrayList<>();
  private final List<Expunging.Request> newExpunges = new ArrayList<>();
  private boolean isScheduled;
  private boolean isDue;
  private boolean closed;

  /** Held during a turn. It guards the fields below. */
  private final ReentrantLock turnLock = new ReentrantLock();

  private final List<Waiter> waiters = new ArrayList<>();

  /** The feed is taken up to here. */
  private long taken;

  private long changedAtMillis;

  /**
   * @param from the feed will be offered every batch after this position
   * @param dropped told when it is not wanted and its files are gone
   */
  PartitionIndex(
      long partitionId,
      IndexKind kind,
      Engine engine,
      NodeIndexes node,
      Supplier<StoreOptions> store,
      long from,
      Consumer<PartitionIndex> dropped) {
    this.engine = engine;
    this.node = node;
    this.feed = new IndexFeed(kind, node, engine.disk(), from);
    this.home = new IndexHome(partitionId, engine.directory(), kind);
    this.setting =
        new OpenIndex.Setting(
            kind,
            engine,
            node,
            store,
            node.disks().isOnHdd().test(engine.directory()),
            this::schedule);
    this.rebuilds = new Rebuilds(partitionId, setting, home);
    this.chores = new Chores(setting, home);
    this.cooling = new Cooling(setting, home);
    this.expunging = new Expunging(home);
    this.dropped = dropped;
    this.taken = from;
    this.searchedAtMillis = node.nowMillis() - node.budget().idleMillis();
    this.changedAtMillis = searchedAtMillis;
  }

  // --- For other threads ---

  IndexKind kind() {
    return setting.kind();
  }

  IndexFeed feed() {
    return feed;
  }

  IndexHome home() {
    return home;
  }

  /**
   * @param schema null to have it dropped
   */
  void want(@Nullable IndexSchema schema) {
    wanted = schema;
    schedule();
  }

  boolean isWanted() {
    return wanted != null;
  }

  IndexStatus status() {
    IndexStatus last = status;
    StoredIndex stored = home.stored();
    boolean isOutdated = stored == null || !stored.commit().schema().equals(wanted);
    return new IndexStatus(
        last.state() == IndexState.INDEX_STATE_READY && isOutdated
            ? IndexState.INDEX_STATE_BUILDING
            : last.state(),
        last.documents(),
        last.bytes(),
        last.coldBytes(),
        last.segments(),
        feed.changes(),
        last.timelinesBuilt(),
        last.timelinesTotal(),
        last.failure());
  }

  boolean isCoolingPaused() {
    return cooling.isPaused();
  }

  /** As {@link PartitionIndexes#view}. */
  CompletableFuture<IndexView> view(Set<IndexField> fields, ReadView rows, List<byte[]> timelines) {
    searchedAtMillis = node.nowMillis();
    OpenIndex index = serving;
    OpenIndex.Refreshed last = index == null ? null : index.refreshed();
    if (index != null && last != null && has(index, fields)) {
      Optional<RecentChanges.Missing> missing =
          feed.missing(last.position(), rows.state().position().index(), timelines);
      if (missing.isPresent() && last.reader().tryIncRef()) {
        index.noteSearch();
        return CompletableFuture.completedFuture(
            new IndexView(index, last, missing.get(), rows, rows::close));
      }
    }
    rows.close();
    StoredIndex stored = home.stored();
    if (rebuilds.isLong()
        && (stored == null || !stored.commit().schema().getFieldsList().containsAll(fields))) {
      return CompletableFuture.failedFuture(
          IndexUnavailableException.rebuilding(status.progress()));
    }
    Waiter waiter = new Waiter(fields, new CompletableFuture<>());
    forgetCancelled();
    if (!request(newWaiters, waiter)) {
      waiter.view().completeExceptionally(IndexUnavailableException.closed());
    }
    return waiter.view();
  }

  /** No turn takes them while the indexers wait for a disk. */
  private synchronized void forgetCancelled() {
    newWaiters.removeIf(waiter -> waiter.view().isCancelled());
  }

  private static boolean has(OpenIndex index, Set<IndexField> fields) {
    return index.failure() == null && index.schema().getFieldsList().containsAll(fields);
  }

  /** Completes when all up to a position that views show is committed, or there is no index. */
  CompletableFuture<Void> commit(long position) {
    StoredIndex stored = home.stored();
    CompletableFuture<Void> gate = new CompletableFuture<>();
    boolean isDone =
        stored == null
            ? hasLooked && home.stored() == null
            : stored.inheritance() == null && stored.commit().position() >= position;
    if (isDone || !request(newGates, gate)) {
      gate.complete(null);
    }
    return gate;
  }

  /** As {@link PartitionIndexes#expunge}. */
  CompletableFuture<Reclaimed> expunge(boolean alsoCold) {
    CompletableFuture<Reclaimed> done = new CompletableFuture<>();
    if (!request(newExpunges, new Expunging.Request(alsoCold, done))) {
      done.completeExceptionally(IndexUnavailableException.closed());
    }
    return done;
  }

  /** Returns false if it is closed. */
  private synchronized <T> boolean request(List<T> requests, T request) {
    if (!closed) {
      requests.add(request);
      schedule();
    }
    return !closed;
  }

  /** Buffered bytes that nobody has asked it to write out yet. */
  long stayingBytes() {
    return isWriteOutAsked ? 0 : bufferBytes;
  }

  void askToWriteOut() {
    isWriteOutAsked = true;
    schedule();
  }

  /** Called every second. A closed index that is well costs no turn. */
  void tick() {
    Thread thread = turnThread;
    feed.setIndexerStuck(thread != null && engine.disk().isStuck(thread));
    boolean isCoolingDue = cooling.tick();
    if (feed.tick()
        || isCoolingDue
        || serving != null
        || status.state() != IndexState.INDEX_STATE_READY
        || chores.areDue()) {
      schedule();
    }
  }

  long strandedBytes() {
    return feed.strandedBytes();
  }

  /** Has a turn begin after this call. */
  synchronized void schedule() {
    isDue = true;
    if (!isScheduled && !closed) {
      isScheduled = true;
      engine.disk().share(node.threads(mayWaitForHdd()).indexers()).execute(this::turn);
    }
  }

  /** Deletions look into cold segments, and builds read cold rows. */
  private boolean mayWaitForHdd() {
    return setting.isOnHdd() || setting.coldAfterMillis() > 0 || status.coldBytes() > 0;
  }

  /** Waits for the turn under way, and gives up what is not committed. Must not be interrupted. */
  void close() {
    synchronized (this) {
      closed = true;
    }
    turnLock.lock();
    try {
      // Not before: the turn would commit the position of what is dropped here.
      feed.close();
      rebuilds.close();
      rebuilds.forgetFailures();
      closeServing();
      cooling.close();
      takeRequests().forEach(gate -> gate.complete(null));
      expunging.fail(IndexUnavailableException.closed());
      refuse(IndexUnavailableException.closed());
      publish();
      node.builds().turnEnded(this, true, false);
    } finally {
      turnLock.unlock();
    }
  }

  // --- A turn ---

  private void turn() {
    turnLock.lock();
    try {
      synchronized (this) {
        isDue = false;
        if (closed) {
          return;
        }
      }
      List<CompletableFuture<Void>> gates = takeRequests();
      boolean hadBuild = isBuilding();
      boolean mayBuild = hadBuild && node.builds().isGranted(this);
      try {
        turnThread = Thread.currentThread();
        HangingReads.waiting(
            engine.disk(),
            this::isClosed,
            () -> {
              work(!gates.isEmpty(), mayBuild);
              publish();
              if (bufferBytes > 0 && node.areBuffersOverrun()) {
                writeOut();
              }
            });
      } catch (Throwable e) {
        // Also errors: a damaged mapped file throws one, and the partition must go on.
        if (!isClosed() || !DiskHangsException.isCauseOf(e)) {
          fail(e);
        }
      } finally {
        turnThread = null;
        gates.forEach(gate -> gate.complete(null));
        if (hadBuild || isBuilding()) {
          node.builds().turnEnded(this, mayBuild, isBuilding());
        }
        endTurn();
      }
    } finally {
      turnLock.unlock();
    }
  }

  private synchronized boolean isClosed() {
    return closed;
  }

  private boolean isBuilding() {
    return rebuilds.build() != null;
  }

  /** Adds the new searches to {@link #waiters}; returns the flushes that wait. */
  private synchronized List<CompletableFuture<Void>> takeRequests() {
    waiters.addAll(newWaiters);
    newWaiters.clear();
    expunging.add(newExpunges);
    newExpunges.clear();
    List<CompletableFuture<Void>> gates = List.copyOf(newGates);
    newGates.clear();
    return gates;
  }

  private synchronized void endTurn() {
    isScheduled = false;
    if (isDue) {
      schedule(); // Behind the other indexes.
    }
  }

  /**
   * @param mayBuild whether it is the turn of its build, among those of the node
   */
  private void work(boolean commits, boolean mayBuild) throws IOException {
    IndexSchema schema = wanted;
    if (schema == null) {
      drop();
      return;
    }
    prepare(schema);
    IndexBuild build = rebuilds.build();
    boolean builds = build != null && (mayBuild || build.isUrgent());
    if (waiters.isEmpty() && !builds) {
      index(Long.MAX_VALUE);
    } else {
      try (SharedRows rows = new SharedRows(rowsNotBehind())) {
        index(rows.view().state().position().index());
        if (builds) {
          advance(rows.view());
        }
        answer(rows);
      }
    }
    if (commits && home.stored() != null) {
      home.commit(opened());
    }
    if (expunging.isWanted()) {
      goOnExpunging();
    }
    cool();
    tidy();
  }

  private void cool() throws IOException {
    cooling.finish();
    IndexBuild build = rebuilds.build();
    if (build != null) {
      // The SSD may have no room for all of it.
      rebuilds.guarded(() -> cooling.advance(build.index(), build::index));
    } else if (!expunging.isWanted()) { // It takes each new segment for clean, which a twin is not.
      cooling.advance(serving, this::opened);
    }
  }

  /** A build may have deleted documents too, so it has to end first. */
  private void goOnExpunging() throws IOException {
    if (isBuilding()) {
      return;
    }
    if (home.stored() == null) {
      home.clear();
      expunging.nothingStored();
    } else {
      expunging.advance(opened(), engine.appliedState().expireBeforeMillis());
    }
  }

  private void drop() throws IOException {
    discard();
    rebuilds.forgetFailures();
    refuse(IndexUnavailableException.closed());
    dropped.accept(this);
  }

  /** Gives up both indexes, with their files and what waits for them. The rows have everything. */
  private void discard() throws IOException {
    hasLooked = true; // Files that cannot be deleted would lack those changes.
    rebuilds.close();
    closeServing();
    cooling.close();
    try {
      home.clear();
    } finally {
      index(Long.MAX_VALUE);
    }
  }

  /** Finds the index on disk, and begins to build one if that is not the wanted one. */
  private void prepare(IndexSchema schema) throws IOException {
    if (!hasLooked) {
      home.find(feed.from()).ifPresent(_ -> chores.found());
      hasLooked = true;
    }
    requireWell();
    StoredIndex stored = home.stored();
    if (stored != null && stored.inheritance() != null) {
      var _ = opened();
    }
    rebuilds.adjust(schema);
  }

  private void requireWell() throws IOException {
    OpenIndex index = serving;
    Throwable cause = index == null ? null : index.failure();
    if (cause != null) {
      throw new IOException(cause.toString(), cause);
    }
  }

  /** The index that answers; there is one on disk. */
  private OpenIndex opened() throws IOException {
    OpenIndex index = serving;
    if (index != null) {
      return index;
    }
    StoredIndex stored = Objects.requireNonNull(home.stored());
    index = new OpenIndex(setting, stored.directory(), stored.commit(), false);
    serving = index;
    // While it was closed there were no changes, or it would have been opened for them.
    index.reached(taken);
    Inheritance inheritance = stored.inheritance();
    if (inheritance != null) {
      index.inherit(inheritance);
      home.commit(index);
      Inheritance.clear(stored.directory());
    }
    chores.opened(index);
    return index;
  }

  /** The feed gets a batch a moment before views show it. */
  private ReadView rowsNotBehind() {
    while (true) {
      ReadView rows = engine.view();
      if (rows.state().position().index() >= taken) {
        return rows;
      }
      rows.close();
      Thread.yield();
    }
  }

  /** Indexes what the feed has up to a position. */
  private void index(long through) throws IOException {
    IndexFeed.Taken next = feed.take(through);
    ArrayDeque<IndexFeed.Batch> batches = new ArrayDeque<>(next.batches());
    try {
      while (!batches.isEmpty()) {
        apply(batches.getFirst());
        feed.done(batches.removeFirst());
        changedAtMillis = node.nowMillis();
      }
    } finally {
      batches.forEach(feed::done);
      taken = next.position();
    }
    OpenIndex index = serving;
    if (index != null) {
      index.reached(taken);
    }
  }

  private void apply(IndexFeed.Batch batch) throws IOException {
    OpenIndex index = home.stored() == null ? null : opened();
    if (index != null && index.lacks(batch.position())) {
      for (Change change : batch.changes()) {
        index.apply(change);
      }
    }
    rebuilds.apply(batch);
  }

  /** Goes on with the build; one that is complete takes the place of the old index. */
  private void advance(ReadView rows) throws IOException {
    StoredIndex old = home.stored();
    Optional<OpenIndex> built = rebuilds.advance(rows);
    if (built.isPresent()) {
      closeServing();
      serving = built.get();
      if (old != null) {
        IndexFiles.delete(old.directory());
      }
    }
  }

  // --- Searches ---

  private void answer(SharedRows rows) throws IOException {
    OpenIndex index = waiters.isEmpty() || home.stored() == null ? null : opened();
    if (index != null && waiters.stream().anyMatch(waiter -> has(index, waiter.fields()))) {
      OpenIndex.Refreshed refreshed = index.refresh();
      feed.trackSince(refreshed.position());
      for (Iterator<Waiter> all = waiters.iterator(); all.hasNext(); ) {
        Waiter waiter = all.next();
        if (has(index, waiter.fields())) {
          all.remove();
          refreshed.reader().incRef();
          IndexView view =
              new IndexView(
                  index, refreshed, RecentChanges.Missing.NOTHING, rows.share(), rows::close);
          if (!waiter.view().complete(view)) {
            view.close();
          }
        }
      }
    }
    if (!waiters.isEmpty() && (!isBuilding() || rebuilds.isLong())) {
      publish();
      refuse(IndexUnavailableException.rebuilding(status.progress()));
    }
  }

  private void refuse(IndexUnavailableException why) {
    waiters.forEach(waiter -> waiter.view().completeExceptionally(why));
    waiters.clear();
  }

  // --- Housekeeping ---

  private void tidy() throws IOException {
    if (home.stored() != null && chores.areDue() && chores.run(opened())) {
      home.commit(opened());
    }
    if (isWriteOutAsked) {
      writeOut();
    }
    OpenIndex index = serving;
    if (index != null && index.mergeForSearches()) {
      feed.trackSince(index.refresh().position());
    }
    long idleSince = node.nowMillis() - node.budget().idleMillis();
    if (index == null || searchedAtMillis > idleSince || expunging.isWanted()) {
      return;
    }
    index.releaseReader();
    feed.stopTracking();
    if (changedAtMillis <= idleSince && index.isIdle() && !cooling.isUnderWay()) {
      if (index.hasUncommitted()) {
        home.commit(index);
      }
      if (index.isIdle()) { // The commit may have made a merge due.
        closeServing();
      }
    }
  }

  private void writeOut() throws IOException {
    OpenIndex index = serving;
    if (index != null) {
      index.writeOut();
    }
    rebuilds.writeOut();
    feed.stopTracking();
    bufferedNow(0);
    isWriteOutAsked = false;
  }

  private void closeServing() {
    OpenIndex index = serving;
    serving = null;
    feed.stopTracking();
    if (index != null) {
      index.close();
    }
  }

  private void fail(Throwable cause) {
    try {
      discard();
    } catch (IOException | RuntimeException e) {
      cause.addSuppressed(e);
    }
    rebuilds.failed(cause);
    publish();
    refuse(IndexUnavailableException.rebuilding(status.progress()));
  }

  /** Tells other threads how it is. */
  private void publish() {
    OpenIndex index = serving;
    StoredIndex stored = home.stored();
    OpenIndex.Refreshed last = index == null ? null : index.refreshed();
    IndexBuild build = rebuilds.build();
    IndexState state =
        !rebuilds.failure().isEmpty()
            ? IndexState.INDEX_STATE_FAILED
            : build != null || stored == null
                ? IndexState.INDEX_STATE_BUILDING
                : IndexState.INDEX_STATE_READY;
    status =
        new IndexStatus(
            state,
            index != null ? index.documents() : stored != null ? stored.documents() : 0,
            stored == null ? 0 : stored.bytes(),
            stored == null ? 0 : stored.coldBytes(),
            last == null ? 0 : last.reader().leaves().size(),
            0,
            build == null ? 0 : build.timelinesBuilt(),
            build == null ? 0 : build.timelinesTotal(),
            rebuilds.failure());
    chores.oldestIs(
        index != null
            ? index.oldestMillis()
            : stored != null ? stored.commit().oldestMillis() : Long.MAX_VALUE);
    bufferedNow(
        (index == null ? 0 : index.bufferBytes() + feed.trackingBytes())
            + (build == null ? 0 : build.index().bufferBytes()));
  }

  private void bufferedNow(long bytes) {
    long before = bufferBytes;
    bufferBytes = bytes;
    node.buffered(bytes - before);
  }
}
