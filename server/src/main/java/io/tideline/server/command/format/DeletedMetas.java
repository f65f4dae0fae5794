package io.tideline.server.command.format;

/**
 * What a partition keeps of the metas that were deleted, so that no revision of a timeline's meta
 * ever comes back. One record in {@link RecordTables#PARTITION} for all its timelines: each new
 * meta begins above every deleted one.
 *
 * @param revision the highest that any of them had, 0 if there were none
 */
public record DeletedMetas(long revision) {

  public static final byte[] RECORD_KEY = {2};

  public static final DeletedMetas NONE = new DeletedMetas(0);

  private static final int FORMAT = 1;

  public static DeletedMetas decode(byte[] bytes) throws FormatException {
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

  public byte[] encode() {
    return new BinaryWriter().putByte(FORMAT).putLong(revision).toByteArray();
  }
}
