package io.tideline.server.command.format;

import static io.tideline.server.command.format.RecordKind.Erasure.KEEPS;
import static io.tideline.server.command.format.RecordKind.Erasure.OF_TIMELINE;
import static io.tideline.server.command.format.RecordKind.Erasure.OF_TIMELINE_OR_USER;
import static io.tideline.server.command.format.RecordKind.Export.COUNTED;
import static io.tideline.server.command.format.RecordKind.Export.NO_CHAT;
import static io.tideline.server.command.format.RecordKind.Export.WRITTEN;
import static io.tideline.server.command.format.RecordKind.Move.CARRIED;
import static io.tideline.server.command.format.RecordKind.Move.LEFT_BEHIND;
import static io.tideline.server.command.format.RecordKind.Move.REBUILT;

import com.google.common.base.Splitter;
import java.util.List;

/**
 * Each kind of stored record, and what moves, exports and erasures do with it. Backups and splits
 * take whole files, so they need no entry here.
 *
 * <p>A new table, tag, or field of an entry, a conversation or a member needs a kind, or {@code
 * RecordKindTest} fails. If users can see it, add it to the simulation: {@code MovedSimulationTest}
 * then compares it before and after each move.
 */
public enum RecordKind {
  MESSAGE(
      fields("Entry", "sequence_id append_time_ms kind message recalled"),
      CARRIED,
      WRITTEN,
      OF_TIMELINE_OR_USER),
  EDIT_MARKS(
      fields("Entry", "revision edit_sequence_id addition_sequence_ids reaction_sequence_id"),
      CARRIED,
      NO_CHAT,
      OF_TIMELINE),
  EDIT_HISTORY(fields("Entry", "earlier"), CARRIED, COUNTED, OF_TIMELINE_OR_USER),
  MESSAGE_TTL(fields("Entry", "ttl_ms"), CARRIED, NO_CHAT, OF_TIMELINE),
  CHANGE_ENTRY(
      fields("Entry", "target_sequence_id change_type target_expired"),
      CARRIED,
      NO_CHAT,
      OF_TIMELINE),
  /** A device reads the conversation for a copy that has lost it. */
  ORIGIN(fields("Entry", "origin"), LEFT_BEHIND, NO_CHAT, OF_TIMELINE),
  FIELD_TIMES(fields("Entry", "field_times_ms"), LEFT_BEHIND, NO_CHAT, OF_TIMELINE),
  REACTION_COUNTS(fields("Entry", "reactions"), REBUILT, WRITTEN, OF_TIMELINE_OR_USER),
  REACTION(tag(0xF9), CARRIED, WRITTEN, OF_TIMELINE_OR_USER),

  META(table(RecordTables.META), CARRIED, NO_CHAT, OF_TIMELINE),
  CURSOR(table(RecordTables.CURSOR), CARRIED, NO_CHAT, OF_TIMELINE_OR_USER),
  TRIM_TIME(table(RecordTables.TRIM_TIME), CARRIED, NO_CHAT, OF_TIMELINE),
  SKIPPED_IDS(table(RecordTables.SKIPPED_IDS), CARRIED, NO_CHAT, OF_TIMELINE),
  INSERT_COUNT(table(RecordTables.INSERT_COUNT), REBUILT, NO_CHAT, OF_TIMELINE),
  OLDEST_TIME(table(RecordTables.OLDEST_TIME), REBUILT, NO_CHAT, OF_TIMELINE),
  RETENTION(table(RecordTables.RETENTION), REBUILT, NO_CHAT, OF_TIMELINE),
  CHANGE_INDEX(table(RecordTables.CHANGES), REBUILT, NO_CHAT, OF_TIMELINE),

  MESSAGE_KEY(table(RecordTables.DEDUP), LEFT_BEHIND, NO_CHAT, OF_TIMELINE),
  RECEIPT(table(RecordTables.RECEIPT), LEFT_BEHIND, NO_CHAT, KEEPS),
  RECEIPT_SUMMARY(table(RecordTables.RECEIPT_SUMMARY), LEFT_BEHIND, NO_CHAT, KEEPS),
  RECEIPT_SECRET(table(RecordTables.RECEIPT_SECRET), LEFT_BEHIND, NO_CHAT, OF_TIMELINE),
  PARTITION(table(RecordTables.PARTITION), LEFT_BEHIND, NO_CHAT, KEEPS),
  /** Of the catalog, a move carries the store's options, and with them its rules. */
  CATALOG(table(RecordTables.CATALOG), CARRIED, NO_CHAT, KEEPS),
  CHANGE_NOTE(tag(0xF0), LEFT_BEHIND, NO_CHAT, OF_TIMELINE),
  /** {@code messenger copy} creates each again, at the time of the move. */
  CONSUMER(tag(0x00), LEFT_BEHIND, NO_CHAT, KEEPS),

  CONVERSATION(
      tag(0xF1).with("ConversationState", "ttl_ms timer_ms ended purge_id"),
      CARRIED,
      NO_CHAT,
      OF_TIMELINE),
  CONVERSATION_SUMS(
      fields(
          "ConversationState",
          "member_count members_version large_after adopted_through ttl_unknown_through"
              + " notice_version active reactions has_bans has_only_bans"),
      REBUILT,
      NO_CHAT,
      OF_TIMELINE),
  /** They tell of rewrites in the source. */
  REWRITES(
      fields("ConversationState", "closed generation restoring reduced_id reaction_removal_id"),
      LEFT_BEHIND,
      NO_CHAT,
      OF_TIMELINE),
  /** It travels in the membership record, with {@code MemberExtras}. */
  MEMBER(
      tag(0xF2).with("MemberState", "periods history_through hidden shared banned departure"),
      CARRIED,
      NO_CHAT,
      OF_TIMELINE_OR_USER),
  MEMBER_PROGRESS(
      fields("MemberState", "adopted_through version join_time_ms kept_meta_version newly_hidden"),
      REBUILT,
      NO_CHAT,
      OF_TIMELINE_OR_USER),
  /** One who has forgotten a conversation arrives as a stranger. */
  FORGETTING(
      fields("MemberState", "forgotten_version forgotten_through"),
      LEFT_BEHIND,
      NO_CHAT,
      OF_TIMELINE_OR_USER),
  /** It has a hash in place of each user's name. */
  ERASED_BANS(tag(0xFB), CARRIED, NO_CHAT, OF_TIMELINE),
  KEPT_META(tag(0xF4), CARRIED, NO_CHAT, OF_TIMELINE),
  ACTIVE_MEMBER(tag(0xF7), REBUILT, NO_CHAT, OF_TIMELINE_OR_USER),
  DUE_WORK(table(RecordTables.DUE), REBUILT, NO_CHAT, OF_TIMELINE),
  NEXT_EXPIRY(tag(0xF5), REBUILT, NO_CHAT, OF_TIMELINE),
  EXPIRY(tag(0xF6), REBUILT, NO_CHAT, OF_TIMELINE),
  RESTORE_STEP(tag(0xFA), LEFT_BEHIND, NO_CHAT, OF_TIMELINE),
  INBOX_MARK(tag(0xF3), REBUILT, NO_CHAT, OF_TIMELINE),
  USER_INDEX(tag(0xF8), REBUILT, NO_CHAT, OF_TIMELINE);

  /** What a copy, and a dump with its load, do. */
  enum Move {
    CARRIED,
    /** The target derives it from what is carried. */
    REBUILT,
    LEFT_BEHIND
  }

  /** What {@code tideline export} does. */
  enum Export {
    WRITTEN,
    /** It is left out, and the summary says how much. */
    COUNTED,
    /** It is nothing that a user has said. */
    NO_CHAT
  }

  /** Which erasures remove it. */
  enum Erasure {
    OF_TIMELINE,
    /** {@code erase-user} also takes a user out of it, and {@code export-user} prints that part. */
    OF_TIMELINE_OR_USER,
    /** It names neither a timeline nor a user. */
    KEEPS
  }

  /**
   * Where a kind is stored. Tags are on disk, never renumbered.
   *
   * @param table of {@link RecordTables}; -1 if it has none of its own, as the tag
   * @param fields of the protobuf message with this name, with spaces between them
   */
  record Place(int table, int tag, String message, String fields) {
    Place with(String ofMessage, String names) {
      return new Place(table, tag, ofMessage, names);
    }

    List<String> fieldNames() {
      return Splitter.on(' ').omitEmptyStrings().splitToList(fields);
    }
  }

  @SuppressWarnings("ImmutableEnumChecker") // It has only numbers and strings.
  final Place place;

  final Move move;
  final Export export;
  final Erasure erasure;

  RecordKind(Place place, Move move, Export export, Erasure erasure) {
    this.place = place;
    this.move = move;
    this.export = export;
    this.erasure = erasure;
  }

  /** The byte that follows the timeline in its keys; see {@link TaggedKeys}. */
  byte tag() {
    assert place.tag() >= 0 : this + " has no tag";
    return (byte) place.tag();
  }

  private static Place table(int table) {
    return new Place(table, -1, "", "");
  }

  private static Place tag(int tag) {
    return new Place(-1, tag, "", "");
  }

  private static Place fields(String message, String names) {
    return new Place(-1, -1, message, names);
  }
}
