package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tideline.client.DevicePosition;
import io.tideline.client.Identifier;
import io.tideline.client.InboxState;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;

class ImDeviceStateTest {

  private final byte[] golden = HexFormat.of().parseHex("020a0b0c648ea07f");

  @Test
  void bothVersionsAreRead() {
    ImDeviceState state =
        new ImDeviceState.OfCluster(DevicePosition.fromBytes(new byte[] {10, 11, 12}));
    InboxState old = InboxState.of(7, Map.of(Identifier.of("team"), 3L));

    assertThat(state.toBytes()).isEqualTo(golden);
    assertThat(ImDeviceState.fromBytes(golden)).isEqualTo(state);
    assertThat(ImDeviceState.fromBytes(old.toBytes())).isEqualTo(new ImDeviceState.OfInbox(old));
  }

  @Test
  void everyFlippedBitAndEveryCutIsRefused() {
    for (int bit = 0; bit < golden.length * 8; bit++) {
      byte[] flipped = golden.clone();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      byte[] cut = Arrays.copyOf(golden, bit / 8);
      assertThatIllegalArgumentException().isThrownBy(() -> ImDeviceState.fromBytes(flipped));
      assertThatIllegalArgumentException().isThrownBy(() -> ImDeviceState.fromBytes(cut));
    }
  }
}
