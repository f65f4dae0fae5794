package io.tideline.lab.torture;

import io.tideline.client.Entry;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * What inboxes and devices must have of a conversation, once all is delivered.
 *
 * @param messages in their final state, by id
 * @param edits the id of the CHANGE entry that brought each edited text
 */
record TalkModel(
    String name, boolean isLarge, NavigableMap<Long, Entry> messages, Map<String, Long> edits) {

  /** The messages of a user's periods. */
  private NavigableMap<Long, Entry> owedTo(String user) {
    NavigableMap<Long, Entry> owed = new TreeMap<>();
    boolean isMember = false;
    for (Entry entry : messages.values()) {
      isMember |= says(entry, Talk.JOINED, user);
      if (isMember) {
        owed.put(entry.sequenceId(), entry);
      }
      isMember &= !says(entry, Talk.LEFT, user);
    }
    return owed;
  }

  private static boolean says(Entry entry, String what, String user) {
    return entry.message().getString(what).equals(Optional.of(user));
  }

  /**
   * A device has exactly the messages of its user's periods. A present member's are in their final
   * state. A former member's have no text from after leaving.
   */
  void checkDevice(String user, Map<Long, Entry> shown, Consumer<String> findings) {
    NavigableMap<Long, Entry> owed = owedTo(user);
    boolean hasLeft = !owed.isEmpty() && says(owed.lastEntry().getValue(), Talk.LEFT, user);
    for (long id : shown.keySet()) {
      if (!owed.containsKey(id)) {
        findings.accept("has id " + id + " of " + name + ", which is deleted or not its user's");
      }
    }
    for (Entry original : owed.values()) {
      Entry entry = shown.get(original.sequenceId());
      boolean mustBeFinal = !hasLeft || original.recalled();
      if (entry == null) {
        findings.accept("lacks id " + original.sequenceId() + " of " + name);
      } else if (mustBeFinal && !entry.equals(original)) {
        findings.accept("has " + entry + " where " + name + " has " + original);
      } else if (hasLeft
          && entry.message().getString(Talk.TEXT).map(edits::get).orElse(0L) > owed.lastKey()) {
        findings.accept("has a text from after leaving " + name + ": " + entry);
      }
    }
  }

  /** A device makes up for a missing row and drops a repeated one, so inboxes are checked too. */
  void checkInbox(String user, List<Entry> inbox, Consumer<String> findings) {
    List<Long> delivered = new ArrayList<>();
    for (Entry row : inbox) {
      if (says(row, "conversation", name)) {
        long id = row.message().getLong("conversation_sequence_id").orElseThrow();
        Optional<Entry> original = Optional.ofNullable(messages.get(id));
        original.ifPresent(_ -> delivered.add(id));
        Optional<String> text = row.message().getString(Talk.TEXT);
        if (text.isPresent()
            && !text.equals(original.flatMap(entry -> entry.message().getString(Talk.TEXT)))) {
          findings.accept("keeps a withdrawn text of id " + id + " of " + name);
        }
      }
    }
    Set<Long> owed = owedTo(user).keySet();
    if (!isLarge && !delivered.equals(List.copyOf(owed))) {
      Set<Long> missing = new TreeSet<>(owed);
      delivered.forEach(missing::remove);
      findings.accept(
          missing.isEmpty()
              ? "has messages of " + name + " twice, out of order, or that are not its user's"
              : "lacks the ids " + missing + " of " + name);
    }
  }
}
