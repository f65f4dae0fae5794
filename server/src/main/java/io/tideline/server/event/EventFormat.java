package io.tideline.server.event;

import io.tideline.proto.internal.v1.StoredEvents;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/**
 * The bytes of {@code EVENTS.0} and {@code EVENTS.1}. Numbers are big-endian.
 *
 * <pre>
 *   "TLEV" | version: int32 | StoredEvents | CRC32C of all before: int32
 * </pre>
 *
 * Releases before 0.5 ignore the files, so they need no cluster version.
 */
final class EventFormat {

  /** Above what {@link EventLog} keeps, with the longest texts. */
  static final int BYTES_MAX = 16 << 20;

  private static final int MAGIC = 0x544c4556;
  private static final int VERSION = 1;
  private static final int HEADER_BYTES = 2 * Integer.BYTES;

  private EventFormat() {}

  static byte[] encode(StoredEvents events) {
    byte[] body = events.toByteArray();
    ByteBuffer file = ByteBuffer.allocate(HEADER_BYTES + body.length + Integer.BYTES);
    file.putInt(MAGIC).putInt(VERSION).put(body);
    return file.putInt(checksum(file.array(), file.position())).array();
  }

  static StoredEvents decode(byte[] bytes) throws IOException {
    ByteBuffer file = ByteBuffer.wrap(bytes);
    int end = bytes.length - Integer.BYTES;
    if (end < HEADER_BYTES || file.getInt() != MAGIC) {
      throw new IOException("it is no file of events");
    }
    int version = file.getInt();
    if (version != VERSION) {
      throw new IOException("it has version " + version + ", and this program reads " + VERSION);
    }
    if (file.getInt(end) != checksum(bytes, end)) {
      throw new IOException("its checksum is wrong");
    }
    return StoredEvents.parseFrom(file.limit(end));
  }

  private static int checksum(byte[] bytes, int length) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, length);
    return (int) crc.getValue();
  }
}
