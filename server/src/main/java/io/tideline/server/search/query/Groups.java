package io.tideline.server.search.query;

import io.tideline.proto.internal.v1.PartialGroup;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.AggregateResponse;
import io.tideline.proto.v1.Group;
import io.tideline.proto.v1.GroupKey;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.MetricFunction;
import io.tideline.server.search.index.Fields;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The groups of an aggregation: of the documents of one partition, or of what several partitions
 * have answered. Bounded in memory; what does not fit is refused, never left out.
 *
 * <p>Threading: confined.
 */
public final class Groups {

  /** Different values that are counted exactly, or the hashes of an estimate within 1 %. */
  private static final int HASHES_KEPT = 10_000;

  /** The same within 3 %, where there are many groups. */
  private static final int HASHES_KEPT_MIN = 1_024;

  /** Of all groups: 3 MB, in what a partition answers. */
  private static final int HASHES_MAX = 400_000;

  /** The same while they are collected, with repetitions and room to grow. */
  private static final int HASH_CAPACITY_MAX = 3 * HASHES_MAX;

  /** A metric or a key takes at most so much of a reply, beside the bytes of a key. */
  private static final int VALUE_BYTES = 14;

  /** Heap of a group, for each byte that it takes in a reply. */
  private static final int HEAP_PER_BYTE = 8;

  /** One group. */
  final class Tally {
    private long count;
    private final Accumulator[] metrics;

    /** Null for the metrics that are not DISTINCT. */
    private final @Nullable DistinctValues[] distinct;

    private Tally() {
      List<Grouping.Figure> figures = grouping.figures();
      metrics = figures.stream().map(Accumulator::new).toArray(Accumulator[]::new);
      distinct = new DistinctValues[metrics.length];
      for (int i = 0; i < metrics.length; i++) {
        if (figures.get(i).function() == MetricFunction.METRIC_FUNCTION_DISTINCT) {
          DistinctValues values = new DistinctValues();
          distinct[i] = values;
          allDistinct.add(values);
          hashCapacity += values.capacity();
        }
      }
    }

    void countDocument() {
      count++;
    }

    void add(int metric, long value, double fractional) {
      metrics[metric].add(value, fractional);
    }

    void addHash(int metric, long hash) {
      DistinctValues values = Objects.requireNonNull(distinct[metric]);
      int before = values.capacity();
      values.add(hash, hashesKept);
      grown(values.capacity() - before);
    }

    private void add(PartialGroup other) {
      count += other.getCount();
      for (int i = 0; i < metrics.length; i++) {
        DistinctValues values = distinct[i];
        if (values == null) {
          metrics[i].add(other.getMetrics(i));
        } else {
          int before = values.capacity();
          values.add(other.getMetrics(i), hashesKept);
          grown(values.capacity() - before);
        }
      }
    }
  }

  private final Grouping grouping;
  private final Map<List<SortValue>, Tally> groups = new HashMap<>();
  private final List<DistinctValues> allDistinct = new ArrayList<>();
  private long total;
  private long replyBytes;
  private long hashCapacity;
  private int hashesKept = HASHES_KEPT;

  Groups(Grouping grouping) {
    this.grouping = grouping;
    if (grouping.levels().isEmpty()) {
      var _ = group(List.of());
    }
  }

  /** The group of these keys, which is made if it is new. */
  Tally group(List<SortValue> keys) {
    Tally group = groups.get(keys);
    if (group != null) {
      return group;
    }
    String whatToDo = "narrow the query, or group by less";
    if (groups.size() == SearchLimits.GROUPS_MAX) {
      throw InvalidSearchException.tooMany("group_by", SearchLimits.GROUPS_MAX, "groups", whatToDo);
    }
    replyBytes += (1L + keys.size() + grouping.figures().size()) * VALUE_BYTES;
    keys.forEach(key -> replyBytes += key.getText().size());
    if (replyBytes > SearchLimits.GROUP_BYTES_MAX) {
      throw InvalidSearchException.tooMany(
          "group_by", SearchLimits.GROUP_BYTES_MAX, "bytes of groups", whatToDo);
    }
    group = new Tally();
    groups.put(keys, group);
    return group;
  }

  void countDocument() {
    total++;
  }

  private void grown(int hashes) {
    hashCapacity += hashes;
    if (hashCapacity > HASH_CAPACITY_MAX) {
      compact();
    }
  }

  private void compact() {
    while (true) {
      allDistinct.forEach(values -> values.compact(hashesKept));
      hashCapacity = allDistinct.stream().mapToLong(DistinctValues::capacity).sum();
      if (hashCapacity <= HASHES_MAX) {
        return;
      }
      if (hashesKept == HASHES_KEPT_MIN) {
        throw InvalidSearchException.tooMany(
            "metrics",
            HASHES_MAX,
            "different values in all groups together",
            "narrow the query, or group by less");
      }
      hashesKept = HASHES_KEPT_MIN;
    }
  }

  /** As one partition answers. */
  void writeTo(PartitionResult.Builder result) {
    compact();
    result.setTotal(total);
    groups.forEach(
        (keys, group) -> {
          PartialGroup.Builder partial =
              PartialGroup.newBuilder().addAllKeys(keys).setCount(group.count);
          for (int i = 0; i < group.metrics.length; i++) {
            DistinctValues values = group.distinct[i];
            if (values == null) {
              group.metrics[i].writeTo(partial.addMetricsBuilder());
            } else {
              values.writeTo(partial.addMetricsBuilder());
            }
          }
          result.addGroups(partial);
        });
  }

  /**
   * Adds what a partition has answered.
   *
   * @throws InvalidSearchException if there are too many groups with it
   */
  public void add(PartitionResult result) {
    total += result.getTotal();
    result.getGroupsList().forEach(partial -> group(partial.getKeysList()).add(partial));
  }

  /** About what it takes. */
  public long heapBytes() {
    return (replyBytes * HEAP_PER_BYTE) + (hashCapacity * Long.BYTES);
  }

  /** All but the coverage. */
  public AggregateResponse.Builder toResponse() {
    compact();
    AggregateResponse.Builder response = AggregateResponse.newBuilder().setTotal(total);
    groups.entrySet().stream()
        .sorted(
            Map.Entry.comparingByKey(
                com.google.common.collect.Comparators.lexicographical(
                    (SortValue one, SortValue other) -> HitOrder.compare(one, other, false))))
        .forEach(group -> response.addGroups(toGroup(group.getKey(), group.getValue())));
    return response;
  }

  private Group toGroup(List<SortValue> keys, Tally tally) {
    Group.Builder group = Group.newBuilder().setCount(tally.count);
    for (int i = 0; i < keys.size(); i++) {
      group.addKeys(toKey(grouping.levels().get(i).field(), keys.get(i)));
    }
    for (int i = 0; i < tally.metrics.length; i++) {
      DistinctValues values = tally.distinct[i];
      group.addMetrics(values == null ? tally.metrics[i].result() : values.result());
    }
    return group.build();
  }

  private static GroupKey toKey(IndexField field, SortValue value) {
    GroupKey.Builder key = GroupKey.newBuilder();
    if (value.hasNumber()) {
      key.setValue(Fields.value(field.getType(), value.getNumber()));
    } else if (field.getName().equals(Fields.TIMELINE)) {
      key.setTimeline(HitSearch.identifier(value.getText().toByteArray()));
    } else if (value.hasText()) {
      key.getValueBuilder().setStringValueBytes(value.getText());
    }
    return key.build();
  }
}
