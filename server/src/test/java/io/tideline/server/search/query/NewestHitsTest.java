package io.tideline.server.search.query;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.IndexKind;
import io.tideline.server.search.index.Fields;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.document.SortedDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.DirectoryReader;
import org.apache.lucene.index.IndexWriter;
import org.apache.lucene.index.IndexWriterConfig;
import org.apache.lucene.index.LeafReaderContext;
import org.apache.lucene.index.NoMergePolicy;
import org.apache.lucene.index.Term;
import org.apache.lucene.search.BooleanClause;
import org.apache.lucene.search.BooleanQuery;
import org.apache.lucene.search.ConstantScoreScorer;
import org.apache.lucene.search.DocIdSetIterator;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.FilterWeight;
import org.apache.lucene.search.FilteredDocIdSetIterator;
import org.apache.lucene.search.IndexSearcher;
import org.apache.lucene.search.PhraseQuery;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.search.ScoreMode;
import org.apache.lucene.search.ScorerSupplier;
import org.apache.lucene.search.Sort;
import org.apache.lucene.search.TermInSetQuery;
import org.apache.lucene.search.TermQuery;
import org.apache.lucene.search.TopFieldCollectorManager;
import org.apache.lucene.search.Weight;
import org.apache.lucene.store.ByteBuffersDirectory;
import org.apache.lucene.util.BytesRef;
import org.junit.jupiter.api.Test;

final class NewestHitsTest {

  private static final Sort ORDER = Fields.order(IndexKind.INDEX_KIND_MESSAGES);

  private final Random random = new Random(Long.getLong("seed", 1));
  private final List<byte[]> timelines = new ArrayList<>();

  @Test
  void theHashOfATimelineStays() {
    assertThat(Fields.timelineHash("hello".getBytes(StandardCharsets.UTF_8))).isEqualTo(0xfa47);
  }

  @Test
  void pagesAreLucenesDespiteTiesDeletionsAndEqualOrMissingHashes() throws IOException {
    for (int i = 0; timelines.size() < 32; i++) {
      byte[] name = name(i);
      if (Fields.timelineHash(name) < 16) {
        timelines.add(name);
      }
    }
    IndexWriterConfig config =
        new IndexWriterConfig()
            .setIndexSort(ORDER)
            .setMaxBufferedDocs(700)
            .setMergePolicy(NoMergePolicy.INSTANCE);
    try (IndexWriter writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      for (int id = 0; id < 4_000; id++) {
        writer.addDocument(document(id));
      }
      writer.deleteDocuments(new Term("text", "w3"));
      try (DirectoryReader reader = DirectoryReader.open(writer)) {
        for (int i = 0; i < 150; i++) {
          Expiry expiry = i % 2 == 0 ? Expiry.NONE : new Expiry(random.nextInt(40));
          comparePages(
              new TimedSearcher(reader, List.of(), expiry, false, 1, () -> false),
              i % 3 == 0
                  ? new PhraseQuery("text", word(), word())
                  : new TermQuery(new Term("text", word())),
              Stream.generate(this::timeline).limit(1 + (i % 7)).toList());
        }
      }
    }
  }

  @Test
  void theMatchesVisitedFollowTheScopeAndNotOtherTimelines() throws IOException {
    IndexWriterConfig config =
        new IndexWriterConfig()
            .setIndexSort(ORDER)
            .setMaxBufferedDocs(400)
            .setMergePolicy(NoMergePolicy.INSTANCE);
    try (IndexWriter writer = new IndexWriter(new ByteBuffersDirectory(), config)) {
      // Each of ten segments has 200 timelines of its own, and all messages have the word.
      for (int id = 0; id < 4_000; id++) {
        writer.addDocument(document(name(id / 400 * 200 + id % 200), id, id, "lunch", true));
      }
      try (DirectoryReader reader = DirectoryReader.open(writer)) {
        assertThat(visitedMatches(reader, 2)).isEqualTo(4);
        assertThat(visitedMatches(reader, 4)).isLessThan(3_000);
      }
    }
  }

  /** Searches so many timelines, each of another segment, and counts the word's postings read. */
  private static int visitedMatches(DirectoryReader reader, int timelineCount) throws IOException {
    List<byte[]> scope =
        IntStream.range(0, timelineCount).mapToObj(i -> name(200 * i + 7)).toList();
    AtomicInteger visited = new AtomicInteger();
    Query words =
        new TermQuery(new Term("text", "lunch")) {
          @Override
          public Weight createWeight(IndexSearcher searcher, ScoreMode mode, float boost)
              throws IOException {
            return counting(super.createWeight(searcher, mode, boost), visited);
          }
        };
    TimedSearcher searcher =
        new TimedSearcher(reader, List.of(), Expiry.NONE, false, 1, () -> false);
    assertThat(
            new NewestHits(searcher, scope, List.of(), 20, null, Long.MIN_VALUE)
                .find(words, () -> scoped(words, scope)))
        .hasSize(2 * timelineCount);
    return visited.get();
  }

  private static Weight counting(Weight weight, AtomicInteger visited) {
    return new FilterWeight(weight) {
      @Override
      public ScorerSupplier scorerSupplier(LeafReaderContext leaf) throws IOException {
        DocIdSetIterator counted =
            new FilteredDocIdSetIterator(in.scorer(leaf).iterator()) {
              @Override
              protected boolean match(int document) {
                visited.incrementAndGet();
                return true;
              }
            };
        return new DefaultScorerSupplier(
            new ConstantScoreScorer(1, ScoreMode.COMPLETE_NO_SCORES, counted));
      }
    };
  }

  private static byte[] name(int number) {
    return ("t" + number).getBytes(StandardCharsets.UTF_8);
  }

  /** Segments overlap in time, and are in no order. */
  private List<Field> document(int id) {
    long timeMillis = id / 700 % 3 * 10L + random.nextInt(20);
    return document(timeline(), id, timeMillis, word() + " " + word(), id >= 1_000);
  }

  private static List<Field> document(
      byte[] timeline, int id, long timeMillis, String text, boolean hasHash) {
    List<Field> fields = new ArrayList<>();
    fields.add(new StringField(Fields.TIMELINE, new BytesRef(timeline), Field.Store.NO));
    fields.add(new SortedDocValuesField(Fields.TIMELINE, new BytesRef(timeline)));
    fields.add(new NumericDocValuesField(Fields.ID, id));
    fields.add(NumericDocValuesField.indexedField(Fields.TIME, timeMillis));
    fields.add(new TextField("text", text, Field.Store.NO));
    if (hasHash) {
      fields.add(new NumericDocValuesField(Fields.TIMELINE_HASH, Fields.timelineHash(timeline)));
    }
    return fields;
  }

  private static Query scoped(Query words, List<byte[]> scope) {
    return new BooleanQuery.Builder()
        .add(words, BooleanClause.Occur.MUST)
        .add(
            new TermInSetQuery(Fields.TIMELINE, scope.stream().map(BytesRef::new).toList()),
            BooleanClause.Occur.FILTER)
        .build();
  }

  private void comparePages(TimedSearcher searcher, Query words, List<byte[]> scope)
      throws IOException {
    Query scoped = scoped(words, scope);
    List<ScoreDoc> all =
        List.of(
            searcher.search(scoped, new TopFieldCollectorManager(ORDER, 4_000, 4_000)).scoreDocs);
    int count = 1 + all.size() / 20 + random.nextInt(30);
    for (int from = 0; from <= all.size(); from += count) {
      FieldDoc after = from == 0 ? null : (FieldDoc) all.get(from - 1);
      FieldDoc[] page =
          new NewestHits(searcher, scope, List.of(), count, after, Long.MIN_VALUE)
              .find(words, () -> scoped);
      assertThat(values(Stream.of(page))).isEqualTo(values(all.stream().skip(from).limit(count)));
    }
  }

  private static List<List<Object>> values(Stream<? extends ScoreDoc> hits) {
    return hits.map(hit -> List.of(((FieldDoc) hit).fields)).toList();
  }

  /** Some have long postings in a segment, and others none. */
  private byte[] timeline() {
    return timelines.get(random.nextInt(timelines.size() >> random.nextInt(6)));
  }

  private String word() {
    return "w" + random.nextInt(1 << random.nextInt(7));
  }
}
