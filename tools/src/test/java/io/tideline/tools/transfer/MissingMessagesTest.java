package io.tideline.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.ChangeType;
import io.tideline.client.Entry;
import io.tideline.client.EntryKind;
import io.tideline.client.Message;
import io.tideline.client.TimelineHead;
import io.tideline.client.TimelineKey;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** An import takes no new message for one that was deleted, where only reactions are gone. */
final class MissingMessagesTest {

  @Test
  void supersededChangesAreNoMessages() {
    MissingMessages missing =
        new MissingMessages(
            new TimelineHead(
                TimelineKey.of("chat", "room"),
                2_002,
                1,
                OptionalLong.empty(),
                2_002,
                0,
                Instant.EPOCH,
                true,
                Optional.empty(),
                List.of()));

    assertThat(missing.above(change(2_002, 50), 2_002)).isZero();
    assertThat(missing.above(change(2_000, 1), 2_001)).as("too new to be superseded").isOne();
    for (long id = 1_999; id > 1_500; id--) {
      assertThat(missing.above(change(id, 1), id)).isZero();
    }
    assertThat(missing.above(change(100, 1), 1_500)).isZero();
    assertThat(missing.above(change(2, 1), 99)).as("the target 50").isOne();
  }

  private static Entry change(long id, long target) {
    return new Entry(
        id, Instant.EPOCH, EntryKind.CHANGE, Message.empty(), 0, false, target, ChangeType.UPDATED);
  }
}
