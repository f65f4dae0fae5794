package io.tideline.server.handoff;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Executor;
import org.junit.jupiter.api.Test;

final class HandOffsTest {
  private final List<Runnable> handed = new ArrayList<>();
  private final Executor other = handed::add;
  private final List<String> ran = new ArrayList<>();

  @Test
  void theTasksOfNestedBatchesWakeAnExecutorOnceAtTheEnd() {
    HandOffs.gather(
        () -> {
          HandOffs.execute(other, () -> ran.add("a"));
          HandOffs.gather(() -> HandOffs.execute(other, () -> ran.add("b")));
          assertThat(handed).isEmpty();
        });
    assertThat(handed).hasSize(1);

    HandOffs.execute(other, () -> ran.add("c"));
    handed.forEach(Runnable::run);

    assertThat(ran).containsExactly("a", "b", "c");
  }

  @Test
  void othersGetTheirTasksOnceAllWhoAreFirstHaveRunTheirs() {
    List<Runnable> first = new ArrayList<>();
    HandOffs.gather(
        () -> {
          HandOffs.execute(other, () -> ran.add("reply"));
          HandOffs.executeFirst(task -> first.add(task), () -> ran.add("hint"));
          HandOffs.executeFirst(task -> first.add(task), () -> fail("hint"));
          HandOffs.run(() -> ran.add("own"));
        });

    first.getFirst().run();
    assertThat(handed).isEmpty();
    assertThatThrownBy(first.getLast()::run).hasMessage("hint");
    handed.forEach(Runnable::run);

    assertThat(ran).containsExactly("own", "hint", "reply");
  }

  @Test
  void aBatchThatFailsStillHandsOver() {
    assertThatThrownBy(
            () ->
                HandOffs.gather(
                    () -> {
                      HandOffs.run(() -> ran.add("a"));
                      fail("work");
                    }))
        .hasMessage("work");

    assertThat(ran).containsExactly("a");
  }

  @Test
  void aFailureLosesNeitherLaterTasksNorLaterFailures() {
    assertThatThrownBy(
            () ->
                HandOffs.gather(
                    () -> {
                      HandOffs.run(() -> fail("first"));
                      HandOffs.run(() -> fail("second"));
                      HandOffs.run(() -> ran.add("a"));
                      HandOffs.execute(other, () -> ran.add("b"));
                    }))
        .hasMessage("first")
        .hasSuppressedException(new IllegalStateException("second"));
    handed.forEach(Runnable::run);

    assertThat(ran).containsExactly("a", "b");
  }

  private static void fail(String what) {
    throw new IllegalStateException(what);
  }
}
