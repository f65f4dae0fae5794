package io.tideline.server.search.index;

import io.tideline.lsm.Engine;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.Closeable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.DocValuesSkipper;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.TermRangeQuery;
import org.apache.lucene.store.AlreadyClosedException;
import org.apache.lucene.store.Directory;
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

  /** Some 30,000 timelines: deleting for them holds the indexer up as long as a full buffer. */
  private static final long TRIMS_BYTES_MAX = 4 << 20;

  private static final Logger LOG = LoggerFactory.getLogger(OpenIndex.class);

  /**
   * What searches see.
   *
   * @param position the reader has exactly the changes up to here
   * @param oldestMillis it has no message that is older
   */
  record Refreshed(DirectoryReader reader, long position, long oldestMillis) {}

  /**
   * What the indexes of one kind and replica have in common.
   *
   * @param troubled called when {@link #failure} is set or {@link #mergeDeletions} may go on, by
   *     any thread
   */
  record Setting(IndexKind kind, Engine engine, NodeIndexes node, Runnable troubled) {}

  private final Setting setting;
  private final Path directory;
  private final Commit base;
  private final Documents documents;
  private final Analyzer analyzer;
  private final Trims trims = new Trims();
  private final PooledMerges merges;
  private final IndexMergePolicy policy;
  private final NRTCachingDirectory files;
  private final IndexWriter writer;
  private final AtomicBoolean verifying = new AtomicBoolean();

  private long position;
  private long oldestMillis;
  private long newestMillis;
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
    this.policy = new IndexMergePolicy(() -> node.roomBytes(directory), setting.troubled());
    this.merges = new PooledMerges(node, this::failed);
    this.files =
        new NRTCachingDirectory(IndexFiles.open(directory), CACHED_MEBIBYTES, CACHED_MEBIBYTES) {
          /** Not for merges: {@code writeOut} cannot move a file that another thread writes. */
          @Override
          protected boolean doCacheWrite(String name, IOContext context) {
            return context.mergeInfo() == null && super.doCacheWrite(name, context);
          }

          /** Only the index of a merged partition is copied from: gigabytes, while writes wait. */
          @Override
          public void copyFrom(Directory from, String source, String target, IOContext context)
              throws IOException {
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
  }

  private IndexWriterConfig config(boolean isNew) {
    IndexWriterConfig config =
        new IndexWriterConfig(analyzer)
            .setOpenMode(
                isNew ? IndexWriterConfig.OpenMode.CREATE : IndexWriterConfig.OpenMode.APPEND)
            .setCommitOnClose(false)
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
      try (Directory right = IndexFiles.open(directory.resolve(Inheritance.RIGHT))) {
        writer.addIndexes(right);
      }
    }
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
    if (document == null) {
      writer.deleteDocuments(key(change));
      return;
    }
    if (change.action() == Change.Action.ADD) {
      writer.addDocument(document);
    } else {
      writer.updateDocument(key(change), document);
    }
    if (setting.kind() != IndexKind.INDEX_KIND_META) {
      oldestMillis = Math.min(oldestMillis, change.timeMillis());
      newestMillis = Math.max(newestMillis, change.timeMillis());
    }
    setting.node().count(NodeIndexes.Event.INDEXED);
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
    writer.deleteDocuments(
        NumericDocValuesField.newSlowRangeQuery(Fields.TIME, Long.MIN_VALUE, beforeMillis - 1));
    oldestMillis = newestMillis < beforeMillis ? Long.MAX_VALUE : beforeMillis;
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
  boolean mergeDeletions(long belowSegment) throws IOException {
    if (!policy.isExpunging()) {
      policy.expungeBelow(belowSegment);
      writer.forceMergeDeletes(false);
    }
    return policy.isExpunging();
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
    deleteTrimmed();
    Refreshed before = refreshed;
    DirectoryReader newer =
        before == null
            ? DirectoryReader.open(writer)
            : DirectoryReader.openIfChanged(before.reader(), writer);
    Refreshed now =
        new Refreshed(
            newer != null ? newer : Objects.requireNonNull(before).reader(),
            position,
            oldestMillis);
    refreshed = now;
    if (newer != null) {
      setting.node().count(NodeIndexes.Event.REFRESH);
      if (before != null) {
        before.reader().decRef();
      }
    }
    return now;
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

  /** Reads all files of a reader in the background: searches verify no checksums. Any thread. */
  void verify(DirectoryReader reader) {
    if (!closed && verifying.compareAndSet(false, true)) {
      reader.incRef();
      setting.node().verifier().execute(() -> verifyNow(reader));
    }
  }

  private void verifyNow(DirectoryReader reader) {
    try (Closeable _ = reader::decRef) {
      for (LeafReaderContext leaf : reader.leaves()) {
        if (!closed) {
          leaf.reader().checkIntegrity();
        }
      }
    } catch (IOException | RuntimeException | InternalError e) {
      failed(e);
    } finally {
      verifying.set(false);
    }
  }

  /** Whether no other thread works for it, or has left a failure that closing would forget. */
  boolean isIdle() {
    return merges.isIdle() && !verifying.get() && failure == null;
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
    merges.abort();
    try {
      IOUtils.close(this::releaseReader, writer::rollback, files, analyzer);
    } catch (IOException | RuntimeException e) {
      LOG.warn("{} did not close cleanly", directory, e);
    }
  }
}
