package io.tideline.lsm.disk;

import io.tideline.lsm.fs.ColdLinks;
import io.tideline.lsm.fs.FileSystem;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Times the calls to a node's data disks. A call cannot be cancelled, so a thread that is stuck in
 * one is replaced until it returns: in its pool, or as a carrier of virtual threads. The watch also
 * runs a {@link CarrierWatch}, for carriers that are stuck in anything else.
 *
 * <p>Time is counted in ticks, so a pause of the whole process is not taken for a hang.
 *
 * <p>Threading: safe for many threads. A platform thread ticks, and touches no file.
 */
public final class DiskWatch implements AutoCloseable {

  /** Watches nothing. */
  public static final DiskWatch NONE = new DiskWatch(List.of());

  /** Stuck carriers are replaced after two ticks, well within an election timeout. */
  public static final long TICK_MILLIS = 200;

  private static final Logger log = LoggerFactory.getLogger(DiskWatch.class);

  private final List<WatchedDisk> disks;
  private final CarrierWatch carrierWatch = new CarrierWatch();
  private final ScheduledExecutorService ticker =
      Executors.newSingleThreadScheduledExecutor(
          Thread.ofPlatform().daemon().name("tideline-disk-watch").factory());

  /** Guarded by this. */
  private int spareCarriers;

  private DiskWatch(List<WatchedDisk> disks) {
    this.disks = List.copyOf(disks);
  }

  /**
   * A watch whose time stands still until {@link #start}.
   *
   * @param directories one for each disk, with all of its files below it
   */
  public static DiskWatch over(List<Path> directories) {
    return new DiskWatch(directories.stream().map(WatchedDisk::new).toList());
  }

  /** The same files, with their calls timed. */
  public FileSystem watch(FileSystem files) {
    return disks.isEmpty() ? files : new WatchedFiles(files, this);
  }

  public void start() {
    var _ =
        ticker.scheduleWithFixedDelay(
            this::tickOrLog, TICK_MILLIS, TICK_MILLIS, TimeUnit.MILLISECONDS);
  }

  public List<WatchedDisk> disks() {
    return disks;
  }

  /** The disk that has a name; {@link WatchedDisk#UNWATCHED} if none has. Touches no file. */
  public WatchedDisk of(Path name) {
    Path absolute = name.toAbsolutePath().normalize();
    WatchedDisk found = WatchedDisk.UNWATCHED;
    int depth = -1;
    for (WatchedDisk disk : disks) {
      if (absolute.startsWith(disk.directory()) && disk.directory().getNameCount() > depth) {
        found = disk;
        depth = disk.directory().getNameCount();
      }
    }
    return found;
  }

  /** The disk that has a file's bytes. Touches only the disk of its name. */
  public WatchedDisk ofContent(Path name) {
    WatchedDisk home = of(name);
    if (!home.isWatched()) {
      return home;
    }
    Optional<WatchedDisk> cold = home.call(() -> ColdLinks.target(name)).map(this::of);
    cold.ifPresent(WatchedDisk::noteColdFile);
    return cold.orElse(home);
  }

  private void tickOrLog() {
    try {
      carrierWatch.tick();
      tick();
    } catch (RuntimeException e) {
      log.error("cannot check the disks; trying again", e);
    }
  }

  /** Lets {@link #TICK_MILLIS} pass. */
  public synchronized void tick() {
    Set<Thread> stuck = new HashSet<>();
    List<WatchedDisk> changed = new ArrayList<>();
    int carriers = 0;
    for (WatchedDisk disk : disks) {
      boolean hung = disk.hangs();
      carriers += disk.tick(stuck);
      if (disk.hangs() != hung) {
        changed.add(disk);
      }
    }
    setSpareCarriers(carriers);
    // A task may wait for the disk unseen, behind a lock. So a new hang replaces all that run.
    boolean isNewHang = changed.stream().anyMatch(WatchedDisk::hangs);
    for (WatchedDisk disk : disks) {
      disk.tasks().update(disk.isStalled(), thread -> isNewHang || stuck.contains(thread));
    }
    for (WatchedDisk disk : changed) {
      if (disk.hangs()) {
        log.warn("{}", disk.describeHang());
      } else {
        log.info("the disk at {} answers again", disk.directory());
      }
    }
  }

  private synchronized void setSpareCarriers(int count) {
    if (count != spareCarriers) {
      Carriers.add(count - spareCarriers);
      spareCarriers = count;
    }
  }

  @Override
  public void close() {
    ticker.close();
    carrierWatch.close();
    setSpareCarriers(0);
  }
}
