package io.tideline.lab.bench.peers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No system wins by answering less, or something else. */
class LoadTest {

  /** Nothing divides evenly. */
  private static final Shape SHAPE = new Shape(53, 23, 8, 5, 3, 7);

  private static final Rows ROWS = new Rows(SHAPE.valueBytes());

  private final InMemory system = new InMemory();
  private final Load load = new Load(system, ROWS, SHAPE);

  @BeforeEach
  void fill() throws InterruptedException, ExecutionException {
    assertThat(runToTheEnd(load.filling())).isEqualTo(53 * 23);
  }

  @Test
  void fillingGivesEachTimelineItsEntries() {
    assertThat(system.timelines).allSatisfy(entries -> assertThat(entries).hasSize(23));
  }

  @Test
  void anOperationIsATimelineThatIsReadOrAnEntryThatIsAppended()
      throws InterruptedException, ExecutionException {
    assertThat(oneCallEach(Workload.PULL)).isEqualTo(5);
    assertThat(oneCallEach(Workload.POLL)).isEqualTo(5);
    assertThat(oneCallEach(Workload.BATCHED_PULL)).isEqualTo(3 * 50);
    assertThat(oneCallEach(Workload.SINGLE_APPEND)).isEqualTo(5);
    assertThat(oneCallEach(Workload.APPEND)).isEqualTo(3 * 7);
    assertThat(runToTheEnd(load.readingBack(Workload.APPEND))).isEqualTo(53);
    assertThat(oneCallEach(Workload.FAN_OUT)).isEqualTo(53);
    assertThat(runToTheEnd(load.readingBack(Workload.FAN_OUT))).isEqualTo(53);
    long before = load.entries();
    assertThat(oneCallEach(Workload.FAN_OUT_50)).isEqualTo(5);
    assertThat(load.entries() - before).isEqualTo(53);
    assertThat(runToTheEnd(load.readingBack(Workload.FAN_OUT_50))).isEqualTo(53);
    assertThat(load.entries()).isEqualTo(system.timelines.stream().mapToInt(List::size).sum());
  }

  @ParameterizedTest
  @EnumSource(names = {"PULL", "BATCHED_PULL"})
  void aReplyThatIsNotAllThatWasAppendedFailsTheTurn(Workload workload) {
    system.lie = entries -> entries.subList(0, 19);
    assertThatThrownBy(() -> oneCallEach(workload))
        .hasMessageEndingWith("19 entries instead of 20");

    system.lie = List::reversed;
    assertThatThrownBy(() -> oneCallEach(workload)).hasMessageMatching(".* id \\d+ instead of .*");

    system.lie = entries -> entries.stream().map(e -> new Stored(e.id(), new byte[8])).toList();
    assertThatThrownBy(() -> oneCallEach(workload)).hasMessageContaining("other bytes");
  }

  @Test
  void appendsThatWereOnlyAcknowledgedAreMissedInTheEnd()
      throws InterruptedException, ExecutionException {
    var _ = oneCallEach(Workload.APPEND);
    system.timelines.forEach(entries -> entries.subList(23, entries.size()).clear());

    assertThatThrownBy(() -> runToTheEnd(load.readingBack(Workload.APPEND)))
        .hasMessageContaining("id 23 instead of 2");
  }

  @Test
  void soIsAFanOutThatLeftOutATimeline() throws InterruptedException, ExecutionException {
    var _ = oneCallEach(Workload.FAN_OUT);
    system.timelines.get(17).removeLast();

    assertThatThrownBy(() -> runToTheEnd(load.readingBack(Workload.FAN_OUT)))
        .hasMessageEndingWith("timeline 17 has 0 entries instead of 1");
  }

  private long oneCallEach(Workload workload) throws InterruptedException, ExecutionException {
    return Turn.run(load.callers(workload, SHAPE.inFlight()), Duration.ZERO, () -> 0).operations();
  }

  private static long runToTheEnd(List<Turn.Caller> callers)
      throws InterruptedException, ExecutionException {
    return Turn.run(callers, Duration.ofDays(1), () -> 0).operations();
  }

  private record Stored(long id, byte[] value) {}

  private static final class InMemory implements Contender {
    final List<List<Stored>> timelines =
        Stream.<List<Stored>>generate(ArrayList::new).limit(SHAPE.timelines()).toList();
    UnaryOperator<List<Stored>> lie = UnaryOperator.identity();

    @Override
    public CompletableFuture<?> append(int caller, int[] numbers, long[] ids) {
      for (int i = 0; i < numbers.length; i++) {
        List<Stored> entries = timelines.get(numbers[i]);
        entries.add(new Stored(entries.size() + 1, ROWS.value(numbers[i], ids[i])));
        Rows.requireId(numbers[i], ids[i], entries.size());
      }
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<?> appendOne(int caller, int timeline, long id) {
      return append(caller, new int[] {timeline}, new long[] {id});
    }

    @Override
    public CompletableFuture<?> fanOut(int caller, int[] numbers, long[] ids, byte[] value) {
      assertThat(numbers).doesNotHaveDuplicates();
      for (int i = 0; i < numbers.length; i++) {
        List<Stored> entries = timelines.get(numbers[i]);
        entries.add(new Stored(entries.size() + 1, value));
        Rows.requireId(numbers[i], ids[i], entries.size());
      }
      return CompletableFuture.completedFuture(null);
    }

    @Override
    public CompletableFuture<?> newest(int caller, Rows.Expected reply) {
      return answer(timelines.get(reply.timeline()).reversed().stream(), reply);
    }

    @Override
    public CompletableFuture<?> after(int caller, long id, Rows.Expected reply) {
      return answer(timelines.get(reply.timeline()).stream().skip(id), reply);
    }

    @Override
    public CompletableFuture<?> afterEach(int caller, long id, List<Rows.Expected> replies) {
      return CompletableFuture.allOf(
          replies.stream()
              .map(reply -> after(caller, id, reply))
              .toArray(CompletableFuture[]::new));
    }

    private CompletableFuture<?> answer(Stream<Stored> entries, Rows.Expected reply) {
      return CompletableFuture.completedFuture(entries.limit(Shape.PULL_ENTRIES).toList())
          .thenApply(lie)
          .thenAccept(told -> told.forEach(e -> reply.take(e.id(), ByteBuffer.wrap(e.value()))));
    }

    @Override
    public void close() {}
  }
}
