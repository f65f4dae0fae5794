package io.tideline.server.command;

import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.RecordTables;

/**
 * What a partition keeps of the metas that were deleted, so that no revision of a timeline's meta
 * ever comes back. One record in {@link RecordTables#PARTITION} for all its timelines: each new
 * meta begins above every deleted one.
 *
 * @param revision the highest that any of them had, 0 if there were none
 */
record DeletedMetas(long revision) {

  static final byte[] RECORD_KEY = {2};

  static final DeletedMetas NONE = new DeletedMetas(0);

  private static final int FORMAT = 1;

  static DeletedMetas decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int format = in.readByte();
    if (format != FORMAT) {
      throw new FormatException(
          "record of deleted metas has format " + format + ", this program reads " + FORMAT);
    }
    DeletedMetas metas = new DeletedMetas(in.readLong());
    in.expectEnd();
    return metas;
  }

  byte[] encode() {
    return new BinaryWriter().putByte(FORMAT).putLong(revision).toByteArray();
  }
}
