package io.tideline.client;

import com.google.protobuf.ByteString;
import java.util.Objects;

/** How far a device has synchronised. It belongs to one user, and never expires. Immutable. */
public final class DevicePosition {

  /** Of a new device that gets all that was sent to its user. */
  public static final DevicePosition START = new DevicePosition(ByteString.EMPTY, false);

  /** Of a new device that skips what was sent before its first call. */
  public static final DevicePosition NOW = new DevicePosition(ByteString.EMPTY, true);

  final ByteString bytes;
  final boolean isNow;

  private DevicePosition(ByteString bytes, boolean isNow) {
    this.bytes = bytes;
    this.isNow = isNow;
  }

  static DevicePosition of(ByteString bytes) {
    return new DevicePosition(bytes, false);
  }

  /** Reads what {@link #toBytes} gave. The cluster checks it when it is used. */
  public static DevicePosition fromBytes(byte[] bytes) {
    return of(ByteString.copyFrom(bytes));
  }

  /**
   * The form to store, which the other clients read too; empty for {@link #START}.
   *
   * @throws IllegalStateException for {@link #NOW}
   */
  public byte[] toBytes() {
    if (isNow) {
      throw new IllegalStateException("NOW cannot be stored; store the position of a page");
    }
    return bytes.toByteArray();
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof DevicePosition that && isNow == that.isNow && bytes.equals(that.bytes);
  }

  @Override
  public int hashCode() {
    return Objects.hash(bytes, isNow);
  }

  @Override
  public String toString() {
    return isNow ? "NOW" : bytes.isEmpty() ? "START" : "DevicePosition[" + bytes.size() + " bytes]";
  }
}
