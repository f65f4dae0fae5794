package io.tideline.server.command;

import com.google.common.primitives.Bytes;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.ChangeType;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.server.fields.UpdateModes;
import org.jspecify.annotations.Nullable;

/**
 * What delivery adds to edits. It learns of them only from CHANGE entries, so each is announced. An
 * edited row names its announcement, which tells whether a former member may read it.
 */
final class DeliveredEdits {
  private DeliveredEdits() {}

  /**
   * The announcement of an edit that changes something: the given one, or one that delivery needs.
   */
  static Command.@Nullable Announcement announcement(
      ApplyContext context, Command.@Nullable Announcement given, long target, ChangeType type) {
    if (given != null || !context.conversations().areTracked()) {
      return given;
    }
    Entry change =
        Entry.newBuilder()
            .setKind(EntryKind.ENTRY_KIND_CHANGE)
            .setTargetSequenceId(target)
            .setChangeType(type)
            .build();
    return new Command.Announcement(EntryKind.ENTRY_KIND_CHANGE_VALUE, change.toByteArray());
  }

  /** The value of an edited row. Of a field that comes twice, protobuf takes the last. */
  static byte[] edited(ApplyContext context, byte[] value, long changeSequenceId) {
    return context.conversations().areTracked()
        ? Bytes.concat(
            value, Entry.newBuilder().setEditSequenceId(changeSequenceId).build().toByteArray())
        : value;
  }

  /** Whether an update changes only counters and sets, and so leaves copies as they are. */
  static boolean isReaction(FieldUpdate update) {
    return !UpdateModes.replaces(update.getMode())
        && update.getOperationsMap().values().stream()
            .allMatch(one -> one.hasIncrement() || one.hasAddToSet() || one.hasRemoveFromSet());
  }
}
