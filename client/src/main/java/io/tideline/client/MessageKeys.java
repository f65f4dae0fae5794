package io.tideline.client;

import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
import java.util.Base64;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Generates message keys that no other client gives: 96 random bits per client, then a counter.
 * Short, because the server remembers each for the dedup window, and with a common prefix, so that
 * it compresses.
 *
 * <p>Thread-safe.
 */
final class MessageKeys {

  /** Longest message key of the contract, bytes of UTF-8. */
  static final int SIZE_MAX = 128;

  private static final int PREFIX_BYTES = 12;
  private static final int RADIX = Character.MAX_RADIX;

  /** Of the largest counter. */
  private static final int DIGITS_MAX = 13;

  private final byte[] prefix;
  private final AtomicLong counter = new AtomicLong();

  MessageKeys(SecureRandom random) {
    byte[] bytes = new byte[PREFIX_BYTES];
    random.nextBytes(bytes);
    String text = Base64.getUrlEncoder().withoutPadding().encodeToString(bytes) + "-";
    this.prefix = text.getBytes(StandardCharsets.ISO_8859_1);
  }

  /**
   * @throws IllegalArgumentException if it is not 1 to 128 bytes of UTF-8
   */
  static String requireValid(String messageKey) {
    int size = Utf8.length(Utf8.requireWellFormed(messageKey));
    if (size < 1 || size > SIZE_MAX) {
      throw new IllegalArgumentException(
          "a message key of " + size + " bytes; give it 1.." + SIZE_MAX);
    }
    return messageKey;
  }

  /** {@link Long#toString(long, int)} divides by a variable, which is slow. */
  String next() {
    byte[] key = new byte[prefix.length + DIGITS_MAX];
    int start = key.length;
    long rest = counter.getAndIncrement();
    do {
      key[--start] = (byte) Character.forDigit((int) (rest % RADIX), RADIX);
      rest /= RADIX;
    } while (rest > 0);
    start -= prefix.length;
    System.arraycopy(prefix, 0, key, start, prefix.length);
    return new String(key, start, key.length - start, StandardCharsets.ISO_8859_1);
  }
}
