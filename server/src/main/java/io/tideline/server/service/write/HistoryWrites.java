package io.tideline.server.service.write;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;
import static io.tideline.server.service.validate.HistoryValidator.PIECES;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.LoadedReactions;
import io.tideline.proto.internal.v1.StepOutcome;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.EarlierVersion;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErasedBans;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.LoadTimelinesResponse;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelinePiece;
import io.tideline.server.command.Command;
import io.tideline.server.command.LoadedPiece;
import io.tideline.server.command.SkippedIds;
import io.tideline.server.command.result.LoadResult;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.json.JsonValues;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.CompleteWrite;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.VersionGate;
import io.tideline.server.service.routing.WriteScatter;
import io.tideline.server.service.routing.WriteScatter.Written;
import io.tideline.server.service.validate.HistoryValidator;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.MessageValidator;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;

/** HistoryService: makes one command for each partition of a load. Holds no state. */
public final class HistoryWrites {

  /** Head and meta repeat the identifier at most so often. */
  private static final int IDENTIFIERS_OF_PIECE = 8;

  private final Stores stores;
  private final VersionGate versions;
  private final MessageValidator messages;
  private final InstantSource clock;

  public HistoryWrites(
      Stores stores, VersionGate versions, MessageValidator messages, InstantSource clock) {
    this.stores = stores;
    this.versions = versions;
    this.messages = messages;
    this.clock = clock;
  }

  public Reply load(LoadTimelinesRequest request, CallContext context) throws Exception {
    HistoryValidator.validateCounts(request);
    StoreDescriptor store = stores.require(request.getStore(), context);
    List<byte[]> keys = validate(request, store);
    context.reserve(request.getSerializedSize());
    List<LoadedPiece> pieces = new ArrayList<>(keys.size());
    for (int i = 0; i < keys.size(); i++) {
      pieces.add(piece(keys.get(i), request.getPieces(i)));
    }
    CompleteWrite<LoadedPiece, LoadResult> load =
        new CompleteWrite<>(
            stores,
            LoadedPiece::timeline,
            (partition, some) -> partition.write(new Command.Load(some)),
            context);
    LoadTimelinesResponse.Builder reply =
        answer(load.write(store, pieces, request.getSerializedSize()));
    loadReactions(store, keys, request, context);
    setTtls(store, keys, request, context);
    for (TimelinePiece piece : request.getPiecesList()) {
      reply
          .setTtlCount(reply.getTtlCount() + (piece.hasConversationTtlMs() ? 1 : 0))
          .setErasedBansCount(reply.getErasedBansCount() + (piece.hasErasedBans() ? 1 : 0))
          .setTimerCount(reply.getTimerCount() + timerCount(piece));
    }
    return Reply.of(reply.build());
  }

  private static int timerCount(TimelinePiece piece) {
    return (piece.hasMessageTimerMs() || piece.getClosed() || hasReactions(piece) ? 1 : 0)
        + (int)
            piece.getEntriesList().stream()
                .filter(entry -> entry.getTtlMs() != 0 || entry.getEarlierCount() > 0)
                .count();
  }

  private static boolean hasReactions(TimelinePiece piece) {
    return piece.getReactionsCount() + piece.getRemovedReactionsCount() > 0;
  }

  /** A log entry rewrites only so many rows, so this may take several rounds. */
  private void loadReactions(
      StoreDescriptor store, List<byte[]> keys, LoadTimelinesRequest request, CallContext context)
      throws Exception {
    List<Command.WriteConversation> waiting = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      TimelinePiece piece = request.getPieces(i);
      if (hasReactions(piece)) {
        waiting.add(loadOf(keys.get(i), piece.getRemovedReactionsList(), piece.getReactionsList()));
      }
    }

    while (!waiting.isEmpty()) {
      var written =
          new CompleteWrite<>(
                  stores, Command.WriteConversation::timeline, Partition::writeAll, context)
              .write(store, waiting, request.getSerializedSize());

      waiting = new ArrayList<>();
      for (var entry : written) {
        for (int i = 0; i < entry.items().size(); i++) {
          Command.WriteConversation sent = entry.items().get(i);
          List<Reaction> removed = sent.write().getLoadReactions().getRemovedList();
          List<Reaction> added = sent.write().getLoadReactions().getAddedList();
          int taken = takenCount(entry.result().get(i).outcome(), sent);
          if (taken < removed.size() + added.size()) {
            waiting.add(
                loadOf(
                    sent.timeline(),
                    removed.subList(Math.min(taken, removed.size()), removed.size()),
                    added.subList(Math.max(0, taken - removed.size()), added.size())));
          }
        }
      }
    }
  }

  private static int takenCount(ConversationOutcome outcome, Command.WriteConversation sent) {
    if (outcome.getStep().getFault() == StepOutcome.Fault.REACTION_KINDS) {
      throw Failure.of(
              ERROR_REASON_TOO_MANY,
              "reactions would give message %d more than %d kinds; those were left out. Remove other kinds first"
                  .formatted(outcome.getStep().getNumber(), ReactionCounts.KINDS_MAX))
          .withField("reactions")
          .withTimeline(Identifiers.decode(sent.timeline()))
          .withLimit(ReactionCounts.KINDS_MAX + " kinds")
          .toException();
    }
    return outcome.getChangedCount();
  }

  private static Command.WriteConversation loadOf(
      byte[] key, List<Reaction> removed, List<Reaction> added) {
    return new Command.WriteConversation(
        ConversationWrite.newBuilder()
            .setConversation(ByteString.copyFrom(key))
            .setLoadReactions(
                LoadedReactions.newBuilder().addAllRemoved(removed).addAllAdded(added))
            .build());
  }

  /** Sets TTLs and timers after the entries, which so count as delivered. */
  private void setTtls(
      StoreDescriptor store, List<byte[]> keys, LoadTimelinesRequest request, CallContext context)
      throws Exception {
    List<Command.WriteConversation> ttls = new ArrayList<>();
    for (int i = 0; i < keys.size(); i++) {
      TimelinePiece piece = request.getPieces(i);
      ConversationWrite.Builder write =
          ConversationWrite.newBuilder().setConversation(ByteString.copyFrom(keys.get(i)));
      if (piece.hasConversationTtlMs()) {
        ttls.add(
            new Command.WriteConversation(write.setSetTtlMs(piece.getConversationTtlMs()).build()));
      }
      if (piece.hasMessageTimerMs()) {
        ttls.add(
            new Command.WriteConversation(write.setSetTimerMs(piece.getMessageTimerMs()).build()));
      }
      if (piece.hasErasedBans()) {
        ErasedBans.Builder bans =
            piece.getErasedBans().toBuilder()
                .setUnknownFields(UnknownFieldSet.getDefaultInstance());
        ttls.add(new Command.WriteConversation(write.setLoadErasedBans(bans).build()));
      }
      if (piece.getClosed()) {
        ttls.add(new Command.WriteConversation(write.setEnd(true).build()));
      }
    }
    if (!ttls.isEmpty()) {
      var _ =
          new CompleteWrite<>(
                  stores, Command.WriteConversation::timeline, Partition::writeAll, context)
              .write(store, ttls, request.getSerializedSize());
    }
  }

  /** Returns the encoded identifier of each piece. */
  private List<byte[]> validate(LoadTimelinesRequest request, StoreDescriptor store) {
    HistoryValidator validator =
        new HistoryValidator(messages.of(store.name()), store.options(), clock.millis());
    List<byte[]> keys = new ArrayList<>();
    long bytes = request.getSerializedSize();
    for (TimelinePiece piece : request.getPiecesList()) {
      FieldPath path = PIECES.index(keys.size());
      byte[] key =
          Identifiers.encode(
              path.field("timeline"), piece.hasTimeline(), piece.getTimeline(), store.schema());
      try {
        validator.validate(path, piece, key.length);
      } catch (FailureException wrong) {
        // Clients cut pieces into calls, so the index alone tells their callers nothing.
        throw wrong
            .failure()
            .withStore(store.name())
            .withTimeline(piece.getTimeline())
            .toException();
      }
      if (piece.hasErasedBans()) {
        versions.require(ClusterVersion.V0_8, "loading the bans of erased users");
      }
      keys.add(key);
      bytes += (long) key.length * (HistoryValidator.items(piece) + IDENTIFIERS_OF_PIECE);
    }
    Check.bytes(
        PIECES,
        bytes,
        Limits.BATCH_BYTES_MAX,
        "each entry, deleted id and cursor repeats its identifier; load them in several calls");
    return keys;
  }

  private static LoadTimelinesResponse.Builder answer(
      List<Written<LoadedPiece, LoadResult>> written) {
    LoadTimelinesResponse.Builder reply = LoadTimelinesResponse.newBuilder();
    for (var entry : written) {
      LoadResult result = entry.result();
      reply
          .setWrittenCount(reply.getWrittenCount() + result.written())
          .setLeftOutEntryCount(reply.getLeftOutEntryCount() + result.leftOutRows())
          .setLeftOutCursorCount(reply.getLeftOutCursorCount() + result.leftOutCursors());
    }
    return reply.setSessionToken(WriteScatter.sessionToken(written));
  }

  private static LoadedPiece piece(byte[] key, TimelinePiece piece) {
    return new LoadedPiece(
        key,
        piece.getDeletedSequenceIdsList(),
        piece.getEntriesList().stream().map(HistoryWrites::row).toList(),
        piece.getHead().getExists() ? head(piece.getHead()) : null,
        piece.hasMeta() ? meta(piece.getMeta()) : null,
        piece.getDeleteMeta(),
        piece.getCursorsList().stream().map(HistoryWrites::cursor).toList());
  }

  private static LoadedPiece.Row row(Entry entry) {
    Entry.Builder stored =
        Entry.newBuilder()
            .setKind(entry.getKind())
            .setRevision(entry.getRevision())
            .setRecalled(entry.getRecalled())
            .setEditSequenceId(entry.getEditSequenceId())
            .putAllAdditionSequenceIds(entry.getAdditionSequenceIdsMap())
            .setReactionSequenceId(entry.getReactionSequenceId())
            .setTtlMs(entry.getTtlMs())
            .setTargetExpired(entry.getTargetExpired())
            .setTargetSequenceId(entry.getTargetSequenceId())
            .setChangeType(entry.getChangeType());
    for (EarlierVersion version : entry.getEarlierList()) {
      stored
          .addEarlierBuilder()
          .setRevision(version.getRevision())
          .setEditTimeMs(version.getEditTimeMs())
          .setFields(JsonValues.stored(version.getFields()));
    }
    if (entry.getMessage().getFieldsCount() > 0) {
      stored.setMessage(entry.getMessage());
    }
    return new LoadedPiece.Row(
        entry.getSequenceId(),
        entry.getAppendTimeMs(),
        entry.getKindValue(),
        StoredEntry.encode(stored.build()));
  }

  private static LoadedPiece.Head head(TimelineHead head) {
    return new LoadedPiece.Head(
        head.getLastSequenceId(),
        head.getLastAppendTimeMs(),
        head.getAppendedCount(),
        head.getEpoch(),
        head.hasTrimmedThroughSequenceId()
            ? head.getTrimmedThroughSequenceId()
            : io.tideline.lsm.TimelineHead.NOTHING_TRIMMED,
        head.hasTrimmedUntilTimeMs()
            ? OptionalLong.of(head.getTrimmedUntilTimeMs())
            : OptionalLong.empty(),
        new SkippedIds(
            head.getSkippedIdsList().stream()
                .map(ids -> new SkippedIds.Gap(ids.getAfter(), ids.getThrough()))
                .toList()));
  }

  private static LoadedPiece.Meta meta(Meta meta) {
    return new LoadedPiece.Meta(
        meta.getRevision(), meta.getUpdateTimeMs(), StoredEntry.encode(meta.getFields()));
  }

  private static LoadedPiece.Cursor cursor(Cursor cursor) {
    return new LoadedPiece.Cursor(
        cursor.getReader().getBytes(StandardCharsets.UTF_8),
        cursor.getSequenceId(),
        cursor.getUpdateTimeMs());
  }
}
