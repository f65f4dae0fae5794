package io.tideline.server.courier.hint;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.server.replica.TimelineWatchers;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;

/** The bounds of memory, and whom hints wake. {@code HintedSyncTest} shows which hints count. */
final class HeldHintsTest {
  private static final long BYTES_MAX = 100_000;

  private final AtomicLong millis = new AtomicLong();
  private final TimelineWatchers watchers = new TimelineWatchers();
  private final HeldHints hints = new HeldHints(watchers, millis::get, BYTES_MAX);

  @Test
  void messagesAndReadMarksWakeDifferentWatchers() {
    byte[] user = {1};
    List<Integer> told = new ArrayList<>();
    watchers.watch(1, TimelineWatchers.stateOf(user), told::add, 0);
    watchers.watch(1, TimelineWatchers.hintsOf(user), told::add, 1);
    watchers.watch(1, TimelineWatchers.readMarksOf(user), told::add, 2);
    HintBatch.Builder batch = HintBatch.newBuilder();
    Hint.Builder hint =
        batch
            .addHintsBuilder()
            .addUsers(ByteString.copyFrom(user))
            .addPartitionIds(1)
            .getHintBuilder();

    hint.getMessageBuilder().setSequenceId(1);
    hints.receive(batch.build());
    hint.setCursor(1);
    hints.receive(batch.build());

    assertThat(told).containsExactly(1, 2);
  }

  @Test
  void aFloodTakesBoundedMemoryAndTimeFreesAll() {
    for (int i = 0; i < 1_000; i++) {
      HintBatch.Builder batch = HintBatch.newBuilder();
      batch
          .addHintsBuilder()
          .addUsers(ByteString.copyFromUtf8("user " + i % 3))
          .addPartitionIds(1)
          .getHintBuilder()
          .getMessageBuilder()
          .setEntry(ByteString.copyFrom(new byte[1_000]));
      hints.receive(batch.build());
    }
    millis.addAndGet(HeldHints.HOLD_MILLIS - 1);
    hints.dropOldest();
    assertThat(hints.bytes()).isBetween(BYTES_MAX / 2, BYTES_MAX);
    assertThat(hints.userCount()).isEqualTo(3);

    millis.incrementAndGet();
    hints.dropOldest();
    assertThat(hints.bytes()).isZero();
    assertThat(hints.userCount()).isZero();
  }
}
