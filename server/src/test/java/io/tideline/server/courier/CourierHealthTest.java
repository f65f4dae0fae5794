package io.tideline.server.courier;

import static io.tideline.proto.v1.RestoreConversationRequest.Step.STEP_CLEAR;
import static io.tideline.proto.v1.RestoreConversationRequest.Step.STEP_FINISH;
import static io.tideline.proto.v1.RestoreConversationRequest.Step.STEP_FREEZE;
import static io.tideline.proto.v1.RestoreConversationRequest.Step.STEP_UNSPECIFIED;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.InterruptedRestore;
import io.tideline.proto.v1.RestoreConversationRequest;
import io.tideline.server.health.FailingWork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What the courier tells health: interrupted restores, and its own lasting failures. */
@NullMarked
final class CourierHealthTest {

  private static final long PATIENCE = FailingWork.PATIENCE_MILLIS_DEFAULT;

  private final Chat chat = new Chat();

  CourierHealthTest() throws IOException {
    chat.join("team", "ana");
    chat.send("team", "hello");
    chat.settle();
  }

  @AfterEach
  void close() throws IOException {
    chat.close();
  }

  private void step(String conversation, RestoreConversationRequest.Step step) {
    chat.write(conversation, write -> write.setRestore(step));
  }

  private List<String> interrupted() {
    return chat.courier.interruptedRestores().stream()
        .map(one -> one.getTimeline().getFields(0).getStringValue())
        .toList();
  }

  private void changeLeader() {
    chat.courier.listener().replaced(FakeCluster.SOURCE);
    chat.run();
  }

  @Test
  void aRestoreIsInterruptedOnceItTakesNoStepAndUntilItIsFinished() throws IOException {
    for (var step : List.of(STEP_FREEZE, STEP_UNSPECIFIED, STEP_CLEAR)) {
      step("team", step);
      chat.runFor(PATIENCE - 1_000);
      assertThat(interrupted()).as("after %s", step).isEmpty();
    }
    chat.leave("team", "ana"); // A refused write is no step.
    chat.runFor(1_000);
    assertThat(interrupted()).containsExactly("team");
    assertThat(chat.courier.interruptedRestores()).allMatch(InterruptedRestore::getCleared);

    changeLeader();
    assertThat(interrupted()).containsExactly("team");

    step("team", STEP_FINISH);
    chat.settle();
    assertThat(interrupted()).isEmpty();
  }

  @Test
  void askingForInterruptedRestoresReadsNothing() {
    step("team", STEP_FREEZE);
    chat.runFor(PATIENCE);
    long reads = chat.cluster.reads;

    assertThat(interrupted()).containsExactly("team");
    assertThat(chat.cluster.reads).isEqualTo(reads);
  }

  @Test
  void restoresBeyondTheLimitAreNamedOnceTheOthersAreFinished() throws IOException {
    List<String> all = IntStream.range(0, 130).mapToObj(i -> "room" + i).toList();
    all.forEach(room -> chat.join(room, "ana"));
    chat.settle();
    all.forEach(room -> step(room, STEP_FREEZE));
    chat.runFor(PATIENCE);
    List<String> named = new ArrayList<>(interrupted());
    assertThat(named).hasSize(100);

    named.forEach(room -> step(room, STEP_FINISH));
    chat.runFor(1_000);
    named.addAll(interrupted());

    assertThat(named).containsExactlyInAnyOrderElementsOf(all);
  }

  @Test
  void deliveryThatAnEarlierReleaseHasSwitchedOffIsReportedWhileItsInboxesExist() {
    chat.cluster.alter(FakeCluster.CONVERSATIONS, options -> options.clearDelivery());
    chat.run();
    assertThat(chat.courier.warnings())
        .singleElement()
        .asString()
        .contains("tideline store alter chat --inboxes inboxes --memberships memberships");

    chat.cluster.drop(FakeCluster.INBOXES);
    chat.run();
    assertThat(chat.courier.warnings()).isEmpty();
  }

  @Test
  void aPartitionThatCannotBeReadIsAProblemUntilItCan() throws IOException {
    chat.send("team", "stuck");
    chat.cluster.isUnreadable = true;
    chat.runFor(PATIENCE - 1_000);
    assertThat(chat.failing.warnings()).isEmpty();

    chat.runFor(12_000);
    assertThat(chat.failing.warnings())
        .singleElement()
        .asString()
        .contains("keeps failing to deliver from partition", "IOException");

    chat.cluster.isUnreadable = false;
    chat.settle();
    assertThat(chat.failing.warnings()).isEmpty();
  }
}
