package io.tideline.server.fields;

import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Message;
import java.util.Set;
import java.util.TreeSet;

/**
 * What a change of a message withholds from those who have left before it. The row records that
 * with the id of the change, and {@code Sight} obeys it.
 */
@FunctionalInterface
public interface Withholding {
  /** Of a change that only takes away. */
  Withholding NOTHING = _ -> Entry.getDefaultInstance();

  /** Of an edit. */
  Withholding CONTENT = changeId -> Entry.newBuilder().setEditSequenceId(changeId).build();

  /** Of a new reaction that is a record. */
  Withholding REACTIONS = changeId -> Entry.newBuilder().setReactionSequenceId(changeId).build();

  /** Of taking back a reaction that is a record. */
  Withholding REACTION_REMOVED = new Taking(NOTHING, Loss.REACTION);

  /** What a change takes away although no mark in the row tells of it. */
  enum Loss {
    NONE,
    REACTION,
    VALUE_OF_A_SET
  }

  /** Another withholding, of a change that also has a loss. */
  record Taking(Withholding rest, Loss loss) implements Withholding {
    @Override
    public Entry marks(long changeId) {
      return rest.marks(changeId);
    }
  }

  /** The fields that the row gets. */
  Entry marks(long changeId);

  default Loss loss() {
    return Loss.NONE;
  }

  /** Of an update. If it changes only counters and sets, it withholds only those fields. */
  static Withholding of(FieldUpdate update, Message before, Message after) {
    if (!UpdateModes.onlyReacts(update)) {
      return CONTENT;
    }
    if (update.getOperationsMap().values().stream().allMatch(FieldOperation::hasRemoveFromSet)) {
      return new Taking(NOTHING, Loss.VALUE_OF_A_SET);
    }
    // An operation's name may be a path, so the values tell which fields it has written.
    Set<String> written = new TreeSet<>();
    after
        .getFieldsMap()
        .forEach(
            (name, value) -> {
              if (!value.equals(before.getFieldsMap().get(name))) {
                written.add(name);
              }
            });
    Withholding additions =
        changeId -> {
          Entry.Builder marks = Entry.newBuilder();
          written.forEach(name -> marks.putAdditionSequenceIds(name, changeId));
          return marks.build();
        };
    return update.getOperationsMap().values().stream().anyMatch(FieldOperation::hasRemoveFromSet)
        ? new Taking(additions, Loss.VALUE_OF_A_SET)
        : additions;
  }
}
