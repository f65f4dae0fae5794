package io.tideline.server.command.format;

import io.tideline.lsm.LogPosition;

/**
 * The newest merge of which a partition's log has told. While it seals the partition, nothing is
 * applied to it. One record in {@link RecordTables#PARTITION}: so it is in every copy of the files,
 * and a replica is sealed again after each start.
 *
 * @param mergeId names the merge; those of later merges are larger
 * @param sealedAt the log entry that has sealed the partition; {@link LogPosition#START} if it
 *     takes writes again
 */
public record SealRecord(long mergeId, LogPosition sealedAt) {

  public static final byte[] RECORD_KEY = {3};

  /** Of a partition that no merge was begun with. */
  public static final SealRecord NONE = new SealRecord(0, LogPosition.START);

  private static final int FORMAT = 1;

  /** Whether nothing is applied to the partition. */
  public boolean isInForce() {
    return sealedAt.index() > 0;
  }

  /** Whether this very merge seals the partition. */
  public boolean isOf(long merge) {
    return isInForce() && mergeId == merge;
  }

  public static SealRecord decode(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int format = in.readByte();
    if (format != FORMAT) {
      throw new FormatException(
          "record of a seal has format " + format + ", this program reads " + FORMAT);
    }
    SealRecord seal = new SealRecord(in.readLong(), new LogPosition(in.readLong(), in.readLong()));
    in.expectEnd();
    return seal;
  }

  public byte[] encode() {
    return new BinaryWriter()
        .putByte(FORMAT)
        .putLong(mergeId)
        .putLong(sealedAt.index())
        .putLong(sealedAt.term())
        .toByteArray();
  }
}
