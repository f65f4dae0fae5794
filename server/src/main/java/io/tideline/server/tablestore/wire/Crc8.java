package io.tideline.server.tablestore.wire;

/** The checksum of {@link PlainBuffer}. */
final class Crc8 {

  private static final int POLYNOMIAL = 0x07;

  /** Row n has the checksum of each byte followed by n zeros, so eight bytes take one step. */
  private static final byte[] TABLE = new byte[8 * 256];

  static {
    for (int value = 0; value < 256; value++) {
      int crc = value;
      for (int row = 0; row < 8; row++) {
        for (int bit = 0; bit < 8; bit++) {
          crc = ((crc << 1) ^ ((crc & 0x80) == 0 ? 0 : POLYNOMIAL)) & 0xFF;
        }
        TABLE[row * 256 + value] = (byte) crc;
      }
    }
  }

  private Crc8() {}

  static int add(int crc, int value) {
    return TABLE[(crc ^ value) & 0xFF] & 0xFF;
  }

  static int add(int crc, byte[] bytes, int start, int end) {
    int sum = crc;
    int i = start;
    for (; i + 8 <= end; i += 8) {
      int rest = 0;
      for (int k = 1; k < 8; k++) {
        rest ^= TABLE[(7 - k) * 256 + (bytes[i + k] & 0xFF)];
      }
      sum = (rest ^ TABLE[7 * 256 + ((sum ^ bytes[i]) & 0xFF)]) & 0xFF;
    }
    for (; i < end; i++) {
      sum = add(sum, bytes[i]);
    }
    return sum;
  }
}
