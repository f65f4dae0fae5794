package io.tideline.server.service.validate;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;

import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.EarlierVersion;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SkippedIds;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineHead;
import io.tideline.proto.v1.TimelinePiece;
import io.tideline.server.command.IdFloor;
import io.tideline.server.fields.EarlierVersions;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.List;

/**
 * Rules for the pieces of one load. They admit only what a store can have answered, and leave every
 * number room to go on.
 */
public final class HistoryValidator {

  public static final FieldPath PIECES = FieldPath.of("pieces");

  /** Entries, deleted ids and cursors of a call: as many rows as one fan-out writes. */
  private static final int ITEMS_MAX = Limits.FAN_OUT_INBOXES_MAX;

  /** A source's clock may be ahead. An entry from the future holds up its timeline's times. */
  private static final long AHEAD_MILLIS_MAX = 24 * 3_600_000;

  /** Of counts, epochs and revisions of meta, which rise by one or to a time in microseconds. */
  private static final long NUMBER_MAX = 1L << 53;

  private static final int REVISION_MAX = 1 << 30;

  /** One for each restore or recovery. */
  private static final int GAPS_MAX = 100;

  private static final String AS_READ = "give it as the source store answered it";

  private final MessageValidator messages;
  private final SequenceMode mode;
  private final boolean hasTimeIds;
  private final long timeMax;
  private final long idMin;
  private final long idMax;

  public HistoryValidator(MessageValidator messages, StoreOptions store, long nowMillis) {
    this.mode = store.getSequenceMode();
    this.hasTimeIds = store.getTimeIds();
    boolean isManual = mode == SequenceMode.SEQUENCE_MODE_MANUAL;
    this.messages = messages;
    this.timeMax = nowMillis + AHEAD_MILLIS_MAX;
    this.idMin = isManual ? Limits.SEQUENCE_ID_BELOW_ALL + 1 : 1;
    this.idMax = isManual ? Limits.SEQUENCE_ID_ABOVE_ALL - 1 : IdFloor.idsThrough(timeMax, store);
  }

  /** The rules that hold whatever the store. */
  public static void validateCounts(LoadTimelinesRequest request) {
    Check.count(
        PIECES, request.getPiecesCount(), Limits.TIMELINES_MAX, "load them in several calls");
    int items = request.getPiecesList().stream().mapToInt(HistoryValidator::items).sum();
    Check.countAtMost(
        PIECES, items, ITEMS_MAX, "load their entries, deleted ids and cursors in several calls");
  }

  /** How many entries, deleted ids, cursors and reactions a piece has. */
  public static int items(TimelinePiece piece) {
    return piece.getEntriesCount()
        + piece.getDeletedSequenceIdsCount()
        + piece.getCursorsCount()
        + piece.getReactionsCount()
        + piece.getRemovedReactionsCount();
  }

  /**
   * @param keyBytes of its encoded identifier
   */
  public void validate(FieldPath path, TimelinePiece piece, int keyBytes) {
    for (int i = 0; i < piece.getDeletedSequenceIdsCount(); i++) {
      id(path.field("deleted_sequence_ids").index(i), piece.getDeletedSequenceIds(i));
    }
    FieldPath entries = path.field("entries");
    for (int i = 0; i < piece.getEntriesCount(); i++) {
      Entry entry = piece.getEntries(i);
      entry(entries.index(i), entry);
      if (i > 0 && entry.getSequenceId() <= piece.getEntries(i - 1).getSequenceId()) {
        long previous = piece.getEntries(i - 1).getSequenceId();
        throw Check.refuse(
            ERROR_REASON_OUT_OF_RANGE,
            entries.index(i).field("sequence_id"),
            entry.getSequenceId(),
            "above " + previous,
            "is " + entry.getSequenceId() + ", after " + previous + "; give entries by rising id");
      }
    }
    if (piece.getHead().getExists()) {
      head(path.field("head"), piece.getHead());
    }
    if (piece.hasMeta()) {
      meta(path.field("meta"), piece.getMeta());
    }
    for (int i = 0; i < piece.getCursorsCount(); i++) {
      cursor(path.field("cursors").index(i), piece.getCursors(i));
    }
    reactions(path.field("removed_reactions"), piece.getRemovedReactionsList(), keyBytes);
    reactions(path.field("reactions"), piece.getReactionsList(), keyBytes);
    MemberValidator.validateTtl(path.field("conversation_ttl_ms"), piece.getConversationTtlMs());
    MemberValidator.validateTtl(path.field("message_timer_ms"), piece.getMessageTimerMs());
    MemberValidator.validate(path.field("erased_bans"), piece.getErasedBans());
  }

  private void entry(FieldPath path, Entry entry) {
    id(path.field("sequence_id"), entry.getSequenceId());
    time(path.field("append_time_ms"), entry.getAppendTimeMs());
    Check.knownAndSet(
        path.field("kind"),
        entry.getKind(),
        entry.getKindValue(),
        EntryKind.ENTRY_KIND_CHANGE_VALUE);
    long revision = Integer.toUnsignedLong(entry.getRevision());
    Check.range(path.field("revision"), revision, 0, REVISION_MAX, AS_READ);
    Check.range(path.field("edit_sequence_id"), entry.getEditSequenceId(), 0, idMax, AS_READ);
    Check.range(
        path.field("reaction_sequence_id"), entry.getReactionSequenceId(), 0, idMax, AS_READ);
    entry
        .getAdditionSequenceIdsMap()
        .forEach(
            (name, id) -> {
              FieldPath addition = path.field("addition_sequence_ids").key(name);
              unset(
                  addition,
                  !entry.getMessage().containsFields(name),
                  "an entry without that field");
              Check.range(addition, id, 1, idMax, AS_READ);
            });
    unset(
        path.field("target_expired"),
        entry.getTargetExpired() && entry.getChangeType() != ChangeType.CHANGE_TYPE_DELETED,
        "an entry that announces no deletion");
    earlier(path.field("earlier"), entry);
    if (entry.getKind() == EntryKind.ENTRY_KIND_CHANGE) {
      id(path.field("target_sequence_id"), entry.getTargetSequenceId());
      Check.knownAndSet(
          path.field("change_type"),
          entry.getChangeType(),
          entry.getChangeTypeValue(),
          ChangeType.CHANGE_TYPE_DELETED_VALUE);
      unset(path.field("message"), entry.getMessage().getFieldsCount() > 0, "a CHANGE entry");
      unset(path.field("recalled"), entry.getRecalled(), "a CHANGE entry");
      unset(path.field("ttl_ms"), entry.getTtlMs() != 0, "a CHANGE entry");
      return;
    }
    unset(path.field("target_sequence_id"), entry.getTargetSequenceId() != 0, "a MESSAGE entry");
    unset(path.field("change_type"), entry.getChangeTypeValue() != 0, "a MESSAGE entry");
    MemberValidator.validateTtl(path.field("ttl_ms"), entry.getTtlMs());
    if (!entry.getRecalled() || entry.getMessage().getFieldsCount() > 0) {
      messages.validate(path.field("message"), entry.hasMessage(), entry.getMessage());
    }
  }

  private void earlier(FieldPath path, Entry entry) {
    unset(
        path,
        entry.getEarlierCount() > 0
            && (entry.getRecalled() || entry.getKind() != EntryKind.ENTRY_KIND_MESSAGE),
        "a CHANGE or a recalled entry");
    Check.countAtMost(path, entry.getEarlierCount(), EarlierVersions.COUNT_MAX, AS_READ);
    Check.bytes(
        path, EarlierVersions.bytes(entry.getEarlierList()), EarlierVersions.BYTES_MAX, AS_READ);
    for (int i = 0; i < entry.getEarlierCount(); i++) {
      EarlierVersion version = entry.getEarlier(i);
      time(path.index(i).field("edit_time_ms"), version.getEditTimeMs());
      messages.validate(path.index(i).field("fields"), version.hasFields(), version.getFields());
    }
  }

  private void reactions(FieldPath list, List<Reaction> reactions, int keyBytes) {
    unset(
        list,
        !reactions.isEmpty() && mode != SequenceMode.SEQUENCE_MODE_DENSE,
        "a " + mode + " store");
    for (int i = 0; i < reactions.size(); i++) {
      Reaction reaction = reactions.get(i);
      FieldPath path = list.index(i);
      id(path.field("sequence_id"), reaction.getSequenceId());
      StepValidator.validateKind(path.field("kind"), reaction.getKind());
      time(path.field("time_ms"), reaction.getTimeMs());

      IdentifierType type =
          switch (reaction.getUser().getKindCase()) {
            case STRING_VALUE, KIND_NOT_SET -> IdentifierType.IDENTIFIER_TYPE_STRING;
            case INT64_VALUE -> IdentifierType.IDENTIFIER_TYPE_INT64;
            case BYTES_VALUE -> IdentifierType.IDENTIFIER_TYPE_BYTES;
          };
      byte[] user =
          Identifiers.encodeField(
              path.field("user"),
              reaction.getUser(),
              IdentifierField.newBuilder().setName("user").setType(type).build());
      Check.bytes(
          path.field("user"),
          user.length,
          (long) Limits.IDENTIFIER_BYTES_MAX - keyBytes,
          "user and conversation together must fit one identifier");
    }
  }

  private static void unset(FieldPath path, boolean isSet, String where) {
    if (isSet) {
      throw Check.refuse(
          ERROR_REASON_OUT_OF_RANGE,
          path,
          "set",
          "unset in " + where,
          "is set in " + where + "; leave it out");
    }
  }

  private void head(FieldPath path, TimelineHead head) {
    long last = head.getLastSequenceId();
    id(path.field("last_sequence_id"), last);
    time(path.field("last_append_time_ms"), head.getLastAppendTimeMs());
    time(path.field("trimmed_until_time_ms"), head.getTrimmedUntilTimeMs());
    Check.range(path.field("appended_count"), head.getAppendedCount(), 0, NUMBER_MAX, AS_READ);
    Check.range(path.field("epoch"), head.getEpoch(), 0, NUMBER_MAX, AS_READ);
    if (head.hasTrimmedThroughSequenceId()) {
      Check.range(
          path.field("trimmed_through_sequence_id"),
          head.getTrimmedThroughSequenceId(),
          Limits.SEQUENCE_ID_BELOW_ALL + 1,
          last,
          "a timeline is trimmed at most through its last id");
    }
    FieldPath skipped = path.field("skipped_ids");
    Check.countAtMost(skipped, head.getSkippedIdsCount(), GAPS_MAX, AS_READ);
    long lowest = 0;
    for (int i = 0; i < head.getSkippedIdsCount(); i++) {
      SkippedIds ids = head.getSkippedIds(i);
      String rule = "skipped ids rise, and end below the last id";
      Check.range(skipped.index(i).field("after"), ids.getAfter(), lowest, last, rule);
      Check.range(
          skipped.index(i).field("through"), ids.getThrough(), ids.getAfter(), last - 1, rule);
      lowest = ids.getThrough() + 1;
    }
  }

  private void meta(FieldPath path, Meta meta) {
    messages.validate(path.field("fields"), meta.hasFields(), meta.getFields());
    Check.range(path.field("revision"), meta.getRevision(), 1, NUMBER_MAX, AS_READ);
    time(path.field("update_time_ms"), meta.getUpdateTimeMs());
  }

  private void cursor(FieldPath path, Cursor cursor) {
    CursorValidator.validateNewReader(path.field("reader"), cursor.getReader());
    if (cursor.getSequenceId() != 0) { // It may have been set back to before the first entry.
      id(path.field("sequence_id"), cursor.getSequenceId());
    }
    FieldPath time = path.field("update_time_ms");
    Check.required(cursor.getUpdateTimeMs() != 0, time, "leave out a cursor that never moved");
    time(time, cursor.getUpdateTimeMs());
  }

  private void id(FieldPath path, long sequenceId) {
    if (sequenceId < idMin || sequenceId > idMax) {
      String rule =
          hasTimeIds
              ? "time ids are microseconds, at most a day ahead; use a store without time_ids"
              : "no " + mode + " store has given this id; use a store of the source's mode";
      Check.range(path, sequenceId, idMin, idMax, rule);
    }
  }

  private void time(FieldPath path, long millis) {
    Check.range(path, millis, 0, timeMax, "give milliseconds since the epoch, at most a day ahead");
  }
}
