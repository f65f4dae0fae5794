package io.tideline.lab.bench.messenger;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Instant;
import org.junit.jupiter.api.Test;

class TranscriptTest {
  private static final int ANA = 1;
  private static final int BOB = 2;

  private final Transcript transcript = new Transcript();

  @Test
  void aTextThatWasReadBeforeItsAcknowledgementIsCheckedToo() {
    transcript.witness(new Line(0, 1, ANA, "dinner?"));

    assertThatThrownBy(() -> transcript.acknowledge(line(1, ANA)))
        .hasMessageContaining("another sender or text");
  }

  @Test
  void idsNeitherRepeatNorSkip() {
    transcript.acknowledge(line(2, ANA));

    assertThatThrownBy(() -> transcript.acknowledge(line(2, ANA))).hasMessageContaining("twice");
    assertThatThrownBy(transcript::checkDense).hasMessageContaining("the ids {2}");
  }

  @Test
  void ownMessagesAreNotUnread() {
    transcript.acknowledge(line(1, ANA));
    transcript.acknowledge(line(2, BOB));

    transcript.checkUnread(ANA, new Backend.Listed(line(2, BOB), Instant.EPOCH, 0, 1));
    assertThatThrownBy(
            () ->
                transcript.checkUnread(ANA, new Backend.Listed(line(2, BOB), Instant.EPOCH, 0, 2)))
        .hasMessageContaining("has 1 unread");
  }

  private static Line line(long id, int sender) {
    return new Line(0, id, sender, "lunch?");
  }
}
