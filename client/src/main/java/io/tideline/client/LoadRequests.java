package io.tideline.client;

import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Cuts pieces of timelines into requests within the server's limits, and keeps their order. */
final class LoadRequests {

  private static final int PIECES_MAX = 1_000;
  private static final int ITEMS_MAX = 10_000;

  /** Far below the server's 4 MiB, for an identifier may double when it is encoded. */
  private static final int BYTES_MAX = 1 << 20;

  /** How often the server counts the identifier of a piece. */
  private static final int IDENTIFIERS_OF_PIECE = 8;

  private final List<LoadTimelinesRequest> requests = new ArrayList<>();
  private final LoadTimelinesRequest.Builder request;
  private int items;
  private long bytes;

  private TimelineId timeline = TimelineId.getDefaultInstance();

  /** What {@link #request} has of the piece being cut, null if nothing. */
  private io.tideline.proto.v1.TimelinePiece.@Nullable Builder part;

  private LoadRequests(String store) {
    request = LoadTimelinesRequest.newBuilder().setStore(store);
  }

  static List<LoadTimelinesRequest> of(
      String store, List<TimelinePiece> pieces, Map<Identifier, Map<Long, EntryExtras>> extras) {
    LoadRequests cut = new LoadRequests(store);
    pieces.forEach(piece -> cut.add(piece, extras.getOrDefault(piece.timeline(), Map.of())));
    cut.endRequest();
    return cut.requests;
  }

  static List<LoadTimelinesRequest> ofTtls(String store, Map<Identifier, Duration> ttls) {
    LoadRequests cut = new LoadRequests(store);
    ttls.forEach(cut::addTtl);
    cut.endRequest();
    return cut.requests;
  }

  static List<LoadTimelinesRequest> ofTimers(String store, Map<Identifier, Duration> timers) {
    LoadRequests cut = new LoadRequests(store);
    timers.forEach(cut::addTimer);
    cut.endRequest();
    return cut.requests;
  }

  static List<LoadTimelinesRequest> ofClosed(String store, Collection<Identifier> conversations) {
    LoadRequests cut = new LoadRequests(store);
    for (Identifier conversation : conversations) {
      cut.timeline = WireValues.toWire(conversation);
      cut.roomFor(0).setClosed(true);
      cut.endPart();
    }
    cut.endRequest();
    return cut.requests;
  }

  static List<LoadTimelinesRequest> ofReactions(
      String store, Map<Identifier, List<Reaction>> reactions, boolean adds) {
    LoadRequests cut = new LoadRequests(store);
    reactions.forEach(
        (conversation, some) -> {
          cut.timeline = WireValues.toWire(conversation);
          for (Reaction reaction : some) {
            io.tideline.proto.v1.TimelinePiece.Builder part =
                cut.roomFor(reaction.wire.getSerializedSize());
            if (adds) {
              part.addReactions(reaction.wire);
            } else {
              part.addRemovedReactions(reaction.wire);
            }
          }
          cut.endPart();
        });
    cut.endRequest();
    return cut.requests;
  }

  private void addTimer(Identifier conversation, Duration timer) {
    timeline = WireValues.toWire(conversation);
    roomFor(0).setMessageTimerMs(Limits.notNegative("timer", timer).toMillis());
    endPart();
  }

  private void addTtl(Identifier conversation, Duration ttl) {
    timeline = WireValues.toWire(conversation);
    roomFor(0).setConversationTtlMs(Limits.notNegative("ttl", ttl).toMillis());
    endPart();
  }

  private void add(TimelinePiece piece, Map<Long, EntryExtras> extras) {
    timeline = WireValues.toWire(piece.timeline());
    // First, so that nothing comes between the last entry and the head.
    for (long id : piece.deletedIds()) {
      roomFor(0).addDeletedSequenceIds(id);
    }
    for (Entry entry : piece.entries()) {
      io.tideline.proto.v1.Entry wire =
          toWire(entry, extras.getOrDefault(entry.sequenceId(), EntryExtras.NONE));
      roomFor(wire.getSerializedSize()).addEntries(wire);
    }
    piece.head().ifPresent(head -> (part == null ? roomFor(0) : part).setHead(toWire(head)));
    if (piece.meta().isPresent()) {
      io.tideline.proto.v1.Meta wire = toWire(piece.meta().get());
      roomFor(wire.getSerializedSize()).setMeta(wire);
    } else if (piece.deletesMeta()) {
      roomFor(0).setDeleteMeta(true);
    }
    for (Cursor cursor : piece.cursors()) {
      io.tideline.proto.v1.Cursor wire = toWire(cursor);
      roomFor(wire.getSerializedSize()).addCursors(wire);
    }
    endPart();
  }

  /** The part that takes the next item. An item larger than a request gets one of its own. */
  private io.tideline.proto.v1.TimelinePiece.Builder roomFor(int itemBytes) {
    long needed = (long) itemBytes + timeline.getSerializedSize();
    if (items == ITEMS_MAX
        || bytes + needed > BYTES_MAX
        || request.getPiecesCount() == PIECES_MAX) {
      endRequest();
    }
    items++;
    bytes += needed;
    if (part == null) {
      bytes += (long) IDENTIFIERS_OF_PIECE * timeline.getSerializedSize();
      part = io.tideline.proto.v1.TimelinePiece.newBuilder().setTimeline(timeline);
    }
    return part;
  }

  private void endPart() {
    if (part != null) {
      request.addPieces(part);
      part = null;
    }
  }

  private void endRequest() {
    endPart();
    if (items > 0) {
      requests.add(request.build());
      request.clearPieces();
      items = 0;
      bytes = 0;
    }
  }

  private static io.tideline.proto.v1.Entry toWire(Entry entry, EntryExtras extras) {
    io.tideline.proto.v1.Entry.Builder out =
        io.tideline.proto.v1.Entry.newBuilder()
            .setSequenceId(entry.sequenceId())
            .setAppendTimeMs(entry.appendTime().toEpochMilli())
            .setKind(toWire(entry.kind()))
            .setRevision(entry.revision())
            .setRecalled(entry.recalled())
            .setEditSequenceId(extras.editSequenceId())
            .putAllAdditionSequenceIds(extras.additionSequenceIds())
            .setReactionSequenceId(extras.reactionSequenceId())
            .setTtlMs(extras.ttl().toMillis())
            .setTargetExpired(extras.targetExpired())
            .setTargetSequenceId(entry.targetSequenceId())
            .setChangeType(toWire(entry.changeType()));
    extras.earlier().forEach(version -> out.addEarlier(version.toWire()));
    io.tideline.proto.v1.Message message = WireValues.toWire(entry.message());
    if (message.getFieldsCount() > 0) {
      out.setMessage(message);
    }
    return out.build();
  }

  private static io.tideline.proto.v1.EntryKind toWire(EntryKind kind) {
    return switch (kind) {
      case MESSAGE -> io.tideline.proto.v1.EntryKind.ENTRY_KIND_MESSAGE;
      case CHANGE -> io.tideline.proto.v1.EntryKind.ENTRY_KIND_CHANGE;
      case UNKNOWN -> io.tideline.proto.v1.EntryKind.ENTRY_KIND_UNSPECIFIED;
    };
  }

  private static io.tideline.proto.v1.ChangeType toWire(ChangeType type) {
    return switch (type) {
      case UPDATED -> io.tideline.proto.v1.ChangeType.CHANGE_TYPE_UPDATED;
      case RECALLED -> io.tideline.proto.v1.ChangeType.CHANGE_TYPE_RECALLED;
      case DELETED -> io.tideline.proto.v1.ChangeType.CHANGE_TYPE_DELETED;
      case NONE, UNKNOWN -> io.tideline.proto.v1.ChangeType.CHANGE_TYPE_UNSPECIFIED;
    };
  }

  private static io.tideline.proto.v1.TimelineHead toWire(TimelineHead head) {
    io.tideline.proto.v1.TimelineHead.Builder out =
        io.tideline.proto.v1.TimelineHead.newBuilder()
            .setExists(head.exists())
            .setLastSequenceId(head.lastSequenceId())
            .setAppendedCount(head.appendedCount())
            .setEpoch(head.epoch())
            .setLastAppendTimeMs(head.lastAppendTime().toEpochMilli());
    head.trimmedThroughSequenceId().ifPresent(out::setTrimmedThroughSequenceId);
    head.trimmedUntil().ifPresent(time -> out.setTrimmedUntilTimeMs(time.toEpochMilli()));
    for (SkippedIds ids : head.skippedIds()) {
      out.addSkippedIdsBuilder().setAfter(ids.after()).setThrough(ids.through());
    }
    return out.build();
  }

  private static io.tideline.proto.v1.Meta toWire(Meta meta) {
    return io.tideline.proto.v1.Meta.newBuilder()
        .setFields(WireValues.toWire(meta.fields()))
        .setRevision(meta.revision())
        .setUpdateTimeMs(meta.updateTime().toEpochMilli())
        .build();
  }

  private static io.tideline.proto.v1.Cursor toWire(Cursor cursor) {
    return io.tideline.proto.v1.Cursor.newBuilder()
        .setReader(cursor.reader())
        .setSequenceId(cursor.sequenceId())
        .setUpdateTimeMs(cursor.updateTime().map(Instant::toEpochMilli).orElse(0L))
        .build();
  }
}
