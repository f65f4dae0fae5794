package io.tideline.server.log;

import io.tideline.lsm.fs.DiskFullException;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.server.handoff.HandOffs;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentMap;
import org.jspecify.annotations.Nullable;

/**
 * Turns requests into records at the end of the log: stages them in a buffer, writes the buffer,
 * forces it, and only then lets the groups show it.
 *
 * <p><b>Invariants</b>
 *
 * <ol>
 *   <li>Bytes below {@code syncedEnd} of the current segment, and all earlier segments, are
 *       durable.
 *   <li>Every record carries the {@code syncedEnd} of when it was staged, so at recovery the region
 *       that a crash may have torn is known.
 *   <li>A segment gets its name only after it holds its header and checkpoint durably, and only
 *       when all records before it are durable.
 *   <li>It takes records only after it is noted as the {@link NewestSegment}.
 *   <li>What a group shows was forced, except a truncated prefix.
 * </ol>
 *
 * <p>Threading: the writer thread only (and {@link GroupLog#open} before that thread starts).
 */
final class LogWriter {

  /** The least that a segment keeps free for votes and truncations: these go on on a full disk. */
  private static final int CONTROL_RESERVE_BYTES_MIN = 64 << 10;

  /** For each group: some elections, of two records of about 110 bytes each, and truncations. */
  private static final int CONTROL_RESERVE_BYTES_PER_GROUP = 1 << 10;

  /** This part of it is for truncations alone, for those are what makes room again. */
  private static final int TRUNCATION_PART = 4;

  private static final byte[] NO_BYTES = {};

  /** The offset of a staged request that needs no record. */
  private static final long NO_RECORD = -1;

  private final FileSystem fileSystem;
  private final Path directory;
  private final int batchBytes;

  /** The most of a segment that is kept for votes and truncations. */
  private final int reserveBytesMax;

  private final UUID logId;
  private final Segments segments;
  private final SegmentAllocator allocator;
  private final EntryCache cache;
  private final LogCounters counters;
  private final ConcurrentMap<Long, LogGroup> groups;
  private final ZeroFill zeroFill = new ZeroFill();

  private @Nullable Segment current;

  /** The end of what has been written to the current segment, and its last record's checksum. */
  private long end;

  private int endCrc;

  /** The end of what is durable there. */
  private long syncedEnd;

  private ByteBuffer buffer = newBuffer(1 << 16);
  private int stagedCrc;
  private final List<Staged> staged = new ArrayList<>();

  /** Truncated prefixes that were written and not yet forced. */
  private final Map<LogGroup, Long> unforcedPrefixes = new LinkedHashMap<>();

  /** True if the last batch could still be taken for a torn write after damage. */
  private boolean markable;

  /** A request whose records are in the buffer, and where the first will be in the segment. */
  private record Staged(LogRequest request, long offset) {

    boolean hasRecord() {
      return offset != NO_RECORD;
    }

    boolean mustForce() {
      return hasRecord() && !(request instanceof LogRequest.TruncatePrefix);
    }
  }

  /**
   * @param groups live view of all groups, for checkpoints
   * @param last where the log recovered so far ends, in the segment before the first this makes
   */
  LogWriter(
      FileSystem fileSystem,
      Path directory,
      GroupLogOptions options,
      UUID logId,
      Segments segments,
      SegmentAllocator allocator,
      EntryCache cache,
      LogCounters counters,
      ConcurrentMap<Long, LogGroup> groups,
      Tail last) {
    this.fileSystem = fileSystem;
    this.directory = directory;
    this.batchBytes = options.batchBytes();
    this.reserveBytesMax = options.segmentBytes() / 8;
    this.logId = logId;
    this.segments = segments;
    this.allocator = allocator;
    this.cache = cache;
    this.counters = counters;
    this.groups = groups;
    this.end = last.offset();
    this.endCrc = last.crc();
    this.syncedEnd = end;
    this.stagedCrc = endCrc;
  }

  /** The segment written to, null if there never was room for one. */
  @Nullable Segment current() {
    return current;
  }

  // ---- staging ----

  /**
   * Stages a request, writing out what was staged before if it does not fit beside it; completes
   * its future at once if there is nothing to do or it is refused.
   */
  void stage(LogRequest request) throws IOException {
    if (!admit(request)) {
      return;
    }
    int needed = request.bytes();
    boolean fits = fits(needed, reserveLeftBy(request));
    if (!fits || buffer.position() + (long) needed > batchBytes) {
      commit();
      // What the request builds on may have been given up.
      if (!admit(request)) {
        return;
      }
    }
    if (!fits) {
      boolean needsVoteRoom = addsData(request) || request instanceof LogRequest.SaveMeta;
      int reserve = needsVoteRoom ? controlReserve() : truncationReserve();
      DiskFullException full = roll(needed, reserve, !addsData(request));
      if (full != null && (addsData(request) || !fits(needed, reserveLeftBy(request)))) {
        request.done().completeExceptionally(logFull(full));
        return;
      }
    }
    reserveBuffer(needed);
    LogRequest resolved = resolve(request);
    staged.add(new Staged(resolved, end + buffer.position()));
    encode(resolved);
  }

  /** A prefix that ends beyond the log leaves nothing of it: that is a reset. */
  private static LogRequest resolve(LogRequest request) {
    if (request instanceof LogRequest.TruncatePrefix(LogGroup group, long firstKept, var done)
        && firstKept > group.pendingLast() + 1) {
      return new LogRequest.Reset(group, firstKept, done);
    }
    return request;
  }

  private LogFullException logFull(DiskFullException full) {
    return new LogFullException("the log in " + directory + " is full: " + full.getMessage(), full);
  }

  /** Judges a request against what is pending; false if it is done with. */
  private boolean admit(LogRequest request) {
    LogGroup group = request.group();
    if (group.isPendingDestroyed()) {
      return refuse(request, new IllegalStateException("group " + group.id() + " was destroyed"));
    }
    long first = group.pendingFirst();
    long last = group.pendingLast();
    return switch (request) {
      case LogRequest.Append append ->
          append.firstIndex() == last + 1
              || refuse(
                  request,
                  new IllegalArgumentException(
                      "group %d: append at index %d, the last index is %d"
                          .formatted(group.id(), append.firstIndex(), last)));
      case LogRequest.TruncatePrefix prefix -> prefix.firstKept() > first || skip(request);
      case LogRequest.TruncateSuffix suffix -> {
        if (suffix.lastKept() < first - 1) {
          yield refuse(
              request,
              new IllegalArgumentException(
                  "group %d: truncate after %d, the first index is %d"
                      .formatted(group.id(), suffix.lastKept(), first)));
        }
        yield suffix.lastKept() < last || skip(request);
      }
      case LogRequest.Copy copy -> true;
      case LogRequest.SaveMeta meta -> true;
      case LogRequest.Reset reset -> true;
      case LogRequest.Destroy destroy -> true;
    };
  }

  private static boolean refuse(LogRequest request, RuntimeException why) {
    request.done().completeExceptionally(why);
    return false;
  }

  /** A request without effect still completes in its turn, after those before it. */
  private boolean skip(LogRequest request) {
    staged.add(new Staged(request, NO_RECORD));
    return false;
  }

  private boolean fits(int bytes, int reserve) {
    if (current == null) {
      return false;
    }
    long room = current.size() - end - buffer.position();
    return bytes <= room - reserve;
  }

  /** How much of a segment a request must leave to those that matter more on a full disk. */
  private int reserveLeftBy(LogRequest request) {
    if (addsData(request)) {
      return controlReserve();
    }
    return request instanceof LogRequest.SaveMeta ? controlReserve() / TRUNCATION_PART : 0;
  }

  private int controlReserve() {
    long wanted =
        Math.max(CONTROL_RESERVE_BYTES_MIN, (long) CONTROL_RESERVE_BYTES_PER_GROUP * groups.size());
    return (int) Math.min(wanted, reserveBytesMax);
  }

  /** True for requests that add data; the others may use a segment's last bytes. */
  private static boolean addsData(LogRequest request) {
    return switch (request) {
      case LogRequest.Append append -> true;
      case LogRequest.Copy copy -> true;
      case LogRequest.SaveMeta meta -> false;
      case LogRequest.TruncatePrefix prefix -> false;
      case LogRequest.TruncateSuffix suffix -> false;
      case LogRequest.Reset reset -> false;
      case LogRequest.Destroy destroy -> false;
    };
  }

  /** What will do for a segment of truncations, however many groups there are. */
  private int truncationReserve() {
    return Math.min(CONTROL_RESERVE_BYTES_MIN, reserveBytesMax);
  }

  private void encode(LogRequest request) {
    LogGroup group = request.group();
    long first = group.pendingFirst();
    long last = group.pendingLast();
    switch (request) {
      case LogRequest.Append append -> {
        for (LogEntry entry : append.entries()) {
          last++;
          put(RecordType.ENTRY, entry.tag(), group.id(), last, entry.term(), entry.payload());
        }
        group.setPending(first, last);
      }
      case LogRequest.Copy(LogGroup g, long index, LogEntry entry, var done) ->
          put(RecordType.ENTRY_COPY, entry.tag(), g.id(), index, entry.term(), entry.payload());
      case LogRequest.SaveMeta(LogGroup g, GroupMeta meta, var done) ->
          put(RecordType.META, 0, g.id(), 0, meta.term(), LogFormat.encodeVote(meta));
      case LogRequest.TruncatePrefix prefix -> {
        put(RecordType.TRUNCATE_PREFIX, group, prefix.firstKept());
        group.setPending(prefix.firstKept(), last);
      }
      case LogRequest.TruncateSuffix suffix -> {
        put(RecordType.TRUNCATE_SUFFIX, group, suffix.lastKept());
        group.setPending(first, suffix.lastKept());
      }
      case LogRequest.Reset reset -> {
        put(RecordType.RESET, group, reset.nextIndex());
        group.setPending(reset.nextIndex(), reset.nextIndex() - 1);
      }
      case LogRequest.Destroy destroy -> {
        put(RecordType.DESTROY, group, 0);
        group.setPendingDestroyed();
      }
    }
  }

  private void put(RecordType type, LogGroup group, long index) {
    put(type, 0, group.id(), index, 0, NO_BYTES);
  }

  private void put(RecordType type, int tag, long group, long index, long term, byte[] payload) {
    LogRecord record =
        new LogRecord(
            end + buffer.position(),
            0,
            stagedCrc,
            payload.length,
            0,
            syncedEnd,
            type,
            tag,
            group,
            index,
            term);
    stagedCrc = LogFormat.encode(buffer, requireCurrent().id(), record, payload);
  }

  // ---- making it durable ----

  /** Writes what is staged, forces it unless it is only truncated prefixes, and shows it. */
  void commit() throws IOException {
    if (staged.isEmpty()) {
      return;
    }
    try {
      if (buffer.position() > 0) {
        writeBuffer();
      }
    } catch (DiskFullException e) {
      // The space was reserved, yet some file systems need new space to overwrite. Nothing of this
      // was acknowledged and the next batch is written over it.
      abandon(logFull(e));
      return;
    }
    boolean mustForce = false;
    for (Staged one : staged) {
      mustForce |= one.mustForce();
    }
    if (mustForce) {
      force();
      markable = true;
    }
    List<Staged> written = List.copyOf(staged);
    staged.clear();
    for (Staged one : written) {
      if (one.hasRecord()) {
        show(one);
      }
    }
    if (mustForce) {
      freePrefixes();
    }
    counters.addRequests(written.size());
    HandOffs.gather(() -> written.forEach(one -> one.request().done().complete(null)));
  }

  private void writeBuffer() throws IOException {
    int bytes = buffer.flip().remaining();
    requireCurrent().file().write(buffer, end);
    end += bytes;
    endCrc = stagedCrc;
    segments.setEnd(end);
    buffer.clear();
    counters.addWrittenBytes(bytes);
    zeroFill.wrote(requireCurrent(), end, bytes);
  }

  private void force() throws IOException {
    requireCurrent().file().force();
    syncedEnd = end;
    counters.addSync();
  }

  /** Makes what was written lazily durable. */
  void forceUnforced() throws IOException {
    if (current != null && end > syncedEnd) {
      force();
      freePrefixes();
    }
  }

  private void abandon(IOException why) {
    List<Staged> given = List.copyOf(staged);
    staged.clear();
    buffer.clear();
    stagedCrc = endCrc;
    for (Staged one : given) {
      one.request().group().resetPending();
      one.request().done().completeExceptionally(why);
    }
  }

  private void show(Staged one) {
    LogGroup group = one.request().group();
    GroupIndex index = group.index();
    switch (one.request()) {
      case LogRequest.Append append -> showEntries(append, one.offset());
      case LogRequest.Copy copy -> index.relocate(copy.index(), location(one.offset()), segments);
      case LogRequest.SaveMeta save -> index.saveMeta(save.meta());
      case LogRequest.TruncatePrefix prefix -> {
        index.truncatePrefix(prefix.firstKept());
        unforcedPrefixes.put(group, prefix.firstKept());
      }
      case LogRequest.TruncateSuffix suffix -> {
        index.truncateSuffix(suffix.lastKept(), segments);
        group.unpinLast();
      }
      case LogRequest.Reset reset -> {
        index.reset(reset.nextIndex(), segments);
        unforcedPrefixes.remove(group);
        group.unpinLast();
      }
      case LogRequest.Destroy destroy -> {
        group.destroying();
        index.destroy(segments);
        unforcedPrefixes.remove(group);
        group.unpinLast();
        groups.remove(group.id(), group);
      }
    }
  }

  private void showEntries(LogRequest.Append append, long start) {
    LogGroup group = append.group();
    long offset = start;
    long index = append.firstIndex();
    for (LogEntry entry : append.entries()) {
      int length = entry.payload().length;
      group.index().append(index, location(offset), length, entry.tag(), segments);
      cache.put(location(offset), entry);
      counters.addEntry(length);
      if (index == append.firstIndex() + append.entries().size() - 1) {
        group.pinLast(index, location(offset), entry);
      }
      offset += LogFormat.recordBytes(length);
      index++;
    }
  }

  private void freePrefixes() {
    unforcedPrefixes.forEach((group, firstKept) -> group.index().freePrefix(firstKept, segments));
    unforcedPrefixes.clear();
  }

  private long location(long offset) {
    return Segments.location(requireCurrent().number(), offset);
  }

  /** What there is to do when nobody asks for anything: makes sure that all is known durable. */
  void idle() throws IOException {
    forceUnforced();
    if (!markable || !fits(LogFormat.RECORD_HEADER_BYTES, 0)) {
      return;
    }
    put(RecordType.MARK, 0, 0, 0, 0, NO_BYTES);
    try {
      writeBuffer();
    } catch (DiskFullException e) {
      abandon(e); // The mark is a help for later, not a promise.
      return;
    }
    force();
    markable = false;
  }

  /** Whether {@link #idle} would do anything. */
  boolean hasIdleWork() {
    return markable || end > syncedEnd;
  }

  // ---- segments ----

  /**
   * Begins the first segment since the start. On a full disk little room will do, however many
   * groups there are: truncations must go on, for only they make more.
   *
   * @return null, or why there is no room for one
   */
  @Nullable DiskFullException begin() throws IOException {
    return roll(0, truncationReserve(), true);
  }

  /**
   * Goes on to a new segment, so that the current one can be deleted; nothing may be staged.
   *
   * @return null, or why there is no room for one
   */
  @Nullable LogFullException endSegment() throws IOException {
    DiskFullException full = roll(0, controlReserve(), false);
    return full == null ? null : logFull(full);
  }

  /**
   * Goes on to a new segment with room for {@code bytes}; nothing may be staged.
   *
   * @param reserve half of what it must have room for besides
   * @param smallIfFull whether a segment without room for much else will do on a full disk
   * @return null, or why there is no room for one
   */
  private @Nullable DiskFullException roll(int bytes, int reserve, boolean smallIfFull)
      throws IOException {
    forceUnforced();
    int startBytes = SegmentHeader.BYTES + checkpointBytes();
    StorageFile file;
    try {
      file = allocator.take((long) startBytes + bytes + 2L * reserve, smallIfFull);
    } catch (DiskFullException e) {
      return e;
    }
    try {
      return startSegment(file, startBytes);
    } catch (IOException | RuntimeException e) {
      file.close();
      throw e;
    }
  }

  private @Nullable DiskFullException startSegment(StorageFile file, int startBytes)
      throws IOException {
    long previous = segments.count() == 0 ? 0 : segments.newest().number();
    SegmentId id = new SegmentId(logId, previous + 1);
    SegmentHeader header =
        new SegmentHeader(id, previous == 0 ? 0 : end, previous == 0 ? 0 : endCrc, startBytes);
    ByteBuffer start = newBuffer(startBytes);
    int startCrc = encodeStart(header, start);
    try {
      file.write(start.flip(), 0);
    } catch (DiskFullException e) {
      allocator.giveBack(file);
      return e;
    }
    file.force();
    counters.addWrittenBytes(startBytes);
    counters.addSync();
    Path path = directory.resolve(LogFormat.segmentName(id.number()));
    fileSystem.rename(directory.resolve(LogFormat.SPARE_FILE), path);
    FileHandles.syncDirectory(fileSystem, directory);
    new NewestSegment(id.number(), file.size()).write(fileSystem, directory);
    allocator.named();
    current = new Segment(path, file, header, file.size());
    segments.add(current);
    zeroFill.nextSegment();
    end = start.limit();
    endCrc = startCrc;
    segments.setEnd(end);
    syncedEnd = end;
    stagedCrc = endCrc;
    markable = false;
    return null;
  }

  private int checkpointBytes() {
    int bytes = 0;
    for (LogGroup group : groups.values()) {
      if (group.index().isKnown()) {
        int voteBytes = LogFormat.encodeVote(group.index().meta()).length;
        bytes += LogFormat.recordBytes(Long.BYTES + voteBytes);
      }
    }
    return bytes;
  }

  /** Returns the checksum of the last record. */
  private int encodeStart(SegmentHeader header, ByteBuffer dst) {
    int crc = header.encodeTo(dst);
    for (LogGroup group : groups.values()) {
      GroupIndex index = group.index();
      if (index.isKnown()) {
        GroupMeta meta = index.meta();
        byte[] payload = LogFormat.encodeCheckpoint(index.last(), meta);
        LogRecord record =
            new LogRecord(
                dst.position(),
                0,
                crc,
                payload.length,
                0,
                0,
                RecordType.CHECKPOINT,
                0,
                group.id(),
                index.first(),
                meta.term());
        crc = LogFormat.encode(dst, header.id(), record, payload);
      }
    }
    return crc;
  }

  private Segment requireCurrent() {
    if (current == null) {
      throw new AssertionError("records staged without a segment");
    }
    return current;
  }

  private void reserveBuffer(int bytes) {
    if (buffer.remaining() < bytes) {
      ByteBuffer larger = newBuffer(Math.max(2 * buffer.capacity(), buffer.position() + bytes));
      buffer = larger.put(buffer.flip());
    }
  }

  private static ByteBuffer newBuffer(int bytes) {
    return ByteBuffer.allocateDirect(bytes).order(ByteOrder.LITTLE_ENDIAN);
  }
}
