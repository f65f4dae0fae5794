package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.tideline.client.DevicePosition;
import java.util.Arrays;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

class ImDeviceStateTest {

  private final byte[] golden = HexFormat.of().parseHex("020a0b0c648ea07f");

  @Test
  void aStateIsWrittenAndRead() {
    ImDeviceState state = new ImDeviceState(DevicePosition.fromBytes(new byte[] {10, 11, 12}));

    assertThat(state.toBytes()).isEqualTo(golden);
    assertThat(ImDeviceState.fromBytes(golden)).isEqualTo(state);
  }

  @Test
  void aFileOfVersionOneStartsANewDevice() {
    byte[] atInboxIdSeven = HexFormat.of().parseHex("0100000000000000070000000024ff93c5");

    assertThat(ImDeviceState.fromBytes(atInboxIdSeven)).isEqualTo(ImDeviceState.ofNewDevice());
  }

  @Test
  void aNewerVersionIsRefused() {
    assertThatIllegalArgumentException()
        .isThrownBy(() -> ImDeviceState.fromBytes(HexFormat.of().parseHex("030a0b0cb9cb0ac7")))
        .withMessageContaining("version 3");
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
