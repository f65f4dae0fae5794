package io.tideline.server.command;

import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.RememberedUpdate;
import io.tideline.proto.v1.ChangeType;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * What an edit has done that named its request: the answer to a repetition.
 *
 * <p>From cluster version 0.5 on, all updates and recalls of an entry are remembered under one key,
 * with a fingerprint. Earlier replacements have keys of their own, which are still looked up, so
 * that a retry is recognised across finalize.
 *
 * <p>From 0.6 on, as before 0.5, a request id serves one edit of each {@link Kind}. The later of
 * the two gets a second key, so the records of 0.5 keep their meaning.
 *
 * @param changeSequenceId id of the announcement, 0 if there is none
 * @param revision of the entry after it
 * @param requestFingerprint empty if it was applied before cluster version 0.5
 */
public record RememberedEdit(
    long changeSequenceId, int revision, Effect effect, OptionalLong requestFingerprint) {

  enum Kind {
    /** An update with operations or a mode. */
    OPERATIONS,

    /** Any other update, or a recall. */
    REPLACEMENT;

    static Kind of(RememberedUpdate edit) {
      return edit.hasChanged() ? REPLACEMENT : OPERATIONS;
    }
  }

  private interface Records {
    @Nullable RememberedUpdate under(int mark) throws IOException;
  }

  /** The edit that makes a {@link Command.ReplaceEntry} with this request id a conflict, if any. */
  public static Optional<RememberedEdit> find(
      ReadView view, byte[] timeline, long sequenceId, byte[] requestId) throws IOException {
    if (requestId.length == 0) {
      return Optional.empty();
    }
    byte[] oldKey = DedupRecord.editKey(timeline, DedupRecord.EDIT_REPLACED, sequenceId, requestId);
    Optional<byte[]> old = view.record(RecordTables.DEDUP, oldKey);
    if (old.isPresent()) {
      DedupRecord edit = DedupRecord.decode(old.get());
      return Optional.of(
          new RememberedEdit(
              edit.sequenceId(), (int) edit.fingerprint(), Effect.UNKNOWN, OptionalLong.empty()));
    }
    RememberedUpdate edit = first(view, timeline, sequenceId, requestId, Kind.REPLACEMENT);
    return edit != null
        ? Optional.of(
            new RememberedEdit(
                edit.getChangeSequenceId(),
                (int) edit.getRevision(),
                Effect.of(edit.getChanged()),
                OptionalLong.of(edit.getFingerprint())))
        : Optional.empty();
  }

  /** Whether {@link #find} would find an edit at this place in the log. */
  static boolean exists(ApplyContext context, Command.ReplaceEntry replace) throws IOException {
    byte[] timeline = replace.timeline();
    long id = replace.sequenceId();
    byte[] requestId = replace.requestId();
    RememberedUpdate edit = first(context, timeline, id, requestId, Kind.REPLACEMENT);
    return (edit != null && conflicts(edit, replace.requestFingerprint().isPresent()))
        || context.dedup(DedupRecord.editKey(timeline, DedupRecord.EDIT_REPLACED, id, requestId))
            != null;
  }

  /**
   * A command without a fingerprint ignores the ids of operations. But it may be the retry of one
   * with a fingerprint, through a node that has not heard of finalize yet.
   */
  private static boolean conflicts(RememberedUpdate edit, boolean hasFingerprint) {
    return hasFingerprint || Kind.of(edit) == Kind.REPLACEMENT;
  }

  /** Names what a request without operations asks for. On disk. */
  public static long fingerprint(ChangeType type, boolean announces, byte[] content) {
    return DedupRecord.fingerprint(2 * type.getNumber() + (announces ? 1 : 0), content);
  }

  /** The edit that one of this kind repeats, or is refused for; null if there is none. */
  static @Nullable RememberedUpdate first(
      ApplyContext context, byte[] timeline, long id, byte[] requestId, Kind kind)
      throws IOException {
    return first(
        mark -> context.rememberedUpdate(DedupRecord.editKey(timeline, mark, id, requestId)),
        context.isActive(ClusterVersion.V0_6),
        kind);
  }

  /** As above. It asks the partition for its version, because the catalog's may be ahead. */
  static @Nullable RememberedUpdate first(
      ReadView view, byte[] timeline, long id, byte[] requestId, Kind kind) throws IOException {
    Records records = mark -> read(view, DedupRecord.editKey(timeline, mark, id, requestId));
    RememberedUpdate ofKind = first(records, true, kind);
    if (ofKind != null) {
      return ofKind;
    }
    RememberedUpdate other = first(records, false, kind);
    return other == null || versionOf(view).isAtLeast(ClusterVersion.V0_6) ? null : other;
  }

  private static @Nullable RememberedUpdate first(Records records, boolean areKindsApart, Kind kind)
      throws IOException {
    RememberedUpdate edit = records.under(DedupRecord.EDIT_ENTRY_FIELDS);
    if (!areKindsApart || (edit != null && Kind.of(edit) == kind)) {
      return edit;
    }
    // It outlives the record under the first key.
    RememberedUpdate second = records.under(DedupRecord.SECOND_EDIT);
    return second != null && Kind.of(second) == kind ? second : null;
  }

  private static @Nullable RememberedUpdate read(ReadView view, byte[] key) throws IOException {
    byte[] stored = view.record(RecordTables.DEDUP, key).orElse(null);
    return stored == null
        ? null
        : ProtoFormat.parse(RememberedUpdate.parser(), stored, "a remembered update");
  }

  private static ClusterVersion versionOf(ReadView view) throws IOException {
    byte[] state = view.record(RecordTables.PARTITION, PartitionState.RECORD_KEY).orElseThrow();
    return PartitionState.decode(state).options().version();
  }

  /** Where to remember an edit for which {@code first} has found nothing. */
  static byte[] freeKey(ApplyContext context, byte[] timeline, long id, byte[] requestId)
      throws IOException {
    byte[] key = DedupRecord.editKey(timeline, DedupRecord.EDIT_ENTRY_FIELDS, id, requestId);
    return context.rememberedUpdate(key) == null
        ? key
        : DedupRecord.editKey(timeline, DedupRecord.SECOND_EDIT, id, requestId);
  }

  static void put(
      ApplyContext context, byte[] key, long fingerprint, EditResult.Done done, int revision) {
    context.putRememberedUpdate(
        key,
        RememberedUpdate.newBuilder()
            .setExpiresAtMs(Edits.forgottenAtMillis(context))
            .setFingerprint(fingerprint)
            .setRevision(Integer.toUnsignedLong(revision))
            .setChangeSequenceId(done.changeSequenceId())
            .setChanged(done.effect() == Effect.CHANGED)
            .build());
  }
}
