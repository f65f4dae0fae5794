package io.tideline.server.fields;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;

/** Keeps what an entry records by field name to the fields that it has. */
public final class FieldTimes {

  private FieldTimes() {}

  /** The entry with other fields. One that it loses leaves no trace of its name. */
  public static Entry.Builder withFields(Entry entry, Message fields) {
    Entry.Builder changed = entry.toBuilder().setMessage(fields);
    for (String name : entry.getFieldTimesMsMap().keySet()) {
      if (!fields.containsFields(name)) {
        changed.removeFieldTimesMs(name);
      }
    }
    for (String name : entry.getAdditionSequenceIdsMap().keySet()) {
      if (!fields.containsFields(name)) {
        changed.removeAdditionSequenceIds(name);
      }
    }
    return changed;
  }
}
