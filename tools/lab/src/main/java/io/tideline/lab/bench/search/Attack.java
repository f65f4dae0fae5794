package io.tideline.lab.bench.search;

import io.tideline.client.SearchClient;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.GroupBy;
import io.tideline.client.search.Metric;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.SortKey;
import io.tideline.server.search.query.SearchLimits;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * One of the worst searches.
 *
 * @param name for reports
 */
record Attack(String name, Consumer<SearchClient> send) {

  private static final int TERMS = 10_000;

  /** As deep as the client sends. */
  private static final int DEPTH = 39;

  private static final int OFFSET = 1_000_000_000;

  /** Fit into the longest text that a query may have. */
  private static final int WORDS = 400;

  /** Of most English words; so many prefixes are allowed in an index of any size. */
  private static final String FIRST_LETTERS = "taiswocbphfmdrnl";

  private static final int PHRASE_WORDS = 3;
  private static final int PAGE_MAX = 1_000;

  /** The same with a pause before it. */
  Attack after(Duration pause) {
    return new Attack(
        name,
        client -> {
          LockSupport.parkNanos(pause.toNanos());
          send.accept(client);
        });
  }

  /** An ordinary search: what any caller who never pauses does to the others. */
  static Attack harmless(Questions questions) {
    SearchSpec ordinary = questions.next(Questions.Where.ONE_CONVERSATION);
    return new Attack("ordinary", client -> client.messages(ordinary));
  }

  /** Those that are beyond a limit. */
  static List<Attack> refused() {
    Query deep = Query.all();
    for (int i = 0; i < DEPTH; i++) {
      deep = Query.not(deep);
    }
    List<String> terms = IntStream.range(0, TERMS).mapToObj(i -> "user" + i).toList();
    return List.of(
        of("star", search(Query.wildcard(Chat.TEXT, "*"))),
        of("wildcards", search(Query.wildcard(Chat.TEXT, "?*?*?*x"))),
        of("terms", search(Query.terms(Chat.SENDER, terms))),
        of("depth", search(deep)),
        of("offset", search(Query.all()).offset(OFFSET)));
  }

  /** Those that are just within the limits, and look at all or most of the store. */
  static List<Attack> legal(Questions questions) {
    // A Chinese character alone would count as a prefix.
    List<String> words =
        Stream.generate(questions::word)
            .filter(word -> word.codePoints().count() > 1)
            .limit(WORDS)
            .toList();
    AggregateSpec distinct =
        AggregateSpec.builder(Questions.STORE, Query.all())
            .groupBy(GroupBy.histogram("_time", Duration.ofMinutes(1)))
            .metric(Metric.distinct(Chat.SENDER))
            .metric(Metric.distinct("_timeline"))
            .build();
    return List.of(
        of(
            "words",
            search(Query.match(Chat.TEXT, String.join(" ", words)).any())
                .sort(SortKey.bestFirst())
                .exactTotal()),
        of("prefixes", search(Query.or(prefixes())).exactTotal()),
        of("phrases", search(Query.or(phrases(words))).exactTotal()),
        of(
            "last_page",
            search(Query.all())
                .sort(SortKey.descending(Chat.SENDER))
                .offset(SearchLimits.WINDOW_MAX - PAGE_MAX)
                .limit(PAGE_MAX)
                .neighbours(SearchLimits.NEIGHBOURS_MAX, SearchLimits.NEIGHBOURS_MAX)),
        new Attack("distinct", client -> client.aggregate(distinct)));
  }

  private static List<Query> prefixes() {
    return FIRST_LETTERS
        .chars()
        .mapToObj(letter -> Query.prefix(Chat.TEXT, Character.toString(letter)))
        .toList();
  }

  private static List<Query.Phrase> phrases(List<String> words) {
    return words.stream()
        .gather(Gatherers.windowFixed(PHRASE_WORDS))
        .map(some -> Query.phrase(Chat.TEXT, String.join(" ", some)).slop(SearchLimits.SLOP_MAX))
        .toList();
  }

  private static SearchSpec.Builder search(Query query) {
    return SearchSpec.builder(Questions.STORE, query);
  }

  private static Attack of(String name, SearchSpec.Builder search) {
    SearchSpec spec = search.build();
    return new Attack(name, client -> client.messages(spec));
  }
}
