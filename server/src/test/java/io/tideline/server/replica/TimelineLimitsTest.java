package io.tideline.server.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.v1.UpdateMode.Effect;
import io.tideline.proto.v1.UpdateMode.Existence;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.FanOutResult;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** One timeline gets so many entries a second and no more; all others get what they want. */
class TimelineLimitsTest {

  private static final long MAX = 1_000;

  private long now = 5_000;
  private final TimelineLimits limits = new TimelineLimits(7, () -> MAX, () -> now);
  private final PartitionLoad load = new PartitionLoad(7, limits);

  /** Callers that keep asking, as the client does: they wait as long as they are told. */
  @Test
  void aTimelineWithTooManyEntriesGetsItsLimitAndOthersAll() {
    SplittableRandom random = new SplittableRandom(Seeds.seedOr(3));
    int callers = 50;
    PriorityQueue<Long> due = new PriorityQueue<>();
    for (int i = 0; i < callers; i++) {
      due.add(now + i);
    }
    int takenLately = 0;
    int askedLately = 0;
    for (long second = 0; second < 30; second++) {
      long end = now + 1_000;
      while (!due.isEmpty() && due.element() < end) {
        now = Math.max(now, due.remove());
        List<Command> write = List.of(append("hot"), append("t" + random.nextInt(100)));
        PartialWrite part = load.take(write);
        askedLately += second >= 10 ? 1 : 0;
        if (part == null) {
          load.wrote(write);
          takenLately += second >= 10 ? 1 : 0;
          due.add(now + random.nextInt(1, 10));
        } else {
          assertThat(part.rest()).hasSize(1);
          load.wrote(part.rest());
          due.add(now + part.refusal().retryAfterMillis() + random.nextInt(20));
        }
      }
      now = end;
      load.look(now, 0, 0);
    }
    assertThat(takenLately / 20.0).isCloseTo(MAX, within(0.1 * MAX));
    assertThat((double) askedLately)
        .as("mostly refused once, and taken in its turn")
        .isLessThan(2.2 * takenLately);
  }

  @Test
  void nobodyIsHeldWhoKeepsToTheLimit() {
    for (int second = 0; second < 20; second++) {
      for (int i = 0; i < MAX - 100; i++) {
        Command one = append("busy");
        assertThat(load.take(List.of(one))).isNull();
        load.wrote(List.of(one, append("t" + i % 50)));
      }
      now += 1_000;
      load.look(now, 0, 0);
    }
  }

  @Test
  void whoHasBecomeQuietIsLetGo() {
    hold("hot");
    assertThat(refused("hot", "hot")).isTrue();
    for (int second = 0; second < 15; second++) {
      now += 1_000;
      load.look(now, 0, 0);
    }
    assertThat(refused("hot", "hot", "hot", "hot")).isFalse();
  }

  /** The rest of a write goes on, and each command has its own result. */
  @Test
  void entriesForOthersAreWrittenAndAnsweredInTheirPlaces() {
    hold("hot");
    List<Command> commands =
        List.of(
            append("a"),
            append("hot"),
            new Command.FanOut(
                bytes("k"),
                0,
                1,
                bytes("v"),
                Stream.of("b", "hot", "c").map(TimelineLimitsTest::bytes).toList()),
            new Command.FanOut(bytes("k"), 0, 1, bytes("v"), List.of(bytes("hot"))),
            append("d"));
    assertThat(refused("hot")).as("the next one waits for these").isFalse();
    PartialWrite part = Objects.requireNonNull(load.take(commands));
    List<Command> rest = part.rest();
    assertThat(rest).hasSize(3);
    assertThat(((Command.FanOut) rest.get(1)).timelines()).containsExactly(bytes("b"), bytes("c"));

    List<CommandResult> written = List.of(id(1), new FanOutResult(List.of(id(2), id(3))), id(4));
    var outcome =
        (WriteOutcome.Applied<List<CommandResult>>)
            part.complete(new WriteOutcome.Applied<>(written, 9));
    assertThat(outcome.position()).isEqualTo(9);
    assertThat(outcome.result()).hasSize(5);
    assertThat(outcome.result().get(0)).isEqualTo(id(1));
    assertThat(outcome.result().get(1)).isInstanceOf(AppendResult.TooManyEntries.class);
    assertThat(((FanOutResult) outcome.result().get(2)).results())
        .satisfiesExactly(
            b -> assertThat(b).isEqualTo(id(2)),
            hot -> assertThat(hot).isInstanceOf(AppendResult.TooManyEntries.class),
            c -> assertThat(c).isEqualTo(id(3)));
    assertThat(((FanOutResult) outcome.result().get(3)).results())
        .singleElement()
        .isInstanceOf(AppendResult.TooManyEntries.class);
    assertThat(outcome.result().get(4)).isEqualTo(id(4));

    assertThat(part.refusal().reason()).isEqualTo(Refusal.Reason.HOT_TIMELINE);
    assertThat(part.refusal().limit()).isEqualTo(MAX);
    assertThat(part.refusal().detail()).contains("partition.timeline_entries_max");
  }

  @Test
  void anUpdateCountsIfItMayCreateItsEntry() {
    hold("hot");
    assertThat(refused("hot", "hot")).isTrue();

    PartialWrite part = load.take(update(Effect.EFFECT_REPLACE, Existence.EXISTENCE_OPTIONAL));

    assertThat(Objects.requireNonNull(part).rest()).isEmpty();
    assertThat(load.take(update(Effect.EFFECT_MERGE, Existence.EXISTENCE_REQUIRED))).isNull();
    assertThat(load.take(update(Effect.EFFECT_DELETE, Existence.EXISTENCE_OPTIONAL))).isNull();
  }

  private static List<Command> update(Effect effect, Existence existence) {
    FieldUpdate.Builder update = FieldUpdate.newBuilder();
    update.getModeBuilder().setEffect(effect).setExistence(existence);
    return List.of(
        new Command.UpdateFields(
            bytes("hot"), OptionalLong.of(1), 0, update.build().toByteArray()));
  }

  @Test
  void aBatchLargerThanTheLimitIsTakenOnce() {
    hold("hot");
    List<Command> batch = new ArrayList<>();
    for (int i = 0; i < 2 * MAX; i++) {
      batch.add(append("hot"));
    }
    assertThat(load.take(batch)).isNull();
    Refusal refusal = Objects.requireNonNull(load.take(batch)).refusal();
    assertThat(refusal.retryAfterMillis()).isBetween(1_800L, 2_000L);
    now += refusal.retryAfterMillis();
    assertThat(load.take(batch)).isNull();
  }

  /** Writes so much that the timeline is held from the next second on. */
  private void hold(String timeline) {
    for (int second = 0; second < 4; second++) {
      for (int i = 0; i < 3 * MAX; i++) {
        load.wrote(List.of(append(timeline)));
      }
      now += 1_000;
      load.look(now, 0, 0);
    }
  }

  /** Whether one of some appends, one after the other, is refused. */
  private boolean refused(String... timelines) {
    boolean refused = false;
    for (String timeline : timelines) {
      List<Command> batch = new ArrayList<>();
      for (int i = 0; i < MAX; i++) {
        batch.add(append(timeline));
      }
      refused |= load.take(batch) != null;
    }
    return refused;
  }

  private static AppendResult id(long sequenceId) {
    return new AppendResult.Appended(sequenceId, sequenceId - 1, 0, false, 0);
  }

  private static Command.Append append(String timeline) {
    return new Command.Append(
        bytes(timeline), new byte[0], OptionalLong.empty(), 0, 1, new byte[100]);
  }

  private static byte[] bytes(String text) {
    return text.getBytes(StandardCharsets.UTF_8);
  }
}
