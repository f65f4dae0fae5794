package io.tideline.server.command.format;

import java.util.Arrays;

/**
 * Bytes as a map key. Not copied: the array must not change.
 *
 * <p>Callers choose the bytes, and can give thousands one hash. A map then needs their order.
 */
public record ByteKey(byte[] bytes) implements Comparable<ByteKey> {

  @Override
  public int compareTo(ByteKey other) {
    return Arrays.compareUnsigned(bytes, other.bytes);
  }

  @Override
  public boolean equals(Object o) {
    return o instanceof ByteKey other && Arrays.equals(bytes, other.bytes);
  }

  @Override
  public int hashCode() {
    return Arrays.hashCode(bytes);
  }
}
