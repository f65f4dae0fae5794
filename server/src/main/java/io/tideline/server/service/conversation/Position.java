package io.tideline.server.service.conversation;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * A place in the list: the newest time first, then by identifier.
 *
 * <p>A page token is a version byte, and the position at which the page begins: the time in 8
 * big-endian bytes, then the encoded identifier.
 */
record Position(long timeMillis, byte[] key) implements Comparable<Position> {

  private static final Position FIRST = new Position(Long.MAX_VALUE, new byte[0]);

  /** Other listings have 1, so their tokens are refused. */
  private static final byte TOKEN_VERSION = 2;

  private static final int HEADER_BYTES = 1 + Long.BYTES;

  /** Where the page of a token begins. */
  static Position of(ByteString token, StoreDescriptor store) {
    if (token.isEmpty()) {
      return FIRST;
    }
    if (token.size() > HEADER_BYTES && token.byteAt(0) == TOKEN_VERSION) {
      byte[] key = token.substring(HEADER_BYTES).toByteArray();
      if (IdentifierCodec.isOf(key, store.schema())) {
        return new Position(token.substring(1).asReadOnlyByteBuffer().getLong(), key);
      }
    }
    throw Check.refuse(
        ERROR_REASON_INVALID_TOKEN,
        FieldPath.of("page_token"),
        "",
        "next_page_token of the same listing",
        "is not one that this listing returned; repeat the call without a token from the first"
            + " page");
  }

  ByteString toToken() {
    ByteBuffer token = ByteBuffer.allocate(HEADER_BYTES + key.length);
    return ByteString.copyFrom(token.put(TOKEN_VERSION).putLong(timeMillis).put(key).flip());
  }

  @Override
  public int compareTo(Position other) {
    int byTime = Long.compare(other.timeMillis, timeMillis);
    return byTime != 0 ? byTime : Arrays.compareUnsigned(key, other.key);
  }
}
