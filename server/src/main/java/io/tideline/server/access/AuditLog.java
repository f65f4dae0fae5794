package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IN_FLIGHT_BYTES;

import io.tideline.proto.v1.ErrorReason;
import io.tideline.server.clock.MonotonicClock;
import java.io.IOException;
import java.nio.file.DirectoryIteratorException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who did what on this node, as lines of JSON. Lines wait in memory and are synced each second.
 *
 * <p>While they cannot be written, people get no content: there would be no trace of it. Changes of
 * the cluster go on, for they may be what frees the disk.
 *
 * <p>A call takes the room for its line before it does anything, or is refused. So no call that was
 * served lacks its line.
 *
 * <p>Threading: safe for many threads; only {@link #afterSync} and {@link #close} block.
 */
public final class AuditLog implements AutoCloseable {
  /** Name of its directory in the node's. */
  public static final String DIRECTORY = "audit";

  private static final long SYNC_MILLIS = 1_000;

  /** A disk that has not answered for so long counts as failed. A busy one takes seconds. */
  static final long HUNG_MILLIS = 10_000;

  /** Lines of a second: some 20,000 usual ones, and as much for calls under way. */
  static final long CONTENT_CHARS_MAX = 8 << 20;

  /** Of each other kind: thousands of usual lines, for as long as the disk is full. */
  static final long OTHER_CHARS_MAX = 2 << 20;

  /** Refusals of one kind get a line at once, and one with their count after so long. */
  private static final long COUNT_MILLIS = 60_000;

  /** Kinds of refusals in that time: strangers can fill the disk with 70 MB a day at most. */
  static final int KINDS_MAX = 100;

  private static final Logger LOG = LoggerFactory.getLogger(AuditLog.class);

  /** Refusals that are counted together. */
  record Refusal(Offences.Kind kind, String method, ErrorReason reason) {}

  /** Where lines wait. Who fills one keeps nobody with another right from his work. */
  enum Room {
    CONTENT(CONTENT_CHARS_MAX),
    USERS(CONTENT_CHARS_MAX),
    MANAGE(OTHER_CHARS_MAX),
    OPERATE(OTHER_CHARS_MAX),
    SECURE(OTHER_CHARS_MAX),
    SESSIONS(OTHER_CHARS_MAX),
    REFUSALS(OTHER_CHARS_MAX);

    private final long charsMax;

    Room(long charsMax) {
      this.charsMax = charsMax;
    }
  }

  /** The line of a call under way, and the room that is kept for it. */
  record Begun(AuditLine line, Room room, long chars) {}

  private record Waiting(String json, Room room) {}

  private final AuditFiles files;
  private final InstantSource clock;
  private final InstantSource passed;
  private final MonotonicClock monotonic;
  private final ScheduledExecutorService writer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("audit").factory());

  // Guarded by this.
  private final List<Waiting> waiting = new ArrayList<>();
  private final Map<Room, Long> usedChars = new EnumMap<>(Room.class);
  private long lostLines;

  /** How many of each kind have no line yet. Guarded by this. */
  private final Map<Refusal, Long> refusals = new HashMap<>();

  /** Why the last lines could not be written; null if they could. */
  private volatile @Nullable String failure;

  /** When the writer began to wait for the disk, by the monotonic clock; null while it does not. */
  private volatile @Nullable Long busySinceMillis;

  AuditLog(AuditFiles files, InstantSource clock, InstantSource passed, MonotonicClock monotonic) {
    this.files = files;
    this.clock = clock;
    this.passed = passed;
    this.monotonic = monotonic;
  }

  /**
   * Begins to write.
   *
   * @param keep how long lines are kept; zero for ever
   * @param clock whose time lines bear
   * @param passed by which they are deleted: the time that has surely passed
   */
  public static AuditLog open(
      Path directory,
      Duration keep,
      InstantSource clock,
      InstantSource passed,
      MonotonicClock monotonic) {
    AuditLog log = new AuditLog(new AuditFiles(directory, keep), clock, passed, monotonic);
    var _ = log.writer.scheduleAtFixedRate(log::sync, 0, SYNC_MILLIS, TimeUnit.MILLISECONDS);
    var _ =
        log.writer.scheduleAtFixedRate(
            log::endMinute, COUNT_MILLIS, COUNT_MILLIS, TimeUnit.MILLISECONDS);
    return log;
  }

  /** Keeps room for a call's line until {@link #write} or {@link #forget}, or refuses the call. */
  Begun begin(AuditLine line, Room room) {
    Begun begun = new Begun(line, room, line.charsMax());
    synchronized (this) {
      boolean isFailing = failureOrHang() != null;
      if (isFull(room) || (isFailing && (room == Room.CONTENT || room == Room.USERS))) {
        throw new AccessRefusal(
            ERROR_REASON_IN_FLIGHT_BYTES,
            "this node's audit log "
                + (isFailing ? "cannot be written" : "is behind")
                + ", and the call needs a line in it; nothing was done. Retry later, or on another"
                + " node",
            "",
            "audit log",
            SYNC_MILLIS);
      }
      use(room, begun.chars());
    }
    return begun;
  }

  void write(Begun begun) {
    String json = begun.line().toJson(clock.instant());
    synchronized (this) {
      forget(begun);
      add(json, begun.room());
    }
  }

  /** The call gets no line of its own. */
  synchronized void forget(Begun begun) {
    use(begun.room(), -begun.chars());
  }

  private void writeRefusal(AuditLine line) {
    if (isFull(Room.REFUSALS)) {
      lostLines++;
    } else {
      add(line.toJson(clock.instant()), Room.REFUSALS);
    }
  }

  private void add(String json, Room room) {
    waiting.add(new Waiting(json, room));
    use(room, json.length());
  }

  private boolean isFull(Room room) {
    return usedChars.getOrDefault(room, 0L) >= room.charsMax;
  }

  private void use(Room room, long chars) {
    usedChars.merge(room, chars, Long::sum);
  }

  synchronized void refused(Refusal refusal) {
    Refusal counted =
        refusals.size() < KINDS_MAX || refusals.containsKey(refusal)
            ? refusal
            : new Refusal(Offences.Kind.OTHERS, "", refusal.reason());
    if (refusals.putIfAbsent(counted, 0L) == null) {
      writeRefusal(line(counted, 1));
    } else {
      refusals.merge(counted, 1L, Long::sum);
    }
  }

  private static AuditLine line(Refusal refusal, long count) {
    Offences.Kind kind = refusal.kind();
    AuditLine line =
        new AuditLine(kind.caller(), kind.address(), refusal.method())
            .put("result", refusal.reason().name().substring("ERROR_REASON_".length()))
            .put("lacks", kind.lacks())
            .withCount(count);
    if (!kind.store().isEmpty()) {
      line.addStore(kind.store());
    }
    return line;
  }

  /** On the writer's thread. */
  void endMinute() {
    synchronized (this) {
      refusals.forEach(
          (refusal, count) -> {
            if (count > 0) {
              writeRefusal(line(refusal, count));
            }
          });
      refusals.clear();
    }
    busySinceMillis = monotonic.millis();
    try {
      files.deleteOld(passed.instant());
    } catch (IOException | DirectoryIteratorException e) {
      LOG.warn("old files of the audit log in {} cannot be deleted: {}", files, e.toString());
    } finally {
      busySinceMillis = null;
    }
  }

  /** On the writer's thread. */
  void sync() {
    List<Waiting> lines;
    synchronized (this) {
      lines = List.copyOf(waiting);
    }
    busySinceMillis = monotonic.millis();
    try {
      if (lines.isEmpty()) {
        files.createDirectory();
      } else {
        files.append(lines.stream().map(Waiting::json).toList(), clock.instant());
      }
    } catch (IOException | RuntimeException e) {
      if (failure == null) {
        LOG.error("the audit log in {} cannot be written; this is tried each second", files, e);
      }
      failure = e.toString();
      return;
    } finally {
      busySinceMillis = null;
    }
    failure = null;
    synchronized (this) {
      waiting.subList(0, lines.size()).clear();
      lines.forEach(line -> use(line.room(), -line.json().length()));
    }
  }

  /** Runs a step on the writer's thread, when all lines so far are in the files. Blocks. */
  <T> T afterSync(AuditRedaction.Step<T> step) throws IOException, InterruptedException {
    Callable<T> task =
        () -> {
          sync();
          if (failure != null) {
            throw new IOException("the audit log cannot be written: " + failure);
          }
          return step.run();
        };
    try {
      return writer.submit(task).get();
    } catch (ExecutionException e) {
      throw e.getCause() instanceof IOException cause ? cause : new IOException(e.getCause());
    }
  }

  /** Why lines cannot be written; null if they can. */
  private @Nullable String failureOrHang() {
    Long since = busySinceMillis;
    long waitedMillis = since == null ? 0 : monotonic.millis() - since;
    return waitedMillis < HUNG_MILLIS
        ? failure
        : "its disk has not answered for " + TimeUnit.MILLISECONDS.toSeconds(waitedMillis) + " s";
  }

  synchronized long lostLines() {
    return lostLines;
  }

  /** What an operator should see to. */
  Optional<String> problem() {
    return Optional.ofNullable(failureOrHang())
        .map(
            why ->
                "its audit log in "
                    + files
                    + " cannot be written ("
                    + why
                    + "); until it can, people cannot read or write stores through this node, and"
                    + " nobody those with --audit all");
  }

  /** Writes what waits; after the last call has ended. */
  @Override
  public void close() {
    if (!writer.isShutdown()) {
      writer.execute(this::endMinute);
      writer.execute(this::sync);
    }
    writer.close();
  }
}
