package io.tideline.server.service.conversation;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;

/**
 * Where a page begins, and in which order. A new message moves a timeline to the top, which a
 * reader of later pages has passed. So those pages keep the order of the first one: only messages
 * up to a time count for it.
 *
 * <p>Partitions have clocks of their own, so a message that comes after the first page may be no
 * newer than the top of that page. That is why the time is taken from further down. The timelines
 * above it would then come again, by their older messages, so the token names them.
 *
 * <pre>
 * 2 | start time i64 | start identifier                                  (big-endian)
 * 3 | orderMillis i64 | count u8 | listed i64 * count | start time i64 | start identifier
 * </pre>
 *
 * @param orderMillis later messages do not count for the order; {@link #PRESENT} if all do
 * @param listed fingerprints of the first timelines of the first page
 */
record PageToken(Position start, long orderMillis, List<Long> listed) {

  static final long PRESENT = Long.MAX_VALUE;

  /** Keeps a token below 300 bytes, beside its identifier. */
  private static final int LISTED_MAX = 32;

  /** Other listings have 1, so their tokens are refused. */
  private static final byte PRESENT_ORDER = 2;

  private static final byte KEPT_ORDER = 3;

  /** Refuses what is no token of this listing. */
  static PageToken of(ByteString token, StoreDescriptor store) {
    if (token.isEmpty()) {
      return new PageToken(Position.FIRST, PRESENT, List.of());
    }
    ByteBuffer in = token.asReadOnlyByteBuffer();
    byte version = in.get();
    long orderMillis = PRESENT;
    int count = 0;
    if (version == KEPT_ORDER && in.remaining() > Long.BYTES) {
      orderMillis = in.getLong();
      count = Byte.toUnsignedInt(in.get());
    }
    if ((version == PRESENT_ORDER || version == KEPT_ORDER)
        && count <= LISTED_MAX
        && in.remaining() > (count + 1) * Long.BYTES) {
      List<Long> listed = new ArrayList<>(count);
      while (listed.size() < count) {
        listed.add(in.getLong());
      }
      Position start = new Position(in.getLong(), ByteString.copyFrom(in).toByteArray());
      if (IdentifierCodec.isOf(start.key(), store.schema())) {
        return new PageToken(start, orderMillis, listed);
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

  /**
   * The token of the page after this one.
   *
   * @param rows of this page
   * @param begunMillis when this page was begun
   */
  PageToken next(List<Position> rows, Position next, long begunMillis) {
    if (start.compareTo(Position.FIRST) != 0) {
      return new PageToken(next, orderMillis, listed);
    }
    Position below = rows.size() > LISTED_MAX ? rows.get(LISTED_MAX) : next;
    return new PageToken(
        next,
        Math.min(below.timeMillis(), begunMillis),
        rows.stream().limit(LISTED_MAX).map(row -> fingerprint(row.key())).toList());
  }

  /** Whether a timeline at this position belongs to an earlier page. */
  boolean hasPassed(Position position) {
    return position.compareTo(start) < 0 || isListed(position.key());
  }

  /** Whether a timeline was on the first page, whatever its position is now. */
  boolean isListed(byte[] key) {
    return !listed.isEmpty() && listed.contains(fingerprint(key));
  }

  private static long fingerprint(byte[] key) {
    return Hashing.farmHashFingerprint64().hashBytes(key).asLong();
  }

  ByteString encode() {
    ByteBuffer out = ByteBuffer.allocate(2 + (2 + listed.size()) * Long.BYTES + start.key().length);
    if (orderMillis == PRESENT) {
      out.put(PRESENT_ORDER);
    } else {
      out.put(KEPT_ORDER).putLong(orderMillis).put((byte) listed.size());
      listed.forEach(out::putLong);
    }
    return ByteString.copyFrom(out.putLong(start.timeMillis()).put(start.key()).flip());
  }
}
