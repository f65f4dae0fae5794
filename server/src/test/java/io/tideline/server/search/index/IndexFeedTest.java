package io.tideline.server.search.index;

import static io.tideline.server.search.index.IndexedEngine.timeline;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.LogPosition;
import io.tideline.lsm.WriteBatch;
import io.tideline.lsm.disk.WatchedDisk;
import io.tideline.proto.v1.IndexKind;
import io.tideline.server.command.format.RecordTables;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** When a feed wakes its indexer, and when it lets a search do without one. */
final class IndexFeedTest {

  private final NodeIndexes node = new NodeIndexes(NodeIndexes.Budget.of(1L << 30, 0), () -> 0);
  private final IndexFeed feed =
      new IndexFeed(IndexKind.INDEX_KIND_MESSAGES, node, WatchedDisk.UNWATCHED, 0);
  private long position;

  @AfterEach
  void close() {
    node.close();
  }

  @Test
  void aBusyFeedWakesItsIndexerOnlyForManyChangesOrBytes() {
    for (int i = 1; i <= IndexFeed.WAKE_UP_CHANGES; i++) {
      assertThat(append(1, 1))
          .isEqualTo(i <= IndexFeed.PROMPT_WAKE_UPS || i == IndexFeed.WAKE_UP_CHANGES);
    }
    feed.take(position).batches().forEach(feed::done);
    assertThat(append(1, 2 << 20)).isTrue();
    feed.take(position).batches().forEach(feed::done);
    assertThat(append(1, 1)).isFalse();

    assertThat(feed.tick()).isTrue();
    node.tick();
    assertThat(append(1, 1)).isTrue();
  }

  @Test
  void aCursorWakesNobodyAndNeedsNoRefresh() {
    assertThat(
            offer(
                batch ->
                    batch.putRecord(
                        RecordTables.CURSOR, timeline(1), new byte[1], WriteBatch.NEVER)))
        .isFalse();
    assertThat(feed.tick()).isFalse();
    assertThat(feed.missing(0, position, List.of())).contains(RecentChanges.Missing.NOTHING);
  }

  @Test
  void changesThatWaitedDuringARefreshAreMissingFromItsReader() {
    append(1, 1);
    append(1, 1);
    feed.trackSince(1);
    append(1, 1);

    assertThat(missing(1, 1)).contains(List.of(2L, 3L));
    assertThat(missing(0, 1)).as("of an older reader").isEmpty();
    assertThat(feed.missing(1, 0, List.of(timeline(1)))).as("for older rows").isEmpty();
  }

  @Test
  void removalsAndLargeMessagesNeedARefresh() {
    feed.trackSince(0);
    append(1, 1 << 20);
    offer(batch -> batch.delete(timeline(2), 1));
    assertThat(missing(0, 1)).isEmpty();
    assertThat(missing(0, 2)).isEmpty();
    assertThat(missing(0, 3)).contains(List.of());

    offer(batch -> batch.erase(timeline(4)));
    assertThat(missing(0, 3)).isEmpty();
  }

  @Test
  void tooManyChangedTimelinesAreForgotten() {
    feed.trackSince(0);
    for (int i = 1; i <= 10_000; i++) {
      append(i, 1);
    }

    assertThat(feed.trackingBytes()).isZero();
    assertThat(missing(0, 0)).isEmpty();
  }

  private Optional<List<Long>> missing(long reader, int timeline) {
    return feed.missing(reader, position, List.of(timeline(timeline)))
        .map(missing -> missing.appends().stream().map(RecentChanges.Append::sequenceId).toList());
  }

  /** Its id is its position. */
  private boolean append(int timeline, int bytes) {
    return offer(batch -> batch.append(timeline(timeline), position, 1, 1, new byte[bytes]));
  }

  private boolean offer(Consumer<WriteBatch> changes) {
    WriteBatch batch = new WriteBatch().clear(new LogPosition(++position, 1));
    changes.accept(batch);
    return feed.offer(feed.prepare(batch));
  }
}
