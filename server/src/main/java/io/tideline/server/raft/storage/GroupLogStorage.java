package io.tideline.server.raft.storage;

import com.alipay.sofa.jraft.conf.ConfigurationManager;
import com.alipay.sofa.jraft.entity.EnumOutter.EntryType;
import com.alipay.sofa.jraft.entity.LogEntry;
import com.alipay.sofa.jraft.entity.LogId;
import com.alipay.sofa.jraft.option.LogStorageOptions;
import com.alipay.sofa.jraft.storage.LogStorage;
import io.tideline.lsm.LogPosition;
import io.tideline.server.failpoint.Failpoint;
import io.tideline.server.log.GroupLog;
import io.tideline.server.log.LogFullException;
import io.tideline.server.log.LogGroup;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.ObjIntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * JRaft's view of one group in the node's shared log.
 *
 * <p>A data entry is stored as its bytes alone, index and term being the log's own; a configuration
 * entry as an encoded {@link Membership} under {@link #TAG_CONFIGURATION}.
 *
 * <p>Threading: JRaft makes one write at a time; reads come from many threads.
 *
 * <p>Contract with JRaft: {@link #appendEntries} returns when the entries are durable; any other
 * result than their number stops the replica for good.
 */
public final class GroupLogStorage implements LogStorage {

  /** Tags of entries, on disk, never renumbered; 0 is a data entry. */
  static final int TAG_CONFIGURATION = 1;

  static final int TAG_NO_OP = 2;

  /** How often a full disk is tried again while entries wait. */
  private static final long FULL_RETRY_MILLIS = 500;

  private static final Logger LOG = LoggerFactory.getLogger(GroupLogStorage.class);

  private final LogGroup group;
  private final Consumer<Throwable> failed;
  private final ReentrantLock lock = new ReentrantLock();
  private final Condition closing = lock.newCondition();
  private boolean closed;
  private volatile boolean waiting;
  private volatile ObjIntConsumer<LogPosition> onStored = (_, _) -> {};

  /** JRaft's own; it knows the last snapshot. Set before the node runs. */
  private @Nullable ConfigurationManager configurations;

  private final AtomicLong snapshotIndex = new AtomicLong();

  /**
   * @param failed told of an error that ends the replica
   */
  public GroupLogStorage(LogGroup group, Consumer<Throwable> failed) {
    this.group = group;
    this.failed = failed;
  }

  @Override
  public boolean init(LogStorageOptions options) {
    ConfigurationManager known = options.getConfigurationManager();
    configurations = known;
    try {
      for (long index : group.taggedIndexes()) {
        LogEntry entry = toJRaft(index, group.read(index));
        if (entry != null && entry.getType() == EntryType.ENTRY_TYPE_CONFIGURATION) {
          known.add(Membership.of(entry).toConfigurationEntry(entry.getId()));
        }
      }
      return true;
    } catch (IOException e) {
      failed.accept(e);
      return false;
    }
  }

  /**
   * Tells of the last entry and the size of each append once it is durable. The listener must not
   * wait: it may run on the writer thread of all groups.
   */
  public void onStored(ObjIntConsumer<LogPosition> listener) {
    onStored = listener;
  }

  /** Whether entries wait for disk space, so that nothing can be committed here. */
  public boolean waitsForSpace() {
    return waiting;
  }

  /** Ends a wait for disk space; called before JRaft's own shutdown, which waits for it. */
  public void stopWaiting() {
    lock.lock();
    try {
      closed = true;
      closing.signalAll();
    } finally {
      lock.unlock();
    }
  }

  @Override
  public void shutdown() {
    stopWaiting();
  }

  @Override
  public long getFirstLogIndex() {
    return group.firstIndex();
  }

  @Override
  public long getLastLogIndex() {
    return group.lastIndex();
  }

  @Override
  public @Nullable LogEntry getEntry(long index) {
    try {
      return toJRaft(index, group.read(index));
    } catch (IOException e) {
      // JRaft stops the replica when an entry inside the log cannot be read.
      failed.accept(e);
      return null;
    }
  }

  @Override
  @Deprecated
  public long getTerm(long index) {
    return termOf(index);
  }

  /** The term of an entry, 0 if it is not there. */
  public long termOf(long index) {
    LogEntry entry = getEntry(index);
    return entry == null ? 0 : entry.getId().getTerm();
  }

  @Override
  public boolean appendEntry(LogEntry entry) {
    return appendEntries(List.of(entry)) == 1;
  }

  @Override
  public int appendEntries(List<LogEntry> entries) {
    if (entries.isEmpty()) {
      return 0;
    }
    List<io.tideline.server.log.LogEntry> stored = toStored(entries);
    boolean isJoint = entries.stream().anyMatch(entry -> entry.getOldPeers() != null);
    long first = entries.get(0).getId().getIndex();
    try {
      // Without them the node ends, which is what it is about to do.
      boolean isStored = awaitWithSpace(() -> group.append(first, stored));
      if (isJoint) {
        Failpoint.MOVE_JOINT.pass();
      }
      if (isStored) {
        tellStored(first, stored);
      }
      return isStored ? entries.size() : 0;
    } catch (IOException e) {
      failed.accept(e);
      return 0;
    }
  }

  @Override
  @SuppressWarnings("NullAway") // Null has JRaft take the way that may wait.
  public CompletableFuture<Void> tryAppendEntries(List<LogEntry> entries) {
    long first = entries.getFirst().getId().getIndex();
    List<io.tideline.server.log.LogEntry> stored = toStored(entries);
    CompletableFuture<Void> write = group.tryAppend(first, stored);
    return write == null ? null : write.thenRun(() -> tellStored(first, stored));
  }

  private void tellStored(long first, List<io.tideline.server.log.LogEntry> stored) {
    onStored.accept(
        new LogPosition(first + stored.size() - 1, stored.getLast().term()), stored.size());
  }

  /**
   * Writes; while the disk is full, waits: nobody was promised anything yet, reads go on, and JRaft
   * would stop the replica for good if it were told. All that JRaft writes later waits behind it.
   *
   * @return false if the node ends before there was space; nothing is wrong with the replica then
   */
  private boolean awaitWithSpace(Supplier<CompletableFuture<Void>> write) throws IOException {
    try {
      while (true) {
        try {
          GroupLog.await(write.get());
          return true;
        } catch (LogFullException e) {
          if (!waiting) {
            LOG.warn("group {} waits for disk space: {}", group.id(), e.getMessage());
            waiting = true;
          }
          if (!waitUnlessClosed()) {
            return false;
          }
        }
      }
    } finally {
      waiting = false;
    }
  }

  private boolean waitUnlessClosed() {
    lock.lock();
    try {
      long left = TimeUnit.MILLISECONDS.toNanos(FULL_RETRY_MILLIS);
      while (!closed && left > 0) {
        left = closing.awaitNanos(left);
      }
      return !closed;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    } finally {
      lock.unlock();
    }
  }

  /** Where the last snapshot ends that JRaft is known to have taken note of, 0 for none. */
  public long snapshotIndex() {
    return snapshotIndex.get();
  }

  /** Whether the last snapshot ends at this index and the log has nothing up to there. */
  public boolean isCutBehind(long index) {
    return index > 0 && snapshotIndex.get() == index && group.firstIndex() > index;
  }

  /**
   * JRaft has taken a snapshot, or had nothing to take, and so has given up the entries up to the
   * one before. They go at once: its {@link #truncatePrefix} may stand behind entries that wait for
   * the very space it makes.
   *
   * @param before {@link #snapshotIndex} when JRaft was asked
   */
  public void snapshotTaken(long before) {
    long now = configurations == null ? 0 : configurations.getSnapshot().getId().getIndex();
    snapshotIndex.accumulateAndGet(now, Math::max);
    // What waits continues the log, so no more may go than is there.
    giveUp(Math.min(before, group.lastIndex()) + 1);
  }

  /** Does not wait for the disk: JRaft calls it after the snapshot that replaces the entries. */
  @Override
  public boolean truncatePrefix(long firstIndexKept) {
    giveUp(firstIndexKept);
    return true;
  }

  private void giveUp(long firstIndexKept) {
    var _ =
        group
            .truncatePrefix(firstIndexKept)
            .whenComplete(
                (done, error) -> {
                  if (error != null) {
                    LOG.warn(
                        "group {}: truncating below {} failed", group.id(), firstIndexKept, error);
                  }
                });
  }

  @Override
  public boolean truncateSuffix(long lastIndexKept) {
    try {
      return awaitWithSpace(() -> group.truncateSuffix(lastIndexKept));
    } catch (IOException e) {
      failed.accept(e);
      return false;
    }
  }

  @Override
  public boolean reset(long nextLogIndex) {
    try {
      return awaitWithSpace(() -> group.reset(nextLogIndex));
    } catch (IOException e) {
      failed.accept(e);
      return false;
    }
  }

  private List<io.tideline.server.log.LogEntry> toStored(List<LogEntry> entries) {
    List<io.tideline.server.log.LogEntry> stored = new ArrayList<>(entries.size());
    for (LogEntry entry : entries) {
      stored.add(toStored(entry));
    }
    return stored;
  }

  private io.tideline.server.log.LogEntry toStored(LogEntry entry) {
    long term = entry.getId().getTerm();
    return switch (entry.getType()) {
      case ENTRY_TYPE_DATA -> new io.tideline.server.log.LogEntry(term, 0, bytes(entry.getData()));
      case ENTRY_TYPE_CONFIGURATION ->
          new io.tideline.server.log.LogEntry(
              term, TAG_CONFIGURATION, Membership.of(entry).encode());
      case ENTRY_TYPE_NO_OP -> new io.tideline.server.log.LogEntry(term, TAG_NO_OP, new byte[0]);
      case ENTRY_TYPE_UNKNOWN ->
          throw new IllegalStateException("log entry " + entry.getId() + " has no type");
    };
  }

  private static @Nullable LogEntry toJRaft(
      long index, io.tideline.server.log.@Nullable LogEntry stored) throws IOException {
    if (stored == null) {
      return null;
    }
    LogEntry entry = new LogEntry();
    entry.setId(new LogId(index, stored.term()));
    switch (stored.tag()) {
      case 0 -> {
        entry.setType(EntryType.ENTRY_TYPE_DATA);
        entry.setData(ByteBuffer.wrap(stored.payload()));
      }
      case TAG_CONFIGURATION -> {
        entry.setType(EntryType.ENTRY_TYPE_CONFIGURATION);
        Membership.decode(stored.payload()).copyTo(entry);
      }
      case TAG_NO_OP -> entry.setType(EntryType.ENTRY_TYPE_NO_OP);
      default -> throw new IOException("log entry " + index + " has unknown tag " + stored.tag());
    }
    return entry;
  }

  /** The content of a buffer whose position must not move: replicators read it at the same time. */
  public static byte[] bytes(@Nullable ByteBuffer data) {
    if (data == null) {
      return new byte[0];
    }
    if (data.hasArray()
        && data.arrayOffset() == 0
        && data.position() == 0
        && data.array().length == data.remaining()) {
      return data.array();
    }
    byte[] copy = new byte[data.remaining()];
    data.get(data.position(), copy);
    return copy;
  }
}
