package io.tideline.server.receipt;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What is on disk stays readable, and is found under the same keys. */
final class ReceiptFormatTest {

  private static final HexFormat HEX = HexFormat.of();

  private static final String RECEIPT =
      "01"
          + "0100000000000000"
          + "0e02d00fa01f"
          + "feffffffffffffff"
          + "0200000000000000"
          + "07040000"
          + "fbffffffffffffff";

  @Test
  void receiptsHaveTheBytesOfTheirFormat() throws IOException {
    Outcome first = new Outcome(7, 6, 1_000, 2_000, -1);
    Outcome second = new Outcome(3, 0, 1_000, 2_000, -1);
    SipHash[] hashes = {new SipHash(1, 1), new SipHash(2, 4)};

    assertThat(HEX.formatHex(ReceiptFormat.encodeReceipt(List.of(first, second), hashes)))
        .isEqualTo(RECEIPT);
    assertThat(ReceiptFormat.decodeReceipt(HEX.parseHex(RECEIPT)))
        .isEqualTo(Map.of(1L, first.masked(1), 2L, second.masked(4)));
  }

  @Test
  void extremeNumbersAreReadBack() throws IOException {
    long max = Long.MAX_VALUE;
    long min = Long.MIN_VALUE;
    List<Outcome> outcomes =
        List.of(new Outcome(max, 0, max, max, min), new Outcome(1, 0, 0, 0, max));
    SipHash[] hashes = {new SipHash(min, 0), new SipHash(max, 0)};

    assertThat(ReceiptFormat.decodeReceipt(ReceiptFormat.encodeReceipt(outcomes, hashes)))
        .isEqualTo(Map.of(min, outcomes.getFirst(), max, outcomes.getLast()));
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

  /** OpenSSL's values for the key 00 01 … 0f, and inputs that count likewise. */
  @ParameterizedTest
  @CsvSource({
    "0, a3817f04ba25a8e66df67214c7550293",
    "1, da87c1d86b99af44347659119b22fc45",
    "8, 3b62a9ba6258f5610f83e264f31497b4",
    "15, 5493e99933b0a8117e08ec0f97cfc3d9",
    "20, 9e25fc833f2290733e9344a5e83839eb"
  })
  void secretsAndWhatTheyGiveAreSipHashes(int length, String expected) {
    long k0 = 0x0706050403020100L;
    long k1 = 0x0f0e0d0c0b0a0908L;
    byte[] input = new byte[length];
    for (int i = 0; i < length; i++) {
      input[i] = (byte) i;
    }
    long low = Long.reverseBytes(HexFormat.fromHexDigitsToLong(expected, 0, 16));
    long high = Long.reverseBytes(HexFormat.fromHexDigitsToLong(expected, 16, 32));

    assertThat(new Secret(k0, k1).hash(input)).isEqualTo(new SipHash(low, high));
    assertThat(new Seed(k0, k1, 0).derive(input)).isEqualTo(new Secret(low, high));
  }

  @Test
  void keysStay() {
    byte[] key = "Zm9v_mFy-mF6cXV4-1z1".getBytes(UTF_8);
    long block = ReceiptFormat.blockOf(key, GeneratedKeys.counter(key));

    assertThat(
            List.of(
                HEX.formatHex(ReceiptFormat.summaryKey(ReceiptFormat.fanOutOf(key))),
                HEX.formatHex(ReceiptFormat.receiptKey(block, HEX.parseHex(RECEIPT)))))
        .isEqualTo(List.of("208a2741eaeda692ab", "200ca572ce343d41df7d2fb595ff4b131d"));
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
        .hasMessage("receipt has version 3, this program reads 1");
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
