package io.tideline.lab.torture;

import io.tideline.client.Conversation;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.HistoryPage;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.Value;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/**
 * All that a user is shown, by the server or by a device.
 *
 * @param list newest first
 * @param messages by conversation and id
 */
record Screen(List<Row> list, long badge, Map<String, Map<Long, Entry>> messages) {
  private static final int PAGE = 1_000;

  /** A row of the list without its coverage, which events do not keep current. */
  record Row(
      String name,
      Optional<Entry> last,
      int unread,
      boolean isCapped,
      long cursor,
      Message meta,
      Message membership) {
    static Row of(Conversation row) {
      return new Row(
          ((Value.Text) row.orThrow().timeline().identifier().values().getFirst()).value(),
          Optional.ofNullable(row.lastMessage()),
          row.unreadCount(),
          row.unreadCapped(),
          row.cursorSequenceId(),
          row.meta(),
          row.membership());
    }

    boolean isLeft() {
      return membership.getLong("through").isPresent();
    }

    Row withLast(Optional<Entry> other) {
      return new Row(name, other, unread, isCapped, cursor, meta, membership);
    }
  }

  static Screen ofServer(Messenger messenger, String user) {
    List<Row> list = rows(messenger.conversations(user));
    Map<String, Map<Long, Entry>> messages = new TreeMap<>();
    list.forEach(row -> messages.put(row.name, history(messenger, user, row.name)));
    return new Screen(list, messenger.unread(user).messages(), messages);
  }

  /** The same messages, with the list and the badge that these options give. */
  Screen with(ListOptions options, Messenger messenger, String user) {
    return new Screen(
        rows(messenger.conversations(user, options)),
        messenger.unread(user, options).messages(),
        messages);
  }

  /**
   * @param talks all that there are, since a device may keep messages without a row
   */
  static Screen ofDevice(DeviceState device, List<String> talks) {
    Map<String, Map<Long, Entry>> messages = new TreeMap<>();
    talks.forEach(talk -> messages.put(talk, byId(device.messages(talk))));
    return new Screen(
        device.conversations().stream().map(view -> Row.of(view.row())).toList(),
        device.unread().messages(),
        messages);
  }

  private static List<Row> rows(Iterable<Conversation> list) {
    return StreamSupport.stream(list.spliterator(), false).map(Row::of).toList();
  }

  private static Map<Long, Entry> history(Messenger messenger, String user, String talk) {
    HistoryPage page = messenger.history(user, talk, 0, PAGE);
    List<Entry> entries = new ArrayList<>(page.entries());
    while (page.hasMore()) {
      page = messenger.history(user, talk, page.nextBeforeSequenceId(), PAGE);
      entries.addAll(page.entries());
    }
    return byId(entries);
  }

  private static Map<Long, Entry> byId(List<Entry> entries) {
    return entries.stream().collect(Collectors.toMap(Entry::sequenceId, entry -> entry));
  }

  Map<Long, Entry> messages(String talk) {
    return messages.getOrDefault(talk, Map.of());
  }

  /**
   * Adds the later edits and reactions in conversations that the user has left, of which no device
   * is told. Recalls and removals must still have reached it.
   */
  Screen withEditsAfterLeaving(Screen server) {
    List<Row> rows = new ArrayList<>();
    Map<String, Map<Long, Entry>> edited = new TreeMap<>(messages);
    for (Row row : list) {
      UnaryOperator<Entry> edit =
          entry -> row.isLeft() ? server.laterRevision(row.name, entry) : entry;
      rows.add(row.withLast(row.last.map(edit)));
      edited.put(row.name, byId(messages(row.name).values().stream().map(edit).toList()));
    }
    return new Screen(rows, badge, edited);
  }

  private Entry laterRevision(String talk, Entry entry) {
    Entry own = messages(talk).getOrDefault(entry.sequenceId(), entry);
    return own.revision() > entry.revision() && !own.recalled() ? own : entry;
  }

  /** The first difference from the server's screen, which the others mostly follow from. */
  Optional<String> difference(Screen server) {
    return messages.keySet().stream()
        .flatMap(talk -> difference(talk + " id", messages(talk), server.messages(talk)).stream())
        .findFirst()
        .or(() -> difference("the row", rowsByName(), server.rowsByName()))
        .or(() -> difference("the", summary(), server.summary()));
  }

  private static <K extends Comparable<K>> Optional<String> difference(
      String what, Map<K, ?> found, Map<K, ?> expected) {
    return Stream.concat(found.keySet().stream(), expected.keySet().stream())
        .filter(key -> !Objects.equals(found.get(key), expected.get(key)))
        .min(Comparator.naturalOrder())
        .map(
            key ->
                "shows %s %s as %s, but the server as %s"
                    .formatted(what, key, found.get(key), expected.get(key)));
  }

  private Map<String, Row> rowsByName() {
    return list.stream().collect(Collectors.toMap(Row::name, row -> row));
  }

  private Map<String, Object> summary() {
    return Map.of("order", list.stream().map(Row::name).toList(), "badge", badge);
  }
}
