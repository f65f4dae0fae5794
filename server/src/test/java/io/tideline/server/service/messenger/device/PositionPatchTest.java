package io.tideline.server.service.messenger.device;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import io.tideline.proto.internal.v1.DevicePosition;
import java.io.IOException;
import java.util.Random;
import java.util.TreeMap;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PositionPatchTest {
  @ParameterizedTest
  @ValueSource(ints = {0, 3, 300, 50_000})
  void aPatchRebuildsThePositionAndGrowsOnlyWithWhatHasMoved(int conversations) throws IOException {
    Random random = new Random(conversations);
    TreeMap<Long, Long> ids = new TreeMap<>();
    random.longs(conversations).forEach(hash -> ids.put(hash, 127L));
    ByteString position = seal(ids, 1);
    assertThat(apply(ByteString.EMPTY, PositionPatch.between(ByteString.EMPTY, position)))
        .isEqualTo(position);
    for (int round = 0; round < 20; round++) {
      int moves = random.nextInt(4);
      for (int i = 0; i < moves; i++) {
        Long known = ids.ceilingKey(random.nextLong());
        if (known == null || random.nextInt(3) == 0) {
          ids.put(random.nextLong(), 1L);
        } else {
          ids.compute(known, (_, id) -> random.nextBoolean() ? null : id + 1);
        }
      }
      ByteString next = seal(ids, 120 + round);
      ByteString patch = PositionPatch.between(position, next);
      assertThat(apply(position, patch)).isEqualTo(next);
      assertThat(patch.size()).isLessThan(30 + 20 * moves);
      position = next;
    }
  }

  private static ByteString seal(TreeMap<Long, Long> ids, long inboxAfter) {
    return Position.seal(
        DevicePosition.newBuilder()
            .setOwner(7)
            .setInboxAfter(inboxAfter)
            .addAllConversations(ids.keySet())
            .addAllSequenceIds(ids.values())
            .build());
  }

  private static ByteString apply(ByteString position, ByteString patch) throws IOException {
    ByteString result = ByteString.EMPTY;
    int at = 0;
    for (CodedInputStream in = patch.newCodedInput(); !in.isAtEnd(); ) {
      int keep = in.readUInt32();
      int drop = in.readUInt32();
      result = result.concat(position.substring(at, at + keep)).concat(in.readBytes());
      at += keep + drop;
    }
    return result.concat(position.substring(at));
  }
}
