package io.tideline.it.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.Identifier;
import io.tideline.client.SearchClient;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.GroupBy;
import io.tideline.client.search.IndexField;
import io.tideline.client.search.IndexKind;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.MetaHit;
import io.tideline.client.search.Metric;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchScope;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.SortKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** Asks random searches, each page at a random node, and holds the answers against an export. */
final class SearchCheck {

  private static final int PAGES_MAX = 4;

  /** Aggregations with more are not asked: their groups may be too large for a reply. */
  private static final int GROUPS_MAX = 3_000;

  /** While somebody writes, an export serves for so many searches. */
  private static final int SEARCHES_PER_EXPORT = 50;

  /** The first pages of a search; {@code isAll} if the last of them has no token. */
  private record Hits(List<Document> documents, List<Long> totals, boolean isAll) {}

  private final Chat chat;
  private final List<TidelineClient> nodes;
  private final Dice dice;

  // For the report.
  private int searches;
  private int searchesWithHits;
  private long hits;
  private int aggregations;
  private long groups;

  /**
   * @param nodes a client for each, which knows no other
   */
  SearchCheck(Chat chat, List<TidelineClient> nodes, Dice dice) {
    this.chat = chat;
    this.nodes = nodes;
    this.dice = dice;
  }

  /** Nobody may write meanwhile. */
  void assertEqualsBruteForce(int queries) {
    Export rows = Export.read(dice.pick(nodes));
    for (IndexKind kind : IndexKind.values()) {
      assertEachNodeHasAll(kind, rows);
    }
    for (int i = 0; i < queries; i++) {
      IndexKind kind = kind();
      RandomSearches random = new RandomSearches(chat, rows, kind, dice);
      switch (dice.below(10)) {
        case 0, 1 -> assertGroups(random, rows);
        case 2 -> assertBestFirst(kind, random.search().sort(SortKey.bestFirst()).build(), rows);
        case 3 -> assertHits(kind, random.search().offset(dice.below(100)).build(), rows);
        default -> assertHits(kind, random.search().build(), rows);
      }
    }
  }

  /** What was there before a search and is left alone is found; nothing that does not match is. */
  void assertHoldsWhileWriting(int queries, ChatWriter writer) {
    for (int left = queries; left > 0; left -= SEARCHES_PER_EXPORT) {
      int mark = writer.mark();
      Export rows = Export.read(dice.pick(nodes));
      for (int i = 0; i < Math.min(left, SEARCHES_PER_EXPORT); i++) {
        IndexKind kind = kind();
        SearchSpec spec = new RandomSearches(chat, rows, kind, dice).search().build();
        explained(
            kind + " " + spec,
            () -> {
              Hits found = read(kind, spec, PAGES_MAX);
              assertUntouched(kind, spec, rows, found, writer.touchesSince(mark));
            });
      }
    }
  }

  @Override
  public String toString() {
    return "%,d searches (%,d with hits, %,d hits compared) and %,d aggregations (%,d groups)"
        .formatted(searches, searchesWithHits, hits, aggregations, groups);
  }

  private IndexKind kind() {
    return dice.oneIn(5) ? IndexKind.META : IndexKind.MESSAGES;
  }

  /** A node answers from its own replicas, so this looks at all of them. */
  private void assertEachNodeHasAll(IndexKind kind, Export rows) {
    AggregateSpec.Builder all =
        AggregateSpec.builder(Chat.STORE, Query.all()).index(kind).groupBy(GroupBy.timeline());
    AggregateSpec spec = all.metric(Metric.sum("size")).metric(Metric.avg(IndexField.TIME)).build();
    GroupCheck expected = new GroupCheck(spec, rows);
    for (TidelineClient node : nodes) {
      explained(spec, () -> expected.assertEquals(node.search().aggregate(spec)));
    }
  }

  private void assertGroups(RandomSearches random, Export rows) {
    AggregateSpec spec = random.aggregation();
    GroupCheck expected = new GroupCheck(spec, rows);
    if (expected.groupCount() > GROUPS_MAX) {
      assertGroups(random, rows);
      return;
    }
    explained(spec, () -> expected.assertEquals(dice.pick(nodes).search().aggregate(spec)));
    aggregations++;
    groups += expected.groupCount();
  }

  private void assertHits(IndexKind kind, SearchSpec spec, Export rows) {
    List<Document> all = rows.find(kind, spec.scope(), spec.query());
    List<Document> expected =
        all.stream().sorted(BruteForce.order(kind, spec.sort())).skip(spec.offset()).toList();
    explained(
        kind + " " + spec,
        () -> {
          Hits found = read(kind, spec, PAGES_MAX);
          int count = Math.min(expected.size(), PAGES_MAX * spec.limit());
          assertSame(found.documents(), expected.subList(0, count));
          assertThat(found.isAll()).as("no more pages").isEqualTo(count == expected.size());
          assertThat(found.totals()).as("totals").allMatch(total -> total == all.size());
        });
  }

  /** One page: the contract does not say what the scores are, and replicas may differ in them. */
  private void assertBestFirst(IndexKind kind, SearchSpec spec, Export rows) {
    Set<Object> expected =
        rows.find(kind, spec.scope(), spec.query()).stream()
            .map(SearchCheck::content)
            .collect(Collectors.toSet());
    explained(
        kind + " " + spec,
        () ->
            assertThat(read(kind, spec, 1).documents().stream().map(SearchCheck::content).toList())
                .hasSize(Math.min(expected.size(), spec.limit()))
                .doesNotHaveDuplicates()
                .allMatch(expected::contains));
  }

  private static void assertUntouched(
      IndexKind kind, SearchSpec spec, Export rows, Hits found, List<ChatWriter.Touch> touches) {
    // A timeline whose meta was touched may have entered or left the scope.
    Set<Identifier> unsure =
        touches.stream()
            .filter(touch -> touch.firstId() == 0 && spec.scope() instanceof SearchScope.ByMeta)
            .map(ChatWriter.Touch::timeline)
            .collect(Collectors.toSet());
    Predicate<Identifier> isInScope = rows.timelines(spec.scope()).or(unsure::contains);
    Comparator<Document> order = BruteForce.order(kind, spec.sort());
    assertThat(found.documents())
        .allMatch(BruteForce.matcher(spec.query()), "matches")
        .allMatch(hit -> isInScope.test(hit.timeline()), "is in the scope")
        .isSortedAccordingTo(order);

    List<Document> expected =
        rows.find(kind, spec.scope(), spec.query()).stream()
            .filter(row -> found.isAll() || order.compare(row, found.documents().getLast()) <= 0)
            .filter(row -> !unsure.contains(row.timeline()))
            .filter(row -> touches.stream().noneMatch(touch -> touch.covers(row)))
            .sorted(order)
            .toList();
    Set<Object> known = expected.stream().map(SearchCheck::content).collect(Collectors.toSet());
    assertSame(
        found.documents().stream().filter(hit -> known.contains(content(hit))).toList(), expected);
  }

  /** Names the first difference, not thousands of hits. */
  private static void assertSame(List<Document> found, List<Document> expected) {
    for (int i = 0; i < Math.max(found.size(), expected.size()); i++) {
      assertThat(i < found.size() ? content(found.get(i)) : "none")
          .as("hit %d of %d, where %d are expected", i, found.size(), expected.size())
          .isEqualTo(i < expected.size() ? content(expected.get(i)) : "none");
    }
  }

  private static Object content(Document document) {
    return List.of(document.timeline(), document.row());
  }

  private Hits read(IndexKind kind, SearchSpec first, int pages) {
    List<Document> documents = new ArrayList<>();
    List<Long> totals = new ArrayList<>();
    Optional<SearchSpec> next = Optional.of(first);
    for (int i = 0; i < pages && next.isPresent(); i++) {
      SearchResult<Document> page = page(kind, next.get());
      assertThat(page.total().isPresent()).as("has a total").isEqualTo(first.exactTotal());
      documents.addAll(page.hits());
      page.total().ifPresent(totals::add);
      next = page.nextPageToken().map(first::withPageToken);
    }
    searches++;
    searchesWithHits += documents.isEmpty() ? 0 : 1;
    hits += documents.size();
    return new Hits(documents, totals, next.isEmpty());
  }

  private SearchResult<Document> page(IndexKind kind, SearchSpec spec) {
    SearchClient node = dice.pick(nodes).search();
    return kind == IndexKind.META
        ? documents(node.meta(spec), hit -> Document.of(hit.meta()), MetaHit::score)
        : documents(
            node.messages(spec),
            hit -> Document.of(hit.timeline(), hit.entry()),
            MessageHit::score);
  }

  /** Scores are all 0, or the order is best first. */
  private static <H> SearchResult<Document> documents(
      SearchResult<H> page, Function<H, Document> document, Function<H, Float> score) {
    assertThat(page.hits().stream().map(score).toList())
        .as("scores")
        .isSortedAccordingTo(Comparator.reverseOrder());
    List<Document> hits = page.hits().stream().map(document).toList();
    return new SearchResult<>(hits, page.nextPageToken(), page.total(), page.coverage());
  }

  private static void explained(Object search, Runnable check) {
    try {
      check.run();
    } catch (AssertionError | TidelineException e) {
      throw new AssertionError(search + ": " + e.getMessage(), e);
    }
  }
}
