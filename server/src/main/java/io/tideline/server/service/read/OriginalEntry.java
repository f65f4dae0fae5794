package io.tideline.server.service.read;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.Origin;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.command.format.WireFields;
import java.io.IOException;
import java.util.Arrays;

/**
 * The original of a copy in an inbox, spliced from the row's bytes. It has the origin's id and
 * time, and lacks what {@link InboxRows} has added.
 */
public final class OriginalEntry {
  /** Protobuf encodes a map as a list of entries, each with its key in this field. */
  private static final int KEY_FIELD_NUMBER = 1;

  private final WireEntry copy;
  private final byte[] row;
  private final Origin origin;

  /** Start and end of each piece of the message that is kept, in the first {@link #bounds}. */
  private int[] pieces = new int[8];

  private int bounds;
  private int messageSize;
  private final int size;

  /**
   * @param addedFields as {@link InboxRows#addedFields}
   */
  public OriginalEntry(WireEntry copy, Origin origin, byte[][] addedFields) {
    WireFields message = copy.message();
    this.copy = copy;
    this.row = message.bytes();
    this.origin = origin;
    for (int start = message.position(); message.next(); start = message.position()) {
      if (!isAmong(addedFields, message.inner().find(KEY_FIELD_NUMBER))) {
        keep(start, message.position());
      }
    }
    this.size =
        WireEntry.headSize(origin.getSequenceId(), origin.getAppendTimeMs())
            + copy.restSize()
            + WireEntry.messageSize(messageSize);
  }

  private static boolean isAmong(byte[][] names, WireFields key) {
    for (byte[] name : names) {
      if (key.valueSize() == name.length && key.compareValue(name) == 0) {
        return true;
      }
    }
    return false;
  }

  private void keep(int start, int end) {
    messageSize += end - start;
    if (bounds > 0 && pieces[bounds - 1] == start) {
      pieces[bounds - 1] = end;
      return;
    }
    if (bounds == pieces.length) {
      pieces = Arrays.copyOf(pieces, 2 * bounds);
    }
    pieces[bounds++] = start;
    pieces[bounds++] = end;
  }

  /** As a field with this number. */
  public int size(int number) {
    return headerSize(number, size) + size;
  }

  public void writeTo(int number, CodedOutputStream out) throws IOException {
    writeHeader(number, size, out);
    WireEntry.writeHead(origin.getSequenceId(), origin.getAppendTimeMs(), out);
    copy.writeBeforeMessage(out);
    WireEntry.writeMessageHeader(messageSize, out);
    for (int i = 0; i < bounds; i += 2) {
      out.writeRawBytes(row, pieces[i], pieces[i + 1] - pieces[i]);
    }
    copy.writeAfterMessage(out);
  }

  public static int headerSize(int number, int length) {
    return CodedOutputStream.computeUInt32Size(number, length);
  }

  public static void writeHeader(int number, int length, CodedOutputStream out) throws IOException {
    out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(length);
  }
}
