package io.tideline.server.receipt;

/**
 * Recognises the message keys that the Java client generates: a producer of 16 base64url
 * characters, a hyphen, and a counter in base 36. Only the spelling counts, whoever sent the key.
 */
final class GeneratedKeys {

  static final int PRODUCER_BYTES = 16;

  /** What {@link #counter} answers for any other key. */
  static final long NO_COUNTER = -1;

  /** The most that always fit a long. */
  private static final int DIGITS_MAX = 12;

  private static final int RADIX = 36;

  /** By byte: one read instead of eight comparisons. */
  private static final boolean[] IS_BASE64_URL = new boolean[1 << Byte.SIZE];

  static {
    for (int c = 0; c <= Byte.MAX_VALUE; c++) {
      IS_BASE64_URL[c] = isBase64Url((byte) c);
    }
  }

  private GeneratedKeys() {}

  static long counter(byte[] messageKey) {
    int first = PRODUCER_BYTES + 1;
    int digits = messageKey.length - first;
    if (digits < 1
        || digits > DIGITS_MAX
        || messageKey[PRODUCER_BYTES] != '-'
        || (digits > 1 && messageKey[first] == '0')) {
      return NO_COUNTER;
    }
    for (int i = 0; i < PRODUCER_BYTES; i++) {
      if (!IS_BASE64_URL[messageKey[i] & 0xFF]) {
        return NO_COUNTER;
      }
    }
    long counter = 0;
    for (int i = first; i < messageKey.length; i++) {
      int digit = digit(messageKey[i]);
      if (digit < 0) {
        return NO_COUNTER;
      }
      counter = counter * RADIX + digit;
    }
    return counter;
  }

  private static boolean isBase64Url(byte c) {
    return digit(c) >= 0 || (c >= 'A' && c <= 'Z') || c == '-' || c == '_';
  }

  /** Negative if it is none. */
  private static int digit(byte c) {
    if (c >= '0' && c <= '9') {
      return c - '0';
    }
    return c >= 'a' && c <= 'z' ? c - 'a' + 10 : -1;
  }
}
