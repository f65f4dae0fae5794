package io.tideline.server.fields;

import com.google.common.collect.Maps;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import java.util.Collection;
import java.util.Optional;
import java.util.Set;

/** What a recall leaves of an entry, and what may be changed afterwards. */
public final class Recalls {

  private Recalls() {}

  /** The entry after a recall that keeps some fields; the same if there is nothing to remove. */
  public static Entry apply(Entry present, Collection<String> keptNames) {
    Message fields = present.getMessage();
    Message.Builder kept = Message.newBuilder();
    for (String name : keptNames) {
      if (fields.containsFields(name)) {
        kept.putFields(name, fields.getFieldsOrThrow(name));
      }
    }
    if (present.getRecalled() && kept.getFieldsCount() == fields.getFieldsCount()) {
      return present;
    }
    Entry.Builder recalled =
        Entry.newBuilder()
            .setKind(present.getKind())
            .setRevision(present.getRevision() + 1)
            .setTtlMs(present.getTtlMs())
            .setRecalled(true);
    if (kept.getFieldsCount() > 0) {
      recalled
          .setMessage(kept)
          .setEditSequenceId(present.getEditSequenceId())
          .putAllAdditionSequenceIds(
              Maps.filterKeys(present.getAdditionSequenceIdsMap(), kept::containsFields));
    }
    return recalled.build();
  }

  /** A name that leads into a JSON field which is not kept whole, and would be lost with it. */
  public static Optional<String> lostPath(Entry present, Collection<String> keptNames) {
    Set<String> kept = Set.copyOf(keptNames);
    return keptNames.stream()
        .filter(name -> !present.getMessage().containsFields(name))
        .filter(
            name ->
                !kept.containsAll(
                    PathOperations.holders(present.getMessage().getFieldsMap(), name)))
        .findFirst();
  }

  /** Whether a recalled entry has all these fields, so that their update brings back no other. */
  public static boolean keeps(Entry entry, Collection<String> names) {
    return entry.getRecalled()
        && entry.hasMessage()
        && names.stream().allMatch(name -> keeps(entry.getMessage(), name, names));
  }

  /** A path stays inside its JSON value, unless the same update replaces that. */
  private static boolean keeps(Message kept, String name, Collection<String> names) {
    return kept.containsFields(name)
        || !names.containsAll(PathOperations.holders(kept.getFieldsMap(), name));
  }
}
