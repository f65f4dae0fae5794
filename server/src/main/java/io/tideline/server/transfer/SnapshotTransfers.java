package io.tideline.server.transfer;

import com.google.common.base.Ticker;
import io.grpc.BindableService;
import io.grpc.StatusException;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineSnapshot.FileInfo;
import io.tideline.lsm.fs.ColdStorage;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.server.search.index.PartitionIndexes;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongPredicate;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends and receives the snapshots of one node.
 *
 * <p>Threading: safe for many threads.
 *
 * <p>Lifetime: replicas close their offers and fetches before {@link #close}.
 */
public final class SnapshotTransfers implements AutoCloseable {

  /** Idle snapshots are looked for so many times within the time they may be idle. */
  private static final int LOOKS_PER_IDLE_TIME = 4;

  /**
   * What a snapshot is fetched for. Each has a place of its own for what arrives of a partition: a
   * snapshot that waits to be installed for one must not be touched by a fetch for the other. For
   * one purpose, a partition's snapshots are fetched and installed one after the other.
   */
  private enum Purpose {
    /** The log does not reach back to where the member is. */
    CATCH_UP(""),

    /** The same, for a member that has had the partition's data before. */
    REJOIN(""),

    /** Files of the member are damaged. */
    REPAIR("-repair");

    private final String suffix;

    Purpose(String suffix) {
      this.suffix = suffix;
    }
  }

  /**
   * Files of a complete snapshot. If the log has not waited for it, the next one follows at once,
   * with nearly the same files.
   */
  private record Verified(Set<FileInfo> files, long atNanos) {}

  /**
   * A snapshot that is still wanted is asked for again within seconds, or installed: after sixty
   * times of being idle, an hour, nobody will. The member has caught up by the log after all, say.
   */
  private static final int IDLE_TIMES_KEPT = 60;

  /** The directory of a snapshot: its partition, then its id or purpose, then a suffix. */
  private static final Pattern PLACE = Pattern.compile("([0-9]{1,18})([^.]*).*");

  private static final Logger LOG = LoggerFactory.getLogger(SnapshotTransfers.class);

  /** One on each disk with engines: files are shared with them by links. */
  private final List<Path> directories;

  private final FileSystem fileSystem;
  private final String address;
  private final Predicate<String> isMember;
  private final PinnedSnapshots pins;
  private final SnapshotService service;
  private final SnapshotFetch.Shared shared;
  private final Semaphore fetches;

  /** Places in which a snapshot is arriving. */
  private final Set<Path> fetching = ConcurrentHashMap.newKeySet();

  /** When a fetch into a place ended, or when it was first seen after a start; in nanoseconds. */
  private final Map<Path, Long> restingSince = new ConcurrentHashMap<>();

  /** What a member that caught up got last, by the engine's directory. */
  private final Map<Path, Verified> verified = new ConcurrentHashMap<>();

  private final Ticker ticker = Ticker.systemTicker();
  private final ScheduledExecutorService timer =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofVirtual().name("snapshot-pins").factory());

  /**
   * @param directories where snapshots are kept meanwhile, one beside the engines of each disk;
   *     created if absent. Engines elsewhere use the first. What others were reading before the
   *     start is deleted, what was arriving is kept for a while
   * @param address gRPC address under which other members find {@link #service}
   * @param isMember whether a gRPC address is a member's: from others nothing is fetched, whatever
   *     a message says
   */
  public SnapshotTransfers(
      FileSystem fileSystem,
      ColdStorage coldStorage,
      List<Path> directories,
      String address,
      Predicate<String> isMember,
      PeerTransport transport,
      TransferLimits limits)
      throws IOException {
    this.fileSystem = fileSystem;
    this.directories = List.copyOf(directories);
    this.address = address;
    this.isMember = isMember;
    this.pins =
        new PinnedSnapshots(
            fileSystem,
            directories.stream().map(SnapshotTransfers::outgoing).toList(),
            limits,
            ticker);
    this.service =
        new SnapshotService(fileSystem, pins, new RateLimit(ticker, limits.bytesPerSecond()));
    this.shared =
        new SnapshotFetch.Shared(
            fileSystem,
            coldStorage,
            transport,
            limits,
            new RateLimit(ticker, limits.bytesPerSecond()),
            new AtomicLong(),
            new AtomicLong());
    this.fetches = new Semaphore(limits.fetchesMax());
    long period = Math.max(1, limits.idleMillis() / LOOKS_PER_IDLE_TIME);
    var _ = timer.scheduleWithFixedDelay(this::tidy, period, period, TimeUnit.MILLISECONDS);
  }

  /** With engines on one disk, and in plain text. */
  public SnapshotTransfers(
      FileSystem fileSystem,
      Path directory,
      String address,
      Predicate<String> isMember,
      TransferLimits limits)
      throws IOException {
    this(
        fileSystem,
        ColdStorage.NONE,
        List.of(directory),
        address,
        isMember,
        PeerTransport.PLAIN,
        limits);
  }

  private static Path outgoing(Path directory) {
    return directory.resolve("out");
  }

  private static Path incoming(Path directory) {
    return directory.resolve("in");
  }

  /** The one beside an engine. */
  private Path directoryFor(Path engine) {
    for (Path directory : directories) {
      if (Objects.equals(directory.getParent(), engine.getParent())) {
        return directory;
      }
    }
    return directories.getFirst();
  }

  private void tidy() {
    pins.releaseIdle();
    verified.values().removeIf(files -> isLongAgo(files.atNanos(), IDLE_TIMES_KEPT));
    for (Path directory : directories) {
      Path incoming = incoming(directory);
      try {
        if (fileSystem.exists(incoming)) {
          for (String name : fileSystem.list(incoming)) {
            discardForgotten(IndexFetch.stagingOf(incoming.resolve(name)), IDLE_TIMES_KEPT);
          }
        }
      } catch (IOException e) {
        LOG.warn("cannot delete unneeded snapshots in {} yet", incoming, e);
      }
    }
  }

  private void discardForgotten(Path staging, int idleTimes) throws IOException {
    if (!isForgotten(staging, idleTimes) || !fetching.add(staging)) {
      return;
    }
    try {
      // A fetch may have ended meanwhile.
      if (isForgotten(staging, idleTimes)) {
        LOG.info("deleting {}, which is no longer needed", staging);
        delete(staging);
        restingSince.remove(staging);
      }
    } finally {
      fetching.remove(staging);
    }
  }

  private boolean isForgotten(Path staging, int idleTimes) {
    return isLongAgo(restingSince.computeIfAbsent(staging, place -> ticker.read()), idleTimes);
  }

  private boolean isLongAgo(long nanos, int idleTimes) {
    long keptMillis = idleTimes * shared.limits().idleMillis();
    return ticker.read() - nanos > TimeUnit.MILLISECONDS.toNanos(keptMillis);
  }

  /** What other nodes call. */
  public BindableService service() {
    return service;
  }

  /**
   * Keeps what is durable in an engine for another node to copy.
   *
   * @throws IOException if too much is being sent already, or the engine or its disk does not allow
   *     it; says which
   */
  public SnapshotOffer offer(long partitionId, Engine engine) throws IOException {
    return offer(partitionId, engine, null);
  }

  /**
   * The same, with the indexes that follow the engine.
   *
   * @param indexes null for none
   */
  public SnapshotOffer offer(long partitionId, Engine engine, @Nullable PartitionIndexes indexes)
      throws IOException {
    PinnedSnapshots.Pin pin =
        pins.pin(partitionId, engine, indexes, outgoing(directoryFor(engine.directory())));
    return new SnapshotOffer(pins, pin, new SnapshotUri(address, partitionId, pin.id()));
  }

  /**
   * Begins to copy a snapshot for a member that is behind. Files that the engine has, or that an
   * earlier attempt brought, are not copied again.
   *
   * @param uri {@link SnapshotOffer#uri} of a member, or anything: then the fetch is refused
   * @param engine directory of the engine that will have the content
   */
  public SnapshotFetch fetch(long partitionId, String uri, Path engine) {
    return fetch(partitionId, uri, engine, Purpose.CATCH_UP);
  }

  /**
   * As {@link #fetch}, for a member that has applied entries. Like the entries that it stands for,
   * the snapshot may take half of the disk's reserve. Else a member that is one entry behind would
   * never apply the removals that make room, and erasures would wait for it for good.
   */
  public SnapshotFetch fetchToRejoin(long partitionId, String uri, Path engine) {
    return fetch(partitionId, uri, engine, Purpose.REJOIN);
  }

  /**
   * As {@link #fetch}, to replace damaged files: does not touch what arrives otherwise. At its end
   * the offer is withdrawn, for it was made for this fetch and nobody closes it.
   */
  public SnapshotFetch fetchForRepair(long partitionId, String uri, Path engine) {
    SnapshotFetch fetch = fetch(partitionId, uri, engine, Purpose.REPAIR);
    SnapshotUri.parse(uri)
        .filter(offer -> offer.partitionId() == partitionId && isMember.test(offer.address()))
        .ifPresent(offer -> fetch.whenEnded(() -> withdraw(offer)));
    return fetch;
  }

  /** Takes over an offer of this node, to read it here. */
  public OfferedSnapshot open(SnapshotOffer offer) {
    offer.pin().keepUntilReleased();
    return new LocalSnapshot(fileSystem, offer.pin(), offer.uri(), offer::close);
  }

  /** Reads an offer of this node for the member that has taken it over, and that withdraws it. */
  public OfferedSnapshot borrow(String uri) throws IOException {
    PinnedSnapshots.Pin pin =
        SnapshotUri.parse(uri)
            .flatMap(offer -> pins.find(offer.partitionId(), offer.snapshotId()))
            .orElseThrow(() -> new IOException("this node offers no snapshot " + uri));
    return new LocalSnapshot(fileSystem, pin, uri, () -> {});
  }

  /** Takes over another member's offer, to read its files without keeping them. */
  public OfferedSnapshot open(long partitionId, String uri) throws IOException {
    SnapshotUri offer =
        SnapshotUri.parse(uri)
            .filter(
                parsed -> parsed.partitionId() == partitionId && isMember.test(parsed.address()))
            .orElseThrow(
                () ->
                    new IOException(
                        "not a member's snapshot of partition " + partitionId + ": " + uri));
    return RemoteSnapshot.open(
        uri,
        new SnapshotSource(shared.transport(), offer, shared.limits().callMillis()),
        Math.max(1, shared.limits().idleMillis() / SnapshotFetch.ASKS_PER_IDLE_TIME),
        () -> withdraw(offer));
  }

  private void withdraw(SnapshotUri offer) {
    var _ =
        Thread.ofVirtual()
            .name("snapshot-withdraw-" + offer.partitionId())
            .start(
                () -> {
                  try (SnapshotSource source =
                      new SnapshotSource(shared.transport(), offer, shared.limits().callMillis())) {
                    source.withdraw();
                  } catch (StatusException e) {
                    LOG.debug("{} ends when it is idle", offer, e);
                  }
                });
  }

  private SnapshotFetch fetch(long partitionId, String uri, Path engine, Purpose purpose) {
    Optional<SnapshotUri> parsed = SnapshotUri.parse(uri);
    if (parsed.isEmpty()) {
      return SnapshotFetch.refused(shared, "the leader offers no snapshot now: " + uri);
    }
    if (parsed.get().partitionId() != partitionId || !isMember.test(parsed.get().address())) {
      return SnapshotFetch.refused(
          shared, "not a member's snapshot of partition " + partitionId + ": " + uri);
    }
    Path staging = staging(directoryFor(engine), partitionId, purpose);
    if (!fetching.add(staging)) {
      return SnapshotFetch.refused(
          shared, "a snapshot of partition " + partitionId + " is arriving already");
    }
    if (!fetches.tryAcquire()) {
      fetching.remove(staging);
      return SnapshotFetch.refused(
          shared,
          "this node receives "
              + shared.limits().fetchesMax()
              + " snapshots already, which is its limit");
    }
    // What is damaged was verified once, too.
    Verified before = purpose == Purpose.REPAIR ? null : verified.get(engine);
    SnapshotFetch fetch;
    try {
      fetch =
          new SnapshotFetch(
              shared,
              parsed.get(),
              staging,
              engine,
              before == null ? Set.of() : before.files(),
              purpose == Purpose.REJOIN ? reserveBytes() / 2 : reserveBytes());
    } catch (RuntimeException e) {
      // A Raft group whose copy throws at its start takes no entry again.
      fetching.remove(staging);
      fetches.release();
      return SnapshotFetch.refused(shared, "no connection for " + uri + ": " + e);
    }
    fetch.start(
        () -> {
          if (!fetch.verified().isEmpty()) {
            verified.put(engine, new Verified(fetch.verified(), ticker.read()));
          }
          restingSince.put(staging, ticker.read());
          fetching.remove(staging);
          fetches.release();
        });
    return fetch;
  }

  /** The snapshots that have links on a disk, by their ids, with their partitions. */
  public Map<String, Long> offers() throws IOException {
    Map<String, Long> offers = new HashMap<>();
    for (Path directory : directories) {
      for (String name : fileSystem.list(outgoing(directory))) {
        Matcher offer = PLACE.matcher(name);
        if (offer.matches()) {
          offers.put(offer.group(2), Long.parseLong(offer.group(1)));
        }
      }
    }
    return offers;
  }

  /**
   * Deletes what has arrived of some partitions, unless it may still be installed.
   *
   * @return the partitions of which something stays
   */
  public Set<Long> discardResting(LongPredicate partitions) throws IOException {
    Set<Long> staying = new HashSet<>();
    for (Path directory : directories) {
      Path incoming = incoming(directory);
      for (String name :
          fileSystem.exists(incoming) ? fileSystem.list(incoming) : List.<String>of()) {
        Matcher place = PLACE.matcher(name);
        if (place.matches() && partitions.test(Long.parseLong(place.group(1)))) {
          discardForgotten(IndexFetch.stagingOf(incoming.resolve(name)), 1);
          if (fileSystem.exists(incoming.resolve(name))) {
            staying.add(Long.parseLong(place.group(1)));
          }
        }
      }
    }
    return staying;
  }

  /** Deletes what has arrived of a partition that is not wanted any more. */
  public void discard(long partitionId) throws IOException {
    for (Path directory : directories) {
      for (Purpose purpose : Purpose.values()) {
        delete(staging(directory, partitionId, purpose));
      }
    }
  }

  private void delete(Path staging) throws IOException {
    for (Path place : List.of(staging, IndexFetch.beside(staging))) {
      if (fileSystem.exists(place)) {
        Trees.delete(fileSystem, place);
      }
    }
  }

  private static Path staging(Path directory, long partitionId, Purpose purpose) {
    return incoming(directory).resolve(partitionId + purpose.suffix);
  }

  /**
   * Waits until so many bytes may be copied from disk to disk: together with what arrives, they
   * leave room for all else.
   */
  public void awaitTurn(long bytes) throws InterruptedException {
    shared.rate().pass(bytes);
  }

  /** Where the cold files of this node lie. */
  public ColdStorage coldStorage() {
    return shared.coldStorage();
  }

  /** What copies leave free of a disk. */
  public long reserveBytes() {
    return shared.limits().reserveBytes();
  }

  /** Bytes of files sent since the start. */
  public long sentBytes() {
    return service.sentBytes();
  }

  /** Bytes of a partition's files sent since the start. */
  public long sentBytes(long partitionId) {
    return service.sentBytes(partitionId);
  }

  /** Bytes of files received since the start. */
  public long receivedBytes() {
    return shared.receivedBytes().get();
  }

  /** Snapshots kept for others. */
  public int pinned() {
    return pins.count();
  }

  @Override
  public void close() {
    timer.shutdownNow();
    pins.releaseAll();
  }
}
