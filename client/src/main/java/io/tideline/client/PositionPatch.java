package io.tideline.client;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import java.io.IOException;

/** Rebuilds a device's position from {@code SyncInboxResponse.position_patch}. */
final class PositionPatch {

  private PositionPatch() {}

  /**
   * @throws IOException if the patch is cut short, or does not fit the position
   */
  static ByteString apply(ByteString previous, ByteString patch) throws IOException {
    if (patch.isEmpty()) {
      return previous;
    }
    ByteString.Output next = ByteString.newOutput(previous.size() + patch.size());
    CodedInputStream steps = patch.newCodedInput();
    ByteString rest = previous;
    while (!steps.isAtEnd()) {
      int keep = length(steps, rest.size());
      int drop = length(steps, rest.size() - keep);
      rest.substring(0, keep).writeTo(next);
      steps.readBytes().writeTo(next);
      rest = rest.substring(keep + drop);
    }
    rest.writeTo(next);
    return next.toByteString();
  }

  private static int length(CodedInputStream steps, int left) throws IOException {
    long length = steps.readUInt64();
    if (length < 0 || length > left) {
      throw new IOException(
          "position_patch passes "
              + Long.toUnsignedString(length)
              + " bytes, but "
              + left
              + " are left");
    }
    return (int) length;
  }
}
