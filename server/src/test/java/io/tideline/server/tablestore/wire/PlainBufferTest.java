package io.tideline.server.tablestore.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PlainBufferTest {

  /** Both as the Java SDK encodes them. */
  private static final ByteString PUT =
      hex(
          """
          75000000 01 03 04 01000000 74 05 07000000 03 02000000 6731 0a f4
          03 04 01000000 73 05 01000000 0b 0a ac
          02 03 04 01000000 6d 05 07000000 03 02000000 6869 0a 04
          03 04 01000000 6e 05 09000000 00 0700000000000000 0a 22 09 be
          """);

  private static final ByteString DELETE =
      hex(
          """
          75000000 01 03 04 01000000 74 05 07000000 03 02000000 6731 0a f4
          03 04 01000000 73 05 09000000 00 0500000000000000 0a 10 08 09 97
          """);

  private static final Cell TIMELINE = Cell.of("t", Variant.Text.of("g1"));

  @Test
  void rowsAreThoseOfTheSdk() {
    Row put =
        Row.of(
            List.of(TIMELINE, Cell.of("s", Variant.Placeholder.AUTO_INCREMENT)),
            List.of(Cell.of("m", Variant.Text.of("hi")), Cell.of("n", new Variant.Int(7))));
    Row delete = new Row(List.of(TIMELINE, Cell.of("s", new Variant.Int(5))), List.of(), true);

    assertThat(PlainBuffer.write(put)).isEqualTo(PUT);
    assertThat(PlainBuffer.readRow(PUT)).isEqualTo(put);
    assertThat(PlainBuffer.readRow(PUT.concat(hex("00")))).isEqualTo(put);
    assertThat(PlainBuffer.write(delete)).isEqualTo(DELETE);
    assertThat(PlainBuffer.readRow(DELETE)).isEqualTo(delete);
  }

  @Test
  void everyTypeAndOperationComesBack() {
    Row row =
        Row.of(
            List.of(
                Cell.of("a", Variant.Placeholder.INF_MIN),
                Cell.of("b", Variant.Placeholder.INF_MAX)),
            List.of(
                Cell.of("text", Variant.Text.of("表格".repeat(100)), 1_700_000_000_000L),
                Cell.of("real", new Variant.Real(-0.5)),
                Cell.of("bool", new Variant.Bool(true)),
                Cell.of("blob", new Variant.Blob(hex("00ff"))),
                new Cell("gone", null, Cell.Operation.DELETE_COLUMN, Cell.NO_TIME),
                new Cell("old", null, Cell.Operation.DELETE_VERSION, 5),
                new Cell("sum", new Variant.Int(-1), Cell.Operation.INCREMENT, Cell.NO_TIME)));

    assertThat(PlainBuffer.readRow(PlainBuffer.write(row))).isEqualTo(row);
  }

  @Test
  void theChecksumHasItsStandardCheckValue() {
    byte[] digits = ByteString.copyFromUtf8("123456789").toByteArray();

    assertThat(Crc8.add(0, digits, 0, digits.length)).isEqualTo(0xF4);
  }

  @Test
  void everyFlippedBitAndEveryCutIsRefused() {
    for (int bit = 0; bit < 8 * PUT.size(); bit++) {
      byte[] flipped = PUT.toByteArray();
      flipped[bit / 8] ^= (byte) (1 << (bit % 8));
      assertRefused(ByteString.copyFrom(flipped), "PlainBuffer");
      assertRefused(PUT.substring(0, bit / 8), "PlainBuffer");
    }
  }

  @Test
  void limitsAreNamed() {
    Cell longName = Cell.of("n".repeat(256), new Variant.Int(1));

    assertRefused(PlainBuffer.write(Row.of(List.of(TIMELINE), List.of(longName))), "limit is 255");
    assertRefused(
        PlainBuffer.write(Row.of(List.of(TIMELINE), Collections.nCopies(1_025, TIMELINE))),
        "more than 1024 attribute columns");
  }

  @Test
  void aRefusalIsShortWhateverItQuotes() {
    assertThat(OtsException.invalid("\u001b".repeat(40_000)).toReply().getMessage())
        .hasSizeLessThanOrEqualTo(1_000)
        .doesNotContain("\u001b");
  }

  private static void assertRefused(ByteString buffer, String text) {
    assertThatThrownBy(() -> PlainBuffer.readRow(buffer))
        .isInstanceOf(OtsException.class)
        .hasMessageContaining(text);
  }

  private static ByteString hex(String digits) {
    return ByteString.fromHex(digits.replaceAll("\\s", ""));
  }
}
