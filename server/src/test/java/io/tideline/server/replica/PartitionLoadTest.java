package io.tideline.server.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tideline.lsm.Direction;
import io.tideline.lsm.Engine;
import io.tideline.lsm.EngineOptions;
import io.tideline.lsm.EngineResources;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.manager.LoadHistory;
import io.tideline.manager.LoadSample;
import io.tideline.manager.LoadSplit;
import io.tideline.server.command.Command;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** What is counted as a partition's load, by samples. */
class PartitionLoadTest {

  private static final long MAX = 10_000;

  private final PartitionLoad load = new PartitionLoad(1, new TimelineLimits(1, () -> 0, () -> 0));
  private long now = 1_000;

  @Test
  void littleLoadIsCountedExactly() {
    second(0);
    LoadHistory history = second(90);
    assertThat(history.seconds()).containsExactly(new LoadHistory.Second(90, 0));
    assertThat(load.samples(true)).as("not needed").isEmpty();
  }

  @Test
  void muchLoadIsEstimatedWithTimelinesInTurn() {
    second(0);
    for (int i = 0; i < 15; i++) {
      LoadHistory.Second last = second(20_000).seconds().getLast();
      assertThat((double) last.writes()).isCloseTo(20_000, within(4_000.0));
    }
    List<LoadSample> samples = load.samples(false);
    assertThat(samples).hasSizeBetween(750, 1_250);
    long first =
        samples.stream().filter(sample -> Arrays.equals(sample.timeline(), bytes("t0"))).count();
    assertThat((double) first / samples.size()).isCloseTo(0.1, within(0.04));
  }

  /** Else a partition would be cut where its load was before. */
  @Test
  void onlyTheSecondsCountThatMadeItHot() {
    second(0);
    for (int i = 0; i < 10; i++) {
      second(2_000);
    }
    for (int i = 0; i < LoadHistory.SECONDS; i++) {
      for (int j = 0; j < 2_000; j++) {
        load.wrote(List.of(append("elsewhere", 100)));
      }
      second(0);
    }
    assertThat(load.samples(false))
        .hasSizeGreaterThan(500)
        .allMatch(sample -> Arrays.equals(sample.timeline(), bytes("elsewhere")));
  }

  @Test
  void samplesTellThatNamesRise() {
    second(0);
    for (int i = 0; i < 8; i++) {
      for (int j = 0; j < 2_000; j++) {
        load.wrote(List.of(append("t" + (10_000 + 2_000 * i + j), 100)));
      }
      second(0);
    }
    assertThat(load.samples(false)).hasSizeGreaterThan(500);
    assertThat(LoadSplit.of(2_000, 1_000, 3, load.samples(false))).isEmpty();
  }

  @Test
  void theBusiestTimelinesAreToldWithTheirShares() {
    second(0);
    assertThat(load.show()).as("none yet").isFalse();
    for (int i = 0; i < 4; i++) {
      for (int j = 0; j < 30; j++) {
        load.wrote(List.of(append("large", 6 << 10)));
      }
      second(100);
    }
    assertThat(load.show()).isTrue();
    List<HotTimeline> hottest = load.hottest(3);
    assertThat(hottest).hasSize(3);
    HotTimeline first = hottest.getFirst();
    assertThat(first.timeline()).isEqualTo(bytes("large"));
    assertThat(first.writes()).isCloseTo(30, within(10.0));
    assertThat(first.reads()).isZero();
    assertThat((double) first.load()).isCloseTo(120, within(30.0));
    assertThat(first.share()).isCloseTo(120 / 220.0, within(0.1));
    for (int i = 0; i < 61; i++) {
      second(100);
    }
    assertThat(load.hottest(3)).as("nobody has asked for a minute").isEmpty();
  }

  @Test
  void aTimelineThatHasFallenQuietIsNotCreditedWithTheLoadOfOthers() {
    second(0);
    load.show();
    for (int i = 0; i < 100; i++) {
      load.wrote(List.of(append("earlier", 100)));
    }
    for (int i = 0; i <= LoadHistory.SECONDS; i++) {
      second(1);
    }
    assertThat(load.hottest(3)).extracting(HotTimeline::timeline).containsExactly(bytes("t0"));
  }

  @Test
  void aBurstDoesNotDriveOutWhatWasThereBefore() {
    second(0);
    for (int i = 0; i < 12; i++) {
      second(2_000);
    }
    for (int i = 0; i < 100_000; i++) {
      load.wrote(List.of(append("burst", 1)));
    }
    assertThat(load.samples(false))
        .filteredOn(sample -> !Arrays.equals(sample.timeline(), bytes("burst")))
        .hasSizeGreaterThan(300);
  }

  @Test
  void largeEntriesCostMore() {
    second(0);
    load.wrote(List.of(append("a", 100), append("b", 40 << 10)));
    assertThat(second(0).seconds()).containsExactly(new LoadHistory.Second(22, 0));
  }

  @Test
  void aLookThatComesTooSoonSeesNothingNew() {
    second(0);
    second(50);
    load.wrote(List.of(append("a", 1)));
    assertThat(load.look(now + 1, 0, MAX).seconds()).hasSize(1);
    assertThat(second(0).seconds()).contains(new LoadHistory.Second(1, 0));
  }

  @Test
  void loadThatBeginsAfterARestIsThatOfItsFirstSecond() {
    second(0);
    now += 9_000;
    load.wrote(List.of(append("a", 1), append("b", 1)));
    now += 1_000;
    assertThat(load.look(now, now - 1_000, MAX).seconds())
        .containsExactly(new LoadHistory.Second(2, 0));
  }

  /** A call for many timelines is cheaper than as many calls. */
  @Test
  void readsCountByWhatTheyReadThrough(@TempDir Path directory) throws Exception {
    try (EngineResources resources =
            EngineResources.create(new RealFileSystem(), 16L << 20, 1L << 20, 1);
        Engine engine = Engine.open(directory, EngineOptions.DEFAULTS, resources)) {
      engine.apply(
          new WriteBatch()
              .clear(new LogPosition(1, 1))
              .append(bytes("a"), 1, 0, 1, new byte[40 << 10]));
      second(0);
      try (ReadView view = load.read(engine.view())) {
        assertThat(view.head(bytes("a"))).isPresent();
      }
      assertThat(second(0).seconds().getLast()).isEqualTo(new LoadHistory.Second(0, 4));
      try (ReadView view = load.read(engine.view());
          RowCursor rows = view.scan(bytes("a"), 0, Long.MAX_VALUE, Direction.FORWARD)) {
        assertThat(rows.next()).isTrue();
        assertThat(rows.value()).hasSize(40 << 10);
      }
      assertThat(second(0).seconds().getLast()).isEqualTo(new LoadHistory.Second(0, 24));
      try (ReadView view = load.read(engine.view())) {
        for (int i = 0; i < 41; i++) {
          assertThat(view.head(bytes("t" + i))).isEmpty();
        }
      }
      assertThat(second(0).seconds().getLast()).isEqualTo(new LoadHistory.Second(0, 14));
    }
  }

  /** Writes to ten timelines in turn, for a second. */
  private LoadHistory second(int writes) {
    for (int i = 0; i < writes; i++) {
      load.wrote(List.of(append("t" + i % 10, 100)));
    }
    now += 1_000;
    return load.look(now, 0, MAX);
  }

  private static Command.Append append(String timeline, int valueBytes) {
    return new Command.Append(
        bytes(timeline), new byte[0], OptionalLong.empty(), 0, 1, new byte[valueBytes]);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
