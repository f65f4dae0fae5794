package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.ChangeStart;
import java.util.Objects;

/** A place in a store's change stream. It stays valid through splits and merges. Immutable. */
public final class ChangePosition {

  /** After all that was acknowledged before the first read. */
  public static final ChangePosition NOW = new ChangePosition(ByteString.EMPTY, false);

  /** Before all entries, meta and cursors that the store has. */
  public static final ChangePosition SNAPSHOT = new ChangePosition(ByteString.EMPTY, true);

  /** Empty for the two starts. */
  final ByteString bytes;

  private final boolean isSnapshot;

  private ChangePosition(ByteString bytes, boolean isSnapshot) {
    this.bytes = bytes;
    this.isSnapshot = isSnapshot;
  }

  static ChangePosition of(ByteString bytes) {
    if (bytes.isEmpty()) {
      throw new IllegalArgumentException("the position is empty; begin with NOW or SNAPSHOT");
    }
    return new ChangePosition(bytes, false);
  }

  /** Reads what {@link #toBytes} gave. The cluster checks it when it is used. */
  public static ChangePosition fromBytes(byte[] bytes) {
    return of(ByteString.copyFrom(bytes));
  }

  /**
   * The form to store, which the other clients read too.
   *
   * @throws IllegalStateException for {@link #NOW} and {@link #SNAPSHOT}
   */
  public byte[] toBytes() {
    if (bytes.isEmpty()) {
      throw new IllegalStateException(this + " cannot be stored; store the position of a page");
    }
    return bytes.toByteArray();
  }

  ChangeStart start() {
    return isSnapshot ? ChangeStart.CHANGE_START_SNAPSHOT : ChangeStart.CHANGE_START_NOW;
  }

  @Override
  public boolean equals(Object other) {
    return other instanceof ChangePosition that
        && isSnapshot == that.isSnapshot
        && bytes.equals(that.bytes);
  }

  @Override
  public int hashCode() {
    return Objects.hash(bytes, isSnapshot);
  }

  @Override
  public String toString() {
    return isSnapshot
        ? "SNAPSHOT"
        : bytes.isEmpty() ? "NOW" : "ChangePosition[" + bytes.size() + " bytes]";
  }
}
