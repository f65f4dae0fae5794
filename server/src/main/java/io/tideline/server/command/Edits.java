package io.tideline.server.command;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import java.io.IOException;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/** The commands that change or remove what a timeline has. */
final class Edits {

  private Edits() {}

  static EditResult replace(ApplyContext context, Command.ReplaceEntry replace) throws IOException {
    if (!canAnnounce(context, replace.announcement())) {
      return new EditResult.NoIdForAnnouncement();
    }
    byte[] request =
        requestKey(
            DedupRecord.EDIT_REPLACED,
            replace.timeline(),
            replace.sequenceId(),
            replace.requestId());
    if (request != null && context.dedup(request) != null) {
      return new EditResult.Conflict();
    }
    EditResult result = replaceRow(context, replace);
    if (request != null && result instanceof EditResult.Done(long changeSequenceId)) {
      remember(context, request, changeSequenceId, 0, Revision.of(replace.value()));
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
    if (row.kind() != replace.kind() || !Arrays.equals(row.value(), value)) {
      // The time stays that of the append: an edit does not put off expiry.
      context.out.put(timeline, replace.sequenceId(), row.timestampMillis(), replace.kind(), value);
    }
    Command.Announcement announcement = replace.announcement();
    if (announcement == null) {
      return new EditResult.Done(0);
    }
    if (!replace.announceOnce()) {
      return new EditResult.Done(
          context.append(context.timeline(timeline), announcement.kind(), announcement.value()));
    }
    byte[] key = DedupRecord.editKey(timeline, DedupRecord.EDIT_REPLACED, replace.sequenceId());
    DedupRecord first = context.dedup(key);
    if (first != null) {
      return new EditResult.Done(first.sequenceId());
    }
    return new EditResult.Done(announceAndRemember(context, timeline, key, announcement));
  }

  /** What a row becomes; null if it is not as the command expects. */
  private static byte @Nullable [] replacement(
      ApplyContext context, Command.ReplaceEntry replace, ApplyContext.Row row)
      throws FormatException {
    long expected = replace.expectedFingerprint();
    if (expected == Command.ReplaceEntry.NOT_RECALLED && context.isActive(ClusterVersion.V0_4)) {
      return row.kind() == replace.kind() && !Revision.isRecalled(row.value())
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
    byte[] request =
        requestKey(
            DedupRecord.EDIT_DELETED, delete.timeline(), delete.sequenceId(), delete.requestId());
    DedupRecord first = request == null ? null : context.dedup(request);
    if (first != null) {
      return new EditResult.Done(first.sequenceId());
    }
    EditResult result = deleteRow(context, delete);
    if (request != null && result instanceof EditResult.Done(long changeSequenceId)) {
      remember(context, request, changeSequenceId, 0, 0);
    }
    return result;
  }

  private static EditResult deleteRow(ApplyContext context, Command.DeleteEntry delete)
      throws IOException {
    byte[] timeline = delete.timeline();
    byte[] key = DedupRecord.editKey(timeline, DedupRecord.EDIT_DELETED, delete.sequenceId());
    ApplyContext.Row row = context.row(timeline, delete.sequenceId());
    if (row == null) {
      DedupRecord first = context.dedup(key);
      return first == null || first.sequenceId() == DedupRecord.PUT_SINCE
          ? new EditResult.Missing()
          : new EditResult.Done(first.sequenceId());
    }
    context.out.delete(timeline, delete.sequenceId());
    if (isManual(context)) {
      remember(context, key, 0, 0, Revision.of(row.value()));
      return new EditResult.Done(0);
    }
    return new EditResult.Done(announceAndRemember(context, timeline, key, delete.announcement()));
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
    }
    if (meta != null) {
      context.deleteMeta(timeline, meta);
    }
    return new DeleteTimelineResult.Done(head.lastSequenceId());
  }

  private static boolean canAnnounce(
      ApplyContext context, Command.@Nullable Announcement announcement) {
    return announcement == null || !isManual(context);
  }

  static boolean isManual(ApplyContext context) {
    return context.state().options().sequenceMode() == SequenceMode.SEQUENCE_MODE_MANUAL;
  }

  /** Key of what is remembered of a request, null if it has no id. */
  private static byte @Nullable [] requestKey(
      int edit, byte[] timeline, long sequenceId, byte[] requestId) {
    return requestId.length == 0
        ? null
        : DedupRecord.editKey(timeline, edit, sequenceId, requestId);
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
