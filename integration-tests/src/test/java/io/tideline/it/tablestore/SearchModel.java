package io.tideline.it.tablestore;

import static com.alicloud.openservices.tablestore.model.search.query.QueryBuilders.bool;
import static com.alicloud.openservices.tablestore.model.search.query.QueryBuilders.exists;
import static com.alicloud.openservices.tablestore.model.search.query.QueryBuilders.match;
import static com.alicloud.openservices.tablestore.model.search.query.QueryBuilders.matchAll;
import static com.alicloud.openservices.tablestore.model.search.query.QueryBuilders.range;
import static com.alicloud.openservices.tablestore.model.search.query.QueryBuilders.term;
import static com.alicloud.openservices.tablestore.model.search.query.QueryBuilders.wildcard;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.model.BatchWriteRowRequest;
import com.alicloud.openservices.tablestore.model.ColumnValue;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.PrimaryKey;
import com.alicloud.openservices.tablestore.model.PrimaryKeyBuilder;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.Row;
import com.alicloud.openservices.tablestore.model.RowDeleteChange;
import com.alicloud.openservices.tablestore.model.RowPutChange;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import com.alicloud.openservices.tablestore.model.search.FieldSchema;
import com.alicloud.openservices.tablestore.model.search.FieldType;
import com.alicloud.openservices.tablestore.model.search.SearchQuery;
import com.alicloud.openservices.tablestore.model.search.SearchRequest;
import com.alicloud.openservices.tablestore.model.search.SearchResponse;
import com.alicloud.openservices.tablestore.model.search.query.BoolQuery;
import com.alicloud.openservices.tablestore.model.search.query.QueryBuilder;
import com.alicloud.openservices.tablestore.model.search.sort.FieldSort;
import com.alicloud.openservices.tablestore.model.search.sort.PrimaryKeySort;
import com.alicloud.openservices.tablestore.model.search.sort.Sort;
import com.alicloud.openservices.tablestore.model.search.sort.SortOrder;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.server.node.TestNode;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** A table of several partitions, and random searches that are compared with brute force. */
final class SearchModel {

  private static final String INDEX = "all";
  private static final long QUEUE_DEVIATION = 3_153_600_000L;
  private static final List<String> SHELVES = List.of("a", "ab", "b", "m", "z", "书");
  private static final List<String> WORDS = List.of("ash", "birch", "fir", "北京", "天气");

  /** A list of prices has none or one. */
  private record Book(
      String shelf, long box, long id, List<Long> price, List<String> tags, List<String> title) {

    PrimaryKey key() {
      return PrimaryKeyBuilder.createPrimaryKeyBuilder()
          .addPrimaryKeyColumn("shelf", PrimaryKeyValue.fromString(shelf))
          .addPrimaryKeyColumn("box", PrimaryKeyValue.fromLong(box))
          .addPrimaryKeyColumn("id", PrimaryKeyValue.fromLong(id))
          .build();
    }
  }

  private record Condition(QueryBuilder query, Predicate<Book> holds) {}

  private record Order(Sort.Sorter sorter, Comparator<Book> books) {}

  private static final Comparator<Book> BY_KEY =
      Comparator.comparing(Book::shelf).thenComparing(Book::box).thenComparing(Book::id);

  private final boolean isQueue;
  private final String table;
  private final SplittableRandom random;
  private final Map<PrimaryKey, Book> books = new HashMap<>();

  SearchModel(boolean isQueue, SplittableRandom random) {
    this.isQueue = isQueue;
    this.table = isQueue ? "queue" : "rows";
    this.random = random;
  }

  /** One split comes before the index, and one after it. */
  void fill(GatewayNodes nodes) {
    TableMeta meta = new TableMeta(table);
    meta.addPrimaryKeyColumn("shelf", PrimaryKeyType.STRING);
    meta.addPrimaryKeyColumn("box", PrimaryKeyType.INTEGER);
    meta.addPrimaryKeyColumn("id", PrimaryKeyType.INTEGER);
    TableOptions options =
        isQueue ? new TableOptions(-1, 1, QUEUE_DEVIATION) : new TableOptions(-1, 1);
    nodes.client().createTable(new CreateTableRequest(meta, options));
    write(nodes.client());
    split(nodes.node(), 1, "ab");
    new SearchTables(nodes.client(), table)
        .createIndex(
            INDEX,
            new FieldSchema("shelf", FieldType.KEYWORD),
            new FieldSchema("box", FieldType.LONG),
            new FieldSchema("id", FieldType.LONG),
            new FieldSchema("price", FieldType.LONG),
            new FieldSchema("tags", FieldType.KEYWORD).setIsArray(true),
            new FieldSchema("title", FieldType.TEXT).setAnalyzer(FieldSchema.Analyzer.MaxWord));
    write(nodes.client());
    split(nodes.node(), 2, "m");
    write(nodes.client());
  }

  private void write(SyncClient client) {
    BatchWriteRowRequest batch = new BatchWriteRowRequest();
    for (int n = 0; n < 40; n++) {
      Book book =
          new Book(
              any(SHELVES),
              number(),
              number(),
              Stream.generate(this::number).limit(random.nextInt(2)).toList(),
              words(),
              words());
      if (random.nextInt(6) == 0) {
        batch.addRowChange(new RowDeleteChange(table, book.key()));
        books.remove(book.key());
      } else {
        batch.addRowChange(row(book));
        books.put(book.key(), book);
      }
    }
    assertThat(client.batchWriteRow(batch).isAllSucceed()).isTrue();
  }

  private RowPutChange row(Book book) {
    String tags =
        book.tags().stream().map(tag -> '"' + tag + '"').collect(Collectors.joining(",", "[", "]"));
    RowPutChange row =
        new RowPutChange(table, book.key())
            .addColumn("tags", ColumnValue.fromString(tags))
            .addColumn("title", ColumnValue.fromString(String.join(", ", book.title())));
    book.price().forEach(price -> row.addColumn("price", ColumnValue.fromLong(price)));
    return row;
  }

  /** In the middle of a shelf. */
  private void split(TestNode node, int partitions, String shelf) {
    String store = GatewayNodes.INSTANCE + "-" + table;
    await().until(() -> node.partitions(store).size() == partitions);
    SplitPartitionRequest.Builder split =
        SplitPartitionRequest.newBuilder()
            .setPartitionId(node.partitions(store).getLast().getPartition().getPartitionId());
    split.getSplitPointBuilder().addFieldsBuilder().setStringValue(shelf);
    for (int field = 1; field < (isQueue ? 2 : 3); field++) {
      split.getSplitPointBuilder().addFieldsBuilder().setInt64Value(0);
    }
    var _ = node.admin().splitPartition(split.build());
  }

  /** Each page is asked of any client. Returns how many rows were compared. */
  int compareRandomSearch(List<SyncClient> clients) {
    Condition condition = condition(2);
    List<Order> orders = Stream.generate(this::order).limit(random.nextInt(3)).toList();
    Comparator<Book> order =
        Stream.concat(orders.stream().map(Order::books), Stream.of(BY_KEY))
            .reduce(Comparator::thenComparing)
            .orElseThrow();
    List<PrimaryKey> hits =
        books.values().stream().filter(condition.holds()).sorted(order).map(Book::key).toList();
    int offset = random.nextInt(4);
    int limit = random.nextInt(3, 30);
    SearchQuery.Builder query = page(condition, limit).offset(offset);
    if (!orders.isEmpty()) {
      query.sort(new Sort(orders.stream().map(Order::sorter).toList()));
    }
    String what = new SearchRequest(table, INDEX, query.build()).getRequestInfo(false);

    List<PrimaryKey> found = new ArrayList<>();
    while (true) {
      SearchResponse page = new SearchTables(any(clients), table).search(INDEX, query);
      page.getRows().stream().map(Row::getPrimaryKey).forEach(found::add);
      assertThat(page.getTotalCount()).as("%s", what).isEqualTo(hits.size());
      assertThat(found).as("%s", what).doesNotHaveDuplicates();
      if (page.getNextToken() == null) {
        assertThat(found).as("%s", what).isEqualTo(hits.stream().skip(offset).toList());
        return found.size();
      }
      query = page(condition, limit).token(page.getNextToken());
    }
  }

  private static SearchQuery.Builder page(Condition condition, int limit) {
    return SearchQuery.newBuilder().query(condition.query()).limit(limit).getTotalCount(true);
  }

  private Condition condition(int depth) {
    String shelf = any(SHELVES);
    String word = any(WORDS);
    String other = any(WORDS);
    long n = number();
    return switch (random.nextInt(depth == 0 ? 11 : 22)) {
      case 0 -> new Condition(matchAll(), _ -> true);
      case 1, 2 -> new Condition(term("shelf", shelf), book -> book.shelf().equals(shelf));
      case 3 -> new Condition(term("box", n), book -> book.box() == n);
      case 4 -> new Condition(term("id", n), book -> book.id() == n);
      case 5 -> new Condition(range("id").greaterThan(n - 0.5), book -> book.id() >= n);
      case 6 -> new Condition(exists("price"), book -> !book.price().isEmpty());
      case 7 -> new Condition(term("tags", word), book -> book.tags().contains(word));
      case 8 -> new Condition(wildcard("tags", "*" + word), book -> book.tags().contains(word));
      case 9 -> new Condition(term("title", word), book -> book.title().contains(word));
      case 10 ->
          new Condition(
              match("title", word + "," + other),
              book -> book.title().contains(word) || book.title().contains(other));
      default -> combined(depth - 1);
    };
  }

  private Condition combined(int depth) {
    Condition one = condition(depth);
    Condition two = condition(depth);
    BoolQuery.Builder bool = bool();
    return switch (random.nextInt(4)) {
      case 0 ->
          new Condition(bool.must(one.query()).filter(two.query()), one.holds().and(two.holds()));
      case 1 ->
          new Condition(bool.should(one.query()).should(two.query()), one.holds().or(two.holds()));
      case 2 -> new Condition(bool.must(one.query()).should(two.query()), one.holds());
      default ->
          new Condition(
              bool.must(one.query()).mustNot(two.query()), one.holds().and(two.holds().negate()));
    };
  }

  private Order order() {
    SortOrder way = random.nextBoolean() ? SortOrder.ASC : SortOrder.DESC;
    return switch (random.nextInt(5)) {
      case 0 ->
          new Order(new PrimaryKeySort(way), way == SortOrder.ASC ? BY_KEY : BY_KEY.reversed());
      case 1 -> byField("shelf", way, book -> List.of(book.shelf()));
      case 2 -> byField("id", way, book -> List.of(book.id()));
      case 3 -> byField("price", way, Book::price);
      default -> byField("tags", way, Book::tags);
    };
  }

  /** The value that comes first counts, and a book without any comes last. */
  private static <T extends Comparable<T>> Order byField(
      String field, SortOrder way, Function<Book, List<T>> values) {
    Comparator<T> order =
        way == SortOrder.ASC ? Comparator.<T>naturalOrder() : Comparator.<T>reverseOrder();
    return new Order(
        new FieldSort(field, way),
        (one, two) -> {
          List<T> left = values.apply(one).stream().sorted(order).toList();
          List<T> right = values.apply(two).stream().sorted(order).toList();
          return left.isEmpty() || right.isEmpty()
              ? Boolean.compare(left.isEmpty(), right.isEmpty())
              : order.compare(left.getFirst(), right.getFirst());
        });
  }

  private long number() {
    return random.nextLong(-2, 3);
  }

  private List<String> words() {
    return Stream.generate(() -> any(WORDS)).limit(random.nextInt(3)).toList();
  }

  private <T> T any(List<T> values) {
    return values.get(random.nextInt(values.size()));
  }
}
