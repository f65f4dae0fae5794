package io.tideline.server.heat;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.withinPercentage;

import com.google.protobuf.ByteString;
import io.tideline.manager.CatalogImage;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.BusiestTimeline;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.PartitionRecord;
import io.tideline.proto.internal.v1.ReadHeatRequest;
import io.tideline.proto.internal.v1.ReadHeatResponse;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.GetHeatMapResponse;
import io.tideline.proto.v1.HeatRow;
import io.tideline.proto.v1.HeatStep;
import io.tideline.proto.v1.HotRange;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.node.TestNode;
import io.tideline.server.replica.Traffic;
import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** From what nodes have served to the map, on a clock of the test's own. */
final class HeatMapTest {

  private static final long STEP = 5_000;
  private static final long MINUTE = 60_000;
  private static final long HOUR = 60 * MINUTE;
  private static final long LOAD_MAX = 20_000;
  private static final int ROWS = 64;

  private final HeatHistory node = new HeatHistory();
  private long now = Instant.parse("2026-01-01T00:00:00Z").toEpochMilli();

  @Tag("long")
  @Test
  void oneHotRangeAmongTenThousandShowsWithinAMinuteInTheSameMemory() throws Exception {
    Map<KeyRange, Traffic> few = writes(store(1, 400), 1);
    serve(node, few, 14 * 24 * HOUR, HOUR);
    serve(node, few, 24 * HOUR, MINUTE);
    serve(node, few, 11 * MINUTE, STEP);
    long before = bytesOf(node);

    StoreDescriptor store = store(2, 10_000);
    Map<KeyRange, Traffic> many = writes(store, 5);
    PartitionDescriptor heated = List.copyOf(store.partitions()).get(7_777);
    many.put(KeyRange.of(heated), new Traffic(3_000, 0, 0));
    serve(node, many, MINUTE, STEP);

    assertThat(bytesOf(node)).isCloseTo(before, withinPercentage(3)).isLessThan(4_000_000);
    GetHeatMapResponse map = map(MINUTE, List.of(node), store);
    assertThat(map.getHotRangesList())
        .extracting(HotRange::getPartitionId)
        .containsExactly(heated.partitionId());
    assertThat(map.getRowsCount()).isLessThanOrEqualTo(ROWS);
    assertThat(map.getRowsList().stream().mapToInt(HeatRow::getPartitionCount).sum())
        .isEqualTo(10_000);
    assertThat(map.getRowsList())
        .filteredOn(row -> row.getPartitionId() == heated.partitionId())
        .singleElement()
        .satisfies(row -> assertThat(row.getPartitionCount()).isOne())
        .satisfies(row -> assertThat(row.getValues(11)).isCloseTo(3_000, withinPercentage(1)));
    assertThat(map.getRowsList().stream().mapToDouble(row -> row.getValues(11)).sum())
        .isCloseTo(3_000 + 5 * 9_999, withinPercentage(1));
  }

  @Test
  void historyStaysWithItsKeysThroughSplitsAndMerges() {
    StoreDescriptor two = store(1, "m");
    StoreDescriptor three = store(1, "m", "t");
    serve(node, Map.of(range(two, 1), new Traffic(64, 0, 0)), 30_000, STEP);
    serve(node, Map.of(range(three, 2), new Traffic(16, 0, 0)), 30_000, STEP);

    List<HeatRow> split = map(MINUTE, List.of(node), three).getRowsList();
    assertThat(split.get(0).getValuesList()).isEmpty();
    assertThat(split.get(1).getValuesList()).startsWith(32f).endsWith(0f);
    assertThat(split.get(2).getValuesList()).startsWith(32f).endsWith(16f);
    assertThat(split.get(2).getStart()).isEqualTo(TestNode.timeline("t"));
    assertThat(split).extracting(HeatRow::getApportionedSteps).containsExactly(0, 6, 6);

    HeatRow merged = map(MINUTE, List.of(node), store(1)).getRows(0);
    assertThat(merged.getValuesList()).startsWith(64f).endsWith(16f);
    assertThat(merged.getApportionedSteps()).isZero();
  }

  @Test
  void aDroppedStoreLeavesNoHeatInOthers() {
    Map<KeyRange, Traffic> served = writes(store(2, 300), 4_000);
    served.putAll(writes(store(3, 300), 1));
    serve(node, served, MINUTE, STEP);

    GetHeatMapResponse map = map(MINUTE, List.of(node), store(1), store(3));
    assertThat(map.getRows(0).getValuesList()).isEmpty();
    assertThat(map.getRows(1).getValues(0)).isCloseTo(300, withinPercentage(1));
    assertThat(map.getHotRangesList()).isEmpty();
  }

  @Test
  void nodesAddUpAndTimeWithoutARecordIsNotCold() {
    StoreDescriptor store = store(1);
    HeatHistory younger = new HeatHistory();
    serve(node, writes(store, 8), 2 * MINUTE, STEP);
    now -= MINUTE;
    serve(younger, writes(store, 4), MINUTE, STEP);

    GetHeatMapResponse map = map(3 * MINUTE, List.of(node, younger), store);
    assertThat(List.of(map.getSteps(11), map.getSteps(12), map.getSteps(24)))
        .extracting(HeatStep::getRecordedNodes)
        .containsExactly(0, 1, 2);
    assertThat(map.getRows(0).getValues(12)).isEqualTo(8);
    assertThat(map.getRows(0).getValues(24)).isEqualTo(12);
  }

  @Test
  void longSpansIncludeThePeriodUnderWayAndForgetWhatIsTooOld() {
    StoreDescriptor store = store(1);
    serve(node, writes(store, 8), 3 * HOUR + 90_000, STEP);
    for (Duration span : List.of(Duration.ofHours(1), Duration.ofDays(1), Duration.ofDays(14))) {
      GetHeatMapResponse map = map(span.toMillis(), List.of(node), store);
      assertThat(map.getStepsCount()).isLessThanOrEqualTo(Resolution.STEPS_MAX);
      assertThat(
              map.getRows(0).getValuesList().subList(map.getStepsCount() - 2, map.getStepsCount()))
          .allSatisfy(rate -> assertThat(rate).isCloseTo(8, withinPercentage(1)));
    }
    now += Duration.ofDays(15).toMillis();
    serve(node, Map.of(), MINUTE, STEP);
    assertThat(map(14 * 24 * HOUR, List.of(node), store).getRows(0).getValuesList()).isEmpty();
  }

  @Test
  void hotIsTooMuchOrBusyAndUneven() {
    assertThat(hot(0, 1_500)).as("alone and light").isEmpty();
    assertThat(hot(0, 1_500, 0, 0)).as("uneven but light").isEmpty();
    assertThat(hot(1_500, 1_500)).as("one timeline, but light").isEmpty();
    assertThat(hot(0, 9_000)).as("alone and busy").isEmpty();
    assertThat(hot(0, 12_000, 6_000, 6_000)).as("busy but even").isEmpty();
    assertThat(hot(0, 3_000, 500, 500)).as("busy and uneven").hasSize(1);
    assertThat(hot(0, 25_000, 25_000)).as("too much").hasSize(2);
    assertThat(hot(2_400, 3_000))
        .as("busy with one timeline")
        .singleElement()
        .satisfies(range -> assertThat(range.getTimelineShare()).isEqualTo(0.8))
        .satisfies(range -> assertThat(range.getTimeline()).isEqualTo(TestNode.timeline("a")));
  }

  @Test
  void rowsStayWithinTheLimitWithManyStores() {
    for (int stores : new int[] {2, ROWS / 2, ROWS / 2 + 1, 200}) {
      StoreDescriptor[] all =
          LongStream.rangeClosed(1, stores)
              .mapToObj(id -> store(id, 2 + 100 / stores))
              .toArray(StoreDescriptor[]::new);
      Map<KeyRange, Traffic> served = new HashMap<>();
      Arrays.stream(all).forEach(store -> served.put(range(store, 1), new Traffic(8, 0, 0)));
      serve(node, served, MINUTE, STEP);

      List<HeatRow> rows = map(MINUTE, List.of(node), all).getRowsList();
      assertThat(rows).hasSizeBetween(ROWS / 2, ROWS);
      assertThat(
              rows.stream()
                  .filter(row -> row.getValuesCount() > 0)
                  .mapToDouble(row -> row.getValues(11))
                  .sum())
          .isCloseTo(8 * stores, withinPercentage(1));
    }
  }

  /** Of a store whose partitions have these writes; one timeline has some of the first one's. */
  private List<HotRange> hot(long ofTimeline, int... writes) {
    StoreDescriptor store = store(1, writes.length);
    Map<KeyRange, Traffic> served = new HashMap<>();
    for (int i = 0; i < writes.length; i++) {
      served.put(range(store, i), new Traffic(writes[i], 0, 0));
    }
    serve(node, served, 3 * STEP, STEP);
    ReadHeatRequest request = ReadHeatRequest.getDefaultInstance();
    ReadHeatResponse report =
        HeatReport.of(node, request)
            .addTimelines(
                BusiestTimeline.newBuilder()
                    .setPartitionId(store.partitions().getFirst().partitionId())
                    .setTimeline(key("a"))
                    .setLoad(ofTimeline)
                    .setReplicaLoad(writes[0]))
            .build();
    return HeatMap.of(image(store), request, List.of(report), ROWS, LOAD_MAX).getHotRangesList();
  }

  private void serve(HeatHistory history, Map<KeyRange, Traffic> rates, long millis, long each) {
    Map<KeyRange, Traffic> served = new HashMap<>();
    rates.forEach((range, rate) -> served.put(range, rate.times(each / 1_000.0)));
    for (long end = now + millis; now < end; now += each) {
      history.add(now, each, served);
    }
    history.add(now, 0, Map.of());
  }

  private GetHeatMapResponse map(long span, List<HeatHistory> nodes, StoreDescriptor... stores) {
    ReadHeatRequest request =
        new HeatRecorder(() -> LOAD_MAX, () -> Instant.ofEpochMilli(now + STEP - 1), () -> 0)
            .stepsOf(span)
            .build();
    List<ReadHeatResponse> reports =
        nodes.stream().map(history -> HeatReport.of(history, request).build()).toList();
    return HeatMap.of(image(stores), request, reports, ROWS, LOAD_MAX).build();
  }

  private static Map<KeyRange, Traffic> writes(StoreDescriptor store, double perSecond) {
    Map<KeyRange, Traffic> rates = new HashMap<>();
    store.partitions().forEach(one -> rates.put(KeyRange.of(one), new Traffic(perSecond, 0, 0)));
    return rates;
  }

  private static KeyRange range(StoreDescriptor store, int index) {
    return KeyRange.of(List.copyOf(store.partitions()).get(index));
  }

  private static CatalogImage image(StoreDescriptor... stores) {
    return CatalogImage.of(
        List.of(stores), 1_000, Long.MAX_VALUE, Set.of(), ClusterNodes.getDefaultInstance());
  }

  private static StoreDescriptor store(long id, int partitions) {
    return store(
        id, IntStream.range(1, partitions).mapToObj("t%05d"::formatted).toArray(String[]::new));
  }

  private static StoreDescriptor store(long id, String... borders) {
    List<PartitionRecord> partitions = new ArrayList<>();
    for (int i = 0; i <= borders.length; i++) {
      partitions.add(
          PartitionRecord.newBuilder()
              .setStoreId(id)
              .setPartitionId(100_000 * id + i)
              .setStartKey(i == 0 ? ByteString.EMPTY : key(borders[i - 1]))
              .setEndKey(i == borders.length ? ByteString.EMPTY : key(borders[i]))
              .addReplicas("n" + i % 8)
              .setMembershipVersion(1)
              .setRangeVersion(1)
              .build());
    }
    return StoreDescriptor.of(
        StoreRecord.newBuilder().setStoreId(id).setName("s" + id).setState(StoreState.LIVE).build(),
        partitions);
  }

  private static ByteString key(String conversation) {
    return ByteString.copyFrom(
        IdentifierCodec.encode(TestNode.timeline(conversation).getFieldsList()));
  }

  private static long bytesOf(HeatHistory history) throws IllegalAccessException {
    return bytesOf(history, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  /** Of all that an object reaches, with compressed references; a little too much. */
  private static long bytesOf(Object object, Set<Object> seen) throws IllegalAccessException {
    if (object == null || !seen.add(object)) {
      return 0;
    }
    long bytes = 24;
    List<Object> parts = new ArrayList<>();
    switch (object) {
      case ByteString key -> bytes += 24 + key.size();
      case char[] counts -> bytes += 2L * counts.length;
      case long[] times -> bytes += 8L * times.length;
      case Object[] array -> Collections.addAll(parts, array);
      case Collection<?> all -> parts.addAll(all);
      case Map<?, ?> map -> Collections.addAll(parts, map.keySet(), map.values());
      case Number _ -> {}
      default -> {
        for (Field field : object.getClass().getDeclaredFields()) {
          if (!Modifier.isStatic(field.getModifiers())) {
            field.setAccessible(true);
            parts.add(field.get(object));
          }
        }
      }
    }
    for (Object part : parts) {
      bytes += 4 + bytesOf(part, seen);
    }
    return bytes;
  }
}
