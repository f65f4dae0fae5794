package io.tideline.server.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.server.command.Command;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Those who watch one timeline. */
final class TimelineWatchersTest {

  private static final byte[] TIMELINE = {1};

  /** As many as a node has tails, all on the conversation of the day. */
  private static final int MANY = 100_000;

  @Test
  void watchersHearOfWhatSuccessorsApplyAfterSplitsAndMerges() {
    TimelineWatchers watchers = new TimelineWatchers();
    List<Integer> told = new ArrayList<>();
    watchers.watch(1, TIMELINE, told::add, 1);
    watchers.split(1, List.of(2L, 3L));
    watchers.watch(2, TIMELINE, told::add, 2);
    watchers.watch(3, new byte[] {9}, told::add, 3);
    watchers.split(2, List.of(4L));
    watchers.split(3, List.of(4L));
    watchers.watch(4, TIMELINE, told::add, 4);
    watchers.applied(4, List.of(new Command.Trim(TIMELINE, 1)));
    assertThat(told).containsExactlyInAnyOrder(1, 2, 4);
    told.clear();
    watchers.replaced(4);
    assertThat(told).containsExactlyInAnyOrder(1, 2, 3, 4);
  }

  @Test
  void aNoticeForACursorWakesOnlyThoseWhoWatchReadMarks() {
    TimelineWatchers watchers = new TimelineWatchers();
    List<Integer> told = new ArrayList<>();
    watchers.watch(1, TimelineWatchers.stateOf(TIMELINE), told::add, 1);
    watchers.watch(1, TimelineWatchers.readMarksOf(TIMELINE), told::add, 2);
    DeliveryWrite.Builder write = DeliveryWrite.newBuilder();
    write.getNotifyBuilder().addNoticesBuilder().setUser(ByteString.copyFrom(TIMELINE));
    watchers.applied(1, List.of(new Command.Deliver(write.build())));
    write.getNotifyBuilder().setForCursors(true);
    watchers.applied(1, List.of(new Command.Deliver(write.build())));
    assertThat(told).containsExactly(1, 2);
  }

  @Test
  void tensOfThousandsWatchOneTimelineAndLeaveInAnyOrder() {
    long seed = Seeds.seedOr(1);
    TimelineWatchers watchers = new TimelineWatchers();
    Set<Integer> told = ConcurrentHashMap.newKeySet();
    AtomicInteger toldHere = new AtomicInteger();
    Thread applying = Thread.currentThread();
    TimelineWatchers.Watcher watcher =
        place -> {
          told.add(place);
          if (Thread.currentThread().equals(applying)) {
            toldHere.incrementAndGet();
          }
        };
    List<TimelineWatchers.Watch> watches = new ArrayList<>();
    for (int place = 0; place < MANY; place++) {
      watches.add(watchers.watch(7, TIMELINE, watcher, place));
    }
    List<Integer> leaving = new ArrayList<>(IntStream.range(0, MANY).boxed().toList());
    Set<Integer> present = new HashSet<>(leaving);
    Collections.shuffle(leaving, new Random(seed));
    for (int i = 0; i < MANY; i++) {
      if (i % (MANY / 5) == 0) {
        told.clear();
        toldHere.set(0);
        watchers.applied(7, List.of(new Command.Trim(TIMELINE, 1)));
        assertThat(toldHere)
            .as("the partition applies nothing meanwhile")
            .hasValueLessThanOrEqualTo(TimelineWatchers.TOLD_AT_ONCE);
        await().until(() -> told.size() == present.size());
        assertThat(told.equals(present)).as(Seeds.describe(seed)).isTrue();
      }
      watches.get(leaving.get(i)).end();
      present.remove(leaving.get(i));
    }
    assertThat(watchers.count()).isZero();
    told.clear();
    watchers.replaced(7);
    assertThat(told).isEmpty();
  }

  @Test
  void aCommitWakesOnlyThoseWhomItConcernsAndNamesItsReaders() {
    TimelineWatchers watchers = new TimelineWatchers();
    List<Integer> woken = new ArrayList<>();
    watchers.watch(1, TIMELINE, woken::add, 1);
    watchers.watch(1, TimelineWatchers.cursorOf(TIMELINE, new byte[] {'a'}), woken::add, 2);
    watchers.watch(1, TimelineWatchers.cursorOf(TIMELINE, new byte[] {'z'}), woken::add, 3);
    Set<String> told = ConcurrentHashMap.newKeySet();
    TimelineWatchers.Watcher ofAll =
        new TimelineWatchers.Watcher() {
          @Override
          public void changed(int place) {
            told.add("anything");
          }

          @Override
          public void moved(int place, List<String> readers) {
            readers.forEach(reader -> told.add(place + reader));
          }
        };
    int count = 3 * TimelineWatchers.TOLD_AT_ONCE;
    for (int place = 0; place < count; place++) {
      watchers.watch(1, TimelineWatchers.cursorsOf(TIMELINE), ofAll, place);
    }

    watchers.applied(1, List.of(new Command.Trim(TIMELINE, 1)));
    for (byte reader = 'a'; reader < 'f'; reader++) {
      var move = new Command.CursorMove(TIMELINE, new byte[] {reader}, 1);
      watchers.applied(1, List.of(new Command.CommitCursors(List.of(move))));
    }

    assertThat(woken).containsExactly(1, 2);
    await().atMost(Duration.ofSeconds(60)).until(() -> told.size() >= 5 * count);
    assertThat(told).doesNotContain("anything");
  }
}
