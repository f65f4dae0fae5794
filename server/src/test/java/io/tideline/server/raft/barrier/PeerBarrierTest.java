package io.tideline.server.raft.barrier;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.server.raft.barrier.BarrierFormat.Question;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;

final class PeerBarrierTest {
  private record Sent(List<Question> questions, Consumer<long[]> answer) {}

  private final List<Sent> sent = new ArrayList<>();
  private final List<String> answers = new ArrayList<>();
  private final Map<String, Boolean> awaits = new HashMap<>();
  private final PeerBarrier peer =
      new PeerBarrier(
          (questions, answer) -> sent.add(new Sent(questions, answer)), Runnable::run, awaits::put);

  @Test
  void aReadNeverUsesAMessageThatLeftBeforeIt() {
    ask("a");
    ask("a");
    ask("b");
    sent.getFirst().answer.accept(new long[] {5});
    assertThat(answers).containsExactly("a 5");

    assertThat(sent).hasSize(2);
    sent.getLast().answer.accept(new long[] {6, 6});
    assertThat(answers).containsExactlyInAnyOrder("a 5", "a 6", "b 6");
  }

  @Test
  void theAnswerToANoticeTellsWhetherItWasAwaited() {
    for (long answer : new long[] {0, 1, 0, BarrierFormat.NONE}) {
      peer.tell(new Question("a", 1, 1, 1, 5));
      peer.flush();
      assertThat(sent.getLast().questions).endsWith(BarrierFormat.WHO_AWAITS);

      sent.getLast().answer.accept(new long[] {5, answer});

      assertThat(awaits).isEqualTo(Map.of("a", answer != 0));
    }
  }

  @Test
  void aSilentOrOlderNodeConfirmsNothingAndIsAskedAgainAfterATick() {
    ask("a");
    ask("b");
    sent.getFirst().answer.accept(new long[0]);
    ask("c");
    assertThat(answers).containsExactly("a -1", "b -1", "c -1");
    assertThat(sent).hasSize(1);

    peer.tick();
    ask("d");
    assertThat(sent).hasSize(2);
  }

  @Test
  void aQuestionToASecondVoterWaitsForAFlushAndNeverJoinsAMessageThatHasLeft() {
    ask("a");
    ask("b", peer::askLater);
    sent.getFirst().answer.accept(new long[] {5});
    assertThat(answers).containsExactly("a 5");
    assertThat(sent).hasSize(1);

    peer.flush();
    sent.getLast().answer.accept(new long[] {6});
    assertThat(answers).containsExactly("a 5", "b 6");
  }

  private void ask(String group) {
    ask(group, peer::ask);
  }

  private void ask(String group, BiConsumer<Question, PeerBarrier.Asker> how) {
    how.accept(
        new Question(group, 0, 0, 1, BarrierFormat.NONE),
        new PeerBarrier.Asker() {
          @Override
          public boolean needsAnswer() {
            return true;
          }

          @Override
          public void answered(Question question, long index) {
            answers.add(question.groupId() + " " + index);
          }
        });
  }
}
