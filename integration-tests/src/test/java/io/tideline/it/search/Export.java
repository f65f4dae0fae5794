package io.tideline.it.search;

import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.MetaListSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.it.harness.Indexes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** All of the {@link Chat}, as scans and listings return it. */
record Export(List<Document> messages, List<Document> metas) {

  static Export read(TidelineClient client) {
    List<Document> messages = new ArrayList<>();
    for (TimelineKey timeline : Chat.TIMELINES) {
      for (Entry entry : client.scan(ScanSpec.of(timeline))) {
        if (Indexes.isMessage(entry)) {
          messages.add(Document.of(timeline, entry));
        }
      }
    }
    List<Document> metas = new ArrayList<>();
    client.meta().list(MetaListSpec.of(Chat.STORE)).forEach(meta -> metas.add(Document.of(meta)));
    return new Export(messages, metas);
  }

  List<Document> of(IndexKind kind) {
    return kind == IndexKind.META ? metas : messages;
  }

  /** In no particular order. */
  List<Document> find(IndexKind kind, SearchScope scope, Query query) {
    Predicate<Identifier> isInScope = timelines(scope);
    return of(kind).stream()
        .filter(document -> isInScope.test(document.timeline()))
        .filter(BruteForce.matcher(query))
        .toList();
  }

  Predicate<Identifier> timelines(SearchScope scope) {
    return switch (scope) {
      case SearchScope.WholeStore _ -> _ -> true;
      case SearchScope.Timelines(List<Identifier> listed) -> Set.copyOf(listed)::contains;
      case SearchScope.Prefix(Identifier prefix) ->
          timeline -> timeline.values().subList(0, prefix.values().size()).equals(prefix.values());
      case SearchScope.ByMeta(String _, Query query) ->
          metas.stream()
                  .filter(BruteForce.matcher(query))
                  .map(Document::timeline)
                  .collect(Collectors.toSet())
              ::contains;
    };
  }
}
