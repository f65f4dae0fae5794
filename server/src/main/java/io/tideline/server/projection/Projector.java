package io.tideline.server.projection;

import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.Value;
import io.tideline.server.fields.FieldTimes;
import java.util.Map;

/** Reduces entries and meta to the fields a read asked for. */
public final class Projector {

  private Projector() {}

  /** Whether the projection leaves everything in. */
  public static boolean isAll(Projection projection) {
    return !projection.getIdsOnly() && projection.getFieldNamesCount() == 0;
  }

  public static Entry apply(Projection projection, Entry entry) {
    if (isAll(projection) || !entry.hasMessage()) {
      return entry;
    }
    if (projection.getIdsOnly()) {
      return entry.toBuilder()
          .clearMessage()
          .clearEarlier()
          .clearReactions()
          .clearReactionSequenceId()
          .clearFieldTimesMs()
          .clearAdditionSequenceIds()
          .build();
    }
    return FieldTimes.withFields(entry, apply(projection, entry.getMessage()))
        .clearEarlier()
        .clearReactions()
        .clearReactionSequenceId()
        .build();
  }

  public static Message apply(Projection projection, Message message) {
    if (isAll(projection)) {
      return message;
    }
    Message.Builder kept = Message.newBuilder();
    if (!projection.getIdsOnly()) {
      Map<String, Value> fields = message.getFieldsMap();
      for (String name : projection.getFieldNamesList()) {
        Value value = fields.get(name);
        if (value != null) {
          kept.putFields(name, value);
        }
      }
    }
    return kept.build();
  }
}
