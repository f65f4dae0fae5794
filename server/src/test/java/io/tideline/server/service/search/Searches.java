package io.tideline.server.service.search;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BatchAppendItem;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.BatchAppendResponse;
import io.tideline.proto.v1.DescribeIndexesRequest;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexReplica;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.MatchQuery;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessageHit;
import io.tideline.proto.v1.PatternQuery;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.SearchBoxQuery;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.Span;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StringList;
import io.tideline.proto.v1.TermsQuery;
import io.tideline.proto.v1.Value;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.error.Limits;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.awaitility.Awaitility;
import org.jspecify.annotations.Nullable;

/** Schemas, messages and queries for the tests of search, and a store to ask. */
public final class Searches {

  static final IndexSchema CHAT =
      schema(
          field("text", IndexFieldType.INDEX_FIELD_TYPE_TEXT),
          field("sender", IndexFieldType.INDEX_FIELD_TYPE_KEYWORD));

  static final Query ALL = Query.getDefaultInstance();

  private final TestNode node;
  private final String store;

  Searches(TestNode node, String store) {
    this.node = node;
    this.store = store;
  }

  /** Creates a store with a message index. */
  static Searches create(TestNode node, String store, IndexSchema schema, String... splitPoints) {
    return create(node, store, StoreOptions.newBuilder().setMessageIndex(schema), splitPoints);
  }

  static Searches create(
      TestNode node, String store, StoreOptions.Builder options, String... splitPoints) {
    node.createStore(store, options.build(), splitPoints);
    Searches searches = new Searches(node, store);
    searches.awaitReady();
    return searches;
  }

  static IndexField.Builder field(String name, IndexFieldType type) {
    return IndexField.newBuilder().setName(name).setType(type);
  }

  static IndexSchema schema(IndexField.Builder... fields) {
    IndexSchema.Builder schema = IndexSchema.newBuilder();
    Stream.of(fields).forEach(schema::addFields);
    return schema.build();
  }

  static Value value(Object value) {
    Value.Builder built = Value.newBuilder();
    return (switch (value) {
          case Value given -> given.toBuilder();
          case String text -> built.setStringValue(text);
          case Double number -> built.setDoubleValue(number);
          case Number number -> built.setInt64Value(number.longValue());
          case Boolean truth -> built.setBoolValue(truth);
          case GeoPoint point -> built.setGeoPointValue(point);
          case List<?> list ->
              built.setStringListValue(
                  StringList.newBuilder()
                      .addAllValues(list.stream().map(String::valueOf).toList()));
          default -> throw new IllegalArgumentException("no value: " + value);
        })
        .build();
  }

  /** Of names and values in turn. */
  static Message message(Object... fields) {
    Message.Builder message = Message.newBuilder();
    for (int i = 0; i < fields.length; i += 2) {
      message.putFields((String) fields[i], value(fields[i + 1]));
    }
    return message.build();
  }

  static Query match(String text) {
    return match("text", text);
  }

  static Query match(String field, String text) {
    return Query.newBuilder()
        .setMatch(MatchQuery.newBuilder().setField(field).setText(text))
        .build();
  }

  /** A match whose last word may go on. */
  static Query typed(String text) {
    return Query.newBuilder().setMatch(match(text).getMatch().toBuilder().setPrefix(true)).build();
  }

  static Query box(String text, boolean isPrefix) {
    return Query.newBuilder()
        .setSearchBox(
            SearchBoxQuery.newBuilder().setField("text").setText(text).setPrefix(isPrefix))
        .build();
  }

  static Query term(String field, Object... values) {
    TermsQuery.Builder terms = TermsQuery.newBuilder().setField(field);
    Stream.of(values).forEach(value -> terms.addValues(value(value)));
    return Query.newBuilder().setTerms(terms).build();
  }

  static PatternQuery.Builder pattern(String field, String pattern) {
    return PatternQuery.newBuilder().setField(field).setPattern(pattern);
  }

  static SearchScope in(String... conversations) {
    SearchScope.Builder scope = SearchScope.newBuilder();
    scope
        .getTimelinesBuilder()
        .addAllTimelines(Stream.of(conversations).map(TestNode::timeline).toList());
    return scope.build();
  }

  /** Such as "a1" for entry 1 of conversation a. */
  static String name(MessageHit hit) {
    return hit.getTimeline().getFields(0).getStringValue() + hit.getEntry().getSequenceId();
  }

  long append(String conversation, Object... fields) {
    AppendRequest request =
        AppendRequest.newBuilder()
            .setStore(store)
            .setTimeline(TestNode.timeline(conversation))
            .setMessage(message(fields))
            .build();
    return Refusals.retried(() -> node.timelines().append(request)).getSequenceId();
  }

  /** Appends so many messages in batches; each is made of its number, from 0. */
  void appendMany(int count, IntFunction<String> conversation, IntFunction<Message> message) {
    for (int first = 0; first < count; first += Limits.BATCH_ITEMS_MAX) {
      BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore(store);
      for (int i = first; i < Math.min(count, first + Limits.BATCH_ITEMS_MAX); i++) {
        batch
            .addItemsBuilder()
            .setTimeline(TestNode.timeline(conversation.apply(i)))
            .setMessage(message.apply(i));
      }
      // One that is slowed down for the index is refused as a whole, or partition by partition.
      while (batch.getItemsCount() > 0) {
        List<BatchAppendItem> items = List.copyOf(batch.getItemsList());
        BatchAppendResponse response =
            Refusals.paced(() -> node.timelines().batchAppend(batch.build()));
        batch.clearItems();
        for (int i = 0; i < items.size(); i++) {
          if (response.getResults(i).hasError()) {
            assertThat(response.getResults(i).getError().getDetail().getRetryAfterMs())
                .isPositive();
            batch.addItems(items.get(i));
          }
        }
      }
    }
  }

  SearchMessagesRequest.Builder request(Query query) {
    return SearchMessagesRequest.newBuilder().setStore(store).setQuery(query);
  }

  SearchMessagesResponse search(SearchMessagesRequest.Builder request) {
    return Refusals.retried(() -> node.search().searchMessages(request.build()));
  }

  /** The {@link #name names} of the hits of all pages. */
  List<String> names(SearchMessagesRequest.Builder request) {
    List<String> names = new ArrayList<>();
    do {
      SearchMessagesResponse page = search(request);
      page.getHitsList().forEach(hit -> names.add(name(hit)));
      request.getPageBuilder().setPageToken(page.getNextPageToken());
    } while (!request.getPage().getPageToken().isEmpty());
    return names;
  }

  List<String> names(Query query) {
    return names(request(query));
  }

  /** What is highlighted in the hits of the first page. */
  List<String> marked(SearchMessagesRequest.Builder request) {
    request.getPageBuilder().setHighlight(true);
    return search(request).getHitsList().stream()
        .flatMap(hit -> hit.getHighlightsList().stream())
        .flatMap(highlight -> highlight.getFragmentsList().stream())
        .flatMap(fragment -> fragment.getSpansList().stream())
        .filter(Span::getMatched)
        .map(Span::getText)
        .toList();
  }

  long total(Query query) {
    return search(request(query).setPage(SearchPage.newBuilder().setLimit(0).setExactTotal(true)))
        .getTotal();
  }

  /** Sets the message index, or drops it for null. */
  void alter(@Nullable IndexSchema schema) {
    AlterStoreRequest.Builder alter =
        AlterStoreRequest.newBuilder().setName(store).addUpdateFields("message_index");
    if (schema != null) {
      alter.getOptionsBuilder().setMessageIndex(schema);
    }
    var _ = node.stores().alterStore(alter.build());
  }

  List<IndexReplica> replicas() {
    return node.search()
        .describeIndexes(DescribeIndexesRequest.newBuilder().setStore(store).build())
        .getReplicasList();
  }

  void awaitReady() {
    Awaitility.await()
        .atMost(Duration.ofMinutes(1))
        .until(
            this::replicas,
            all -> all.stream().allMatch(one -> one.getState() == IndexState.INDEX_STATE_READY));
  }

  /** The value of a metric of a node, by its name in Prometheus' form. */
  public static long metric(TestNode node, String name) throws Exception {
    Matcher line = Pattern.compile("(?m)^" + name + " (\\S+)$").matcher(node.metrics());
    assertThat(line.find()).as(name).isTrue();
    return (long) Double.parseDouble(line.group(1));
  }
}
