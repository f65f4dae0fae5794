package io.tideline.server.command;

import io.tideline.proto.internal.v1.ConsumerWrite;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.CursorsResult;
import io.tideline.server.command.result.DeleteMetaResult;
import io.tideline.server.command.result.DeleteTimelineResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.command.result.LoadResult;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.command.result.PutResult;
import io.tideline.server.command.result.TrimResult;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * One change of one partition, as it travels through the replicated log.
 *
 * <p>Plain values: timelines are encoded identifiers, contents are opaque bytes. Byte arrays are
 * not copied and must not change once a command was made from them. What a command answers is the
 * {@link CommandResult} named beside it.
 */
public sealed interface Command {

  /**
   * A command that services write, and the type of its result. The others are the cluster's own.
   */
  sealed interface Write<R extends CommandResult> extends Command {}

  /** A write to one timeline. */
  sealed interface OfTimeline<R extends CommandResult> extends Write<R> {

    /** The encoded identifier. */
    byte[] timeline();
  }

  /**
   * Adds an entry at the end of a timeline. Answers an {@link AppendResult}.
   *
   * @param timeline encoded identifier
   * @param messageKey UTF-8 bytes that make the append idempotent; empty for none
   * @param expectedLastSequenceId append only if this is the timeline's last id (0: never had one)
   * @param firstAttemptTimeMillis when the caller first tried this message key, milliseconds since
   *     the epoch; 0 if unknown
   * @param kind the entry's kind as stored with the row
   * @param value the entry's content. Equal messages must give equal bytes (deterministic
   *     serialisation), or a retry from another process looks like a different message
   * @param appendTimeMillis the entry's own time, {@link #PRESENT} for none. It is lowered to the
   *     log entry's time, and raised to that of the timeline's last entry
   * @param sender the encoded user who must be a member of the conversation; empty for no such
   *     check
   */
  record Append(
      byte[] timeline,
      byte[] messageKey,
      OptionalLong expectedLastSequenceId,
      long firstAttemptTimeMillis,
      int kind,
      byte[] value,
      long appendTimeMillis,
      byte[] sender)
      implements OfTimeline<AppendResult> {

    /** The entry bears the time of its log entry. */
    public static final long PRESENT = 0;

    private static final byte[] NO_SENDER = {};

    /** Whoever sends it. */
    public Append(
        byte[] timeline,
        byte[] messageKey,
        OptionalLong expectedLastSequenceId,
        long firstAttemptTimeMillis,
        int kind,
        byte[] value,
        long appendTimeMillis) {
      this(
          timeline,
          messageKey,
          expectedLastSequenceId,
          firstAttemptTimeMillis,
          kind,
          value,
          appendTimeMillis,
          NO_SENDER);
    }

    /** At the present time. */
    public Append(
        byte[] timeline,
        byte[] messageKey,
        OptionalLong expectedLastSequenceId,
        long firstAttemptTimeMillis,
        int kind,
        byte[] value) {
      this(
          timeline,
          messageKey,
          expectedLastSequenceId,
          firstAttemptTimeMillis,
          kind,
          value,
          PRESENT);
    }

    public Append {
      Objects.requireNonNull(timeline, "timeline");
      Objects.requireNonNull(messageKey, "messageKey");
      Objects.requireNonNull(expectedLastSequenceId, "expectedLastSequenceId");
      Objects.requireNonNull(value, "value");
    }

    /** Whether a retry of this append is recognised. */
    public boolean hasMessageKey() {
      return messageKey.length > 0;
    }

    public boolean hasSender() {
      return sender.length > 0;
    }

    public Append withSender(byte[] member) {
      return new Append(
          timeline,
          messageKey,
          expectedLastSequenceId,
          firstAttemptTimeMillis,
          kind,
          value,
          appendTimeMillis,
          member);
    }

    /** As {@link Revision#withTtl}. */
    public Append withTtl(long ttlMillis) {
      return new Append(
          timeline,
          messageKey,
          expectedLastSequenceId,
          firstAttemptTimeMillis,
          kind,
          Revision.withTtl(value, ttlMillis),
          appendTimeMillis,
          sender);
    }
  }

  /**
   * Adds one entry at the end of many timelines. Answers a {@link FanOutResult}: to each timeline
   * what {@link Append} with this message key would, and one that refuses leaves the others alone.
   *
   * @param messageKey as {@link Append#messageKey}, of each of the timelines; not empty
   * @param firstAttemptTimeMillis as {@link Append#firstAttemptTimeMillis}
   * @param timelines encoded identifiers, no two equal
   * @param appendTimeMillis as {@link Append#appendTimeMillis}
   */
  record FanOut(
      byte[] messageKey,
      long firstAttemptTimeMillis,
      int kind,
      byte[] value,
      List<byte[]> timelines,
      long appendTimeMillis)
      implements Write<FanOutResult> {

    /** As many as one call can name: what it asks of one partition fits one command. */
    public static final int TIMELINES_MAX = 10_001;

    /** At the present time. */
    public FanOut(
        byte[] messageKey,
        long firstAttemptTimeMillis,
        int kind,
        byte[] value,
        List<byte[]> timelines) {
      this(messageKey, firstAttemptTimeMillis, kind, value, timelines, Append.PRESENT);
    }

    public FanOut {
      Objects.requireNonNull(value, "value");
      if (messageKey.length == 0) {
        throw new IllegalArgumentException("a fan-out needs a message key");
      }
      timelines = List.copyOf(timelines);
      if (timelines.isEmpty() || timelines.size() > TIMELINES_MAX) {
        throw new IllegalArgumentException(
            timelines.size() + " timelines in a fan-out, allowed are 1.." + TIMELINES_MAX);
      }
    }
  }

  /**
   * Writes an entry at an id of the caller's choice; MANUAL stores only. Answers a {@link
   * PutResult}.
   *
   * @param overwrite whether an entry of this id may be replaced
   */
  record Put(byte[] timeline, long sequenceId, boolean overwrite, int kind, byte[] value)
      implements OfTimeline<PutResult> {

    public Put {
      Objects.requireNonNull(timeline, "timeline");
      Objects.requireNonNull(value, "value");
    }
  }

  /** Removes all entries with ids up to and including a given one. Answers a {@link TrimResult}. */
  record Trim(byte[] timeline, long throughSequenceId) implements OfTimeline<TrimResult> {

    public Trim {
      Objects.requireNonNull(timeline, "timeline");
    }
  }

  /**
   * An entry that tells readers of a change to another one; appended in the same atomic step as the
   * change. Needs a store that gives ids.
   *
   * @param kind the entry's kind as stored with the row
   * @param value the entry's content
   */
  record Announcement(int kind, byte[] value) {

    public Announcement {
      Objects.requireNonNull(value, "value");
    }
  }

  /**
   * Replaces the content of an entry; its id and time stay. Answers an {@link EditResult}.
   *
   * <p>Merging fields is the caller's: it reads the entry, merges, and puts the outcome on
   * condition of what it has read; on {@link EditResult.Conflict} it starts over.
   *
   * @param expectedFingerprint {@link #fingerprint} of the content to replace, or {@link
   *     #NOT_RECALLED}
   * @param announcement appended beside it; null for none
   * @param announceOnce whether an announcement of this change to this entry is appended once only:
   *     within the dedup window a repetition answers the id of the first. For changes that are the
   *     same however often they are made
   * @param requestId names the caller's request among all for this entry; empty for none. One that
   *     was carried out within the dedup window is a {@link EditResult.Conflict}: what it did is
   *     told by {@link RememberedEdit}
   * @param requestFingerprint of what the request asks for; from cluster version 0.5 on. With it
   *     the result has an {@link Effect}
   */
  record ReplaceEntry(
      byte[] timeline,
      long sequenceId,
      long expectedFingerprint,
      int kind,
      byte[] value,
      @Nullable Announcement announcement,
      boolean announceOnce,
      byte[] requestId,
      OptionalLong requestFingerprint)
      implements OfTimeline<EditResult> {

    /**
     * From cluster version 0.4 on, it replaces any content of this kind that is not recalled or has
     * kept fields. The value has no revision, and gets the next one.
     */
    public static final long NOT_RECALLED = -1;

    /** By the rules before cluster version 0.5. */
    public ReplaceEntry(
        byte[] timeline,
        long sequenceId,
        long expectedFingerprint,
        int kind,
        byte[] value,
        @Nullable Announcement announcement,
        boolean announceOnce,
        byte[] requestId) {
      this(
          timeline,
          sequenceId,
          expectedFingerprint,
          kind,
          value,
          announcement,
          announceOnce,
          requestId,
          OptionalLong.empty());
    }

    public ReplaceEntry {
      Objects.requireNonNull(timeline, "timeline");
      Objects.requireNonNull(value, "value");
      Objects.requireNonNull(requestId, "requestId");
    }

    /**
     * Names the content of an entry. Every update raises the revision that is part of the content,
     * so no earlier content comes back.
     */
    public static long fingerprint(int kind, byte[] value) {
      return DedupRecord.fingerprint(kind, value);
    }
  }

  /**
   * Removes one entry; its id stays used. Answers an {@link EditResult}. A repetition within the
   * dedup window answers as the first did.
   *
   * @param announcement appended in its stead at the end; null for none
   * @param requestId names the caller's request, so that its repetition spares what was put there
   *     since; empty for none. That of another edit is a {@link EditResult.Conflict}
   */
  record DeleteEntry(
      byte[] timeline, long sequenceId, @Nullable Announcement announcement, byte[] requestId)
      implements OfTimeline<EditResult> {

    public DeleteEntry {
      Objects.requireNonNull(timeline, "timeline");
      Objects.requireNonNull(requestId, "requestId");
    }
  }

  /**
   * Removes all entries and the meta of a timeline; the numbering goes on after its last id.
   * Answers a {@link DeleteTimelineResult}.
   *
   * @param ofMembership as in {@link PutMeta}
   */
  record DeleteTimeline(byte[] timeline, boolean ofMembership)
      implements OfTimeline<DeleteTimelineResult> {

    public DeleteTimeline(byte[] timeline) {
      this(timeline, false);
    }

    public DeleteTimeline {
      Objects.requireNonNull(timeline, "timeline");
    }
  }

  /**
   * Sets the whole meta of a timeline. Answers a {@link PutMetaResult}.
   *
   * <p>Merging fields is the caller's: it reads the {@link MetaRecord}, merges, and puts the
   * outcome on condition of that record's {@link MetaRecord#version}; on {@link
   * PutMetaResult.Conflict} it starts over.
   *
   * @param expectedVersion {@link #ANY_VERSION}, {@link #ABSENT}, or the version that must be in
   *     force
   * @param value opaque content
   * @param requestId names the caller's request; empty for none. If that has put this value within
   *     the dedup window, nothing is written, and the answer is the first one
   * @param ofMembership whether the meta is a membership record, of which only the application's
   *     fields change. From cluster version 0.6
   */
  record PutMeta(
      byte[] timeline, long expectedVersion, byte[] value, byte[] requestId, boolean ofMembership)
      implements OfTimeline<PutMetaResult> {

    /** Put whatever is there. */
    public static final long ANY_VERSION = -1;

    /** Put only if there is no meta. */
    public static final long ABSENT = 0;

    /** Without a request id. */
    public PutMeta(byte[] timeline, long expectedVersion, byte[] value) {
      this(timeline, expectedVersion, value, new byte[0]);
    }

    public PutMeta(byte[] timeline, long expectedVersion, byte[] value, byte[] requestId) {
      this(timeline, expectedVersion, value, requestId, false);
    }

    public PutMeta {
      Objects.requireNonNull(timeline, "timeline");
      Objects.requireNonNull(value, "value");
      if (expectedVersion < ANY_VERSION) {
        throw new IllegalArgumentException("expectedVersion " + expectedVersion + " is below -1");
      }
    }
  }

  /**
   * Applies operations to the fields of an entry or of meta, whatever they are by then. Answers a
   * {@link CommandResult.FieldsUpdated}.
   *
   * @param sequenceId of the entry; empty for the timeline's meta
   * @param roomBytes the most that it may decode or write. A small command rewrites a whole value,
   *     so admission and batching count this. A command that needs more says so and writes nothing
   * @param update an encoded {@code FieldUpdate}, without an announcement in a MANUAL store
   */
  record UpdateFields(byte[] timeline, OptionalLong sequenceId, int roomBytes, byte[] update)
      implements OfTimeline<CommandResult.FieldsUpdated> {

    public UpdateFields {
      Objects.requireNonNull(timeline, "timeline");
      Objects.requireNonNull(sequenceId, "sequenceId");
      Objects.requireNonNull(update, "update");
    }
  }

  /**
   * Changes what a partition keeps beside a conversation. Answers {@link
   * CommandResult.ConversationWritten}.
   */
  record WriteConversation(ConversationWrite write)
      implements OfTimeline<CommandResult.ConversationWritten> {

    public WriteConversation {
      if (write.getConversation().isEmpty()
          || write.getKindCase() == ConversationWrite.KindCase.KIND_NOT_SET) {
        throw new IllegalArgumentException("a write needs a conversation and a kind");
      }
    }

    @Override
    public byte[] timeline() {
      return write.getConversation().toByteArray();
    }

    /** How many users it names. */
    public int userCount() {
      return write.getChange().getJoinCount()
          + write.getChange().getRemoveCount()
          + write.getStep().getJoinCount()
          + write.getStep().getRemoveCount()
          + write.getStep().getBanCount()
          + write.getStep().getUnbanCount()
          + write.getStep().getMembersCount()
          + write.getLoadReactions().getAddedCount()
          + write.getLoadReactions().getRemovedCount()
          + write.getAdopt().getMembersCount()
          + write.getForget().getMembersCount();
    }
  }

  /**
   * Removes the meta of a timeline, if any. Answers a {@link DeleteMetaResult}.
   *
   * @param ofMembership as in {@link PutMeta}
   */
  record DeleteMeta(byte[] timeline, boolean ofMembership) implements OfTimeline<DeleteMetaResult> {

    public DeleteMeta(byte[] timeline) {
      this(timeline, false);
    }

    public DeleteMeta {
      Objects.requireNonNull(timeline, "timeline");
    }
  }

  /**
   * Where a reader says it stands in a timeline.
   *
   * @param reader its name, UTF-8
   * @param sequenceId the last id it has consumed
   */
  record CursorMove(byte[] timeline, byte[] reader, long sequenceId) {

    public CursorMove {
      Objects.requireNonNull(timeline, "timeline");
      Objects.requireNonNull(reader, "reader");
    }
  }

  /**
   * Moves cursors, none of them backward. Answers a {@link CursorsResult}.
   *
   * @param retryAgeMillis how long ago the caller first tried this; 0 in a first attempt. A cursor
   *     that was {@linkplain SetCursors set} since then stays where it is
   */
  record CommitCursors(List<CursorMove> moves, long retryAgeMillis)
      implements Write<CursorsResult> {

    /** As many as one call can name. */
    public static final int MOVES_MAX = 1_000;

    /** A first attempt. */
    public CommitCursors(List<CursorMove> moves) {
      this(moves, 0);
    }

    public CommitCursors {
      moves = checked(moves);
    }

    private static List<CursorMove> checked(List<CursorMove> moves) {
      if (moves.isEmpty() || moves.size() > MOVES_MAX) {
        throw new IllegalArgumentException(
            moves.size() + " cursors in a commit, allowed are 1.." + MOVES_MAX);
      }
      return List.copyOf(moves);
    }
  }

  /**
   * Moves cursors in either direction. Answers a {@link CursorsResult}.
   *
   * @param requestId names the caller's request; empty for none. A move that it has made within the
   *     dedup window is not made again
   */
  record SetCursors(List<CursorMove> moves, byte[] requestId) implements Write<CursorsResult> {

    public SetCursors {
      moves = CommitCursors.checked(moves);
      Objects.requireNonNull(requestId, "requestId");
    }
  }

  /**
   * Removes what timelines have under a reader's name. It is an entry of its own. Answers {@link
   * CommandResult.CursorsRemoved}.
   *
   * @param withDevices also of the readers whose names go on with a slash
   * @param timelines encoded identifiers, no two equal
   */
  record RemoveCursors(byte[] reader, boolean withDevices, List<byte[]> timelines)
      implements Write<CommandResult.CursorsRemoved> {
    public RemoveCursors {
      Objects.requireNonNull(reader, "reader");
      timelines = List.copyOf(timelines);
    }
  }

  /** Writes to inboxes or membership records. Answers {@link CommandResult.Delivered}. */
  record Deliver(DeliveryWrite write) implements Write<CommandResult.Delivered> {

    public Deliver {
      if (write.getKindCase() == DeliveryWrite.KindCase.KIND_NOT_SET) {
        throw new IllegalArgumentException("a delivery of no known kind");
      }
    }
  }

  /**
   * Changes the consumers in a store's first partition. Answers {@link
   * CommandResult.ConsumerWritten}.
   */
  record WriteConsumer(ConsumerWrite write) implements Write<CommandResult.ConsumerWritten> {

    /** Whether it erases from the engine, and so must be alone in its log entry. */
    public boolean erases() {
      return write.getErasedCount() > 0;
    }
  }

  /** Writes timelines as another store had them. Answers a {@link LoadResult}. */
  record Load(List<LoadedPiece> pieces) implements Write<LoadResult> {

    public Load {
      pieces = List.copyOf(pieces);
    }
  }

  /**
   * Moves the partition's time to the leader's, so that entries expire without new writes. Answers
   * {@link CommandResult.Done}.
   */
  record AdvanceTime() implements Command {}

  /**
   * Gives the partition its store's options, unless it has some of a newer revision. Answers {@link
   * CommandResult.Done}.
   */
  record SetOptions(PartitionOptions options) implements Command {

    public SetOptions {
      Objects.requireNonNull(options, "options");
    }
  }

  /**
   * Has every replica write its memory to files in the background, so that a {@link Split} that
   * follows finds little to write. Answers {@link CommandResult.Done}.
   */
  record Flush() implements Command {}

  /**
   * Ends the partition: others take its place, with all it has at this log entry. It is an entry of
   * its own, and nothing that comes after it in the log is applied. Answers {@link
   * CommandResult.Done}.
   *
   * @param splitPoints encoded identifiers at which all successors but the first start, strictly
   *     ascending, inside the partition's range
   * @param firstPartitionId id of the first successor; the others have the next ones, in key order
   */
  record Split(List<byte[]> splitPoints, long firstPartitionId) implements Command {

    /** More than the catalog plans. */
    public static final int SPLIT_POINTS_MAX = 1_000;

    public Split {
      splitPoints = List.copyOf(splitPoints);
      if (splitPoints.isEmpty() || splitPoints.size() > SPLIT_POINTS_MAX || firstPartitionId < 1) {
        throw new IllegalArgumentException(
            "a split at "
                + splitPoints.size()
                + " points into partitions from "
                + firstPartitionId
                + " on");
      }
    }

    @Override
    public String toString() {
      return "partitions " + firstPartitionId + " to " + (firstPartitionId + splitPoints.size());
    }
  }

  /**
   * Seals the partition, so that it can be merged with its neighbour: nothing that comes after it
   * in the log is applied, until an {@link Unseal}. It is an entry of its own. Answers {@link
   * CommandResult.Done}, or {@link CommandResult.NotSealed}.
   *
   * @param mergeId names the merge; those of later merges are larger
   */
  record Seal(long mergeId) implements Command {

    public Seal {
      if (mergeId < 1) {
        throw new IllegalArgumentException("merges have ids from 1 on, not " + mergeId);
      }
    }
  }

  /**
   * Lets the partition take writes again after a merge was given up, and never be sealed by it or
   * an earlier one: its {@link Seal} may still be on the way. It is an entry of its own. Answers
   * {@link CommandResult.Done}.
   */
  record Unseal(long mergeId) implements Command {

    public Unseal {
      if (mergeId < 1) {
        throw new IllegalArgumentException("merges have ids from 1 on, not " + mergeId);
      }
    }
  }

  /**
   * Tells a partition that it may have lost writes until a time, so that it gives none of their ids
   * again; see {@link IdFloor}. May be repeated. Answers {@link CommandResult.Done}.
   *
   * @param timeMillis the present time
   */
  record RaiseIdFloor(long timeMillis) implements Command {

    /** The year 2255, beyond which DENSE ids would not fit into a double. */
    private static final long TIME_MAX = (1L << 53) / 1_000;

    public RaiseIdFloor {
      if (timeMillis < 1 || timeMillis > TIME_MAX) {
        throw new IllegalArgumentException("time " + timeMillis + " is outside 1.." + TIME_MAX);
      }
    }
  }

  /**
   * Removes timelines with all that the partition has of them, also their names; see {@link
   * ErasureMarks}. It is an entry of its own. Answers {@link CommandResult.Done}.
   *
   * @param timeMillis of the erasure in the catalog; what has had it, or a later one, is left alone
   * @param salt of the hashes that stand for the prefixes from then on
   * @param prefixes encoded identifiers, or their leading fields
   */
  record Erase(long timeMillis, byte[] salt, List<byte[]> prefixes) implements Command {

    /** As many as one call can name. */
    public static final int PREFIXES_MAX = 1_000;

    public Erase {
      Objects.requireNonNull(salt, "salt");
      prefixes = List.copyOf(prefixes);
      if (timeMillis < 1 || prefixes.isEmpty() || prefixes.size() > PREFIXES_MAX) {
        throw new IllegalArgumentException(
            "an erasure of " + prefixes.size() + " prefixes at time " + timeMillis);
      }
      if (prefixes.stream().anyMatch(prefix -> prefix.length == 0)) {
        throw new IllegalArgumentException("an erasure of an empty prefix");
      }
    }
  }

  /**
   * A change of the catalog; only in partition 0. Answers a {@link CommandResult.CatalogChanged}.
   *
   * @param change the encoded change, see the catalog's format
   */
  record ChangeCatalog(byte[] change) implements Command {

    public ChangeCatalog {
      Objects.requireNonNull(change, "change");
    }
  }
}
