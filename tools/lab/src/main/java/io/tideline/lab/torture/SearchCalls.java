package io.tideline.lab.torture;

import io.tideline.client.Identifier;
import io.tideline.client.Projection;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.lab.torture.History.Append;
import io.tideline.lab.torture.History.Gone;
import io.tideline.lab.torture.History.Hit;
import io.tideline.lab.torture.History.Search;
import io.tideline.lab.torture.History.Value;
import io.tideline.lab.torture.History.Wanted;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/**
 * The searches of a chat's clients, each noted in the history with what it found.
 *
 * <p>Threading: safe for many threads.
 */
final class SearchCalls {

  /** The largest page there is: far more than a search for some messages may find. */
  private static final int PAGE = 1_000;

  /** Without the data, which may be large enough to end a page. */
  private static final Projection VALUE_ONLY = Projection.of("writer", "number");

  private final TortureWorld world;
  private final History history;
  private final Map<Identifier, Integer> numbers = new HashMap<>();

  SearchCalls(TortureWorld world, History history) {
    this.world = world;
    this.history = history;
    for (int timeline = 0; timeline < world.timelines(); timeline++) {
      numbers.put(world.timeline(timeline).identifier(), timeline);
    }
  }

  /**
   * Notes nothing if the search fails because nodes are in trouble.
   *
   * @param byText whether to ask for the words of the messages, or for their numbers
   * @throws TidelineException if it failed for another reason
   */
  void search(TidelineClient client, Wanted wanted, boolean byText) {
    long due = history.endedThrough(wanted.writer());
    Map<Integer, Long> goneBefore = new HashMap<>();
    for (Append append : history.appendsOf(wanted.writer(), wanted.from(), wanted.to())) {
      goneBefore.put(append.timeline(), history.surelyGoneThrough(append.timeline()));
    }
    SearchSpec spec = spec(byText ? words(wanted) : numbers(wanted), scope(wanted));
    List<Hit> hits;
    try {
      hits = client.search().messages(spec).hits().stream().map(this::hit).toList();
    } catch (TidelineException e) {
      if (!ChatCalls.isTrouble(e)) {
        throw e;
      }
      return;
    }
    Map<Integer, Gone> gone = new HashMap<>();
    goneBefore.forEach(
        (timeline, surely) ->
            gone.put(timeline, new Gone(surely, history.perhapsGoneThrough(timeline))));
    history.search(new Search(wanted, due, gone, hits));
  }

  /** Every message that the index has. */
  List<Hit> everything(TidelineClient client) {
    Query all = Query.match("text", TortureWorld.COMMON_WORD);
    List<Hit> hits = new ArrayList<>();
    client.search().allMessages(spec(all, SearchScope.wholeStore())).forEach(h -> hits.add(hit(h)));
    return hits;
  }

  private static SearchSpec spec(Query query, SearchScope scope) {
    return SearchSpec.builder(TortureWorld.STORE, query)
        .scope(scope)
        .limit(PAGE)
        .projection(VALUE_ONLY)
        .build();
  }

  private SearchScope scope(Wanted wanted) {
    return wanted.timeline() == Wanted.ANYWHERE
        ? SearchScope.wholeStore()
        : SearchScope.timeline(world.timeline(wanted.timeline()).identifier());
  }

  private static Query words(Wanted wanted) {
    String text =
        LongStream.range(wanted.from(), wanted.to())
            .mapToObj(number -> TortureWorld.name(new Value(wanted.writer(), number)))
            .collect(Collectors.joining(" "));
    return Query.match("text", text).any();
  }

  private static Query numbers(Wanted wanted) {
    return Query.and(
        Query.term("writer", (long) wanted.writer()),
        Query.range("number").from(wanted.from()).below(wanted.to()));
  }

  private Hit hit(MessageHit hit) {
    return new Hit(
        numbers.getOrDefault(hit.timeline().identifier(), -1),
        hit.entry().sequenceId(),
        ChatCalls.value(hit.entry()));
  }
}
