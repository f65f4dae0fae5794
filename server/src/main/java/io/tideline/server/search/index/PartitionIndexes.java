package io.tideline.server.search.index;

import com.google.common.util.concurrent.Uninterruptibles;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.Follower;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.Reclaimed;
import io.tideline.lsm.WriteBatch;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.server.command.PartitionOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The indexes of one replica. They follow its engine, whichever that is at the time. For a store
 * without indexes this only notes positions.
 *
 * <p>Indexes are local: which ones there are is not in the log, and replicas need not change them
 * at the same moment.
 *
 * <p>Threading: safe for many threads.
 *
 * <p>Lifetime: {@link #attach} before the engine applies anything, {@link #detach} before it is
 * closed; again for an engine that takes its place.
 */
public final class PartitionIndexes implements Follower {

  /** All that a store can have. */
  public static final List<IndexKind> KINDS =
      List.of(IndexKind.INDEX_KIND_MESSAGES, IndexKind.INDEX_KIND_META);

  /** In a new partition's directory: its indexes while they are linked. */
  private static final String INHERITING = IndexFiles.DIRECTORY + ".building";

  private static final Logger LOG = LoggerFactory.getLogger(PartitionIndexes.class);

  private final long partitionId;
  private final NodeIndexes node;

  /** Replaced as a whole, with the monitor held. */
  private volatile List<PartitionIndex> indexes = List.of();

  private volatile PartitionOptions options;

  // Guarded by this.
  private @Nullable Engine engine;
  private long position;

  /**
   * @param options of its store, as far as they are known
   */
  public PartitionIndexes(long partitionId, PartitionOptions options, NodeIndexes node) {
    this.partitionId = partitionId;
    this.options = options;
    this.node = node;
  }

  /** Begins to follow an engine. What is on disk is looked at in the background. */
  public synchronized void attach(Engine opened) {
    engine = opened;
    position = opened.appliedState().position().index();
    opened.followedBy(this);
    // Those that were dropped while this replica was away have to be deleted.
    adjust(Files.isDirectory(opened.directory().resolve(IndexFiles.DIRECTORY)));
  }

  /** Has the indexes that newer options of the store ask for built, and others dropped. */
  public void want(PartitionOptions newer) {
    if (newer.revision() > options.revision()) {
      synchronized (this) {
        if (newer.revision() > options.revision()) {
          options = newer;
          adjust(false);
        }
      }
    }
  }

  /** Needs the monitor. */
  private void adjust(boolean alsoUnwanted) {
    if (engine == null) {
      return;
    }
    for (IndexKind kind : KINDS) {
      Optional<IndexSchema> schema = Fields.schema(options.store(), kind);
      if (find(kind).isEmpty() && (schema.isPresent() || alsoUnwanted)) {
        PartitionIndex index =
            new PartitionIndex(
                partitionId, kind, engine, node, () -> options.store(), position, this::forget);
        indexes = Stream.concat(indexes.stream(), Stream.of(index)).toList();
      }
      find(kind)
          .ifPresent(
              index -> {
                index.want(schema.orElse(null));
                node.add(index);
              });
    }
  }

  private synchronized void forget(PartitionIndex dropped) {
    if (!dropped.isWanted() && indexes.contains(dropped)) {
      indexes = indexes.stream().filter(index -> !index.equals(dropped)).toList();
      node.remove(dropped);
      dropped.close();
    }
  }

  private Optional<PartitionIndex> find(IndexKind kind) {
    for (PartitionIndex index : indexes) {
      if (index.kind() == kind) {
        return Optional.of(index);
      }
    }
    return Optional.empty();
  }

  @Override
  @SuppressWarnings("ReferenceEquality") // The list is another one after each change.
  public void applied(WriteBatch batch) {
    while (true) {
      List<PartitionIndex> present = indexes;
      List<IndexFeed.Batch> changes = new ArrayList<>(present.size());
      present.forEach(index -> changes.add(index.feed().prepare(batch)));
      // Nothing waits from here until views show the batch: an indexer may be waiting for that.
      synchronized (this) {
        if (present == indexes) {
          position = batch.position().index();
          for (int i = 0; i < present.size(); i++) {
            if (present.get(i).feed().offer(changes.get(i))) {
              present.get(i).schedule();
            }
          }
          return;
        }
      }
    }
  }

  @Override
  public void awaitDurable(LogPosition durable) {
    List<PartitionIndex> present = indexes;
    if (present.isEmpty()) {
      return;
    }
    CompletableFuture<?>[] commits =
        present.stream()
            .map(index -> index.commit(durable.index()))
            .toArray(CompletableFuture<?>[]::new);
    try {
      Uninterruptibles.getUninterruptibly(
          CompletableFuture.allOf(commits), node.budget().gateMillis(), TimeUnit.MILLISECONDS);
    } catch (TimeoutException | ExecutionException e) {
      node.count(NodeIndexes.Event.LATE_COMMIT);
      LOG.warn(
          "partition {} does not wait any longer for its index to commit {}; after a crash before"
              + " it has, the index is built again",
          partitionId,
          durable);
    }
  }

  @Override
  public double backlog() {
    double backlog = 0;
    for (PartitionIndex index : indexes) {
      backlog = Math.max(backlog, index.feed().backlog());
    }
    return backlog;
  }

  /**
   * An index with its rows, not older than a view of the engine.
   *
   * @param fields that it must have, exactly so
   * @param rows is closed by this call or with the result
   * @param timelines the only ones whose documents must fit the rows; none for all
   * @return completes on any thread, or fails with {@link IndexUnavailableException}. May be
   *     cancelled; else the receiver closes it
   */
  public CompletableFuture<IndexView> view(
      IndexKind kind, Set<IndexField> fields, ReadView rows, List<byte[]> timelines) {
    Optional<PartitionIndex> index = find(kind);
    if (index.isEmpty()) {
      rows.close();
      return CompletableFuture.failedFuture(IndexUnavailableException.closed());
    }
    return index.get().view(fields, rows, timelines);
  }

  /**
   * Takes the documents off the disk that views no longer show. Waits for a build, for searches
   * under way, and for room.
   *
   * @return completes on an indexer's thread; fails if an index is closed or dropped meanwhile
   */
  public CompletableFuture<Reclaimed> expunge() {
    return expunge(true);
  }

  private CompletableFuture<Reclaimed> expunge(boolean alsoCold) {
    CompletableFuture<Reclaimed> all = CompletableFuture.completedFuture(Reclaimed.NOTHING);
    for (PartitionIndex index : indexes) {
      all = all.thenCombine(index.expunge(alsoCold), Reclaimed::plus);
    }
    return all;
  }

  /** As {@link #expunge()}, but leaves cold segments as they are. */
  public CompletableFuture<Reclaimed> expungeHot() {
    return expunge(false);
  }

  /** Of {@link #bytes}, those in cold storage. */
  public long coldBytes() {
    return indexes.stream().mapToLong(index -> index.status().coldBytes()).sum();
  }

  /** Whether segments cannot change their medium for lack of room. */
  public boolean isCoolingPaused() {
    return indexes.stream().anyMatch(PartitionIndex::isCoolingPaused);
  }

  /** Size of their files. */
  public long bytes() {
    return indexes.stream().mapToLong(index -> index.status().bytes()).sum();
  }

  /** Empty if there is no such index, or no engine at the moment. */
  public Optional<IndexStatus> status(IndexKind kind) {
    return find(kind).map(PartitionIndex::status);
  }

  /**
   * Links the last commits into a directory, for a copy of the replica. Those that cannot be had
   * are left out: the copy builds them.
   *
   * @param durable position of the engine's files that they go with
   */
  public void linkTo(Path target, LogPosition durable) throws IOException {
    for (PartitionIndex index : indexes) {
      var _ =
          index
              .home()
              .linkTo(stored -> target.resolve(stored.directory().getFileName()), durable.index());
    }
  }

  /**
   * Gives a part of a split the indexes of this partition, to which nothing is applied any more. If
   * that fails, the part builds its own.
   *
   * @param part was just made, and is not open
   */
  public void passOn(long partId, EnginePart part) {
    passOn(
        part.directory(),
        new Inheritance(partId, part.position().index(), part.range(), false),
        null);
  }

  /**
   * The same for the partition that this one and its right neighbour become.
   *
   * @param merged directory of its engine
   * @param begin position of its engine
   */
  public void passOn(long mergedId, Path merged, LogPosition begin, PartitionIndexes right) {
    passOn(merged, new Inheritance(mergedId, begin.index(), KeyRange.ALL, true), right);
  }

  /** The indexes appear at once, and only where there are none: the split may be a repeated one. */
  private void passOn(Path partition, Inheritance note, @Nullable PartitionIndexes right) {
    Path target = partition.resolve(IndexFiles.DIRECTORY);
    if (indexes.isEmpty() || Files.exists(target)) {
      return;
    }
    Path staging = partition.resolve(INHERITING);
    try {
      IndexFiles.delete(staging);
      Files.createDirectory(staging);
      for (IndexKind kind : KINDS) {
        Path index = staging.resolve(IndexFiles.prefix(kind) + 1);
        Optional<IndexSchema> schema = linkWhole(kind, index);
        if (schema.isPresent()
            && (right == null
                || schema.equals(right.linkWhole(kind, index.resolve(Inheritance.RIGHT))))) {
          note.write(index);
        }
      }
      Files.move(staging, target);
    } catch (IOException e) {
      LOG.warn("partition {} builds its own indexes: {}", note.partitionId(), e.toString());
    }
  }

  /** Links a commit with all that was applied, if there is one; returns its schema. */
  private Optional<IndexSchema> linkWhole(IndexKind kind, Path target) throws IOException {
    Optional<PartitionIndex> index = find(kind);
    long end;
    synchronized (this) {
      end = position;
    }
    if (index.isEmpty()) {
      return Optional.empty();
    }
    // The flush before has seen to it, unless there was nothing to flush.
    index
        .get()
        .commit(end)
        .completeOnTimeout(null, node.budget().gateMillis(), TimeUnit.MILLISECONDS)
        .join();
    return index.get().home().linkTo(stored -> target, end).map(Commit::schema);
  }

  /**
   * Commits the indexes and closes them; returns when nothing touches their files or the engine any
   * more. The engine applies nothing from now on, but may still end a flush.
   */
  public void detach() {
    Engine old;
    synchronized (this) {
      old = engine;
    }
    if (old != null) {
      awaitDurable(old.appliedState().position());
    }
    abandon();
  }

  /** The same without a commit, as in a crash. */
  void abandon() {
    List<PartitionIndex> closing;
    synchronized (this) {
      engine = null;
      closing = indexes;
      indexes = List.of();
    }
    if (closing.isEmpty()) {
      return;
    }
    closing.forEach(node::remove);
    // Indexes close on a thread that nobody interrupts, and that holds no carrier while Lucene
    // loads the classes of an aborted merge.
    Uninterruptibles.joinUninterruptibly(
        Thread.ofPlatform()
            .daemon()
            .name("index-close-" + partitionId)
            .start(() -> closing.forEach(PartitionIndex::close)));
  }
}
