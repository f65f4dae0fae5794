package io.tideline.tools.im;

import io.tideline.client.DevicePosition;
import io.tideline.client.InboxState;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.zip.CRC32C;

/**
 * Where a device stands; the content of the file {@code --state}.
 *
 * <p>Its first byte is the version. Version 1 is {@link InboxState#toBytes}. In version 2 follow a
 * {@link DevicePosition} and the big-endian CRC32C of all bytes before.
 */
public sealed interface ImDeviceState {

  /** Of a device that gets all that was sent to its user, in stores with delivery. */
  static ImDeviceState ofNewDevice() {
    return new OfCluster(DevicePosition.START);
  }

  /**
   * Reads either version.
   *
   * @throws IllegalArgumentException if the bytes are damaged, or of an unknown version
   */
  static ImDeviceState fromBytes(byte[] bytes) {
    int end = bytes.length - Integer.BYTES;
    if (end < 1 || bytes[0] != OfCluster.VERSION) {
      return new OfInbox(InboxState.fromBytes(bytes));
    }
    if (ByteBuffer.wrap(bytes).getInt(end) != checksum(bytes, end)) {
      throw new IllegalArgumentException("its checksum is wrong");
    }
    return new OfCluster(DevicePosition.fromBytes(Arrays.copyOfRange(bytes, 1, end)));
  }

  byte[] toBytes();

  /** In stores with delivery. */
  record OfCluster(DevicePosition position) implements ImDeviceState {
    private static final byte VERSION = 2;

    @Override
    public byte[] toBytes() {
      byte[] bytes = position.toBytes();
      ByteBuffer out =
          ByteBuffer.allocate(1 + bytes.length + Integer.BYTES).put(VERSION).put(bytes);
      return out.putInt(checksum(out.array(), out.position())).array();
    }
  }

  /** From the time before the stores had delivery. */
  record OfInbox(InboxState inbox) implements ImDeviceState {
    @Override
    public byte[] toBytes() {
      return inbox.toBytes();
    }
  }

  private static int checksum(byte[] bytes, int size) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, size);
    return (int) crc.getValue();
  }
}
