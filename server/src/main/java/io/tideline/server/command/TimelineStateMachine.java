package io.tideline.server.command;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.Direction;
import io.tideline.lsm.Engine;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.lsm.prefetch.SlowReads;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.changes.ConsumerRecords;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.delivery.UnexpiredView;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.format.SealRecord;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.DeleteMetaResult;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.command.result.PutResult;
import io.tideline.server.command.result.TrimResult;
import io.tideline.server.receipt.FetchedReceipts;
import io.tideline.server.receipt.Receipts;
import io.tideline.server.receipt.Secrets;
import io.tideline.server.receipt.Seed;
import java.io.IOException;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Applies commands to the timelines of one partition.
 *
 * <p>Invariants: (1) one log entry is one engine batch, with the entry's position; (2) time never
 * falls; (3) DENSE ids of a timeline are 1, 2, 3 … in log order, whatever expired, was trimmed or
 * deleted, until an {@link IdFloor} is raised; (4) a message key that is remembered never gives a
 * second row; (5) after an entry, the timelines it wrote to keep what their store's retention asks
 * for, see {@link Retention}.
 *
 * <p>MONOTONIC ids are the log index shifted left by {@link CommandBatch#ORDINAL_BITS} plus the
 * command's place in its entry: they rise with the log, so they are larger than every id the
 * timeline has, without asking. (The head is read all the same, to answer the previous id.) See
 * {@link IdFloor#commandNumber}. With the option time_ids they follow the entry's stamp instead.
 */
public final class TimelineStateMachine implements StateMachine {

  /** Written by the apply thread. */
  private volatile Engine engine;

  /** Likewise. */
  private Secrets secrets = new Secrets();

  private final WriteBatch out = new WriteBatch();
  private final RecentChanges recent = new RecentChanges();
  private final CommandPrefetch prefetch = new CommandPrefetch(this::rehearsePart, this::cools);
  private volatile @Nullable PartitionState state;
  private volatile SealRecord seal;
  private volatile IdFloor floor;
  private volatile long newestRowMillis;

  /** Set before a view can show one. Restored and loaded copies have them without delivery. */
  private volatile boolean hasExpiries;

  /** Of an entry that is applied, but whose trims could not be completed yet. */
  private @Nullable List<CommandResult> incomplete;

  private TimelineStateMachine(Engine engine, @Nullable PartitionState state, SealRecord seal)
      throws IOException {
    this.floor = storedFloor(engine);
    this.hasExpiries = storesExpiries(engine);
    this.engine = engine;
    this.state = state;
    this.seal = seal;
    this.newestRowMillis = engine.stats().newestRowMillis();
    recent.restartAt(engine.appliedState().position().index());
  }

  /** Picks up where the engine's content stands. */
  public static TimelineStateMachine open(Engine engine) throws IOException {
    return new TimelineStateMachine(engine, stored(engine), storedSeal(engine));
  }

  private static IdFloor storedFloor(Engine engine) throws IOException {
    try (ReadView view = engine.view()) {
      return IdFloor.read(view);
    }
  }

  private static boolean storesExpiries(Engine engine) throws IOException {
    try (ReadView view = engine.view()) {
      return UnexpiredView.isNeededFor(view);
    }
  }

  private static SealRecord storedSeal(Engine engine) throws IOException {
    try (ReadView view = engine.view()) {
      Optional<byte[]> stored = view.record(RecordTables.PARTITION, SealRecord.RECORD_KEY);
      return stored.isPresent() ? SealRecord.decode(stored.get()) : SealRecord.NONE;
    }
  }

  private static @Nullable PartitionState stored(Engine engine) throws IOException {
    try (ReadView view = engine.view()) {
      Optional<byte[]> stored = view.record(RecordTables.PARTITION, PartitionState.RECORD_KEY);
      return stored.isPresent() ? PartitionState.decode(stored.get()) : null;
    }
  }

  @Override
  public void load(Engine other) throws IOException {
    PartitionState newState = stored(other);
    IdFloor newFloor = storedFloor(other);
    hasExpiries = storesExpiries(other);
    seal = storedSeal(other);
    floor = newFloor;
    state = newState;
    newestRowMillis = other.stats().newestRowMillis();
    engine = other;
    recent.restartAt(other.appliedState().position().index());
    secrets = new Secrets();
    incomplete = null;
  }

  /** The options in force, empty before the first {@link Command.SetOptions}. Any thread. */
  public Optional<PartitionOptions> options() {
    PartitionState present = state;
    return present == null ? Optional.empty() : Optional.of(present.options());
  }

  @Override
  public ReadView forReader(ReadView view, InstantSource passed) {
    PartitionState present = state;
    boolean hasDelivery = present != null && present.options().store().hasDelivery();
    return floor.attachTo(
        hasDelivery || hasExpiries ? new UnexpiredView(view, passed.millis(), hasExpiries) : view);
  }

  @Override
  public boolean takesSeeds() {
    PartitionState present = state;
    return present != null && present.options().version().isAtLeast(ClusterVersion.V0_3);
  }

  @Override
  public boolean isBelowFloor() {
    PartitionState present = state;
    return present != null && present.options().version().isBelowFloor();
  }

  @Override
  public SealRecord seal() {
    return seal;
  }

  @Override
  public Optional<RecentChanges> recentChanges() {
    return Optional.of(recent);
  }

  @Override
  public Optional<CommandPrefetch> prefetch() {
    return Optional.of(prefetch);
  }

  private boolean cools() {
    PartitionState present = state;
    return present != null && present.options().store().getColdAfterMs() > 0;
  }

  @Override
  public IdFloor idFloor() {
    return floor;
  }

  @Override
  public long newestRowMillis() {
    return newestRowMillis;
  }

  @Override
  public List<CommandResult> apply(
      LogPosition position, CommandBatch batch, byte @Nullable [] configuration)
      throws IOException {
    List<CommandResult> results = incomplete;
    if (results == null) {
      try {
        results = change(position, batch, configuration);
      } finally {
        out.clear(position); // Else a quiet partition holds its last entry, which nothing counts.
      }
      incomplete = results;
    }
    completeTrims(batch.commands(), results);
    incomplete = null;
    return results;
  }

  @Override
  public boolean leaveOut(LogPosition position, byte @Nullable [] configuration)
      throws IOException {
    boolean isApplied = incomplete != null;
    incomplete = null;
    if (!isApplied) {
      out.clear(position);
      if (configuration != null) {
        out.configuration(configuration);
      }
      engine.apply(out);
    }
    return !isApplied;
  }

  @Override
  public void rehearse(Engine present, List<Command> commands) throws IOException {
    Seed any = new Seed(0, 0, Long.MAX_VALUE);
    try (ApplyContext context = rehearsal(present, new Secrets(), any, null, commands.size())) {
      var _ = applyAll(context, commands);
    }
  }

  private void rehearsePart(CommandPart part, @Nullable CommandBatch entry, FetchedReceipts fetched)
      throws IOException {
    // With an entry the apply thread waits, so no erasure can outdate a cached secret.
    try (ApplyContext context =
        entry == null
            ? rehearsal(engine, new Secrets(), null, fetched, 1)
            : rehearsal(engine, secrets, entry.seed(), fetched, 1)) {
      var _ = applyAll(context, List.of(part.command()));
      if (part.command() instanceof Command.Trim(byte[] timeline, long through)) {
        Prefetch.rows(
            context.view.scan(timeline, through + 1, Long.MAX_VALUE, Direction.FORWARD), 1);
      } else if (entry != null) {
        Appends.fetchSecret(context, part, entry.timeMillis());
      }
    }
  }

  /** Of an entry that would come next. Nobody applies what it writes. */
  private ApplyContext rehearsal(
      Engine present,
      Secrets cache,
      @Nullable Seed seed,
      @Nullable FetchedReceipts fetched,
      int commands) {
    ReadView view = present.view();
    long now = view.state().timeMillis();
    LogPosition last = view.state().position();
    LogPosition next = new LogPosition(last.index() + 1, last.term());
    Receipts receipts =
        fetched == null
            ? new Receipts(view, now, cache, seed)
            : Receipts.forPrefetch(view, now, cache, seed, fetched);
    return new ApplyContext(
        next, now, now, view, new WriteBatch().clear(next), state, floor, receipts, commands);
  }

  /** What an entry does beside {@link #out}. */
  private record Change(
      List<CommandResult> results,
      @Nullable PartitionState state,
      @Nullable SealRecord seal,
      IdFloor floor,
      long stamp,
      boolean hasNews) {}

  private List<CommandResult> change(
      LogPosition position, CommandBatch batch, byte @Nullable [] configuration)
      throws IOException {
    Change change = SlowReads.avoiding(() -> plan(position, batch, configuration)).orElse(null);
    if (change == null) {
      prefetch.fetchFrom(position.index(), batch);
      change = plan(position, batch, configuration);
    }
    if (!hasExpiries) {
      hasExpiries = UnexpiredView.isNeededAfter(out);
    }
    // Without a view: it keeps the memtables whose memory this may wait for.
    engine.apply(out);
    floor = change.floor;
    state = change.state;
    if (change.seal != null) {
      seal = change.seal;
    }
    if (change.hasNews) {
      recent.wake();
    }
    if (out.hasRows()) {
      newestRowMillis = Math.max(newestRowMillis, change.stamp);
    }
    return change.results;
  }

  /** Fills {@link #out}. If a read ends it, it can be called again. */
  private Change plan(LogPosition position, CommandBatch batch, byte @Nullable [] configuration)
      throws IOException {
    long now = Math.max(engine.appliedState().timeMillis(), batch.passedMillis());
    long stamp = Math.max(now, batch.timeMillis());
    out.clear(position).time(now);
    if (configuration != null) {
      out.configuration(configuration);
    }
    Command first = batch.commands().getFirst();
    boolean erases =
        CommandTraits.erasesTimelines(first)
            || (first instanceof Command.WriteConsumer write && write.erases());
    boolean hasNews = erases;
    if (erases) {
      secrets = new Secrets();
    }
    ReadView view = engine.view();
    Receipts receipts = new Receipts(view, now, secrets, batch.seed());
    try (ApplyContext context =
        new ApplyContext(
            position, now, stamp, view, out, state, floor, receipts, batch.commands().size())) {
      // Nothing may come before an erasure in the engine's batch; the next entry notes the stamp.
      if (!erases) {
        noteStamp(context, batch.timeMillis());
      }
      List<CommandResult> results = applyAll(context, batch.commands());
      PartitionState newState = context.stateOrNull();
      if (newState != null) {
        out.expireBefore(newState.expireBeforeMillis(now));
        hasNews |= writeNotes(context, newState.options().store());
      }
      return new Change(results, newState, context.sealOrNull(), context.floor(), stamp, hasNews);
    }
  }

  /** Returns whether the change stream has got any. */
  private boolean writeNotes(ApplyContext context, StoreOptions options) throws IOException {
    if (!options.hasChanges()) {
      return false;
    }
    List<byte[]> timelines = ChangeNotes.write(context, options.getChanges());
    recent.add(context.position.index(), context.stamp, timelines);
    return !timelines.isEmpty();
  }

  private static void noteStamp(ApplyContext context, long stampMillis) {
    PartitionState before = context.stateOrNull();
    if (before != null) {
      PartitionState stamped = before.stamped(stampMillis, context.now);
      if (stamped.behindSinceMillis() != before.behindSinceMillis()) {
        context.setState(stamped);
      }
    }
  }

  private static List<CommandResult> applyAll(ApplyContext context, List<Command> commands)
      throws IOException {
    List<CommandResult> results = new ArrayList<>(commands.size());
    for (Command command : commands) {
      Appends.prefetch(context, commands, results.size());
      context.startCommand(results.size());
      results.add(apply(context, command));
    }
    Appends.writeReceipts(context);
    context.timeIds.write(context.out);
    PartitionState newState = context.stateOrNull();
    if (newState != null) {
      ChangeIndexer changes = new ChangeIndexer(context);
      changes.follow();
      if (newState.retentionSince() != 0) {
        Retention.enforce(context, newState, changes);
      }
      context.conversations().noteRemovals();
      changes.finish();
      context.conversations().finishEntry();
    }
    return results;
  }

  private static CommandResult apply(ApplyContext context, Command command) throws IOException {
    CommandResult refusal = context.conversations().refusalBefore(command);
    if (refusal != null) {
      return refusal;
    }
    return switch (command) {
      case Command.Append append -> Appends.append(context, append);
      case Command.FanOut fanOut -> Appends.fanOut(context, fanOut);
      case Command.Put put -> put(context, put);
      case Command.Trim trim -> trim(context, trim);
      case Command.ReplaceEntry replace -> Edits.replace(context, replace);
      case Command.DeleteEntry delete -> Edits.delete(context, delete);
      case Command.DeleteTimeline delete -> Edits.deleteTimeline(context, delete);
      case Command.PutMeta put when put.requestId().length > 0 -> putMetaOnce(context, put);
      case Command.PutMeta put -> putMeta(context, put);
      case Command.UpdateFields update -> FieldUpdates.apply(context, update);
      case Command.DeleteMeta delete -> deleteMeta(context, delete);
      case Command.CommitCursors commit -> Cursors.commit(context, commit);
      case Command.SetCursors set -> Cursors.set(context, set);
      case Command.RemoveCursors remove -> ReaderRecords.remove(context, remove);
      case Command.Deliver deliver -> context.conversations().apply(deliver);
      case Command.WriteConversation write -> context.conversations().apply(write);
      case Command.WriteConsumer c ->
          new CommandResult.ConsumerWritten(
              ConsumerRecords.apply(
                  context.view,
                  context.out,
                  c.write(),
                  context.commandNumber(),
                  context.isActive(ClusterVersion.V0_7)));
      case Command.Load load -> Loader.apply(context, load);
      case Command.AdvanceTime advance -> CommandResult.Done.INSTANCE;
      case Command.Flush flush -> CommandResult.Done.INSTANCE;
      case Command.Split split ->
          throw new IllegalStateException("a split changes the replica, not its timelines");
      case Command.RaiseIdFloor raise -> {
        context.raiseFloor(raise.timeMillis());
        yield CommandResult.Done.INSTANCE;
      }
      case Command.Erase erase -> ErasureMarks.erase(context, erase);
      case Command.Seal c -> seal(context, c);
      case Command.Unseal c -> unseal(context, c);
      case Command.SetOptions set -> setOptions(context, set);
      case Command.ChangeCatalog change ->
          throw new IllegalStateException(
              "a catalog change in the log of a partition of timelines");
    };
  }

  static PutResult put(ApplyContext context, Command.Put put) throws IOException {
    if (context.state().options().sequenceMode() != SequenceMode.SEQUENCE_MODE_MANUAL) {
      return new PutResult.NotManual();
    }
    byte[] timeline = put.timeline();
    ApplyContext.Head head = context.head(timeline);
    if (put.sequenceId() <= head.trimmedThrough()) {
      return new PutResult.Trimmed(put.sequenceId(), head.trimmedThrough());
    }
    ApplyContext.Row present = context.row(timeline, put.sequenceId());
    if (present != null && !put.overwrite()) {
      return new PutResult.SequenceIdExists(put.sequenceId());
    }
    int revision =
        present == null
            ? Edits.putWhereDeleted(context, timeline, put.sequenceId())
            : Revision.of(present.value()) + 1;
    byte[] value = revision == 0 ? put.value() : Revision.set(put.value(), revision);
    context.out.put(timeline, put.sequenceId(), context.stamp, put.kind(), value);
    if (present == null && head.exists() && put.sequenceId() <= head.lastSequenceId()) {
      context.countInsert(timeline);
    }
    ApplyContext.Head newHead = head.withLast(put.sequenceId());
    if (!head.exists()) {
      newHead = context.beginAfterErasure(timeline, newHead, context.erasedAtMillis(timeline));
    }
    context.setHead(timeline, newHead);
    return new PutResult.Done(newHead.lastSequenceId(), present != null, context.stamp);
  }

  private static TrimResult trim(ApplyContext context, Command.Trim trim) throws IOException {
    ApplyContext.Head head = context.head(trim.timeline());
    if (!head.exists()) {
      return new TrimResult.TimelineNotFound();
    }
    if (trim.throughSequenceId() > head.lastSequenceId()) {
      return new TrimResult.BeyondLast(trim.throughSequenceId(), head.lastSequenceId());
    }
    trim(context, trim.timeline(), trim.throughSequenceId());
    return TRIM_PENDING;
  }

  static void trim(ApplyContext context, byte[] timeline, long through) throws IOException {
    ApplyContext.Head head = context.head(timeline);
    context.out.trim(timeline, head.trimmedThrough(), through);
    context.setHead(timeline, head.withTrim(through));
    TrimTime.note(context, timeline);
    context.conversations().withdraw(timeline, through);
  }

  /** Stands for a successful trim until {@link #completeTrims} knows what is left. */
  private static final TrimResult TRIM_PENDING = new TrimResult.Done(0);

  /**
   * Fills in what is retained after the whole entry was applied: only the engine knows which of the
   * remaining rows is the first.
   */
  private void completeTrims(List<Command> commands, List<CommandResult> results)
      throws IOException {
    if (results.stream().noneMatch(TimelineStateMachine::isPendingTrim)) {
      return;
    }
    try (ReadView after = engine.view()) {
      for (int i = 0; i < results.size(); i++) {
        if (isPendingTrim(results.get(i)) && commands.get(i) instanceof Command.Trim trim) {
          results.set(i, new TrimResult.Done(firstRetained(after, trim.timeline())));
        }
      }
    }
  }

  private long firstRetained(ReadView after, byte[] timeline) throws IOException {
    try {
      return after.firstRetainedSequenceId(timeline).orElseThrow(TimelineStateMachine::noHead);
    } catch (CorruptionException _) {
      // The trim is done all the same, and may be there to get rid of just this damage.
      return after.head(timeline).orElseThrow(TimelineStateMachine::noHead).trimmedThrough() + 1;
    }
  }

  private static IllegalStateException noHead() {
    return new IllegalStateException("a trimmed timeline has no head");
  }

  @SuppressWarnings("ReferenceEquality") // The placeholder is one object, never an equal one.
  private static boolean isPendingTrim(CommandResult result) {
    return result == TRIM_PENDING;
  }

  private static PutMetaResult putMeta(ApplyContext context, Command.PutMeta put)
      throws IOException {
    MetaRecord present = context.meta(put.timeline());
    long version = present == null ? Command.PutMeta.ABSENT : present.version();
    if (put.expectedVersion() != Command.PutMeta.ANY_VERSION && put.expectedVersion() != version) {
      return new PutMetaResult.Conflict(version, present == null ? 0 : present.revision());
    }
    byte[] value = put.value();
    if (put.ofMembership()) {
      Message before = present == null ? null : Message.parseFrom(present.value());
      value = ProtoFormat.encode(MembershipRecords.written(before, Message.parseFrom(value)));
      MembershipRecords.noteFieldsChanged(context.out, put.timeline());
    }
    MetaRecord meta = context.putNextMeta(put.timeline(), present, value);
    return new PutMetaResult.Done(meta.revision(), meta.version(), context.stamp);
  }

  private static PutMetaResult putMetaOnce(ApplyContext context, Command.PutMeta put)
      throws IOException {
    long content = DedupRecord.fingerprint(0, put.value());
    byte[] key =
        DedupRecord.editKey(put.timeline(), DedupRecord.META_PUT, content, put.requestId());
    DedupRecord first = context.dedup(key);
    if (first != null) {
      return new PutMetaResult.Done(
          first.sequenceId(), first.previousSequenceId(), first.appendTimeMillis());
    }
    PutMetaResult result = putMeta(context, put);
    if (result instanceof PutMetaResult.Done done) {
      Edits.remember(context, key, done.revision(), done.version(), 0);
    }
    return result;
  }

  private static DeleteMetaResult deleteMeta(ApplyContext context, Command.DeleteMeta delete)
      throws IOException {
    MetaRecord present = context.meta(delete.timeline());
    if (present != null) {
      Edits.deleteMeta(context, delete.timeline(), present, delete.ofMembership());
    }
    return new DeleteMetaResult(present != null);
  }

  /**
   * The merged partition has the later time of the two. A time that is ahead of the clock would
   * cost the neighbour entries and message keys that are not old enough to go.
   */
  private static CommandResult seal(ApplyContext context, Command.Seal command) throws IOException {
    if (command.mergeId() <= context.seal().mergeId()) {
      return new CommandResult.NotSealed(0);
    }
    if (context.state().behindSinceMillis() != 0) {
      return new CommandResult.NotSealed(context.now);
    }
    context.setSeal(new SealRecord(command.mergeId(), context.position));
    return CommandResult.Done.INSTANCE;
  }

  private static CommandResult unseal(ApplyContext context, Command.Unseal command)
      throws IOException {
    if (command.mergeId() >= context.seal().mergeId()) {
      context.setSeal(new SealRecord(command.mergeId(), LogPosition.START));
    }
    return CommandResult.Done.INSTANCE;
  }

  private static CommandResult setOptions(ApplyContext context, Command.SetOptions set) {
    PartitionState present = context.stateOrNull();
    if (present == null) {
      context.setState(PartitionState.initial(set.options(), context.position.index()));
    } else if (present.options().revision() <= set.options().revision()) {
      context.setState(
          present.with(set.options(), context.now, context.stamp, context.position.index()));
    }
    return CommandResult.Done.INSTANCE;
  }
}
