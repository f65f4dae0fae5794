package io.tideline.tools.dump;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.MetaListSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreInfo;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;

/** What every kind of read answers about a store, by question. */
final class Answers {
  private final TidelineClient client;
  private final StoreInfo store;
  private final String name;
  private final Map<String, Object> answers = new LinkedHashMap<>();

  private Answers(TidelineClient client, String name) {
    this.client = client;
    this.name = name;
    this.store = client.stores().describe(name).store();
  }

  static Map<String, Object> of(TidelineClient client, String store, List<Identifier> timelines) {
    Answers asked = new Answers(client, store);
    asked.askStore(timelines);
    timelines.forEach(timeline -> asked.askTimeline(new TimelineKey(store, timeline)));
    asked.askIndexes();
    return asked.answers;
  }

  static void assertSame(Map<String, Object> actual, Map<String, Object> expected) {
    expected.forEach(
        (question, answer) -> assertThat(actual.get(question)).as(question).isEqualTo(answer));
    assertThat(actual.keySet()).isEqualTo(expected.keySet());
  }

  private void askStore(List<Identifier> timelines) {
    answers.put("schema", store.identifierSchema());
    answers.put("options", store.options());
    askAll("timelines", client.timelines(TimelineListSpec.of(name)));
    askAll("metas", client.meta().list(MetaListSpec.of(name)));
    askAll("heads", client.heads(name, timelines));
    askAll("latest", client.latest(name, timelines));
    for (String reader : GeneratedStore.READERS) {
      askAll("cursors of " + reader, client.cursors().get(name, reader, timelines));
      askAll("unread of " + reader, client.cursors().unread(name, reader, timelines));
    }
    SyncSpec.Builder sync = SyncSpec.builder(name).limitPerTimeline(2);
    timelines.forEach(sync::fromFirst);
    askAll("sync", client.sync(sync.build()));
  }

  private void askTimeline(TimelineKey timeline) {
    List<Entry> entries = new ArrayList<>();
    client.scan(ScanSpec.builder(timeline).pageSize(1_000).build()).forEach(entries::add);
    askAll("entries of " + timeline, entries);
    askAll("cursors of " + timeline, client.cursors().list(timeline));
    if (entries.size() == 1 && client.head(timeline).appendedCount() == 1) {
      return;
    }
    ask("meta of " + timeline, () -> client.meta().get(timeline));
    askPage(ScanSpec.builder(timeline).pageSize(3).build());
    askPage(ScanSpec.builder(timeline).backward().pageSize(3).build());
    boolean hasTimes = store.options().sequenceMode() != SequenceMode.MANUAL;
    if (hasTimes) {
      askPage(ScanSpec.builder(timeline).fromTime(Instant.ofEpochMilli(1)).pageSize(2).build());
    }
    for (Entry entry : entries.subList(0, Math.min(3, entries.size()))) {
      for (long id : List.of(entry.sequenceId() - 1, entry.sequenceId())) {
        ask("entry " + id + " of " + timeline, () -> client.get(timeline, id));
        askPage(ScanSpec.builder(timeline).from(id).pageSize(1).build());
      }
      if (hasTimes) {
        askPage(ScanSpec.builder(timeline).fromTime(entry.appendTime()).pageSize(1).build());
      }
    }
  }

  private void askIndexes() {
    client.stores().awaitIndexes(name, Duration.ofMinutes(5));
    for (Query query : List.of(Query.match("text", "sail"), Query.exists(IndexField.DIRTY))) {
      Set<Object> hits = new HashSet<>();
      client
          .search()
          .allMessages(SearchSpec.builder(name, query).limit(1_000).build())
          .forEach(hit -> hits.add(List.of(hit.timeline(), hit.entry())));
      assertThat(hits).isNotEmpty();
      answers.put("search " + query, hits);
    }
    Set<Object> metas = new HashSet<>();
    client.search().allMeta(SearchSpec.of(name, Query.all())).forEach(hit -> metas.add(hit.meta()));
    answers.put("search of meta", metas);
  }

  private void askPage(ScanSpec scan) {
    ask(scan + " in pages of " + scan.pageSize(), () -> client.scanPage(scan));
  }

  private void askAll(String question, Iterable<?> parts) {
    int index = 0;
    for (Object part : parts) {
      answers.put(question + " #" + index++, part);
    }
  }

  /** A refusal is an answer too. */
  private void ask(String question, Supplier<Object> read) {
    try {
      answers.put(question, read.get());
    } catch (TidelineException refused) {
      if (refused.isRetryable()) {
        throw refused;
      }
      answers.put(question, refused.code());
    }
  }
}
