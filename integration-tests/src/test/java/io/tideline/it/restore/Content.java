package io.tideline.it.restore;

import io.tideline.client.Identifier;
import io.tideline.client.MetaListSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import java.util.ArrayList;
import java.util.List;

/** All that readers can learn of a store, but for its name and its epochs. */
final class Content {

  /** One answer about a timeline. */
  record Fact(Identifier timeline, String kind, List<Object> values) {}

  private Content() {}

  /** In an order that follows from the content alone. */
  static List<Fact> of(TidelineClient client, String store) {
    List<Fact> facts = new ArrayList<>();
    for (TimelineHead head : client.timelines(TimelineListSpec.of(store))) {
      Identifier id = head.timeline().identifier();
      facts.add(
          new Fact(
              id,
              "head",
              List.of(
                  head.lastSequenceId(),
                  head.firstRetainedSequenceId(),
                  head.trimmedThroughSequenceId(),
                  head.lastAppendTime())));
      client
          .scan(ScanSpec.of(head.timeline()))
          .forEach(entry -> facts.add(new Fact(id, "entry", List.of(entry))));
      client
          .cursors()
          .list(head.timeline())
          .forEach(
              at ->
                  facts.add(
                      new Fact(
                          id, "cursor", List.of(at.reader(), at.sequenceId(), at.updateTime()))));
      facts.add(
          new Fact(
              id,
              "unread",
              List.of(client.cursors().unread(store, "ana", List.of(id)).getFirst().orThrow())));
    }
    client
        .meta()
        .list(MetaListSpec.of(store))
        .forEach(
            meta ->
                facts.add(
                    new Fact(
                        meta.timeline().identifier(),
                        "meta",
                        List.of(meta.fields(), meta.revision(), meta.updateTime()))));
    Chats.WORDS.forEach(word -> facts.addAll(hits(client, store, word)));
    return facts;
  }

  private static List<Fact> hits(TidelineClient client, String store, String word) {
    SearchSpec search = SearchSpec.builder(store, Query.match("text", word)).limit(100).build();
    List<Fact> hits = new ArrayList<>();
    client
        .search()
        .allMessages(search)
        .forEach(
            hit ->
                hits.add(new Fact(hit.timeline().identifier(), "hit", List.of(word, hit.entry()))));
    client
        .search()
        .allMeta(search)
        .forEach(
            hit ->
                hits.add(new Fact(hit.meta().timeline().identifier(), "meta hit", List.of(word))));
    return hits;
  }

  /** Of some timelines. */
  static List<Fact> only(List<Fact> facts, String... conversations) {
    List<Identifier> wanted = List.of(conversations).stream().map(Identifier::of).toList();
    return facts.stream().filter(fact -> wanted.contains(fact.timeline())).toList();
  }
}
