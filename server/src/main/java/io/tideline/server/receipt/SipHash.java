package io.tideline.server.receipt;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/** A value of SipHash-2-4 with 128 bits of output, which Guava does not offer. */
record SipHash(long low, long high) {

  private static final VarHandle WORDS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  static SipHash of(long k0, long k1, byte[] input) {
    long v0 = k0 ^ 0x736f6d6570736575L;
    long v1 = k1 ^ 0x646f72616e646f6dL ^ 0xee;
    long v2 = k0 ^ 0x6c7967656e657261L;
    long v3 = k1 ^ 0x7465646279746573L;
    int words = input.length / Long.BYTES + 1;
    long low = 0;
    // A step for each word of input, and one for each half of the output. So the round is written
    // once, and the state stays in registers.
    for (int step = 0; step < words + 2; step++) {
      long word = 0;
      if (step < words) {
        word = step < words - 1 ? (long) WORDS.get(input, step * Long.BYTES) : lastWord(input);
        v3 ^= word;
      } else if (step == words) {
        v2 ^= 0xee;
      } else {
        low = v0 ^ v1 ^ v2 ^ v3;
        v1 ^= 0xdd;
      }
      for (int round = step < words ? 2 : 4; round > 0; round--) {
        v0 += v1;
        v2 += v3;
        v1 = Long.rotateLeft(v1, 13) ^ v0;
        v3 = Long.rotateLeft(v3, 16) ^ v2;
        v0 = Long.rotateLeft(v0, 32) + v3;
        v2 += v1;
        v1 = Long.rotateLeft(v1, 17) ^ v2;
        v3 = Long.rotateLeft(v3, 21) ^ v0;
        v2 = Long.rotateLeft(v2, 32);
      }
      v0 ^= word;
    }
    return new SipHash(low, v0 ^ v1 ^ v2 ^ v3);
  }

  /** The bytes after the last whole word, and the length. */
  private static long lastWord(byte[] input) {
    long word = (long) input.length << 56;
    for (int i = input.length & -Long.BYTES; i < input.length; i++) {
      word |= (input[i] & 0xFFL) << (i % Long.BYTES * Byte.SIZE);
    }
    return word;
  }
}
