package io.tideline.it.search;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import io.tideline.client.Identifier;
import io.tideline.client.Value;
import io.tideline.client.search.AggregateResult;
import io.tideline.client.search.AggregateSpec;
import io.tideline.client.search.FieldType;
import io.tideline.client.search.Group;
import io.tideline.client.search.GroupBy;
import io.tideline.client.search.Metric;
import java.time.DayOfWeek;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneId;
import java.time.ZonedDateTime;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Stream;

/** The groups that an aggregation must return, by sorting documents into heaps. */
final class GroupCheck {

  /** Up to here DISTINCT is exact, however many groups there are. */
  private static final int DISTINCT_EXACT = 1_024;

  /** Six times the larger standard error. */
  private static final int ESTIMATE_PERCENT = 18;

  private static final double ROUNDING_PERCENT = 1e-9;

  /** The key of the documents that do not have the field. */
  private static final Object NONE = new Object();

  private final AggregateSpec spec;
  private final List<Document> found;
  private final SortedMap<List<Object>, List<Document>> groups = new TreeMap<>(GroupCheck::compare);

  GroupCheck(AggregateSpec spec, Export rows) {
    this.spec = spec;
    this.found = rows.find(spec.index(), spec.scope(), spec.query());
    if (spec.groupBy().isEmpty()) {
      groups.put(List.of(), new ArrayList<>());
    }
    found.forEach(document -> add(document, List.of()));
  }

  int groupCount() {
    return groups.size();
  }

  void assertEquals(AggregateResult result) {
    assertThat(result.total()).as("total").isEqualTo(found.size());
    assertThat(result.groups().stream().map(Group::keys).toList())
        .as("keys")
        .isEqualTo(
            groups.keySet().stream()
                .map(keys -> keys.stream().map(GroupCheck::key).toList())
                .toList());
    int place = 0;
    for (List<Document> documents : groups.values()) {
      Group group = result.groups().get(place++);
      assertThat(group.count()).as("count of %s", group).isEqualTo(documents.size());
      for (int i = 0; i < spec.metrics().size(); i++) {
        assertFigure(group, group.metrics().get(i), spec.metrics().get(i), documents);
      }
    }
  }

  private void add(Document document, List<Object> outer) {
    if (outer.size() == spec.groupBy().size()) {
      groups.computeIfAbsent(outer, _ -> new ArrayList<>()).add(document);
      return;
    }
    GroupBy level = spec.groupBy().get(outer.size());
    List<Object> keys =
        document.get(level.field()).stream().map(value -> bucket(level, value)).distinct().toList();
    for (Object key : keys.isEmpty() ? List.of(NONE) : keys) {
      add(document, Stream.concat(outer.stream(), Stream.of(key)).toList());
    }
  }

  private static Object bucket(GroupBy level, Object value) {
    return switch (level) {
      case GroupBy.EachValue _ -> value;
      case GroupBy.Interval(String _, long width) ->
          (Long) value - Math.floorMod((Long) value, width);
      case GroupBy.Calendar(String _, GroupBy.Unit unit, ZoneId zone) ->
          begin(unit, Instant.ofEpochMilli((Long) value).atZone(zone)).toInstant().toEpochMilli();
    };
  }

  private static ZonedDateTime begin(GroupBy.Unit unit, ZonedDateTime time) {
    LocalDate day = time.toLocalDate();
    return switch (unit) {
      case MINUTE -> time.withSecond(0).withNano(0);
      case HOUR -> time.withMinute(0).withSecond(0).withNano(0);
      case DAY -> day.atStartOfDay(time.getZone());
      case WEEK -> day.with(DayOfWeek.MONDAY).atStartOfDay(time.getZone());
      case MONTH -> day.withDayOfMonth(1).atStartOfDay(time.getZone());
      case YEAR -> day.withDayOfYear(1).atStartOfDay(time.getZone());
    };
  }

  private static int compare(List<Object> left, List<Object> right) {
    int order = 0;
    for (int i = 0; order == 0 && i < left.size(); i++) {
      Object one = left.get(i);
      Object other = right.get(i);
      order =
          one == NONE || other == NONE
              ? Boolean.compare(one == NONE, other == NONE)
              : Document.compare(one, other);
    }
    return order;
  }

  private static Group.Key key(Object key) {
    return key instanceof Identifier timeline
        ? new Group.Key(Optional.empty(), Optional.of(timeline))
        : new Group.Key(
            Optional.of(key).filter(_ -> key != NONE).map(GroupCheck::value), Optional.empty());
  }

  private static Value value(Object value) {
    return switch (value) {
      case Long number -> Value.of(number);
      case Double number -> Value.of(number);
      case Boolean bool -> Value.of(bool);
      default -> Value.of((String) value);
    };
  }

  private static void assertFigure(
      Group group, Group.Figure figure, Metric metric, List<Document> documents) {
    Optional<?> expected = figure(metric, documents);
    String what = metric + " of " + group.keys();
    if (figure.isApproximate()) {
      assertThat((Long) expected.orElseThrow())
          .as(what)
          .isGreaterThan(DISTINCT_EXACT)
          .isCloseTo(
              ((Value.Int64) figure.value().orElseThrow()).value(),
              withinPercentage(ESTIMATE_PERCENT));
    } else if (metric.function() == Metric.Function.AVG && expected.isPresent()) {
      assertThat(((Value.Float64) figure.value().orElseThrow()).value())
          .as(what)
          .isCloseTo((Double) expected.get(), withinPercentage(ROUNDING_PERCENT));
    } else {
      assertThat(figure.value()).as(what).isEqualTo(expected.map(GroupCheck::value));
    }
  }

  private static Optional<?> figure(Metric metric, List<Document> documents) {
    String field = metric.field();
    List<Object> values = new ArrayList<>();
    documents.forEach(document -> values.addAll(document.get(field)));
    return switch (metric.function()) {
      case COUNT -> Optional.of(documents.stream().filter(d -> !d.get(field).isEmpty()).count());
      case DISTINCT -> Optional.of(values.stream().distinct().count());
      case MIN -> values.stream().min(Document::compare);
      case MAX -> values.stream().max(Document::compare);
      case SUM -> Optional.of(sum(field, values));
      case AVG ->
          Optional.of(sum(field, values).doubleValue() / values.size())
              .filter(_ -> !values.isEmpty());
    };
  }

  private static Number sum(String field, List<Object> values) {
    if (Chat.type(field) == FieldType.DOUBLE) {
      return values.stream().mapToDouble(Double.class::cast).sum();
    }
    return values.stream().mapToLong(Long.class::cast).sum();
  }
}
