package io.tideline.server.receipt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What is on disk stays readable, and is found under the same keys. */
final class ReceiptFormatTest {

  private static final HexFormat HEX = HexFormat.of();

  private static final String RECEIPT =
      "01" + "0100000000000000" + "0e02d00fa01f0100" + "0200000000000000" + "070400000004";

  @Test
  void receiptsHaveTheBytesOfTheirFormat() throws IOException {
    Map<Long, Outcome> outcomes = new LinkedHashMap<>();
    outcomes.put(1L, new Outcome(7, 6, 1_000, 2_000, -1, 0));
    outcomes.put(2L, new Outcome(3, 0, 1_000, 2_000, -1, 2));

    assertThat(HEX.formatHex(ReceiptFormat.encodeReceipt(outcomes)))
        .isEqualTo("02" + RECEIPT.substring(2));
    assertThat(ReceiptFormat.decodeReceipt(HEX.parseHex(RECEIPT))).isEqualTo(outcomes);
  }

  @Test
  void extremeNumbersAreReadBack() throws IOException {
    long max = Long.MAX_VALUE;
    long min = Long.MIN_VALUE;
    Map<Long, Outcome> outcomes =
        Map.of(min, new Outcome(max, 0, max, max, min, max), max, new Outcome(1, 0, 0, 0, max, 0));

    assertThat(ReceiptFormat.decodeReceipt(ReceiptFormat.encodeReceipt(outcomes)))
        .isEqualTo(outcomes);
  }

  @Test
  void summariesHaveTheBytesOfTheirFormat() throws IOException {
    Summary summary = new Summary(BitSet.valueOf(new long[] {1 | 1 << 9}), 258);
    byte[] bytes = ReceiptFormat.encodeSummary(summary);

    assertThat(HEX.formatHex(bytes)).isEqualTo("01" + "0201000000000000" + "0102");
    assertThat(ReceiptFormat.decodeSummary(bytes)).isEqualTo(summary);
  }

  @Test
  void secretsHaveTheBytesOfTheirFormat() throws IOException {
    byte[] bytes = ReceiptFormat.encodeSecret(new Secret(1, 258));

    assertThat(HEX.formatHex(bytes)).isEqualTo("01" + "0100000000000000" + "0201000000000000");
    assertThat(ReceiptFormat.decodeSecret(bytes)).isEqualTo(new Secret(1, 258));
  }

  /** SipHash's published values for the inputs 00, and 00 to 07. */
  @Test
  void whatASecretGivesStays() {
    Secret secret = new Secret(0x0706050403020100L, 0x0f0e0d0c0b0a0908L);

    assertThat(secret.tag(new byte[1])).isEqualTo(0x74f839c593dc67fdL);
    assertThat(secret.derive(new byte[0]))
        .isEqualTo(new Secret(0x74f839c593dc67fdL, secret.tag(new byte[] {1})));
    assertThat(secret.mask(0x0706050403020100L, new Outcome(1, 2, 3, 4, 1, 5)))
        .isEqualTo(new Outcome(1, 2, 3, 4, 0x93f5f5799a932462L ^ 1, 5));
  }

  @Test
  void keysAndTagsStay() {
    byte[] key = "Zm9v_mFy-mF6cXV4-1z1".getBytes(UTF_8);
    long block = ReceiptFormat.blockOf(key, GeneratedKeys.counter(key));

    assertThat(
            List.of(
                HEX.formatHex(ReceiptFormat.summaryKey(ReceiptFormat.fanOutOf(key))),
                HEX.formatHex(ReceiptFormat.receiptKey(block, HEX.parseHex(RECEIPT)))))
        .isEqualTo(List.of("208a2741eaeda692ab", "200ca572ce343d41dfbc38465dd11a4bce"));
    // SipHash's published value for the empty input.
    assertThat(ReceiptFormat.publicTag(new byte[0])).isEqualTo(0x726fdb47dd0e0e31L);
  }

  @Test
  void newerAndTruncatedRecordsAreRefused() {
    byte[] bytes = HEX.parseHex(RECEIPT);
    assertThatThrownBy(() -> ReceiptFormat.decodeReceipt(Arrays.copyOf(bytes, bytes.length - 1)))
        .isInstanceOf(IOException.class);
    assertThatThrownBy(() -> ReceiptFormat.decodeSummary(Arrays.copyOf(bytes, 8)))
        .hasMessage("summary of receipts is truncated to 8 bytes");
    bytes[0] = 3;
    assertThatThrownBy(() -> ReceiptFormat.decodeReceipt(bytes))
        .hasMessage("receipt has version 3, this program reads 2");
    assertThatThrownBy(() -> ReceiptFormat.decodeSummary(bytes)).hasMessageContaining("version 3");
  }

  @ParameterizedTest
  @CsvSource({
    "Zm9v_mFy-mF6cXV4-0, 0",
    "Zm9v_mFy-mF6cXV4-1z, 71",
    "Zm9v_mFy-mF6cXV4-zzzzzzzzzzzz, 4738381338321616895",
    "Zm9v_mFy-mF6cXV4-1000000000000, -1",
    "Zm9v_mFy-mF6cXV4-01, -1",
    "Zm9v_mFy-mF6cXV4-1Z, -1",
    "Zm9v_mFy-mF6cXV4-, -1",
    "Zm9v_mFy-mF6cXV4_1, -1",
    "Zm9v+mFy-mF6cXV4-1, -1",
    "123e4567-e89b-12d3-a456-426614174000, -1",
    "k, -1"
  })
  void onlyTheClientsSpellingHasACounter(String key, long counter) {
    assertThat(GeneratedKeys.counter(key.getBytes(UTF_8))).isEqualTo(counter);
  }
}
