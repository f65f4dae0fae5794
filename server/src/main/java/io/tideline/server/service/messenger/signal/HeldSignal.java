package io.tideline.server.service.messenger.signal;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.SignalChange;
import io.tideline.proto.internal.v1.SignalMark;
import io.tideline.proto.v1.Signal;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.Base64;
import java.util.Objects;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A signal in a node's memory. One that was cleared stays for a while without text, so that a late
 * change cannot revive it.
 *
 * @param id as {@link #idOf}
 * @param text UTF-8; null if it was cleared
 * @param endMillis on the node's monotonic clock
 */
record HeldSignal(
    String id, @Nullable ByteString text, long stamp, long membersVersion, long endMillis) {
  /** Heap of one with its places on the board, but for its id and its text. */
  private static final int OBJECT_BYTES = 256;

  /** Stands for an encoded user and a name. */
  static String idOf(ByteString user, String name) {
    return Base64.getEncoder().encodeToString(user.toByteArray()) + " " + name;
  }

  /** The encoded user of an id. */
  static byte[] userOf(String id) {
    return Base64.getDecoder().decode(id.substring(0, id.indexOf(' ')));
  }

  static boolean haveOneUser(String id, String other) {
    return id.regionMatches(0, other, 0, id.indexOf(' ') + 1);
  }

  /** With the user and the name of an id. */
  static Signal.Builder named(String id) {
    return Signal.newBuilder()
        .setUser(IdentifierCodec.decode(userOf(id)).getFirst())
        .setName(id.substring(id.indexOf(' ') + 1));
  }

  boolean isLive(long nowMillis) {
    return text != null && nowMillis < endMillis;
  }

  int textBytes() {
    return text == null ? 0 : text.size();
  }

  long heapBytes() {
    return OBJECT_BYTES + 2L * id.length() + textBytes();
  }

  /** What a tail sends of a live signal, if it has sent {@code known} of it. */
  SignalChange since(SignalMark known, long nowMillis) {
    ByteString whole = Objects.requireNonNull(text);
    int sent = known.getTextBytes();
    boolean appends =
        sent > 0
            && endsACharacter(whole, sent)
            && crc32c(whole.substring(0, sent)) == known.getTextCrc32C();
    return SignalChange.newBuilder()
        .setMark(
            SignalMark.newBuilder()
                .setId(id)
                .setStamp(stamp)
                .setTextBytes(whole.size())
                .setTextCrc32C(crc32c(whole)))
        .setSignal(
            named(id)
                .setTextBytes(appends ? whole.substring(sent) : whole)
                .setAppends(appends)
                .setTtlMs(Math.toIntExact(endMillis - nowMillis)))
        .build();
  }

  /** A sender can make checksums collide, and half a character would break every reader's tail. */
  private static boolean endsACharacter(ByteString text, int bytes) {
    return bytes == text.size() || (bytes < text.size() && (text.byteAt(bytes) & 0xC0) != 0x80);
  }

  private static int crc32c(ByteString bytes) {
    CRC32C checksum = new CRC32C();
    bytes.asReadOnlyByteBufferList().forEach(checksum::update);
    return (int) checksum.getValue();
  }
}
