package io.tideline.lsm;

import io.tideline.lsm.VersionSet.Change;
import io.tideline.lsm.compaction.CompactionPicker;
import io.tideline.lsm.compaction.CompactionPicker.Candidate;
import io.tideline.lsm.compaction.CompactionPicker.Urgency;
import io.tideline.lsm.compaction.CompactionPicker.Work;
import io.tideline.lsm.compaction.CompactionPlan;
import io.tideline.lsm.compaction.CoolingWriter;
import io.tideline.lsm.compaction.GroupWriter;
import io.tideline.lsm.compaction.Pace;
import io.tideline.lsm.compaction.Retention;
import io.tideline.lsm.compaction.RunWriter;
import io.tideline.lsm.compaction.Slices;
import io.tideline.lsm.compaction.Slices.Piece;
import io.tideline.lsm.compaction.Slices.Room;
import io.tideline.lsm.compaction.Slices.Slice;
import io.tideline.lsm.cooling.ColdTier;
import io.tideline.lsm.cooling.TierJobs;
import io.tideline.lsm.fs.DiskFullException;
import io.tideline.lsm.row.GroupSource;
import io.tideline.lsm.row.KeyHash;
import io.tideline.lsm.row.KeyRanges;
import io.tideline.lsm.row.MergedGroups;
import io.tideline.lsm.row.RowSource;
import io.tideline.lsm.seeded.SeededBug;
import io.tideline.lsm.table.TableMeta;
import io.tideline.lsm.table.TableProperties;
import io.tideline.lsm.table.TableRun;
import io.tideline.lsm.table.TableStyle;
import io.tideline.lsm.version.Run;
import io.tideline.lsm.version.Table;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Carries out compaction plans, one job at a time: the next slices of the plan's runs are merged
 * and put in place of what they were in the oldest of these runs.
 *
 * <p>So while a plan is under way a run may hold content that is newer than the next run, for some
 * keys. What matters stays true: for each key newer content is in newer runs.
 *
 * <p>Threading: one job at a time.
 */
final class Compactor {

  /**
   * Tables a job takes at most, 512 MiB, a few seconds of work; more only where neither a table nor
   * a timeline ends within them.
   */
  static final int JOB_TABLES = 8;

  private final EngineOptions options;
  private final VersionSet versions;
  private final TableOutput output;
  private final ColdTier tier;
  private final Pace pace;
  private final AtomicLong jobs = new AtomicLong();
  private final AtomicLong bytesRead = new AtomicLong();
  private final AtomicLong bytesWritten = new AtomicLong();
  private final AtomicLong rowsExpired = new AtomicLong();
  private final AtomicLong rowsTrimmed = new AtomicLong();
  private final AtomicLong tablesDroppedWhole = new AtomicLong();

  Compactor(
      EngineOptions options, VersionSet versions, TableOutput output, ColdTier tier, Pace pace) {
    this.options = options;
    this.versions = versions;
    this.output = output;
    this.tier = tier;
    this.pace = pace;
  }

  ColdTier tier() {
    return tier;
  }

  /** Finished jobs. */
  long jobs() {
    return jobs.get();
  }

  /** Bytes of tables read by finished jobs. */
  long bytesRead() {
    return bytesRead.get();
  }

  /** Bytes of tables written by finished jobs. */
  long bytesWritten() {
    return bytesWritten.get();
  }

  long rowsExpired() {
    return rowsExpired.get();
  }

  long rowsTrimmed() {
    return rowsTrimmed.get();
  }

  /** Tables whose rows had all expired and were never read. */
  long tablesDroppedWhole() {
    return tablesDroppedWhole.get();
  }

  /** What the picker wants to know of a run. */
  Candidate candidate(Run run, EngineState durable) {
    return new Candidate(
        run.liveBytes(),
        run.newestMillis(),
        durable.expireBeforeMillis() >= run.reclaimableAtMillis(),
        run.oldestWarmMillis() < restingBeforeMillis(durable),
        run.rows().walkLoads());
  }

  /**
   * Whether half of some tables of a run has expired, without those that a damaged one is among.
   */
  boolean isReclaimable(Run run, Set<Long> damaged, EngineState durable) {
    return Slices.of(List.of(run.meta().tables())).stream()
        .anyMatch(slice -> isSound(slice, damaged) && isReclaimable(slice, durable));
  }

  private static boolean isSound(Slice slice, Set<Long> damaged) {
    return slice.pieces().stream().noneMatch(piece -> damaged.contains(piece.table().fileId()));
  }

  private static boolean isReclaimable(Slice slice, EngineState durable) {
    return durable.expireBeforeMillis() >= slice.reclaimableAtMillis();
  }

  private boolean isCoolable(Slice slice, EngineState durable) {
    return slice.pieces().stream()
        .anyMatch(piece -> piece.table().warmMillis() < restingBeforeMillis(durable));
  }

  private boolean isResting(TableMeta table, EngineState durable) {
    return table.properties().maxRowMillis() < restingBeforeMillis(durable);
  }

  /** Tables whose newest row is older are at rest; {@code Long.MIN_VALUE} if none ever is. */
  private long restingBeforeMillis(EngineState durable) {
    long coldAfter = options.scheme().coldAfterMillis();
    return coldAfter > 0 ? durable.timeMillis() - coldAfter : Long.MIN_VALUE;
  }

  /**
   * Does the next job of a plan; false if nothing was left to do.
   *
   * @param damaged file ids of tables to leave alone
   */
  boolean run(CompactionPlan plan, Set<Long> damaged) throws IOException {
    try (VersionSet.Durable durable = versions.acquireDurable()) {
      List<Run> all = durable.runs();
      List<Run> runs = inputs(plan, all);
      if (runs.isEmpty()) {
        return false;
      }
      if (plan.changesMedium()) {
        return changeMedium(plan, durable, runs, damaged);
      }
      long free = output.room();
      Room room =
          (pieces, keys) ->
              bytesToWrite(plan, runs, parts(runs, pieces, keys), durable.state()) <= free;
      List<List<TableMeta>> tables = runs.stream().map(run -> run.meta().tables()).toList();
      List<Slice> slices =
          plan.nextJob(
              tables,
              output.mergeBytesMax(JOB_TABLES),
              slice ->
                  isSound(slice, damaged)
                      && (plan.work() == Work.COOL
                          ? isCoolable(slice, durable.state())
                          : isReclaimable(slice, durable.state())),
              room,
              sizes(runs));
      if (slices.isEmpty()) {
        return false;
      }
      Slice first = slices.getFirst();
      // Without room for a single table, cuts would only lead to crumbs that take what is left.
      boolean waits = free >= output.tableBytesMax() && !plan.isMove(first) && !room.fits(first);
      Optional<byte[]> wayPast = waits ? Slices.wayPast(tables, room) : Optional.empty();
      if (wayPast.isPresent()) {
        cut(runs, wayPast.get());
      } else {
        new Job(plan, all, runs, slices, durable.state()).run(UnaryOperator.identity(), damaged);
      }
      return true;
    }
  }

  private static Slices.Sizes sizes(List<Run> runs) {
    return (piece, key) ->
        parts(runs, List.of(piece), KeyRanges.below(key)).mapToLong(TableMeta::liveBytes).sum();
  }

  /** As {@link #run}. A lack of room on either medium ends the plan, and pauses only its kind. */
  private boolean changeMedium(
      CompactionPlan plan, VersionSet.Durable durable, List<Run> runs, Set<Long> damaged)
      throws IOException {
    try {
      List<Slice> slices =
          new TierJobs(plan, durable.runs(), runs, tier)
              .next(output.mergeBytesMax(JOB_TABLES), sizes(runs));
      if (!slices.isEmpty()) {
        new Job(plan, durable.runs(), runs, slices, durable.state())
            .run(UnaryOperator.identity(), damaged);
        tier.resume();
      }
      return !slices.isEmpty();
    } catch (DiskFullException e) {
      tier.pause(e);
      return false;
    } catch (IOException e) {
      tier.pause(e);
      throw e;
    }
  }

  /**
   * Rewrites tables of one run in place; returns the bytes that it wrote.
   *
   * @param leavingOut shows their groups without what is to go
   */
  long rewrite(
      VersionSet.Durable durable, Run run, Slice slice, UnaryOperator<GroupSource> leavingOut)
      throws IOException {
    boolean isCold =
        slice.pieces().stream().allMatch(p -> p.table().properties().has(TableProperties.COLD));
    Work work = isCold ? Work.COOL : Work.RECLAIM;
    CompactionPlan plan =
        new CompactionPlan(
            run.generation(), run.generation(), work, Urgency.SPACE, durable.nextFileId());
    long before = bytesWritten.get();
    new Job(plan, durable.runs(), List.of(run), List.of(slice), durable.state())
        .run(leavingOut, Set.of());
    return bytesWritten.get() - before;
  }

  /** Some tables, as far as they have some keys. */
  private static Stream<TableMeta> parts(List<Run> runs, List<Piece> pieces, KeyRanges keys)
      throws IOException {
    List<TableMeta> parts = new ArrayList<>();
    for (Piece piece : pieces) {
      TableMeta part = SplitJob.through(keys, runs.get(piece.run()).table(piece.table().fileId()));
      if (part != null) {
        parts.add(part);
      }
    }
    return parts.stream();
  }

  /**
   * Makes two tables of each one that reaches across a key, so that what lies behind the key can be
   * merged before the rest. Both are the same file, under two names, which stays until both are
   * merged.
   */
  private void cut(List<Run> runs, byte[] key) throws IOException {
    for (Run run : runs) {
      for (Table table : run.tables()) {
        if (table.meta().reachesAcross(key)) {
          TableMeta below = Objects.requireNonNull(SplitJob.through(KeyRanges.below(key), table));
          TableMeta rest = SplitJob.through(KeyRanges.from(key), table);
          List<Table> linked = rest == null ? List.of() : List.of(output.link(table, rest));
          List<Table> come = Stream.concat(Stream.of(table.as(below)), linked.stream()).toList();
          Change change = new Change(run.generation(), List.of(table), come);
          output.installLinks(linked, () -> versions.installCompaction(List.of(change)));
        }
      }
    }
  }

  /**
   * What a job writes of some tables, about. Large timelines have tables of their own: of one that
   * has expired or is trimmed at most a head is left, and none of it has to fit beside it.
   *
   * @param runs of the plan: only their trim marks leave rows out
   */
  private static long bytesToWrite(
      CompactionPlan plan, List<Run> runs, Stream<TableMeta> tables, EngineState durable)
      throws IOException {
    if (plan.work() == Work.DROP_ROWS) {
      return 0; // It writes only heads and records, and makes room.
    }
    long bytes = 0;
    for (TableMeta table : tables.toList()) {
      TableProperties its = table.properties();
      boolean goes =
          table.isCold()
              ? hasExpired(its, durable)
              : isOfOneTimeline(its) && (hasExpired(its, durable) || isTrimmed(its, runs));
      bytes += goes ? 0 : table.liveBytes();
    }
    return bytes;
  }

  private static boolean isOfOneTimeline(TableProperties table) {
    return Arrays.equals(table.minKey(), table.maxKey()) && !table.has(TableProperties.HAS_RECORDS);
  }

  private static boolean hasExpired(TableProperties table, EngineState durable) {
    return !table.has(TableProperties.HAS_OTHER_THAN_APPENDS)
        && table.maxMillis() < durable.expireBeforeMillis();
  }

  /** Whether one of some runs has a trim mark above all rows of a table of one timeline. */
  private static boolean isTrimmed(TableProperties table, List<Run> runs) throws IOException {
    for (Run run : runs) {
      if (run.hasTrims()) {
        try (GroupSource groups = run.rows().groups(true)) {
          if (groups.seek(table.minKey())
              && Arrays.equals(groups.key(), table.minKey())
              && groups.head().trimmedThrough() >= table.maxSequenceId()) {
            return true;
          }
        }
      }
    }
    return false;
  }

  /** The runs of a plan: neighbours in age, as all between two of them are the plan's too. */
  private static List<Run> inputs(CompactionPlan plan, List<Run> all) {
    boolean skips = SeededBug.NON_NEIGHBOUR_INPUTS.isPlanted();
    List<Run> runs = all.stream().filter(run -> plan.owns(run.meta())).toList();
    return skips && runs.size() > 2 ? List.of(runs.getFirst(), runs.getLast()) : runs;
  }

  /** One job. */
  private final class Job {
    private final CompactionPlan plan;
    private final List<Run> all;
    private final List<Run> runs;
    private final List<Slice> slices;
    private final EngineState state;

    /** What is read, of each run. */
    private final Map<Integer, List<Input>> inputs = new TreeMap<>();

    /**
     * A table.
     *
     * @param part it as this job sees it
     * @param rest what it leaves to the next; null if nothing
     */
    private record Input(Table table, TableMeta part, @Nullable Table rest) {}

    Job(CompactionPlan plan, List<Run> all, List<Run> runs, List<Slice> slices, EngineState state)
        throws IOException {
      this.plan = plan;
      this.all = all;
      this.runs = runs;
      this.slices = slices;
      this.state = state;
      for (Slice slice : slices) {
        for (Piece piece : slice.pieces()) {
          Table table = runs.get(piece.run()).table(piece.table().fileId());
          Input input = input(table, slice.end());
          if (input != null) {
            inputs.computeIfAbsent(piece.run(), run -> new ArrayList<>()).add(input);
          }
        }
      }
    }

    private static @Nullable Input input(Table table, byte @Nullable [] end) throws IOException {
      if (end == null) {
        return new Input(table, table.meta(), null);
      }
      TableMeta part = SplitJob.through(KeyRanges.below(end), table);
      TableMeta rest = SplitJob.through(KeyRanges.from(end), table);
      return part == null ? null : new Input(table, part, rest == null ? null : table.as(rest));
    }

    void run(UnaryOperator<GroupSource> leavingOut, Set<Long> damaged) throws IOException {
      if (plan.isMove(slices.getFirst())) {
        install(inputs().map(Input::table).toList());
        return;
      }
      if (tables().allMatch(table -> table.isCold() && hasExpired(table.properties(), state))) {
        install(List.of()); // They have no heads to leave.
        jobs.incrementAndGet();
        countDropped(0);
        return;
      }
      RunWriter writer = new RunWriter(target(leavingOut), retention(), older(damaged), pace);
      GroupWriter whole = plan.work() == Work.TIER ? withColdOutput(writer) : writer;
      try (GroupSource groups = leavingOut.apply(groups())) {
        List<Table> written = output.write(whole, groups);
        output.install(whole, written, () -> install(written));
        bytesWritten.addAndGet(written.stream().mapToLong(table -> table.meta().size()).sum());
      }
      jobs.incrementAndGet();
      bytesRead.addAndGet(tables().mapToLong(TableMeta::liveBytes).sum());
      count(writer);
    }

    /** Where the output goes; of a job that has two, the hot one. Fails if it would not fit. */
    private RunWriter.Target target(UnaryOperator<GroupSource> leavingOut) throws IOException {
      if (runs.getFirst().isCold()) {
        return coldTarget(leavingOut);
      }
      if (plan.work() == Work.TIER) {
        output.requireSpace(TierJobs.hotBytes(plan, tables().toList(), output.headroomBytes()));
      } else if (plan.work() != Work.DROP_ROWS) {
        requireSpace(leavingOut, 0);
      }
      return output.target(
          TierJobs.hotStyle(plan, tables().toList(), style()), minLogIndex(), maxLogIndex());
    }

    /**
     * Removed data must leave a full cold storage too. The rest takes its reserve, or else waits on
     * the own disk.
     */
    private RunWriter.Target coldTarget(UnaryOperator<GroupSource> leavingOut) throws IOException {
      long bytes = Math.max(1, bytesToWrite(plan, runs, tables(), state));
      if (plan.work() == Work.RELOCATE) {
        tier.requireSpace(bytes);
      } else if (bytes > tier.room()) {
        boolean freesRoom = inputs().map(Input::table).anyMatch(tier::holds);
        long room = freesRoom ? tier.roomWithReserve() : 0;
        if (room > 0 && (bytes <= room || countKeptBytes(leavingOut, room) <= room)) {
          return output.coldTarget(
              TableStyle.coldTier(options), tier.storage().withReserve().orElseThrow());
        }
        requireSpace(leavingOut, freesRoom ? output.headroomBytes() : 0);
        return output.coldTarget(TableStyle.coldTier(options), null);
      }
      return output.coldTarget(TableStyle.coldTier(options), tier.storage());
    }

    private void requireSpace(UnaryOperator<GroupSource> leavingOut, long headroomBytes)
        throws IOException {
      long bytes = bytesToWrite(plan, runs, tables(), state);
      if (plan.urgency() == Urgency.SPACE && bytes > output.room()) {
        bytes = Math.min(bytes, countKeptBytes(leavingOut, output.room()));
      }
      output.requireSpace(bytes + headroomBytes);
    }

    private GroupWriter withColdOutput(RunWriter hot) throws IOException {
      tier.requireSpace(TierJobs.coldBytes(plan, tables().toList()));
      RunWriter.Target target = output.coldTarget(TableStyle.coldTier(options), tier.storage());
      return new CoolingWriter(
          hot,
          new RunWriter(target, retention(), pace),
          plan.youngFromMillis(),
          olderRuns().isEmpty(),
          options.messages());
    }

    /**
     * What stays of the inputs, uncompressed, so that a table which is mostly removed can leave a
     * disk that has no room for a copy of it.
     *
     * @return {@link Long#MAX_VALUE} as soon as it is more than {@code bytesMax}
     */
    private long countKeptBytes(UnaryOperator<GroupSource> leavingOut, long bytesMax)
        throws IOException {
      long bytes = 0;
      try (GroupSource groups = leavingOut.apply(groups())) {
        for (boolean more = groups.seek(null); more && bytes <= bytesMax; more = groups.next()) {
          bytes += groups.keyLength() + GroupSource.PLAIN_ROW_BYTES;
          for (RowSource rows = groups.rows(); rows.isValid() && bytes <= bytesMax; rows.next()) {
            bytes += rows.valueSize() + GroupSource.PLAIN_ROW_BYTES;
          }
        }
      }
      return bytes <= bytesMax ? bytes : Long.MAX_VALUE;
    }

    private void count(RunWriter writer) {
      rowsExpired.addAndGet(writer.rowsExpired());
      rowsTrimmed.addAndGet(writer.rowsTrimmed());
      if (plan.work() == Work.DROP_ROWS) {
        countDropped(writer.recordsSeen());
      }
    }

    private void countDropped(long records) {
      long rows = tables().mapToLong(TableMeta::liveRows).sum();
      rowsExpired.addAndGet(Math.max(0, rows - records));
      tablesDroppedWhole.addAndGet(
          inputs()
              .filter(input -> input.rest == null && !input.part.properties().isResidue())
              .count());
    }

    private Stream<Input> inputs() {
      return inputs.values().stream().flatMap(List::stream);
    }

    private Stream<TableMeta> tables() {
      return inputs().map(Input::part);
    }

    /** Positions in the logs of other engines mean nothing here: they count as from 0. */
    private long minLogIndex() {
      return tables()
          .mapToLong(t -> output.isOwn(t) ? t.properties().minLogIndex() : 0)
          .min()
          .orElseThrow();
    }

    private long maxLogIndex() {
      return tables()
          .mapToLong(t -> output.isOwn(t) ? t.properties().maxLogIndex() : 0)
          .max()
          .orElseThrow();
    }

    /** Cold runs do not count: spans tell what they have. */
    private boolean endsWithLast() {
      return Run.hot(olderRuns()).isEmpty();
    }

    private Retention retention() {
      boolean drops = plan.work() == Work.DROP_ROWS;
      if (drops && !isExpired()) {
        throw new AssertionError("live rows would be dropped by " + plan);
      }
      return new Retention(state.expireBeforeMillis(), state.timeMillis(), endsWithLast(), drops);
    }

    private List<Run> olderRuns() {
      return all.subList(all.indexOf(runs.getLast()) + 1, all.size());
    }

    /**
     * Asks the filters of the older runs, unless that costs more than keeping a tombstone, or one
     * may be damaged.
     */
    private RunWriter.Older older(Set<Long> damaged) {
      List<Run> older = Run.hot(olderRuns());
      boolean isAnyDamaged =
          older.stream()
              .flatMap(run -> run.meta().tables().stream())
              .anyMatch(table -> damaged.contains(table.fileId()));
      if (isAnyDamaged || older.size() > CompactionPicker.RUNS_SOFT_MAX) {
        return key -> true;
      }
      return key -> {
        long hash = KeyHash.of(key, output.hashSeed());
        for (Run run : older) {
          if (run.rows().mayContain(key, hash)) {
            return true;
          }
        }
        return false;
      };
    }

    /** Whether all rows here and in anything older have expired. */
    private boolean isExpired() {
      return olderRuns().stream().allMatch(run -> run.newestMillis() < dropBeforeMillis())
          && tables().allMatch(t -> t.properties().maxRowMillis() < dropBeforeMillis());
    }

    private long dropBeforeMillis() {
      boolean early = SeededBug.DROPPED_A_WINDOW_EARLY.isPlanted();
      return state.expireBeforeMillis() + (early ? options.scheme().windowMillis() : 0);
    }

    private TableStyle style() {
      boolean windowed = options.scheme().kind() == CompactionScheme.Kind.SHORT_TTL;
      // What is cooled must come out cold, whatever hangs together with it: else it is due again.
      if (plan.work() == Work.COOL
          || (!windowed && tables().allMatch(table -> isResting(table, state)))) {
        return TableStyle.cold(options);
      }
      boolean stays =
          windowed
              ? Math.floorDiv(newestMillis(), options.scheme().windowMillis())
                  < Math.floorDiv(state.timeMillis(), options.scheme().windowMillis())
              : endsWithLast();
      return stays ? TableStyle.settled(options) : TableStyle.hot(options);
    }

    private long newestMillis() {
      return runs.stream().mapToLong(Run::newestMillis).max().orElse(Long.MIN_VALUE);
    }

    private GroupSource groups() {
      return new MergedGroups(
          inputs.values().stream()
              .map(
                  tables ->
                      new TableRun(
                              tables.stream().map(input -> input.table.reader()).toList(),
                              tables.stream().map(input -> input.part.bounds()).toList())
                          .groups(false))
              .toList());
    }

    /** Outputs come to the oldest run of their kind; the rest of the inputs stays where it was. */
    private void install(List<Table> outputs) throws IOException {
      Map<Long, Change> changes = new TreeMap<>(Comparator.reverseOrder());
      Function<Long, Change> none = run -> new Change(run, new ArrayList<>(), new ArrayList<>());
      inputs.forEach(
          (run, read) -> {
            Change change = changes.computeIfAbsent(runs.get(run).generation(), none);
            read.stream().map(Input::table).forEach(change.gone()::add);
            read.stream().map(Input::rest).filter(Objects::nonNull).forEach(change.come()::add);
          });
      for (Table table : outputs) {
        long run = table.meta().isCold() ? plan.oldestRun() : Run.hot(runs).getLast().generation();
        changes.computeIfAbsent(run, none).come().add(table);
      }
      versions.installCompaction(List.copyOf(changes.values()));
    }
  }
}
