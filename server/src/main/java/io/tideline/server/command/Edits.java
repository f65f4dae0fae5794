package io.tideline.server.command;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.RememberedUpdate;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.format.DedupRecord;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.result.DeleteTimelineResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import io.tideline.server.fields.Withholding;
import java.io.IOException;
import java.util.Arrays;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The commands that change or remove what a timeline has. */
final class Edits {

  private Edits() {}

  static EditResult replace(ApplyContext context, Command.ReplaceEntry replace) throws IOException {
    if (!canAnnounce(context, replace.announcement())) {
      return new EditResult.NoIdForAnnouncement();
    }
    byte[] requestId = replace.requestId();
    if (requestId.length == 0) {
      return replaceRow(context, replace);
    }
    if (RememberedEdit.exists(context, replace)) {
      return new EditResult.Conflict();
    }
    EditResult result = replaceRow(context, replace);
    if (result instanceof EditResult.Done done) {
      byte[] timeline = replace.timeline();
      long id = replace.sequenceId();
      int revision = Revision.of(replace.value());
      if (replace.requestFingerprint().isPresent()) {
        byte[] key = RememberedEdit.freeKey(context, timeline, id, requestId);
        RememberedEdit.put(context, key, replace.requestFingerprint().getAsLong(), done, revision);
      } else {
        byte[] key = DedupRecord.editKey(timeline, DedupRecord.EDIT_REPLACED, id, requestId);
        remember(context, key, done.changeSequenceId(), 0, revision);
      }
    }
    return result;
  }

  private static EditResult replaceRow(ApplyContext context, Command.ReplaceEntry replace)
      throws IOException {
    byte[] timeline = replace.timeline();
    ApplyContext.Row row = context.row(timeline, replace.sequenceId());
    if (row == null) {
      return new EditResult.Missing();
    }
    byte[] value = replacement(context, replace, row);
    if (value == null) {
      return new EditResult.Conflict();
    }
    value = Revision.withTtl(value, Revision.ttlMillis(row.value()));
    boolean changes = row.kind() != replace.kind() || !Arrays.equals(row.value(), value);
    Effect effect = replace.requestFingerprint().isPresent() ? Effect.of(changes) : Effect.UNKNOWN;
    long changeId = announce(context, replace, changes, effect);
    if (changes) {
      byte[] stored =
          replace.announceOnce()
              ? value
              : context
                  .conversations()
                  .edited(timeline, replace.sequenceId(), value, changeId, Withholding.CONTENT);
      // The time stays that of the append: an edit does not put off expiry.
      context.out.put(
          timeline, replace.sequenceId(), row.timestampMillis(), replace.kind(), stored);
    }
    return new EditResult.Done(changeId, effect);
  }

  /** The id of the announcement, 0 if there is none. */
  private static long announce(
      ApplyContext context, Command.ReplaceEntry replace, boolean changes, Effect effect)
      throws IOException {
    boolean isRecall = replace.announceOnce();
    Command.Announcement announcement = replace.announcement();
    if (changes) {
      ChangeType type = isRecall ? ChangeType.CHANGE_TYPE_RECALLED : ChangeType.CHANGE_TYPE_UPDATED;
      announcement = context.conversations().announcement(announcement, replace.sequenceId(), type);
    }
    if (announcement == null) {
      return 0;
    }
    byte[] timeline = replace.timeline();
    return isRecall
        ? announceRecall(context, timeline, replace.sequenceId(), announcement, effect)
        : context.append(context.timeline(timeline), announcement.kind(), announcement.value());
  }

  /**
   * Writes the row of an entry whose fields were updated. Returns the id of the announcement, 0 if
   * there is none.
   *
   * @param updated with the time of the append: an edit does not put off expiry
   */
  static long update(
      ApplyContext context,
      byte[] timeline,
      long sequenceId,
      ApplyContext.Row updated,
      Command.@Nullable Announcement given,
      Withholding withholding)
      throws IOException {
    Command.Announcement announcement =
        context.conversations().announcement(given, sequenceId, ChangeType.CHANGE_TYPE_UPDATED);
    long changeId =
        announcement == null
            ? 0
            : context.append(context.timeline(timeline), announcement.kind(), announcement.value());
    byte[] stored =
        context
            .conversations()
            .edited(timeline, sequenceId, updated.value(), changeId, withholding);
    context.out.put(timeline, sequenceId, updated.timestampMillis(), updated.kind(), stored);
    return changeId;
  }

  /** The id of the announcement: an earlier one's, unless this recall has removed more. */
  static long announceRecall(
      ApplyContext context,
      byte[] timeline,
      long sequenceId,
      Command.Announcement announcement,
      Effect effect)
      throws IOException {
    byte[] key = DedupRecord.editKey(timeline, DedupRecord.EDIT_REPLACED, sequenceId);
    DedupRecord first = effect == Effect.CHANGED ? null : context.dedup(key);
    return first == null
        ? announceAndRemember(context, timeline, key, announcement)
        : first.sequenceId();
  }

  /** What a row becomes; null if it is not as the command expects. */
  private static byte @Nullable [] replacement(
      ApplyContext context, Command.ReplaceEntry replace, ApplyContext.Row row)
      throws FormatException {
    long expected = replace.expectedFingerprint();
    if (expected == Command.ReplaceEntry.NOT_RECALLED && context.isActive(ClusterVersion.V0_4)) {
      return row.kind() == replace.kind() && !Revision.isWhollyRecalled(row.value())
          ? Revision.set(replace.value(), Revision.of(row.value()) + 1)
          : null;
    }
    return Command.ReplaceEntry.fingerprint(row.kind(), row.value()) == expected
        ? replace.value()
        : null;
  }

  static EditResult delete(ApplyContext context, Command.DeleteEntry delete) throws IOException {
    if (!canAnnounce(context, delete.announcement())) {
      return new EditResult.NoIdForAnnouncement();
    }
    if (delete.requestId().length == 0) {
      return deleteRow(context, delete);
    }
    byte[] oldKey =
        DedupRecord.editKey(
            delete.timeline(), DedupRecord.EDIT_DELETED, delete.sequenceId(), delete.requestId());
    DedupRecord first = context.dedup(oldKey);
    if (first != null) {
      return new EditResult.Done(first.sequenceId());
    }
    if (context.isActive(ClusterVersion.V0_5)) {
      return deleteOnce(context, delete);
    }
    EditResult result = deleteRow(context, delete);
    if (result instanceof EditResult.Done done) {
      remember(context, oldKey, done.changeSequenceId(), 0, 0);
    }
    return result;
  }

  private static EditResult deleteOnce(ApplyContext context, Command.DeleteEntry delete)
      throws IOException {
    byte[] key =
        DedupRecord.editKey(
            delete.timeline(), DedupRecord.DELETE_REQUEST, delete.sequenceId(), delete.requestId());
    long fingerprint =
        RememberedEdit.fingerprint(
            ChangeType.CHANGE_TYPE_DELETED, delete.announcement() != null, new byte[0]);
    RememberedUpdate first = context.rememberedUpdate(key);
    if (first != null) {
      return first.getFingerprint() == fingerprint
          ? new EditResult.Done(first.getChangeSequenceId(), Effect.of(first.getChanged()))
          : new EditResult.Conflict();
    }
    EditResult result = deleteRow(context, delete);
    if (result instanceof EditResult.Done done) {
      RememberedEdit.put(context, key, fingerprint, done, 0);
    }
    return result;
  }

  private static EditResult deleteRow(ApplyContext context, Command.DeleteEntry delete)
      throws IOException {
    byte[] timeline = delete.timeline();
    byte[] key = DedupRecord.editKey(timeline, DedupRecord.EDIT_DELETED, delete.sequenceId());
    ApplyContext.Row row = context.row(timeline, delete.sequenceId());
    Effect effect = effect(context, row != null);
    if (row == null) {
      DedupRecord first = context.dedup(key);
      return first == null || first.sequenceId() == DedupRecord.PUT_SINCE
          ? new EditResult.Missing()
          : new EditResult.Done(first.sequenceId(), effect);
    }
    if (MessageRows.isChange(row.kind()) && context.conversations().areDelivered()) {
      return new EditResult.Missing(); // Devices need it. The handler reads the row, and says so.
    }
    context.out.delete(timeline, delete.sequenceId());
    if (isManual(context)) {
      remember(context, key, 0, 0, Revision.of(row.value()));
      return new EditResult.Done(0, effect);
    }
    // Unasked, a notice gets no notice: a program that deletes all it finds would never end.
    Command.Announcement announcement =
        MessageRows.isChange(row.kind()) && !context.conversations().areTracked()
            ? delete.announcement()
            : context
                .conversations()
                .announcement(
                    delete.announcement(), delete.sequenceId(), ChangeType.CHANGE_TYPE_DELETED);
    return new EditResult.Done(announceAndRemember(context, timeline, key, announcement), effect);
  }

  /**
   * The revision of what is put where an entry was deleted; 0 if that is not remembered. When the
   * new entry has expired, deleting it is no repetition of the first deletion.
   */
  static int putWhereDeleted(ApplyContext context, byte[] timeline, long sequenceId)
      throws IOException {
    byte[] key = DedupRecord.editKey(timeline, DedupRecord.EDIT_DELETED, sequenceId);
    DedupRecord deleted = context.dedup(key);
    if (deleted == null) {
      return 0;
    }
    int revision = (int) deleted.fingerprint() + 1;
    context.putDedup(
        key,
        new DedupRecord(
            DedupRecord.PUT_SINCE,
            0,
            deleted.appendTimeMillis(),
            deleted.expiresAtMillis(),
            revision));
    return revision;
  }

  static DeleteTimelineResult deleteTimeline(ApplyContext context, Command.DeleteTimeline delete)
      throws IOException {
    byte[] timeline = delete.timeline();
    ApplyContext.Head head = context.head(timeline);
    MetaRecord meta = context.meta(timeline);
    if (!head.exists() && meta == null) {
      return new DeleteTimelineResult.TimelineNotFound();
    }
    if (head.exists()) {
      context.out.deleteTimeline(timeline);
      Cursors.remove(context, timeline, Cursors.REMOVED_MAX);
      Retention.forget(context, timeline);
      context.setHead(timeline, head.withoutRows());
      TrimTime.note(context, timeline);
      context.conversations().withdraw(timeline, head.lastSequenceId());
    }
    if (meta != null) {
      deleteMeta(context, timeline, meta, delete.ofMembership());
    }

    boolean changes = meta != null || head.lastSequenceId() > head.trimmedThrough();
    return new DeleteTimelineResult.Done(head.lastSequenceId(), effect(context, changes));
  }

  /** Deletes meta for an application. Of a member's record, the cluster's fields stay. */
  static void deleteMeta(
      ApplyContext context, byte[] timeline, MetaRecord present, boolean ofMembership)
      throws IOException {
    Optional<Message> rest =
        ofMembership
            ? MembershipRecords.deleted(Message.parseFrom(present.value()))
            : Optional.empty();
    if (rest.isPresent()) {
      var _ = context.putNextMeta(timeline, present, ProtoFormat.encode(rest.get()));
      MembershipRecords.noteFieldsChanged(context.out, timeline);
    } else {
      context.deleteMeta(timeline, present);
    }
    context.conversations().noteMetaDeleted(timeline);
  }

  private static boolean canAnnounce(
      ApplyContext context, Command.@Nullable Announcement announcement) {
    return announcement == null || !isManual(context);
  }

  static boolean isManual(ApplyContext context) {
    return context.state().options().sequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL;
  }

  private static Effect effect(ApplyContext context, boolean changes) {
    return context.isActive(ClusterVersion.V0_5) ? Effect.of(changes) : Effect.UNKNOWN;
  }

  /** The id of the announcement, 0 if there is none; a repetition of the edit will know it. */
  private static long announceAndRemember(
      ApplyContext context,
      byte[] timeline,
      byte[] key,
      Command.@Nullable Announcement announcement)
      throws IOException {
    long previous = context.head(timeline).lastSequenceId();
    long sequenceId =
        announcement == null
            ? 0
            : context.append(context.timeline(timeline), announcement.kind(), announcement.value());
    remember(context, key, sequenceId, previous, 0);
    return sequenceId;
  }

  static void remember(
      ApplyContext context, byte[] key, long sequenceId, long previous, long fingerprint) {
    long expiresAt = forgottenAtMillis(context);
    context.putDedup(
        key, new DedupRecord(sequenceId, previous, context.stamp, expiresAt, fingerprint));
  }

  /** When an edit of now is forgotten. It is still known when exactly the window has passed. */
  static long forgottenAtMillis(ApplyContext context) {
    return context.stamp + context.state().options().store().getDedupWindowMs() + 1;
  }
}
