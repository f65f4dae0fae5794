package io.tideline.server.log;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.Reclaimed;
import io.tideline.lsm.testing.Await;
import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.lsm.testing.CrashFileSystem.Order;
import io.tideline.lsm.testing.Seeds;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Entries that were given up leave the files of the log, and all others stay. */
class LogReclaimTest {

  private static final int GROUPS = 4;

  /** As {@link LogModel} makes them, if they are long enough not to occur by chance. */
  private static final Pattern PAYLOAD = Pattern.compile("[0-9]{5,6}x{8,}");

  @Test
  void filesHoldExactlyTheLiveEntriesAfterAnyOperations() throws IOException {
    long seed = Seeds.seedOr(3);
    SplittableRandom random = new SplittableRandom(seed);
    CrashFileSystem disk = LogFixture.newDisk(Order.ORDERED);
    LogModel model = new LogModel();
    for (int round = 0; round < 12; round++) {
      if (round % 3 == 0) {
        try (GroupLog log = LogFixture.open(disk)) {
          work(log, model, random); // Its garbage is found only by recovery.
        }
      }
      try (GroupLog log = LogFixture.open(disk)) {
        if (round % 3 != 0) {
          work(log, model, random);
        }

        log.reclaim().join();

        StringBuilder live = new StringBuilder();
        for (long id = 1; id <= GROUPS; id++) {
          assertThat(LogModel.read(log.group(id))).isEqualTo(model.state(id));
          live.append(model.state(id).entries());
        }
        assertThat(payloadsIn(text(disk.crashClone(round, 0))))
            .as(Seeds.describe(seed))
            .isEqualTo(payloadsIn(live.toString()));
        assertThat(log.reclaim().join()).isEqualTo(Reclaimed.NOTHING);
      }
    }
  }

  private static void work(GroupLog log, LogModel model, SplittableRandom random) {
    for (int i = 0; i < 100; i++) {
      model.step(log, random, GROUPS).join();
    }
  }

  /** How often each occurs, by its last five digits: a byte before them may look like a digit. */
  private static Map<String, Integer> payloadsIn(String text) {
    Map<String, Integer> counts = new HashMap<>();
    PAYLOAD
        .matcher(text)
        .results()
        .map(MatchResult::group)
        .forEach(
            p -> counts.merge(p.substring(p.indexOf('x') - 5, p.indexOf('x')), 1, Integer::sum));
    return counts;
  }

  @Test
  void requestsDuringAHoldShareOneRoundAndAppendsGoOn() throws IOException {
    CrashFileSystem disk = LogFixture.newDisk(Order.ORDERED);
    try (GroupLog log =
        LogFixture.open(disk, LogFixture.DETERMINISTIC.withIdleMark(Duration.ofMillis(2)))) {
      log.holds().renew("archive", 0, Long.MAX_VALUE / 4_000_000);
      log.group(1).append(1, List.of(LogFixture.entry(1, "secret"))).join();
      log.group(2).append(1, List.of(LogFixture.entry(1, "neighbour"))).join();
      log.group(1).destroy().join();

      List<CompletableFuture<Reclaimed>> requests = new ArrayList<>(List.of(log.reclaim()));
      Await.until("the holder is asked", () -> log.holds().renew("archive", 0, 600_000).isUrgent());
      for (int i = 0; i < 10; i++) {
        requests.add(log.reclaim());
        log.group(2).append(2 + i, LogFixture.entries(1, i, 1)).join();
      }
      assertThat(requests).noneMatch(CompletableFuture::isDone);
      log.holds().release("archive");
      requests.forEach(CompletableFuture::join);

      assertThat(text(disk)).doesNotContain("secret").containsOnlyOnce("neighbour");
      assertThat(log.stats().rewrittenEntries()).isEqualTo(1);
    }
  }

  @Test
  void fullDiskFailsTheRequestAndNothingElse() throws IOException {
    CrashFileSystem disk = LogFixture.newDisk(Order.ORDERED);
    try (GroupLog log = LogFixture.open(disk)) {
      log.group(1).append(1, List.of(LogFixture.entry(1, "secret"))).join();
      log.group(1).truncatePrefix(2).join();
      disk.setCapacityBytes(disk.usedBytes());

      assertThatThrownBy(() -> log.reclaim().join()).hasCauseInstanceOf(LogFullException.class);

      log.group(1).append(2, List.of(LogFixture.entry(1, "later"))).join();
      disk.setCapacityBytes(Long.MAX_VALUE);
      log.reclaim().join();
      assertThat(text(disk)).doesNotContain("secret").contains("later");
    }
  }

  private static String text(CrashFileSystem disk) throws IOException {
    StringBuilder text = new StringBuilder();
    for (String name : disk.list(LogFixture.DIRECTORY)) {
      text.append(new String(disk.contents(LogFixture.DIRECTORY.resolve(name)), ISO_8859_1));
    }
    return text.toString();
  }
}
