package io.tideline.lsm;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.CrashFileSystem.Order;
import java.io.IOException;
import java.nio.file.Path;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** What is remembered of heads and first rows spares reads, and is never wrong. */
class EngineHeadsTest {

  private static final byte[] T = {1, 2, 3};

  private EngineResources resources;
  private Engine engine;

  @BeforeEach
  void open() throws IOException {
    resources = EngineResources.create(new CrashFileSystem(Order.ORDERED), 8 << 20, 1 << 20, 1);
    engine = Engine.open(Path.of("/engine"), EngineOptions.DEFAULTS, resources);
  }

  @AfterEach
  void close() throws IOException {
    engine.close();
    resources.close();
  }

  private void apply(UnaryOperator<WriteBatch> changes) throws IOException {
    long index = engine.appliedState().position().index() + 1;
    engine.apply(changes.apply(new WriteBatch().clear(new LogPosition(index, 1))));
  }

  /** Rows whose timestamps are their ids. */
  private void append(long... ids) throws IOException {
    for (long id : ids) {
      apply(batch -> batch.append(T, id, id, 0, new byte[1]));
    }
  }

  private long first() throws IOException {
    try (ReadView view = engine.view()) {
      return view.firstRetainedSequenceId(T).orElseThrow();
    }
  }

  private static TimelineHead headOfAppends(long last) {
    return new TimelineHead(last, TimelineHead.NOTHING_TRIMMED, last, 0, last);
  }

  @Test
  void aTimelineInUseIsNeverReadBackForItsHeadOrItsFirstRow() throws Exception {
    for (long id = 1; id <= 12; id++) {
      append(id);
      try (ReadView view = engine.view()) {
        assertThat(view.head(T)).contains(headOfAppends(id));
        assertThat(view.firstRetainedSequenceId(T)).contains(1L);
      }
      if (id % 3 == 0) {
        engine.flush().get();
      }
    }
    assertThat(resources.blockCacheHits() + resources.blockCacheMisses()).isZero();
  }

  @Test
  void theMemtableAloneTellsAHeadAgainButNotToAnOlderView() throws Exception {
    append(1, 2);
    engine.flush().get();
    append(3);
    try (ReadView older = engine.view()) {
      assertThat(older.head(T)).contains(headOfAppends(3));
      append(4);
      long asked = resources.headCacheHits() + resources.headCacheMisses();
      try (ReadView newer = engine.view()) {
        assertThat(newer.head(T)).contains(headOfAppends(4));
      }
      assertThat(resources.headCacheHits() + resources.headCacheMisses()).isEqualTo(asked);
      assertThat(older.head(T)).contains(headOfAppends(3));
    }
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void theFirstRowFollowsEveryChangeAndOlderViewsKeepTheirs(boolean flushes) throws Exception {
    append(10, 20, 30, 40);
    assertFirstAfter(flushes, batch -> batch.delete(T, 10), 20);
    assertFirstAfter(flushes, batch -> batch.put(T, 5, 5, 0, new byte[1]), 5);
    assertFirstAfter(flushes, batch -> batch.trim(T, 5), 20);
    assertFirstAfter(flushes, batch -> batch.expireBefore(21), 30);
    assertFirstAfter(flushes, batch -> batch.expireBefore(41), 41);
    assertFirstAfter(flushes, batch -> batch.append(T, 50, 50, 0, new byte[1]), 50);
  }

  @Test
  void aScanOfAHotTimelineOpensRunsOnlyForRowsThatTheyHave() throws Exception {
    append(2);
    apply(batch -> batch.append(new byte[1], 1_000, 1, 0, new byte[1])); // The run has high ids.
    engine.flush().get();
    append(LongStream.rangeClosed(2, 100).map(i -> 2 * i).toArray());
    try (ReadView view = engine.view()) {
      assertThat(firstFrom(view, 101)).isEqualTo(102);
      assertThat(resources.blockCacheMisses()).isZero();
      assertThat(firstFrom(view, 1)).isEqualTo(2);
    }
  }

  private static long firstFrom(ReadView view, long low) throws IOException {
    try (RowCursor rows = view.scan(T, low, Long.MAX_VALUE, Direction.FORWARD)) {
      assertThat(rows.next()).isTrue();
      return rows.sequenceId();
    }
  }

  private void assertFirstAfter(boolean flushes, UnaryOperator<WriteBatch> change, long expected)
      throws Exception {
    long before = first();
    try (ReadView older = engine.view()) {
      apply(change);
      if (flushes) {
        engine.flush().get();
      }
      assertThat(first()).isEqualTo(expected);
      assertThat(older.firstRetainedSequenceId(T)).contains(before);
      assertThat(first()).isEqualTo(expected);
    }
    engine.flush().get();
  }
}
