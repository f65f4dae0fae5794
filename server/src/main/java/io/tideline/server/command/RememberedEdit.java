package io.tideline.server.command;

import io.tideline.lsm.ReadView;
import io.tideline.proto.internal.v1.RememberedUpdate;
import io.tideline.proto.v1.ChangeType;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import java.io.IOException;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What an edit has done that named its request: the answer to a repetition.
 *
 * <p>From cluster version 0.5 on, all updates and recalls of an entry are remembered under one
 * {@link #key}, with a fingerprint. Earlier replacements have keys of their own, which are still
 * looked up, so that a retry is recognised across finalize.
 *
 * @param changeSequenceId id of the announcement, 0 if there is none
 * @param revision of the entry after it
 * @param requestFingerprint empty if it was applied before cluster version 0.5
 */
public record RememberedEdit(
    long changeSequenceId, int revision, Effect effect, OptionalLong requestFingerprint) {

  /**
   * The edit that makes a {@link Command.ReplaceEntry} with this request id a conflict, if any.
   *
   * @param hasFingerprint whether that command has a request fingerprint
   */
  public static Optional<RememberedEdit> find(
      ReadView view, byte[] timeline, long sequenceId, byte[] requestId, boolean hasFingerprint)
      throws IOException {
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
    Optional<byte[]> stored = view.record(RecordTables.DEDUP, key(timeline, sequenceId, requestId));
    if (stored.isEmpty()) {
      return Optional.empty();
    }
    RememberedUpdate edit =
        ProtoFormat.parse(RememberedUpdate.parser(), stored.get(), "a remembered update");
    return conflicts(edit, hasFingerprint)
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
    RememberedUpdate edit = context.rememberedUpdate(key(timeline, id, requestId));
    return (edit != null && conflicts(edit, replace.requestFingerprint().isPresent()))
        || context.dedup(DedupRecord.editKey(timeline, DedupRecord.EDIT_REPLACED, id, requestId))
            != null;
  }

  /**
   * A command without a fingerprint ignores the ids of operations. But it may be the retry of one
   * with a fingerprint, through a node that has not heard of finalize yet.
   */
  private static boolean conflicts(RememberedUpdate edit, boolean hasFingerprint) {
    return hasFingerprint || edit.hasChanged();
  }

  /** Names what a request without operations asks for. On disk. */
  public static long fingerprint(ChangeType type, boolean announces, byte[] content) {
    return DedupRecord.fingerprint(2 * type.getNumber() + (announces ? 1 : 0), content);
  }

  static byte[] key(byte[] timeline, long sequenceId, byte[] requestId) {
    return DedupRecord.editKey(timeline, DedupRecord.EDIT_ENTRY_FIELDS, sequenceId, requestId);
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
