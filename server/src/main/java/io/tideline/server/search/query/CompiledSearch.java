package io.tideline.server.search.query;

import io.tideline.lsm.CorruptionException;
import io.tideline.lsm.UnreadableException;
import io.tideline.lsm.disk.DiskHangsException;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SearchPlan;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.SearchPage;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.search.index.Fields;
import io.tideline.server.search.index.IndexUnavailableException;
import io.tideline.server.search.index.IndexView;
import io.tideline.server.search.index.WordHashes;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import org.apache.lucene.document.SortedDocValuesField;
import org.apache.lucene.index.CorruptIndexException;
import org.apache.lucene.index.ExitableDirectoryReader;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.IndexOrDocValuesQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.SortField;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.TermRangeQuery;
import org.apache.lucene.search.TopFieldCollectorManager;
import org.apache.lucene.util.BytesRef;

/**
 * A search that has passed all checks, ready to run on any partition.
 *
 * <p>Threading: safe for many threads.
 */
public final class CompiledSearch {

  /** The time of a search in a partition whose messages have no TTLs of their own. */
  public static final long NO_EXPIRY = Long.MIN_VALUE;

  /** What people type has no more. */
  private static final int PLAIN_CLAUSES_MAX = 8;

  /** The rows of so many hits are read in about a millisecond. */
  private static final int SHORT_HITS_MAX = 100;

  private final SearchPlan plan;
  private final SearchFields fields;
  private final Clauses clauses = new Clauses();
  private final Query query;
  private final boolean walksTerms;
  private final HitOrder order;
  private final Map<BytesRef, Sight> sights;
  private final HitSearch hits;
  private final Grouping grouping;

  /**
   * @param plan with a valid schema, and sizes of pages within their limits
   * @throws InvalidSearchException if it breaks a rule
   */
  public CompiledSearch(SearchPlan plan) {
    this.plan = plan;
    this.fields = new SearchFields(plan.getKind(), plan.getSchema());
    QueryCompiler compiler = new QueryCompiler(fields, clauses);
    this.query = compiler.compile(plan.getQuery());
    this.walksTerms = TimedSearcher.walksTerms(query) || !plan.getPrefix().isEmpty();
    this.order = new HitOrder(plan.getKind(), plan.getHits().getPage().getSortList(), fields);
    this.sights = SightQuery.parse(plan.getSightsList());
    this.hits = new HitSearch(plan.getKind(), plan.getHits(), order, compiler.marks());
    this.grouping = new Grouping(plan.getGroups(), fields);
    if (plan.getHits().getAfterCount() > 0 && !order.fits(plan.getHits().getAfterList())) {
      throw PageTokens.altered();
    }
  }

  public SearchPlan plan() {
    return plan;
  }

  /** About what it takes. */
  public long heapBytes() {
    return clauses.heapBytes();
  }

  /** The declared fields that an index must have to answer it. */
  public Set<IndexField> fields() {
    return fields.used();
  }

  /** Whether its hits have scores, which depend on the documents of all timelines. */
  public boolean isScored() {
    return order.sort().needsScores() || plan.getHits().getPage().getScores();
  }

  /** Whether it should be over in about a millisecond, in small steps and with little memory. */
  public boolean isShort(IndexView index, List<byte[]> timelines) {
    return looksShort(timelines) && !index.hasNewerMessages(this::mayMatch);
  }

  /** As {@link #isShort}, before the index is known. */
  public boolean looksShort(List<byte[]> timelines) {
    SearchPage page = plan.getHits().getPage();
    return isPlain()
        && wantsNewest(timelines)
        && hits.showsRowsAsStored()
        && page.getLimit() <= SHORT_HITS_MAX
        && !page.getExactTotal();
  }

  /** Whether the query is a few exact terms. */
  private boolean isPlain() {
    return !walksTerms && clauses.bitsets() == 0 && clauses.count() <= PLAIN_CLAUSES_MAX;
  }

  private boolean wantsNewest(List<byte[]> timelines) {
    return !timelines.isEmpty() && timelines.size() <= NewestHits.TIMELINES_MAX && isNewestFirst();
  }

  private boolean isNewestFirst() {
    return !plan.hasGroups()
        && !isScored()
        && order.sort().equals(Fields.order(IndexKind.INDEX_KIND_MESSAGES));
  }

  /** For what partitions answer to a search for hits. */
  public HitPage newPage() {
    return new HitPage(order, plan.getHits().getPage().getLimit(), SearchLimits.PAGE_BYTES_MAX);
  }

  /** For what partitions answer to a search for groups. */
  public Groups newGroups() {
    return new Groups(grouping);
  }

  /**
   * Searches one partition.
   *
   * @param nowMillis messages whose TTL has ended by then are not found
   * @param timelines encoded identifiers to search in; none for all
   * @param before as {@link HitPage#horizon}
   * @param isOver asked now and then
   * @throws TimeoutException once that says so
   * @throws NeedsHddException if it would read an HDD, and may not
   * @throws IndexUnavailableException if the index is found damaged
   * @throws IOException if rows cannot be read
   * @throws InvalidSearchException if it finds more than it may
   */
  public PartitionResult run(
      IndexView index,
      long nowMillis,
      List<byte[]> timelines,
      List<SortValue> before,
      BooleanSupplier isOver,
      boolean mayReadHdd)
      throws IOException, TimeoutException, IndexUnavailableException {
    if (!before.isEmpty() && !order.fits(before)) {
      throw PageTokens.altered();
    }
    index.reader().leaves().forEach(leaf -> clauses.requireRoom(leaf.reader().maxDoc()));
    HotFirst tiers = new HotFirst(index, mayReadHdd);
    if (!isNewestFirst()
        || plan.getHits().getPage().getExactTotal()
        || plan.getHits().getEntriesBefore() > 0) {
      tiers.requireAll();
    }
    PartitionResult.Builder result =
        PartitionResult.newBuilder().setPosition(index.rows().state().position().index());
    try {
      TimedSearcher searcher =
          new TimedSearcher(
              index.reader(),
              index.newerSegments(this::mayMatch),
              new Expiry(index.expireBeforeMillis()),
              walksTerms,
              clauses.count(),
              isOver);
      searcher.requireTime();
      SightQuery ofUser =
          new SightQuery(
              sights,
              plan.getMember().toByteArray(),
              index.rows(),
              plan.getKind() == IndexKind.INDEX_KIND_META ? NO_EXPIRY : nowMillis);
      List<SightQuery> visible = visible(index, ofUser);
      for (WholeNumbers keys : fields.whole()) {
        keys.requireIn(searcher, () -> scoped(timelines, visible));
      }
      if (plan.hasGroups()) {
        Groups groups = newGroups();
        searcher.search(
            scoped(timelines, visible),
            new GroupCollector(grouping, groups, searcher::requireTime));
        groups.writeTo(result);
      } else {
        if (plan.getHits().getPage().getExactTotal()) {
          result.setTotal(searcher.count(scoped(timelines, visible)));
        }
        HitSearch.Finder finder =
            isNewestFirst()
                ? tiers.newest(searcher, part -> finder(part, timelines, visible, before), before)
                : finder(searcher, timelines, visible, before);
        hits.search(searcher, finder, index.rows(), ofUser, before, result);
      }
      return result.build();
    } catch (ExitableDirectoryReader.ExitingReaderException e) {
      throw new TimeoutException();
    } catch (CorruptIndexException | HitSearch.StrayDocumentException e) {
      throw index.damaged(e);
    } catch (InvalidSearchException
        | NeedsHddException
        | CorruptionException
        | UnreadableException
        | DiskHangsException e) {
      throw e;
    } catch (IOException | RuntimeException | InternalError e) {
      // A mapped file that cannot be read throws the last. It may as well be a defect:
      // a query alone must not cause a rebuild.
      index.requireColdFiles();
      index.suspect();
      throw e;
    }
  }

  private boolean mayMatch(WordHashes document) {
    return clauses.count() > PLAIN_CLAUSES_MAX
        || new RequiredWords(query, fields.used()).mayMatch(document);
  }

  /** What the user may see, and what is left by trims that the reader lacks. */
  private static List<SightQuery> visible(IndexView index, SightQuery ofUser) throws IOException {
    List<SightQuery> visible = new ArrayList<>();
    if (ofUser.mayHide()) {
      visible.add(ofUser);
    }
    Map<BytesRef, Sight> retained = new HashMap<>();
    for (byte[] timeline : index.trimmed()) {
      long first = index.rows().firstRetainedSequenceId(timeline).orElse(Long.MAX_VALUE);
      retained.put(
          new BytesRef(timeline),
          new Sight(List.of(new Sight.Range(first - 1, Sight.OPEN)), true, false));
    }
    if (!retained.isEmpty()) {
      visible.add(new SightQuery(retained, new byte[0], index.rows(), NO_EXPIRY));
    }
    return visible;
  }

  private HitSearch.Finder finder(
      TimedSearcher searcher,
      List<byte[]> timelines,
      List<SightQuery> visible,
      List<SortValue> before) {
    if (wantsNewest(timelines)) {
      long fromMillis = before.isEmpty() ? Long.MIN_VALUE : (Long) order.after(before).fields[0];
      return (count, after) ->
          new NewestHits(searcher, timelines, visible, count, after, fromMillis)
              .find(isPlain() ? query : null, () -> scoped(timelines, List.of()));
    }
    SortField first = order.sort().getSort()[0];
    if (query instanceof TupleRange range && range.getField().equals(first.getField())) {
      return (count, after) -> {
        // Deleted, expired and hidden documents may leave a head with too few hits.
        for (long tuples = 2L * count; ; tuples *= 4) {
          Optional<TupleRange> head = range.head(searcher.segments(), tuples, first.getReverse());
          ScoreDoc[] found =
              sorting(searcher, scoped(head.orElse(range), timelines, visible)).find(count, after);
          if (found.length == count || head.isEmpty()) {
            return found;
          }
        }
      };
    }
    return sorting(searcher, scoped(timelines, visible));
  }

  private HitSearch.Finder sorting(TimedSearcher searcher, Query scoped) {
    return (count, after) -> {
      ScoreDoc[] found =
          searcher.search(scoped, new TopFieldCollectorManager(order.sort(), count, after, count))
              .scoreDocs;
      if (isScored() && !order.sort().needsScores()) {
        searcher.score(query, found);
      }
      return found;
    };
  }

  private Query scoped(List<byte[]> timelines, List<SightQuery> visible) {
    return scoped(query, timelines, visible);
  }

  private Query scoped(Query wanted, List<byte[]> timelines, List<SightQuery> visible) {
    BooleanQuery.Builder scoped = new BooleanQuery.Builder().add(wanted, BooleanClause.Occur.MUST);
    if (!timelines.isEmpty()) {
      scoped.add(anyOf(timelines), BooleanClause.Occur.FILTER);
    }
    if (!plan.getPrefix().isEmpty()) {
      scoped.add(beginningWith(plan.getPrefix().toByteArray()), BooleanClause.Occur.FILTER);
    }
    for (SightQuery sight : visible) {
      scoped.add(sight, BooleanClause.Occur.FILTER);
    }
    return scoped.build();
  }

  private static Query beginningWith(byte[] prefix) {
    BytesRef start = new BytesRef(prefix);
    byte[] after = IdentifierCodec.prefixEnd(prefix);
    BytesRef end = after == null ? null : new BytesRef(after);
    return new IndexOrDocValuesQuery(
        new TermRangeQuery(Fields.TIMELINE, start, end, true, false),
        SortedDocValuesField.newSlowRangeQuery(Fields.TIMELINE, start, end, true, false));
  }

  private static Query anyOf(List<byte[]> timelines) {
    if (timelines.size() == 1) {
      return new TermQuery(new Term(Fields.TIMELINE, new BytesRef(timelines.getFirst())));
    }
    List<BytesRef> terms = timelines.stream().map(BytesRef::new).toList();
    if (terms.size() <= TimelinesQuery.TIMELINES_MAX) {
      return new TimelinesQuery(terms);
    }
    // Not by doc values: Lucene takes these terms for most of the index, and would choose them.
    return new TermInSetQuery(Fields.TIMELINE, terms);
  }
}
