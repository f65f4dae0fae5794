package io.tideline.server.search.index;

import io.tideline.lsm.Engine;
import io.tideline.lsm.disk.DiskHangsException;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.DocValuesSkipper;
import org.apache.lucene.index.IndexFileNames;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.SegmentReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.TermRangeQuery;
import org.apache.lucene.store.AlreadyClosedException;
import org.apache.lucene.store.Directory;
import org.apache.lucene.store.FlushInfo;
import org.apache.lucene.store.IOContext;
import org.apache.lucene.store.NRTCachingDirectory;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.IOUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Lucene writer on one directory, with its reader, and the position in the log that it has come
 * to.
 *
 * <p>Threading: confined to the turns of its {@link PartitionIndex}, where nothing else is said.
 *
 * <p>Lifetime: {@link #close} gives up what is not committed. Readers that searches hold stay.
 */
final class OpenIndex implements AutoCloseable {

  /** Sorting and writing this much holds the indexer up for some tenths of a second. */
  private static final double BUFFER_MEBIBYTES = 16;

  /** Segments of refreshes stay in memory up to this: it halves what a small refresh costs. */
  private static final double CACHED_MEBIBYTES = 1;

  /**
   * A segment with more documents goes to a file at once, which costs little beside indexing them.
   * In memory it would be a list of up to 100 buffers, which each look-up of a search copies.
   */
  private static final int CACHED_DOCUMENTS_MAX = 100;

  /** Some 30,000 timelines: deleting for them holds the indexer up as long as a full buffer. */
  private static final long TRIMS_BYTES_MAX = 4 << 20;

  /** So many searches pay as much for small segments as their merge costs. */
  private static final int SEARCHES_PER_MERGE = 500;

  private static final Logger LOG = LoggerFactory.getLogger(OpenIndex.class);

  /**
   * What searches see.
   *
   * @param position the reader has exactly the changes up to here
   * @param oldestMillis it has no message that is older
   * @param newestColdMillis no cold segment has a newer one; {@link Long#MIN_VALUE} without any
   */
  record Refreshed(
      DirectoryReader reader, long position, long oldestMillis, long newestColdMillis) {}

  /**
   * What the indexes of one kind and replica have in common.
   *
   * @param troubled called when {@link #failure} is set, or {@link #mergeDeletions} or {@link
   *     #tiering} may go on, by any thread
   */
  record Setting(
      IndexKind kind,
      Engine engine,
      NodeIndexes node,
      Supplier<StoreOptions> store,
      boolean isOnHdd,
      Runnable troubled) {

    /** 0 if nothing is to be cooled. */
    long coldAfterMillis() {
      return kind == IndexKind.INDEX_KIND_META ? 0 : store.get().getColdAfterMs();
    }

    /** Older messages belong in cold storage. */
    long coldBeforeMillis() {
      long after = coldAfterMillis();
      return after == 0 ? Long.MIN_VALUE : engine.appliedState().timeMillis() - after;
    }

    long coldRoomBytes() {
      return coldAfterMillis() == 0 ? 0 : node.disks().cold().get().usableBytes(engine.directory());
    }
  }

  private final Setting setting;
  private final Path directory;
  private final Commit base;
  private final Documents documents;
  private final Analyzer analyzer;
  private final Trims trims = new Trims();
  private final PooledMerges merges;
  private final IndexMergePolicy policy;
  private final TieredDirectory disks;
  private final NRTCachingDirectory files;
  private final IndexWriter writer;
  private final Tiering tiering;
  private final AtomicBoolean verifying = new AtomicBoolean();
  private final AtomicBoolean verifyingCold = new AtomicBoolean();

  /** Since the last refresh. */
  private final AtomicInteger searches = new AtomicInteger();

  private boolean isMergingForSearches;

  /** The segments that {@link #addLinked} is adding. */
  private final Set<String> linked = new HashSet<>();

  private long position;
  private long oldestMillis;
  private long newestMillis;
  private long oldestAddedMillis = Long.MAX_VALUE;
  private volatile @Nullable Refreshed refreshed;
  private volatile @Nullable Throwable failure;
  private volatile boolean closed;

  /**
   * @param base what the directory holds
   * @param isNew whether that is nothing yet
   */
  OpenIndex(Setting setting, Path directory, Commit base, boolean isNew) throws IOException {
    this.setting = setting;
    this.directory = directory;
    this.base = base;
    this.position = base.position();
    this.oldestMillis = base.oldestMillis();
    this.newestMillis = base.newestMillis();
    NodeIndexes node = setting.node();
    this.documents =
        new Documents(
            setting.kind(), base.schema(), () -> node.count(NodeIndexes.Event.DIRTY_VALUE));
    this.analyzer = documents.newAnalyzer();
    this.policy =
        new IndexMergePolicy(
            () -> node.roomBytes(directory),
            () -> node.usableBytes(directory),
            node.reserveMerges(),
            setting::coldRoomBytes,
            setting.troubled());
    this.merges = new PooledMerges(node, setting.engine().disk(), setting.isOnHdd(), this::failed);
    this.disks = new TieredDirectory(setting, directory);
    this.files =
        new NRTCachingDirectory(disks, CACHED_MEBIBYTES, CACHED_MEBIBYTES) {
          /** Not for merges: {@code writeOut} cannot move a file that another thread writes. */
          @Override
          protected boolean doCacheWrite(String name, IOContext context) {
            FlushInfo flush = context.flushInfo();
            return flush != null
                && flush.numDocs() <= CACHED_DOCUMENTS_MAX
                && super.doCacheWrite(name, context);
          }

          /** Only {@code addLinked} copies: gigabytes, while writes wait. */
          @Override
          public void copyFrom(Directory from, String source, String target, IOContext context)
              throws IOException {
            linked.add(IndexFileNames.parseSegmentName(target));
            Files.createLink(
                directory.resolve(target), directory.resolve(Inheritance.RIGHT).resolve(source));
          }
        };
    try {
      this.writer = new IndexWriter(files, config(isNew));
    } catch (IOException | RuntimeException e) {
      IOUtils.closeWhileHandlingException(files, analyzer);
      throw e;
    }
    this.tiering = new Tiering(setting, this, writer, policy, disks);
  }

  private IndexWriterConfig config(boolean isNew) {
    IndexWriterConfig config =
        new IndexWriterConfig(analyzer)
            .setOpenMode(
                isNew ? IndexWriterConfig.OpenMode.CREATE : IndexWriterConfig.OpenMode.APPEND)
            .setCommitOnClose(false)
            .setCodec(disks.codec())
            .setIndexSort(Fields.order(setting.kind()))
            .setRAMBufferSizeMB(BUFFER_MEBIBYTES)
            .setMergePolicy(policy)
            .setMergeScheduler(merges)
            .setMaxFullFlushMergeWaitMillis(0);
    return setting.kind() == IndexKind.INDEX_KIND_META
        ? config
        : config.setLeafSorter(Comparator.comparingLong(OpenIndex::newestOf).reversed());
  }

  /** With the newest segment first, a search for the newest hits hardly looks at the others. */
  private static long newestOf(LeafReader segment) {
    try {
      DocValuesSkipper times = segment.getDocValuesSkipper(Fields.TIME);
      return times == null ? Long.MIN_VALUE : times.maxValue();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  Path directory() {
    return directory;
  }

  /** Any thread. */
  IndexSchema schema() {
    return base.schema();
  }

  /** Makes the files of other partitions this one's; a commit follows. */
  void inherit(Inheritance inheritance) throws IOException {
    byte[] start = inheritance.range().start();
    byte[] end = inheritance.range().end();
    if (start != null) {
      writer.deleteDocuments(
          new TermRangeQuery(Fields.TIMELINE, null, new BytesRef(start), true, false));
    }
    if (end != null) {
      writer.deleteDocuments(
          new TermRangeQuery(Fields.TIMELINE, new BytesRef(end), null, true, true));
    }
    if (inheritance.hasRight()) {
      var _ = addLinked();
    }
  }

  /** Takes over the segments in {@link Inheritance#RIGHT}; returns their new names. */
  Set<String> addLinked() throws IOException {
    linked.clear();
    try (Directory right = IndexFiles.open(directory.resolve(Inheritance.RIGHT))) {
      writer.addIndexes(right);
    }
    return Set.copyOf(linked);
  }

  Setting setting() {
    return setting;
  }

  Tiering tiering() {
    return tiering;
  }

  boolean hasWrittenCold() {
    return policy.hasWrittenCold();
  }

  /** Of the messages indexed since the last call; {@link Long#MAX_VALUE} for none. */
  long takeOldestAddedMillis() {
    long millis = oldestAddedMillis;
    oldestAddedMillis = Long.MAX_VALUE;
    return millis;
  }

  /** Whether it has yet to get the changes at a position: after a start the log comes again. */
  boolean lacks(long logIndex) {
    return logIndex > position;
  }

  /** Takes note that it has all changes up to a position. */
  void reached(long logIndex) {
    position = Math.max(position, logIndex);
  }

  void apply(Change change) throws IOException {
    switch (change.action()) {
      case ADD, REPLACE -> put(change);
      case REMOVE -> writer.deleteDocuments(key(change));
      case TRIM -> trim(change);
      case REMOVE_TIMELINE -> writer.deleteDocuments(Documents.timeline(change.timeline()));
      case ERASE -> erase(change.timeline());
    }
  }

  private void put(Change change) throws IOException {
    List<IndexableField> document =
        documents.of(change.timeline(), change.sequenceId(), change.timeMillis(), change.value());
    if (change.action() != Change.Action.ADD) {
      deleteReplaced(change);
    }
    if (document == null) {
      return;
    }
    writer.addDocument(document);
    if (setting.kind() != IndexKind.INDEX_KIND_META) {
      oldestMillis = Math.min(oldestMillis, change.timeMillis());
      newestMillis = Math.max(newestMillis, change.timeMillis());
      oldestAddedMillis = Math.min(oldestAddedMillis, change.timeMillis());
    }
    setting.node().count(NodeIndexes.Event.INDEXED);
  }

  /** Without manual ids a message keeps its time, so the edit of a recent one reads no HDD. */
  private void deleteReplaced(Change change) throws IOException {
    long millis = change.timeMillis();
    if (setting.coldAfterMillis() == 0
        || setting.store().get().getSequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL) {
      writer.deleteDocuments(key(change));
    } else {
      writer.deleteDocuments(
          new SegmentDeletion(
              new TermQuery(key(change)),
              segment -> !Segments.isCold(segment) || Segments.newestMillis(segment) >= millis));
    }
  }

  private void trim(Change change) throws IOException {
    trims.add(change.timeline(), change.previousMark(), change.sequenceId());
    if (trims.heapBytes() > TRIMS_BYTES_MAX) {
      deleteTrimmed();
      writer.flush(); // Or the writer would keep them, without counting their bytes.
    }
  }

  private void erase(byte[] prefix) throws IOException {
    deleteTrimmed(); // Ids below the trim marks may be used again from here on.
    byte[] end = IdentifierCodec.prefixEnd(prefix);
    writer.deleteDocuments(
        new TermRangeQuery(
            Fields.TIMELINE,
            new BytesRef(prefix),
            end == null ? null : new BytesRef(end),
            true,
            false));
  }

  private void deleteTrimmed() throws IOException {
    if (!trims.isEmpty()) {
      writer.deleteDocuments(trims.take());
    }
  }

  private Term key(Change change) {
    return documents.key(change.timeline(), change.sequenceId());
  }

  /** No message is older; {@link Long#MAX_VALUE} if there is none. */
  long oldestMillis() {
    return oldestMillis;
  }

  /** Deletes the documents of expired rows. A segment that has no others goes as a whole. */
  void expire(long beforeMillis) throws IOException {
    writer.deleteDocuments(olderThan(beforeMillis));
    oldestMillis = newestMillis < beforeMillis ? Long.MAX_VALUE : beforeMillis;
  }

  static Query olderThan(long millis) {
    return NumericDocValuesField.newSlowRangeQuery(Fields.TIME, Long.MIN_VALUE, millis - 1);
  }

  /** Between two log entries, or the commit would have more than its position says. */
  void commit() throws IOException {
    deleteTrimmed();
    Commit commit = new Commit(base.partitionId(), position, schema(), oldestMillis, newestMillis);
    writer.setLiveCommitData(commit.encode().entrySet());
    writer.commit();
    setting.node().count(NodeIndexes.Event.COMMIT);
  }

  /**
   * Begins a merge of older segments that have deleted documents, unless one is under way.
   *
   * @return whether one is under way now
   */
  boolean mergeDeletions(long belowSegment, boolean alsoCold) throws IOException {
    if (!policy.isExpunging()) {
      policy.expungeBelow(belowSegment, alsoCold);
      writer.forceMergeDeletes(false);
    }
    return policy.isExpunging();
  }

  /** The size of a segment for which the last {@link #mergeDeletions} had no room; else 0. */
  long bytesWithoutRoom() {
    return policy.bytesWithoutRoom();
  }

  /** Written by {@link #mergeDeletions} since it was opened. */
  long bytesExpunging() {
    return policy.bytesExpunging();
  }

  boolean hasUncommitted() {
    return !trims.isEmpty() || writer.hasUncommittedChanges();
  }

  /** Lets searches see all that it has. Between two log entries, or half a batch would show. */
  Refreshed refresh() throws IOException {
    searches.set(0);
    isMergingForSearches = false;
    deleteTrimmed();
    Refreshed before = refreshed;
    DirectoryReader newer =
        before == null
            ? DirectoryReader.open(writer)
            : DirectoryReader.openIfChanged(before.reader(), writer);
    DirectoryReader reader = newer != null ? newer : Objects.requireNonNull(before).reader();
    long newestCold =
        coldSegments(reader).mapToLong(OpenIndex::newestOf).max().orElse(Long.MIN_VALUE);
    Refreshed now = new Refreshed(reader, position, oldestMillis, newestCold);
    refreshed = now;
    if (newer != null) {
      setting.node().count(NodeIndexes.Event.REFRESH);
      if (before != null) {
        before.reader().decRef();
      }
    }
    return now;
  }

  /** A search uses the reader of the last refresh. Any thread. */
  void noteSearch() {
    searches.incrementAndGet();
  }

  /**
   * Merges the small segments of a reader that is searched far more often than it is refreshed.
   * Returns true once that is done, and a refresh would show it.
   */
  boolean mergeForSearches() throws IOException {
    Refreshed last = refreshed;
    if (!isMergingForSearches
        && last != null
        && last.reader().leaves().size() > 1
        && searches.get() >= SEARCHES_PER_MERGE) {
      isMergingForSearches = true;
      policy.mergeSmall();
      writer.flush();
      writer.maybeMerge();
    }
    return isMergingForSearches && last != null && merges.isIdle();
  }

  private static Stream<SegmentReader> coldSegments(DirectoryReader reader) {
    return reader.leaves().stream()
        .map(leaf -> (SegmentReader) leaf.reader())
        .filter(Segments::isCold);
  }

  /** Of the last refresh, whose reader may be closed at any time; null for none. Any thread. */
  @Nullable Refreshed refreshed() {
    return refreshed;
  }

  /** Gives up the reader, which keeps the files of segments that were merged since. */
  void releaseReader() throws IOException {
    Refreshed last = refreshed;
    refreshed = null;
    if (last != null) {
      last.reader().decRef();
    }
  }

  /**
   * Reads the hot segments of a reader in the background: searches verify no checksums. Any thread.
   */
  void verify(DirectoryReader reader) {
    if (!closed && verifying.compareAndSet(false, true)) {
      reader.incRef();
      setting
          .engine()
          .disk()
          .share(setting.node().threads(setting.isOnHdd()).verifier())
          .execute(() -> verifyNow(reader));
    }
  }

  private void verifyNow(DirectoryReader reader) {
    try (Closeable _ = reader::decRef) {
      for (LeafReaderContext leaf : reader.leaves()) {
        if (!closed && !Segments.isCold(leaf.reader())) {
          leaf.reader().checkIntegrity();
        }
      }
    } catch (IOException | RuntimeException | InternalError e) {
      failed(e);
    } finally {
      verifying.set(false);
    }
  }

  /** As {@link #verify}, for its cold segments. */
  void verifyCold(DirectoryReader reader) {
    List<String> segments = coldSegments(reader).map(SegmentReader::getSegmentName).toList();
    if (!closed && !segments.isEmpty() && verifyingCold.compareAndSet(false, true)) {
      setting
          .engine()
          .disk()
          .share(setting.node().threads(true).verifier())
          .execute(() -> verifyColdNow(segments));
    }
  }

  private void verifyColdNow(List<String> segments) {
    try {
      for (String segment : segments) {
        disks.verify(segment + SegmentStub.COMPOUND);
      }
    } catch (DiskHangsException e) {
      LOG.warn("{} is not verified this week: {}", directory, e.getMessage());
    } catch (IOException | RuntimeException e) {
      failed(e);
    } finally {
      verifyingCold.set(false);
    }
  }

  /** Any thread. */
  boolean isClosed() {
    return closed;
  }

  /** Whether no other thread works for it, or has left a failure that closing would forget. */
  boolean isIdle() {
    return merges.isIdle() && !verifying.get() && !verifyingCold.get() && failure == null;
  }

  /** Has it given up at the next turn. Any thread. */
  void failed(Throwable cause) {
    failure = cause;
    setting.troubled().run();
  }

  /** What another thread has met; null for nothing. */
  @Nullable Throwable failure() {
    return failure;
  }

  /** Heap of what is not in files. */
  long bufferBytes() {
    try {
      return writer.ramBytesUsed() + files.ramBytesUsed() + trims.heapBytes();
    } catch (AlreadyClosedException e) {
      return 0; // By a merge that has failed, which tells of that.
    }
  }

  /** Writes all that is in memory to files, without a commit. */
  void writeOut() throws IOException {
    deleteTrimmed();
    writer.flush();
    for (String name : files.listCachedFiles()) {
      try {
        files.sync(List.of(name));
      } catch (NoSuchFileException mergedAway) {
        LOG.trace("{} is gone already", name, mergedAway);
      }
    }
  }

  /** Without those whose deletion is still buffered. */
  long documents() {
    return writer.getDocStats().numDocs;
  }

  @Override
  public void close() {
    closed = true;
    disks.stopMoves();
    merges.abort();
    try {
      IOUtils.close(this::releaseReader, writer::rollback, files, analyzer);
    } catch (IOException | RuntimeException e) {
      LOG.warn("{} did not close cleanly", directory, e);
    }
  }
}
