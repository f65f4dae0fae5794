package io.tideline.server.log;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.fs.FileSystem;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentMap;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes segments nobody needs, oldest first, and frees the oldest one when the log grows beyond
 * its soft limit: what little is left in it is copied to the end of the log; groups that hold much
 * are reported, so that they flush and truncate. Of groups that nobody can ask, much is copied too.
 *
 * <p>Oldest first and each deletion made durable before the next, so that what a crash leaves is
 * always a log without gaps. Every younger segment starts with a checkpoint of all groups, so
 * nothing but entries can be missed.
 *
 * <p>Threading: the writer thread only, with nothing staged.
 */
final class LogCollector {

  private static final Logger LOG = LoggerFactory.getLogger(LogCollector.class);

  /**
   * A segment with at most this part still live is emptied by copying: one byte copied then frees
   * at least seven.
   */
  private static final int COPY_PART = 8;

  private final FileSystem fileSystem;
  private final Path directory;
  private final long copiedBytesMax;
  private final long softLimitBytes;
  private final Segments segments;
  private final EntryCache cache;
  private final SegmentAllocator allocator;
  private final LogWriter writer;
  private final LogCounters counters;
  private final ConcurrentMap<Long, LogGroup> groups;
  private final DestroyedGroups destroyed;
  private final Predicate<Segment> isHeld;
  private final GroupLogListener listener;

  /** Whether the oldest segment stays only because of a hold, which may end without a request. */
  private boolean waitsForHold;

  /** The newest segment when groups were last reported: once for each is enough. */
  private long reportedAt;

  /** Whether what unattended groups hold is being carried on, one segment after each batch. */
  private boolean carrying;

  /** A segment whose file could not be deleted, of which was told. */
  private long undeletedSegment;

  /** A segment of which an entry could not be read when it was to be emptied, as was told. */
  private long unreadSegment;

  /** A segment with a damaged entry, which cannot be emptied. */
  private long damagedSegment;

  LogCollector(
      FileSystem fileSystem,
      Path directory,
      GroupLogOptions options,
      Segments segments,
      EntryCache cache,
      SegmentAllocator allocator,
      LogWriter writer,
      LogCounters counters,
      ConcurrentMap<Long, LogGroup> groups,
      DestroyedGroups destroyed,
      Predicate<Segment> isHeld,
      GroupLogListener listener) {
    this.fileSystem = fileSystem;
    this.directory = directory;
    this.copiedBytesMax = options.segmentBytes() / COPY_PART;
    this.softLimitBytes = options.softLimitBytes();
    this.segments = segments;
    this.cache = cache;
    this.allocator = allocator;
    this.writer = writer;
    this.counters = counters;
    this.groups = groups;
    this.destroyed = destroyed;
    this.isHeld = isHeld;
    this.listener = listener;
  }

  /**
   * Frees what can be freed. A file that cannot be deleted only takes space: it stays in the log,
   * all younger ones stay too, and it is tried again at the next occasion.
   *
   * @throws IOException if a deletion could not be made durable, or a copy not be written: the log
   *     is not what it should be then
   */
  void collect() throws IOException {
    carrying = false;
    waitsForHold = false;
    while (deleteDead() && isOverLimit() && hasOlderSegments()) {
      Segment oldest = segments.oldest();
      if (oldest.liveBytes() <= copiedBytesMax) {
        copyForward(oldest, group -> true);
        if (oldest.liveEntries() > 0) {
          reportPinned(oldest);
          return;
        }
      } else {
        carrying = carryUnattended(oldest);
        if (!carrying) {
          reportPinned(oldest);
        }
        return; // Who waits for the log comes first.
      }
    }
  }

  /**
   * Copies what nobody will let go of, however much it is. As long as a quarter of the log is dead,
   * a round through it copies no more than three times what it frees.
   *
   * @return whether there was anything
   */
  private boolean carryUnattended(Segment segment) throws IOException {
    if (segments.fileBytes() <= softLimitBytes
        || segments.liveBytes() > segments.fileBytes() / 4 * 3) {
      return false;
    }
    long held = segment.liveBytes();
    copyForward(segment, LogGroup::isUnattended);
    return segment.liveBytes() < held;
  }

  /** Whether the log is too long or held, so that there may be work without new requests. */
  boolean isStuck() {
    return waitsForHold || ((carrying || reportedAt != 0) && isOverLimit() && hasOlderSegments());
  }

  /** Asks them again at the next occasion. */
  void reportAgain() {
    reportedAt = 0;
  }

  private boolean isOverLimit() {
    return segments.fileBytes() > softLimitBytes || allocator.isSpaceLow();
  }

  private boolean hasOlderSegments() {
    return segments.count() > 1;
  }

  /** Whether nothing dead is left at the beginning of the log. */
  private boolean deleteDead() throws IOException {
    while (hasOlderSegments() && segments.oldest().liveEntries() == 0) {
      Segment oldest = segments.oldest();
      if (!isOverLimit() && isHeld.test(oldest)) {
        waitsForHold = true;
        return false;
      }
      // First nobody can find a place in it any more, then it goes.
      groups.values().forEach(group -> group.index().forgetUpTo(oldest.number()));
      destroyed.forgetUpTo(oldest.number());
      cache.forgetUpTo(oldest.number());
      if (!delete(oldest)) {
        return false;
      }
      segments.remove(oldest);
      FileHandles.syncDirectory(fileSystem, directory);
      LOG.debug("deleted log segment {}", oldest.path());
    }
    return true;
  }

  private boolean delete(Segment segment) {
    try {
      fileSystem.delete(segment.path());
      return true;
    } catch (NoSuchFileException e) {
      return true; // An earlier attempt failed after it had deleted the file.
    } catch (IOException e) {
      if (undeletedSegment != segment.number()) {
        undeletedSegment = segment.number();
        LOG.warn(
            "cannot delete the unneeded log segment {}; retrying. Check the owner of the file, and"
                + " the disk",
            segment.path(),
            e);
      }
      return false;
    }
  }

  /** Copies the live entries that some groups have in a segment to the end of the log. */
  private void copyForward(Segment segment, Predicate<LogGroup> whose) throws IOException {
    if (segment.number() == damagedSegment) {
      return;
    }
    writer.forceUnforced();
    List<CompletableFuture<Void>> copies = new ArrayList<>();
    for (LogGroup group : groups.values()) {
      if (!whose.test(group)) {
        continue;
      }
      for (long index : group.index().liveIn(segment.number())) {
        LogEntry entry;
        try {
          entry = read(segment, group, index);
        } catch (CorruptionException e) {
          damagedSegment = segment.number();
          LOG.error("log segment {} cannot be freed", segment.path(), e);
          break;
        } catch (IOException e) {
          if (unreadSegment != segment.number()) {
            unreadSegment = segment.number();
            LOG.warn("cannot read log segment {} now; retrying", segment.path(), e);
          }
          break;
        }
        CompletableFuture<Void> done = new CompletableFuture<>();
        writer.stage(new LogRequest.Copy(group, index, entry, done));
        copies.add(done);
      }
    }
    writer.commit();
    copies.stream()
        .filter(copy -> !copy.isCompletedExceptionally())
        .forEach(copy -> counters.addRewrittenEntry());
  }

  static LogEntry read(Segment segment, LogGroup group, long index) throws IOException {
    GroupIndex.Place place = group.index().locate(index);
    if (place == null) {
      throw new AssertionError(
          "live entry %d of group %d has no place".formatted(index, group.id()));
    }
    long offset = Segments.offsetOf(place.location());
    return segment.readEntry(offset, place.payloadLength(), group.id(), index);
  }

  private void reportPinned(Segment segment) {
    long newest = segments.newest().number();
    if (reportedAt == newest) {
      return;
    }
    reportedAt = newest;
    Map<Long, Long> bytes = new HashMap<>();
    for (LogGroup group : groups.values()) {
      long held = group.index().liveBytesIn(segment.number());
      if (held > 0) {
        bytes.put(group.id(), held);
      }
    }
    List<Long> ids = new ArrayList<>(bytes.keySet());
    ids.sort(Comparator.comparing((Long id) -> bytes.get(id)).reversed().thenComparing(id -> id));
    listener.pinned(ids, segment.number(), segments.fileBytes());
  }
}
