package io.tideline.server.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EnginePart;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.KeyRange;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.inspect.EngineChecker;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.receipt.Outcome;
import io.tideline.server.receipt.Receipts;
import io.tideline.server.receipt.Secrets;
import io.tideline.server.receipt.Seed;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The state machines of a store's partitions on engines in memory, which split and merge. */
public final class PartitionedStore implements AutoCloseable {

  private static final byte[] OPEN = {};
  private static final EngineOptions OPTIONS = EngineOptions.DEFAULTS.withMemtableBytes(64 << 10);

  private record Partition(
      byte[] start, byte[] end, Path directory, Engine engine, TimelineStateMachine machine) {

    boolean has(byte[] timeline) {
      return Arrays.compareUnsigned(start, timeline) <= 0
          && (end.length == 0 || Arrays.compareUnsigned(timeline, end) < 0);
    }

    List<CommandResult> apply(long timeMillis, List<Command> commands, long idleMillisMax)
        throws IOException {
      LogPosition next = new LogPosition(engine.appliedState().position().index() + 1, 1);
      Seed seed = new Seed(next.index(), timeMillis, idleMillisMax);
      return machine.apply(next, new CommandBatch(timeMillis, 0, commands, seed), null);
    }
  }

  private final CrashFileSystem files = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
  private final EngineResources resources = EngineResources.create(files, 32L << 20, 4L << 20, 1);
  private final List<Partition> partitions = new ArrayList<>();
  private int lastId;
  private long idleMillisMax = Long.MAX_VALUE;

  public PartitionedStore() throws IOException {
    partitions.add(open(OPEN, OPEN, newDirectory()));
  }

  private Path newDirectory() {
    return Path.of("/partition" + ++lastId);
  }

  private Partition open(byte[] start, byte[] end, Path directory) throws IOException {
    Engine engine = Engine.open(directory, OPTIONS, resources);
    return new Partition(start, end, directory, engine, TimelineStateMachine.open(engine));
  }

  /**
   * Gives each partition one log entry with its share of the commands.
   *
   * @return the results, partition by partition; those of a fan-out one by one
   */
  public List<CommandResult> apply(long timeMillis, List<? extends Command> commands)
      throws IOException {
    List<CommandResult> results = new ArrayList<>();
    for (Partition partition : partitions) {
      List<Command> share = new ArrayList<>();
      commands.forEach(command -> addShare(partition, command, share));
      if (!share.isEmpty()) {
        for (CommandResult result : partition.apply(timeMillis, share, idleMillisMax)) {
          results.addAll(result instanceof FanOutResult all ? all.results() : List.of(result));
        }
      }
    }
    return results;
  }

  private static void addShare(Partition partition, Command command, List<Command> share) {
    if (command instanceof Command.FanOut all) {
      List<byte[]> here = all.timelines().stream().filter(partition::has).toList();
      if (!here.isEmpty()) {
        share.add(new Command.FanOut(all.messageKey(), 0, all.kind(), all.value(), here));
      }
    } else if (switch (command) {
      case Command.Append append -> partition.has(append.timeline());
      case Command.Trim trim -> partition.has(trim.timeline());
      case Command.DeleteTimeline delete -> partition.has(delete.timeline());
      case Command.Put put -> partition.has(put.timeline());
      case Command.DeleteEntry delete -> partition.has(delete.timeline());
      case Command.PutMeta put -> partition.has(put.timeline());
      default -> true;
    }) {
      share.add(command);
    }
  }

  public int partitionCount() {
    return partitions.size();
  }

  /** Where the partitions after the first begin. */
  public List<byte[]> boundaries() {
    return partitions.stream().skip(1).map(Partition::start).toList();
  }

  public ReadView view(int at) {
    return partitions.get(at).engine.view();
  }

  public RecentChanges recentChanges(int at) {
    return partitions.get(at).machine.recentChanges().orElseThrow();
  }

  /** Does nothing if a partition begins there. */
  public void split(byte[] point) throws IOException {
    Partition whole = partitions.stream().filter(p -> p.has(point)).findFirst().orElseThrow();
    if (Arrays.equals(whole.start, point)) {
      return;
    }
    EnginePart left = part(whole.start, point, whole.engine.appliedState().position());
    EnginePart right = part(point, whole.end, whole.engine.appliedState().position());
    whole.engine.split(List.of(left, right), RecordTables.COPIED);
    int at = partitions.indexOf(whole);
    partitions.remove(at).engine.close();
    partitions.add(at, open(whole.start, point, left.directory()));
    partitions.add(at + 1, open(point, whole.end, right.directory()));
  }

  private EnginePart part(byte[] start, byte[] end, LogPosition position) {
    return new EnginePart(newDirectory(), KeyRange.between(start, end), position, new byte[0]);
  }

  /** Merges a partition with the next one. */
  public void merge(int at, long timeMillis) throws IOException {
    Partition left = partitions.remove(at);
    Partition right = partitions.remove(at);
    long mergeId = lastId + 1L;
    left.apply(timeMillis, List.of(new Command.Seal(mergeId)), idleMillisMax);
    right.apply(timeMillis, List.of(new Command.Seal(mergeId)), idleMillisMax);
    LogPosition joinedAt = MergedPartition.joinedAt(left.machine.seal(), right.machine.seal());
    EnginePart both = part(left.start, right.end, joinedAt);
    MergedPartition.join(left.engine, right.engine, right.start, both);
    // The first attempt ends as in a crash, with only some of its work on disk.
    for (boolean isFlushed : List.of(false, true)) {
      try (Engine merged = Engine.open(both.directory(), OPTIONS, resources)) {
        MergedPartition.complete(merged, left.engine, right.engine, right.start, mergeId);
        if (isFlushed) {
          var _ = merged.flush().join();
        }
      }
    }
    left.engine.close();
    right.engine.close();
    assertThat(EngineChecker.check(files, both.directory())).isEmpty();
    partitions.add(at, open(left.start, right.end, both.directory()));
  }

  /** Keeps only the first partition, for all timelines, as the restore of some timelines does. */
  void restoreFirst(long timeMillis) throws IOException {
    Partition first = partitions.getFirst();
    while (partitions.size() > 1) {
      partitions.removeLast().engine.close();
    }
    partitions.set(0, new Partition(OPEN, OPEN, first.directory, first.engine, first.machine));
    var _ = apply(timeMillis, List.of(new Command.RaiseIdFloor(timeMillis)));
  }

  /** Compacts a partition, and opens it anew. */
  public void restart(int at) throws IOException {
    Partition old = partitions.get(at);
    var _ = old.engine.flush().join();
    var _ = old.engine.compactAll().join();
    old.engine.close();
    partitions.set(at, open(old.start, old.end, old.directory));
  }

  /** As in the {@link Seed} of later entries. */
  void limitIdleMillis(long millis) {
    idleMillisMax = millis;
  }

  /** What the receipts of each partition tell of an append. */
  List<@Nullable Outcome> guess(byte[] timeline, byte[] messageKey) throws IOException {
    List<@Nullable Outcome> found = new ArrayList<>();
    for (Partition partition : partitions) {
      try (ReadView view = partition.engine.view()) {
        Receipts receipts = new Receipts(view, view.state().timeMillis(), new Secrets(), null);
        found.add(
            receipts
                .key(messageKey, 1)
                .find(timeline, DedupRecord.key(timeline, messageKey), false));
      }
    }
    return found;
  }

  /** The {@link StateDigest} of all partitions. */
  List<String> digest() throws IOException {
    List<String> lines = new ArrayList<>();
    for (Partition partition : partitions) {
      lines.addAll(StateDigest.of(partition.engine));
    }
    return lines;
  }

  /** The live records of a table in all partitions. */
  public int records(int table) throws IOException {
    int count = 0;
    for (Partition partition : partitions) {
      try (ReadView view = partition.engine.view();
          RecordCursor records = view.records(table, null, null)) {
        while (records.next()) {
          count++;
        }
      }
    }
    return count;
  }

  @Override
  public void close() throws IOException {
    for (Partition partition : partitions) {
      partition.engine.close();
    }
    resources.close();
  }
}
