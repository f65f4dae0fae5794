package io.tideline.tools.im;

import io.tideline.client.search.MessageHit;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchSpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * What a search has found.
 *
 * @param hits the newest first
 * @param gaveUp whether it ended before its limit, among too many hits that are not shown
 */
public record ImHits(List<ImHit> hits, boolean gaveUp) {

  /** Ten pages: a busy group may have millions of hits that are not to be shown. */
  private static final int HIDDEN_HITS_MAX = 1_000;

  public ImHits {
    hits = List.copyOf(hits);
  }

  /** Pages through a search for what people have written, leaving out who joined and left. */
  static ImHits collect(
      SearchSpec first, Function<SearchSpec, SearchResult<MessageHit>> search, int limit) {
    List<ImHit> found = new ArrayList<>();
    int hidden = 0;
    for (Optional<SearchSpec> next = Optional.of(first); next.isPresent(); ) {
      SearchResult<MessageHit> page = search.apply(next.get());
      for (MessageHit hit : page.hits()) {
        if (ImMessage.kindOf(hit.entry()) == ImMessage.Kind.TEXT) {
          String conversation = ImStores.text(hit.timeline().identifier(), 0);
          ImMessage message = ImMessage.of(hit.entry());
          found.add(new ImHit(conversation, message, hit.highlights().stream().findFirst()));
        } else if (++hidden == HIDDEN_HITS_MAX) {
          return new ImHits(found, true);
        }
        if (found.size() >= limit) {
          return new ImHits(found, false);
        }
      }
      next = page.nextPageToken().map(first::withPageToken);
    }
    return new ImHits(found, false);
  }
}
