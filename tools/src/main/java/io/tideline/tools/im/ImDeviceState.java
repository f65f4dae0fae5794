package io.tideline.tools.im;

import io.tideline.client.DevicePosition;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Where a device stands; the content of the file {@code --state}.
 *
 * <p>The file has a byte for its version, the position, and the big-endian CRC32C of all bytes
 * before. Version 1 has inbox ids in place of the position. No sync takes those, so its device
 * begins again.
 */
public record ImDeviceState(DevicePosition position) {

  private static final byte INBOX_IDS_VERSION = 1;
  private static final byte VERSION = 2;

  /** The state of a device that gets all that was sent to its user. */
  public static ImDeviceState ofNewDevice() {
    return new ImDeviceState(DevicePosition.START);
  }

  /**
   * Reads either version.
   *
   * @throws IllegalArgumentException if the bytes are damaged, or of an unknown version
   */
  public static ImDeviceState fromBytes(byte[] bytes) {
    int end = bytes.length - Integer.BYTES;
    if (end < 1 || ByteBuffer.wrap(bytes).getInt(end) != checksum(bytes, end)) {
      throw new IllegalArgumentException("its checksum is wrong");
    }
    return switch (bytes[0]) {
      case INBOX_IDS_VERSION -> ofNewDevice();
      case VERSION ->
          new ImDeviceState(DevicePosition.fromBytes(Arrays.copyOfRange(bytes, 1, end)));
      default ->
          throw new IllegalArgumentException(
              "it has version " + bytes[0] + "; this program reads 1 to " + VERSION);
    };
  }

  public byte[] toBytes() {
    byte[] bytes = position.toBytes();
    ByteBuffer out = ByteBuffer.allocate(1 + bytes.length + Integer.BYTES).put(VERSION).put(bytes);
    return out.putInt(checksum(out.array(), out.position())).array();
  }

  private static int checksum(byte[] bytes, int size) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, size);
    return (int) crc.getValue();
  }
}
