package io.tideline.server.backup.create;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.internal.v1.SnapshotFile;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

final class RereadsTest {

  private static final long DAY = Rereads.PERIOD_MILLIS / 7;
  private static final long START = 1_800_000_000_000L;

  @Test
  void dailyBackupsReadEachLargeTableOnceAWeekAndShareTheWork() {
    List<SnapshotFile> tables =
        LongStream.range(0, 700).mapToObj(id -> table(id, Rereads.EXTRA_BYTES + 1)).toList();

    List<List<SnapshotFile>> days =
        LongStream.range(0, 7)
            .mapToObj(day -> new Rereads(START + day * DAY, START + (day + 1) * DAY))
            .map(backup -> tables.stream().filter(backup::isDue).toList())
            .toList();

    assertThat(days.stream().flatMap(List::stream)).containsExactlyInAnyOrderElementsOf(tables);
    assertThat(days).allSatisfy(read -> assertThat(read).hasSizeBetween(60, 140));
  }

  @Test
  void eachBackupReadsSomeTablesOutOfTurn() {
    Rereads backup = new Rereads(START, START);

    assertThat(
            LongStream.range(0, 9).filter(id -> backup.isDue(table(id, Rereads.EXTRA_BYTES / 4))))
        .hasSize(4);
  }

  private static SnapshotFile table(long id, long size) {
    return SnapshotFile.newBuilder().setFileId(id).setSize(size).build();
  }
}
