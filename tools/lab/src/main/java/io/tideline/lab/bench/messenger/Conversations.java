package io.tideline.lab.bench.messenger;

import io.tideline.client.AppendItem;
import io.tideline.client.AppendOutcome;
import io.tideline.client.Conversation;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchSpec;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.stream.Gatherers;
import java.util.stream.Stream;

/** A conversation store of Tideline in the benchmark's terms: what both ways of sending share. */
record Conversations(TidelineClient client, String store) {
  static final String SENDER = "sender";
  static final String TEXT = "text";

  // As a messenger's stores have by default.
  static final Duration INBOX_TTL = Duration.ofDays(14);
  static final IndexSchema INDEX = IndexSchema.builder().keyword(SENDER).text(TEXT).build();

  /** The most that one call takes. */
  static final int BATCH = 1_000;

  static String userName(int user) {
    return "u" + user;
  }

  static String name(int conversation) {
    return "c" + conversation;
  }

  /** Of a user's or a conversation's name. */
  static int number(String name) {
    return Integer.parseInt(name, 1, name.length(), 10);
  }

  static String lastField(TimelineKey timeline) {
    return ((Value.Text) timeline.identifier().values().getLast()).value();
  }

  static Message.Builder message(int sender, String text) {
    return Message.builder().put(SENDER, userName(sender)).put(TEXT, text);
  }

  static String text(Entry entry) {
    return entry.message().getString(TEXT).orElseThrow();
  }

  static Line line(String conversation, long id, Message message) {
    return new Line(
        number(conversation),
        id,
        number(message.getString(SENDER).orElseThrow()),
        message.getString(TEXT).orElseThrow());
  }

  private static Line line(TimelineKey timeline, Entry entry) {
    return line(lastField(timeline), entry.sequenceId(), entry.message());
  }

  static List<Line> lines(SearchResult<MessageHit> found) {
    return found.hits().stream().map(hit -> line(hit.timeline(), hit.entry())).toList();
  }

  static List<Backend.Listed> listed(Iterable<Conversation> conversations) {
    List<Backend.Listed> rows = new ArrayList<>();
    for (Conversation one : conversations) {
      Entry last = Objects.requireNonNull(one.orThrow().lastMessage(), "a last message");
      rows.add(
          new Backend.Listed(
              line(one.timeline(), last),
              last.appendTime(),
              one.cursorSequenceId(),
              one.unreadCount()));
    }
    return rows;
  }

  TimelineKey timeline(int conversation) {
    return TimelineKey.of(store, name(conversation));
  }

  void load(List<Line> history) {
    appendAll(
        history.stream()
            .map(
                line ->
                    AppendItem.of(
                        timeline(line.conversation()),
                        message(line.sender(), line.text()).build())));
  }

  void appendAll(Stream<AppendItem> items) {
    items
        .gather(Gatherers.windowFixed(BATCH))
        .forEach(batch -> client.appendAll(batch).forEach(AppendOutcome::orThrow));
  }

  /** A search of the whole store sees every acknowledged write, so it waits for the index. */
  void awaitIndex() {
    var _ = client.search().messages(SearchSpec.of(store, Query.searchBox(TEXT, "tideline")));
  }
}
