package io.tideline.server.replica;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.server.command.Command;
import io.tideline.server.reserve.ReserveUse;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Test;

@NullMarked
final class ReserveUseTest {

  private static final int RESERVE_BYTES = 40_000;
  private static final List<Command> COPY = delivery(false);

  @Test
  void copiesTakeAQuarterOfTheReserveUntilTheDiskHasRoomAgain() {
    Admission node = new Admission(1 << 20, RESERVE_BYTES, 1 << 20);
    DiskRoom disk = new DiskRoom(Path.of("disk"), RESERVE_BYTES);
    for (int round = 0; round < 2; round++) {
      for (ReserveUse reserve : List.of(node.reserve(), disk.reserve())) {
        long cost = reserve.costOf(COPY).orElseThrow();
        assertThat(cost).as("with both copies").isBetween(2 * 1_200L, RESERVE_BYTES / 4L);
        for (long charged = 0; charged < RESERVE_BYTES / 4; charged += cost) {
          node.sampled(RESERVE_BYTES - 1, 0, false);
          disk.sampled(RESERVE_BYTES - 1);
          reserve.charge(reserve.costOf(COPY).orElseThrow());
        }
        assertThat(reserve.costOf(COPY)).isEmpty();
        assertThat(reserve.costOf(delivery(true))).as("the news of a recall").hasValue(0);
      }
      node.sampled(RESERVE_BYTES, 0, false);
      disk.sampled(RESERVE_BYTES);
    }
  }

  private static List<Command> delivery(boolean onlyChanges) {
    DeliveryWrite.Builder write = DeliveryWrite.newBuilder();
    write
        .getAppendBuilder()
        .addUsers(ByteString.copyFromUtf8("ana"))
        .addUsers(ByteString.copyFromUtf8("bob"))
        .addItems(
            InboxItem.newBuilder()
                .setEntry(ByteString.copyFrom(new byte[1_200]))
                .setOnlyChanges(onlyChanges));
    return List.of(new Command.Deliver(write.build()));
  }
}
