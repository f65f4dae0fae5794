package io.tideline.tools.dump;

import io.tideline.client.Identifier;
import io.tideline.client.Meta;
import io.tideline.client.MetaListSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreInfo;
import io.tideline.client.SyncResult;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.Value;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.jspecify.annotations.Nullable;

/**
 * Reads a store that serves, by public reads.
 *
 * <p>The stream has every write that was acknowledged before the source was made. It is no
 * snapshot: a timeline ends at the last id of its head, but its entries, meta and cursors are each
 * as they were when they were read.
 *
 * <p>A store that never had a TTL takes missing ids for deleted, and does not tell readers of them.
 * So if the source's TTL was removed, its heads say that what has expired was trimmed. Those of a
 * MANUAL store cannot: a trim would bar ids that are still free.
 *
 * <p>Timelines are read in windows. One {@code Sync} fetches the entries of a window's small
 * timelines, and the cursors of all of them are asked for at once.
 */
public final class ClusterSource implements StoreSource {
  static final int PAGE_SIZE = 1_000;
  static final int PAGE_BYTES = 3 << 20;

  /** So many of the longest identifiers fit into one {@code Sync}. */
  private static final int WINDOW_TIMELINES_MAX = 100;

  private final TidelineClient client;
  private final StoreInfo store;
  private final Iterator<TimelineHead> heads;
  private final Iterator<Meta> metas;
  private final ExecutorService sideReads =
      Executors.newThreadPerTaskExecutor(Thread.ofVirtual().name("dump-reads").factory());
  private final Deque<TimelineReader> window = new ArrayDeque<>();

  private boolean trimsExpired;

  /** Taken from the listing, and not in a window yet. */
  private @Nullable TimelineHead nextHead;

  /** Taken from the listing, and not given out yet. */
  private @Nullable Meta nextMeta;

  /**
   * Reads nothing yet.
   *
   * @param client stays the caller's to close
   * @param prefix only timelines with these leading fields; empty for all
   * @param start the first timeline, inclusive; null for the store's first
   */
  public ClusterSource(
      TidelineClient client, StoreInfo store, List<Value> prefix, @Nullable Identifier start) {
    this(client, store, prefix, start, listHeads(client, store.name(), prefix, start));
  }

  /**
   * For a node that cannot list its timelines.
   *
   * @param heads of the timelines with that prefix and start, in the order of their identifiers
   */
  public ClusterSource(
      TidelineClient client,
      StoreInfo store,
      List<Value> prefix,
      @Nullable Identifier start,
      Iterator<TimelineHead> heads) {
    this.client = client;
    this.store = store;
    this.heads = heads;
    this.trimsExpired = store.options().ttl().isEmpty();
    MetaListSpec list = MetaListSpec.of(store.name()).withPageSize(PAGE_SIZE);
    list = prefix.isEmpty() ? list : list.withPrefix(prefix.toArray());
    this.metas = client.meta().list(start == null ? list : list.withStart(start)).iterator();
  }

  private static Iterator<TimelineHead> listHeads(
      TidelineClient client, String store, List<Value> prefix, @Nullable Identifier start) {
    TimelineListSpec list = TimelineListSpec.of(store).withPageSize(PAGE_SIZE);
    list = prefix.isEmpty() ? list : list.withPrefix(prefix.toArray());
    return client.timelines(start == null ? list : list.withStart(start)).iterator();
  }

  /** Gives expired entries as trimmed despite the source's TTL, for a target that keeps longer. */
  public void trimExpired() {
    trimsExpired = true;
  }

  @Override
  public StoreInfo store() {
    return store;
  }

  @Override
  public @Nullable StoreItem next() {
    while (true) {
      if (window.isEmpty()) {
        fillWindow();
      }
      TimelineReader reader = window.peekFirst();
      Meta meta = peekMeta();
      if (reader == null) {
        return meta == null ? null : takeMeta(meta);
      }
      int order = meta == null ? 1 : meta.timeline().identifier().compareTo(reader.identifier());
      StoreItem item = order < 0 ? null : reader.nextHeadOrEntries();
      if (item == null) {
        item = meta != null && order <= 0 ? takeMeta(meta) : reader.nextCursors();
      }
      if (item != null) {
        return item;
      }
      window.removeFirst();
    }
  }

  private @Nullable Meta peekMeta() {
    if (nextMeta == null && metas.hasNext()) {
      nextMeta = metas.next();
    }
    return nextMeta;
  }

  private StoreItem takeMeta(Meta meta) {
    nextMeta = null;
    return new StoreItem.Metadata(meta);
  }

  /** Takes timelines until their entries may fill a page. A large one is a window of its own. */
  private void fillWindow() {
    long entries = 0;
    while (window.size() < WINDOW_TIMELINES_MAX && (nextHead != null || heads.hasNext())) {
      TimelineHead head = nextHead != null ? nextHead : heads.next();
      entries += entriesAtMost(head);
      if (entries > PAGE_SIZE && !window.isEmpty()) {
        nextHead = head;
        break;
      }
      nextHead = null;
      window.addLast(new TimelineReader(client, head, sideReads));
    }
    if (window.isEmpty()) {
      return;
    }
    SyncSpec.Builder sync =
        SyncSpec.builder(store.name())
            .limit(PAGE_SIZE)
            .limitPerTimeline(PAGE_SIZE)
            .limitBytes(PAGE_BYTES);
    window.forEach(reader -> sync.after(reader.identifier(), reader.position()));
    Iterator<SyncResult> results = client.sync(sync.build()).iterator();
    window.forEach(reader -> reader.begin(results.next().orThrow()));
    if (trimsExpired && store.options().sequenceMode() != SequenceMode.MANUAL) {
      window.forEach(reader -> reader.trimExpired(sideReads));
    }
  }

  /** No more than a page. */
  private static long entriesAtMost(TimelineHead head) {
    // The ids of a MANUAL store can be further apart than a long can say.
    double ids = (double) head.lastSequenceId() - (double) head.firstRetainedSequenceId() + 1;
    return Math.min(head.appendedCount(), (long) Math.clamp(ids, 0, PAGE_SIZE));
  }

  @Override
  public void close() {
    sideReads.shutdownNow();
  }
}
