package io.tideline.server.service.read;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Origin;
import io.tideline.server.command.delivery.InboxRows;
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

  private final byte[] row;
  private final Origin origin;

  /** Start and end of each piece of the row that is kept, in the first {@link #bounds}. */
  private int[] pieces = new int[8];

  private int bounds;
  private int keptSize;

  /** Where in {@link #pieces} the message begins. */
  private int messageBound;

  private int messageSize;
  private final int size;

  /**
   * @param copy the fields of the row, not yet read
   * @param addedFields as {@link InboxRows#addedFields}
   */
  public OriginalEntry(WireFields copy, Origin origin, byte[][] addedFields) {
    this.row = copy.bytes();
    this.origin = origin;
    cutEntry(copy, addedFields);
    this.size =
        CodedOutputStream.computeSInt64Size(Entry.SEQUENCE_ID_FIELD_NUMBER, origin.getSequenceId())
            + timeSize(Entry.APPEND_TIME_MS_FIELD_NUMBER, origin.getAppendTimeMs())
            + headerSize(Entry.MESSAGE_FIELD_NUMBER, messageSize)
            + keptSize;
  }

  private void cutEntry(WireFields entry, byte[][] addedFields) {
    for (int start = entry.position(); entry.next(); start = entry.position()) {
      switch (entry.number()) {
        case Entry.SEQUENCE_ID_FIELD_NUMBER,
            Entry.APPEND_TIME_MS_FIELD_NUMBER,
            Entry.ORIGIN_FIELD_NUMBER -> {}
        case Entry.MESSAGE_FIELD_NUMBER -> cutMessage(entry.inner(), addedFields);
        default -> keep(start, entry.position());
      }
    }
  }

  private void cutMessage(WireFields message, byte[][] addedFields) {
    messageBound = bounds;
    for (int start = message.position(); message.next(); start = message.position()) {
      if (!isAmong(addedFields, message.inner().find(KEY_FIELD_NUMBER))) {
        keep(start, message.position());
        messageSize += message.position() - start;
      }
    }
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
    keptSize += end - start;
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
    out.writeSInt64(Entry.SEQUENCE_ID_FIELD_NUMBER, origin.getSequenceId());
    writeTime(Entry.APPEND_TIME_MS_FIELD_NUMBER, origin.getAppendTimeMs(), out);
    writePieces(0, messageBound, out);
    writeHeader(Entry.MESSAGE_FIELD_NUMBER, messageSize, out);
    writePieces(messageBound, bounds, out);
  }

  private void writePieces(int from, int to, CodedOutputStream out) throws IOException {
    for (int i = from; i < to; i += 2) {
      out.writeRawBytes(row, pieces[i], pieces[i + 1] - pieces[i]);
    }
  }

  /** 0 stands for no time, and takes nothing. */
  public static int timeSize(int number, long millis) {
    return millis == 0 ? 0 : CodedOutputStream.computeInt64Size(number, millis);
  }

  public static void writeTime(int number, long millis, CodedOutputStream out) throws IOException {
    if (millis != 0) {
      out.writeInt64(number, millis);
    }
  }

  public static int headerSize(int number, int length) {
    return CodedOutputStream.computeUInt32Size(number, length);
  }

  public static void writeHeader(int number, int length, CodedOutputStream out) throws IOException {
    out.writeTag(number, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(length);
  }
}
