package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.client.search.AggregateResult;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.Group;
import io.tideline.client.search.GroupBy;
import io.tideline.client.search.Highlight;
import io.tideline.client.search.MessageHit;
import io.tideline.client.search.MetaHit;
import io.tideline.client.search.Metric;
import io.tideline.client.search.SearchCoverage;
import io.tideline.client.search.SearchResult;
import io.tideline.client.search.SearchSpec;
import io.tideline.client.search.SortKey;
import io.tideline.proto.v1.AggregateRequest;
import io.tideline.proto.v1.AggregateResponse;
import io.tideline.proto.v1.CalendarUnit;
import io.tideline.proto.v1.GroupKey;
import io.tideline.proto.v1.MetricFunction;
import io.tideline.proto.v1.MetricValue;
import io.tideline.proto.v1.PartitionCoverage;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchMessagesResponse;
import io.tideline.proto.v1.SearchMetaRequest;
import io.tideline.proto.v1.SearchMetaResponse;
import io.tideline.proto.v1.SearchPage;
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;

/** Searches and aggregations to the wire, and their answers from it. */
final class WireSearches {

  private WireSearches() {}

  static SearchMessagesRequest toMessagesRequest(SearchSpec spec) {
    return SearchMessagesRequest.newBuilder()
        .setStore(spec.store())
        .setScope(WireQueries.toWire(spec.scope()))
        .setQuery(WireQueries.toWire(spec.query()))
        .setPage(page(spec))
        .setEntriesBefore(spec.entriesBefore())
        .setEntriesAfter(spec.entriesAfter())
        .setAllowPartial(spec.allowPartial())
        .build();
  }

  static SearchMetaRequest toMetaRequest(SearchSpec spec) {
    if (spec.entriesBefore() != 0 || spec.entriesAfter() != 0) {
      throw new IllegalArgumentException("meta has no neighbours; ask for them with messages only");
    }
    return SearchMetaRequest.newBuilder()
        .setStore(spec.store())
        .setScope(WireQueries.toWire(spec.scope()))
        .setQuery(WireQueries.toWire(spec.query()))
        .setPage(page(spec))
        .setAllowPartial(spec.allowPartial())
        .build();
  }

  private static SearchPage page(SearchSpec spec) {
    SearchPage.Builder out =
        SearchPage.newBuilder()
            .setLimit(spec.limit())
            .setPageToken(token(spec.pageToken()))
            .setOffset(spec.offset())
            .setExactTotal(spec.exactTotal())
            .setProjection(WireValues.toWire(spec.projection()))
            .setHighlight(spec.highlight());
    for (SortKey key : spec.sort()) {
      out.addSortBuilder().setField(key.field()).setDescending(key.isDescending());
    }
    return out.build();
  }

  static ByteString token(String text) {
    return ByteString.copyFrom(Base64.getUrlDecoder().decode(text));
  }

  /** Empty for an empty token. */
  static Optional<String> token(ByteString bytes) {
    return Optional.of(Base64.getUrlEncoder().withoutPadding().encodeToString(bytes.toByteArray()))
        .filter(text -> !text.isEmpty());
  }

  static SearchResult<MessageHit> fromWire(String store, SearchMessagesResponse response) {
    return new SearchResult<>(
        response.getHitsList().stream().map(hit -> fromWire(store, hit)).toList(),
        token(response.getNextPageToken()),
        response.hasTotal() ? OptionalLong.of(response.getTotal()) : OptionalLong.empty(),
        fromWire(response.getCoverage()));
  }

  private static MessageHit fromWire(String store, io.tideline.proto.v1.MessageHit hit) {
    return new MessageHit(
        new TimelineKey(store, WireValues.fromWire(hit.getTimeline())),
        WireEntries.fromWire(hit.getEntry()),
        hit.getScore(),
        highlights(hit.getHighlightsList()),
        neighbours(hit.getBeforeList()),
        neighbours(hit.getAfterList()),
        hit.getNeighboursCut());
  }

  private static List<Entry> neighbours(List<io.tideline.proto.v1.Entry> entries) {
    return entries.isEmpty() ? List.of() : entries.stream().map(WireEntries::fromWire).toList();
  }

  static SearchResult<MetaHit> fromWire(String store, SearchMetaResponse response) {
    return new SearchResult<>(
        response.getHitsList().stream().map(hit -> fromWire(store, hit)).toList(),
        token(response.getNextPageToken()),
        response.hasTotal() ? OptionalLong.of(response.getTotal()) : OptionalLong.empty(),
        fromWire(response.getCoverage()));
  }

  private static MetaHit fromWire(String store, io.tideline.proto.v1.MetaHit hit) {
    return new MetaHit(
        MetaClient.meta(store, hit.getMeta()), hit.getScore(), highlights(hit.getHighlightsList()));
  }

  private static List<Highlight> highlights(List<io.tideline.proto.v1.Highlight> highlights) {
    return highlights.isEmpty()
        ? List.of()
        : highlights.stream().map(WireSearches::fromWire).toList();
  }

  private static Highlight fromWire(io.tideline.proto.v1.Highlight highlight) {
    return new Highlight(
        highlight.getField(),
        highlight.getFragmentsList().stream().map(WireSearches::fromWire).toList());
  }

  private static Highlight.Fragment fromWire(io.tideline.proto.v1.Fragment fragment) {
    return new Highlight.Fragment(
        fragment.getSpansList().stream()
            .map(span -> new Highlight.Span(span.getText(), span.getMatched()))
            .toList());
  }

  private static SearchCoverage fromWire(io.tideline.proto.v1.SearchCoverage coverage) {
    return new SearchCoverage(
        coverage.getPartial(),
        coverage.getPartitionsList().stream().map(WireSearches::fromWire).toList());
  }

  private static SearchCoverage.Partition fromWire(PartitionCoverage partition) {
    return new SearchCoverage.Partition(
        partition.getPartitionId(),
        switch (partition.getAnswer()) {
          case PARTITION_ANSWER_COMPLETE -> SearchCoverage.Answer.COMPLETE;
          case PARTITION_ANSWER_TIMED_OUT -> SearchCoverage.Answer.TIMED_OUT;
          case PARTITION_ANSWER_UNAVAILABLE -> SearchCoverage.Answer.UNAVAILABLE;
          case PARTITION_ANSWER_REBUILDING -> SearchCoverage.Answer.REBUILDING;
          case PARTITION_ANSWER_UNSPECIFIED, UNRECOGNIZED -> SearchCoverage.Answer.UNKNOWN;
        },
        partition.getPosition(),
        partition.getDetail());
  }

  // --- Aggregations. ---

  static AggregateRequest toRequest(AggregateSpec spec) {
    AggregateRequest.Builder out =
        AggregateRequest.newBuilder()
            .setStore(spec.store())
            .setScope(WireQueries.toWire(spec.scope()))
            .setQuery(WireQueries.toWire(spec.query()))
            .setIndex(WireIndexes.toWire(spec.index()))
            .setAllowPartial(spec.allowPartial());
    spec.groupBy().forEach(level -> out.addGroupBy(toWire(level)));
    for (Metric metric : spec.metrics()) {
      out.addMetricsBuilder().setFunction(toWire(metric.function())).setField(metric.field());
    }
    return out.build();
  }

  private static io.tideline.proto.v1.GroupBy toWire(GroupBy level) {
    var out = io.tideline.proto.v1.GroupBy.newBuilder().setField(level.field());
    if (level instanceof GroupBy.Interval interval) {
      out.setInterval(interval.width());
    } else if (level instanceof GroupBy.Calendar calendar) {
      out.setUnit(toWire(calendar.unit())).setTimeZone(calendar.zone().getId());
    }
    return out.build();
  }

  private static CalendarUnit toWire(GroupBy.Unit unit) {
    return switch (unit) {
      case MINUTE -> CalendarUnit.CALENDAR_UNIT_MINUTE;
      case HOUR -> CalendarUnit.CALENDAR_UNIT_HOUR;
      case DAY -> CalendarUnit.CALENDAR_UNIT_DAY;
      case WEEK -> CalendarUnit.CALENDAR_UNIT_WEEK;
      case MONTH -> CalendarUnit.CALENDAR_UNIT_MONTH;
      case YEAR -> CalendarUnit.CALENDAR_UNIT_YEAR;
    };
  }

  private static MetricFunction toWire(Metric.Function function) {
    return switch (function) {
      case COUNT -> MetricFunction.METRIC_FUNCTION_COUNT;
      case MIN -> MetricFunction.METRIC_FUNCTION_MIN;
      case MAX -> MetricFunction.METRIC_FUNCTION_MAX;
      case SUM -> MetricFunction.METRIC_FUNCTION_SUM;
      case AVG -> MetricFunction.METRIC_FUNCTION_AVG;
      case DISTINCT -> MetricFunction.METRIC_FUNCTION_DISTINCT;
    };
  }

  static AggregateResult fromWire(AggregateResponse response) {
    return new AggregateResult(
        response.getGroupsList().stream().map(WireSearches::fromWire).toList(),
        response.getTotal(),
        fromWire(response.getCoverage()));
  }

  private static Group fromWire(io.tideline.proto.v1.Group group) {
    return new Group(
        group.getKeysList().stream().map(WireSearches::fromWire).toList(),
        group.getCount(),
        group.getMetricsList().stream().map(WireSearches::fromWire).toList());
  }

  private static Group.Key fromWire(GroupKey key) {
    return new Group.Key(
        Optional.ofNullable(WireValues.fromWire(key.getValue())),
        key.hasTimeline() ? Optional.of(WireValues.fromWire(key.getTimeline())) : Optional.empty());
  }

  private static Group.Figure fromWire(MetricValue metric) {
    return new Group.Figure(
        Optional.ofNullable(WireValues.fromWire(metric.getValue())), metric.getApproximate());
  }
}
