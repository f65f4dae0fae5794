package io.tideline.server.command.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class WireFieldsTest {

  @ParameterizedTest
  @ValueSource(longs = {0, 127, 128, -1, Long.MIN_VALUE, 0x01F2_03F4_85F6_07F8L})
  void numbersAreReadAsProtobufWritesThem(long number) throws Exception {
    byte[] bytes = new byte[64];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    out.writeInt64(1, number);
    out.writeFixed64(2, number);
    out.writeFixed32(300, (int) number);
    WireFields fields = new WireFields(bytes, 0, out.getTotalBytesWritten());

    assertThat(fields.find(1).bits()).isEqualTo(number);
    assertThat(fields.find(2).bits()).isEqualTo(number);
    assertThat((int) fields.find(300).bits()).isEqualTo((int) number);
    assertThat(fields.next()).isFalse();
  }

  @Test
  void aPackedListEndsWithItsFieldAndAMissingFieldIsEmpty() {
    WireFields fields = new WireFields(HexFormat.of().parseHex("0a0305ac02120107"));
    List<Long> values = new ArrayList<>();
    for (WireFields list = fields.find(1).inner(); list.nextValue(WireFormat.WIRETYPE_VARINT); ) {
      values.add(list.bits());
    }

    assertThat(values).containsExactly(5L, 300L);
    assertThat(fields.find(3).valueSize()).isZero();
  }

  @ParameterizedTest
  @ValueSource(strings = {"08", "0880", "0901", "0a0201", "0affffffffffffffffff01", "0b", "0d01"})
  void aBrokenFieldIsNotCompletedFromTheBytesBehindItsMessage(String hex) {
    byte[] bytes = Arrays.copyOf(HexFormat.of().parseHex(hex), 64);

    assertThatIllegalStateException().isThrownBy(new WireFields(bytes, 0, hex.length() / 2)::next);
  }
}
