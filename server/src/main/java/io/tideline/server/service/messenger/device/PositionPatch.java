package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.server.command.format.WireFields;
import java.io.ByteArrayOutputStream;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;
import java.util.Arrays;
import java.util.function.ToIntFunction;

/**
 * Makes the patch between two sealed positions, as SyncInboxResponse.position_patch describes it.
 * It aligns their conversations, so its size follows the ids that have moved.
 */
final class PositionPatch {
  /** A place in one position, and where its hashes and its ids lie. */
  private static final class Side {
    final byte[] bytes;
    int at;
    int hashesStart;
    int hashCount;
    int idsStart;
    int idsEnd;

    /** Or the checksum, if it has no names. */
    int namesStart;

    Side(ByteString position) {
      this.bytes = position.toByteArray();
    }

    /** False unless it has hashes and then ids, each in one piece. */
    boolean locate() {
      int pieces = 0;
      namesStart = bytes.length - Integer.BYTES;
      for (WireFields fields = new WireFields(bytes, 0, Math.max(0, bytes.length - Integer.BYTES));
          fields.next(); ) {
        if (fields.number() == DevicePosition.NAMES_FIELD_NUMBER && fields.hasLength()) {
          namesStart = fields.valueStart();
        }
        if (fields.number() == DevicePosition.CONVERSATIONS_FIELD_NUMBER
            || fields.number() == DevicePosition.SEQUENCE_IDS_FIELD_NUMBER) {
          if (!fields.hasLength()
              || fields.number() != DevicePosition.CONVERSATIONS_FIELD_NUMBER + pieces++) {
            return false;
          }
          if (pieces == 1) {
            hashesStart = fields.valueStart();
            hashCount = fields.valueSize() / Long.BYTES;
          } else {
            idsStart = fields.valueStart();
            idsEnd = idsStart + fields.valueSize();
          }
        }
      }
      return pieces == 2 && namesStart >= idsEnd;
    }

    long hash(int index) {
      return (long) LONGS.get(bytes, hashesStart + index * Long.BYTES);
    }

    int hashEnd() {
      return at + Long.BYTES;
    }

    int idEnd() {
      int end = at;
      while (bytes[end] < 0) {
        end++;
      }
      return end + 1;
    }
  }

  private static final VarHandle LONGS =
      MethodHandles.byteArrayViewVarHandle(long[].class, ByteOrder.LITTLE_ENDIAN);

  private final Side from;
  private final Side to;
  private final ByteArrayOutputStream patch = new ByteArrayOutputStream();

  /** Equal bytes since the last step. */
  private int kept;

  private PositionPatch(ByteString from, ByteString to) {
    this.from = new Side(from);
    this.to = new Side(to);
  }

  /**
   * @param from empty, or one that {@link Position#decode} takes
   */
  static ByteString between(ByteString from, ByteString to) {
    return from.equals(to) ? ByteString.EMPTY : new PositionPatch(from, to).make();
  }

  /** A reply with the patch from a position in place of its own. */
  static SyncInboxResponse replacing(ByteString from, SyncInboxResponse reply) {
    return reply.toBuilder()
        .clearPosition()
        .setPositionPatch(between(from, reply.getPosition()))
        .build();
  }

  private ByteString make() {
    if (from.locate() && to.locate()) {
      advanceTo(from.hashesStart, to.hashesStart);
      boolean areSame =
          from.hashCount == to.hashCount
              && Arrays.equals(from.bytes, from.at, from.idsStart, to.bytes, to.at, to.idsStart);
      if (areSame) {
        overwrite(from.idsEnd);
      } else {
        align(Side::hashEnd);
        advanceTo(from.idsStart, to.idsStart);
        align(Side::idEnd);
      }
      advanceTo(from.namesStart, to.namesStart);
      advanceTo(from.bytes.length - Integer.BYTES, to.bytes.length - Integer.BYTES);
    }
    advanceTo(from.bytes.length, to.bytes.length);
    return ByteString.copyFrom(patch.toByteArray());
  }

  /** The usual case, in which hashes and lengths stay: replaces single bytes. */
  private void overwrite(int fromEnd) {
    while (from.at < fromEnd) {
      int left = fromEnd - from.at;
      int equal = Arrays.mismatch(from.bytes, from.at, fromEnd, to.bytes, to.at, to.at + left);
      int step = equal < 0 ? left : equal + 1;
      advanceTo(from.at + step, to.at + step);
    }
  }

  /** Passes one item for each conversation of either position. */
  private void align(ToIntFunction<Side> itemEnd) {
    int i = 0;
    int j = 0;
    while (i < from.hashCount || j < to.hashCount) {
      boolean inFrom = i < from.hashCount && (j == to.hashCount || from.hash(i) <= to.hash(j));
      boolean inTo = j < to.hashCount && (i == from.hashCount || to.hash(j) <= from.hash(i));
      advanceTo(inFrom ? itemEnd.applyAsInt(from) : from.at, inTo ? itemEnd.applyAsInt(to) : to.at);
      i += inFrom ? 1 : 0;
      j += inTo ? 1 : 0;
    }
  }

  /** Writes a step for the next bytes of both, without what they begin and end with alike. */
  private void advanceTo(int fromEnd, int toEnd) {
    int prefix = Arrays.mismatch(from.bytes, from.at, fromEnd, to.bytes, to.at, toEnd);
    if (prefix < 0) {
      kept += fromEnd - from.at;
    } else {
      int dropped = fromEnd - from.at - prefix;
      int added = toEnd - to.at - prefix;
      int suffix = 0;
      while (suffix < Math.min(dropped, added)
          && from.bytes[fromEnd - suffix - 1] == to.bytes[toEnd - suffix - 1]) {
        suffix++;
      }
      writeVarint(kept + prefix);
      writeVarint(dropped - suffix);
      writeVarint(added - suffix);
      patch.write(to.bytes, to.at + prefix, added - suffix);
      kept = suffix;
    }
    from.at = fromEnd;
    to.at = toEnd;
  }

  private void writeVarint(int number) {
    int left = number;
    for (; left >= 0x80; left >>>= 7) {
      patch.write(left | 0x80);
    }
    patch.write(left);
  }
}
