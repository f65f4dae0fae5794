package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.TimelineCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ErasureHash;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.TreeSet;

/**
 * The command that erases timelines, and what a partition keeps of it: for each identifier or
 * prefix a {@link Mark} under its salted hash. Marks are records in {@link RecordTables#PARTITION},
 * because a hash does not tell which part of a split needs it.
 *
 * <p>A mark makes its erasure idempotent, and tells restores that what lies under the identifier
 * now was written afterwards. It also makes a timeline that is written again go on above its old
 * ids and epoch, or a device that still has those would miss the new entries.
 */
public final class ErasureMarks {

  // No encoded identifier begins with these bytes, so no erasure removes them.
  private static final byte[] SALT_KEY = {0x20};
  private static final byte MARK = 0x21;

  private static final int VERSION = 1;

  /**
   * Of one identifier or prefix.
   *
   * @param erasureMillis the time of the newest erasure that the whole partition has applied
   * @param appliedMillis above the time of every id that was erased; rises strictly
   */
  record Mark(long erasureMillis, long appliedMillis) {

    static final Mark NONE = new Mark(0, 0);

    /** Version u8, then the numbers as i64. */
    byte[] encode() {
      return new BinaryWriter()
          .putByte(VERSION)
          .putLong(erasureMillis)
          .putLong(appliedMillis)
          .toByteArray();
    }

    static Mark decode(byte[] bytes) throws FormatException {
      BinaryReader in = reader(bytes);
      Mark mark = new Mark(in.readLong(), in.readLong());
      in.expectEnd();
      return mark;
    }
  }

  /**
   * Of the partition's newest erasure.
   *
   * @param appliedMillis 0 if there was none
   */
  record Salt(ByteString bytes, long appliedMillis) {

    static final Salt NONE = new Salt(ByteString.EMPTY, 0);

    static Salt read(ReadView view) throws IOException {
      Optional<byte[]> stored = view.record(RecordTables.PARTITION, SALT_KEY);
      return stored.isPresent() ? decode(stored.get()) : NONE;
    }

    /** Version u8, the salt with its length, the time as i64. */
    byte[] encode() {
      return new BinaryWriter()
          .putByte(VERSION)
          .putBytes(bytes.toByteArray())
          .putLong(appliedMillis)
          .toByteArray();
    }

    static Salt decode(byte[] bytes) throws FormatException {
      BinaryReader in = reader(bytes);
      Salt salt = new Salt(ByteString.copyFrom(in.readBytes()), in.readLong());
      in.expectEnd();
      return salt;
    }
  }

  /** The last erasure of one identifier or prefix, with the time at which it was applied. */
  public record Applied(long millis, ByteString salt, ByteString hash) {
    private static final Comparator<Applied> ORDER =
        Comparator.comparingLong(Applied::millis)
            .thenComparing(Applied::hash, ByteString.unsignedLexicographicalComparator());
  }

  private ErasureMarks() {}

  private static BinaryReader reader(byte[] bytes) throws FormatException {
    BinaryReader in = new BinaryReader(bytes);
    int version = in.readByte();
    if (version != VERSION) {
      throw new FormatException(
          "record of an erasure has version " + version + ", this program reads " + VERSION);
    }
    return in;
  }

  /** Whether a partition has applied the erasure of a hash at this time, or a later one. */
  public static boolean isApplied(ReadView view, ByteString hash, long erasureMillis)
      throws IOException {
    return read(view, key(hash)).erasureMillis >= erasureMillis;
  }

  /** When the partition applied its newest erasure; 0 if there was none. */
  public static long lastAppliedMillis(ReadView view) throws IOException {
    return Salt.read(view).appliedMillis;
  }

  /**
   * The first erasures after a time and a hash, in that order.
   *
   * @param hash empty to leave out all of that time
   */
  public static List<Applied> after(ReadView view, long millis, ByteString hash, int countMax)
      throws IOException {
    Salt salt = Salt.read(view);
    Applied last = new Applied(hash.isEmpty() ? millis + 1 : millis, salt.bytes, hash);
    if (salt.appliedMillis < last.millis) {
      return List.of();
    }
    TreeSet<Applied> first = new TreeSet<>(Applied.ORDER);
    try (RecordCursor marks =
        view.records(RecordTables.PARTITION, new byte[] {MARK}, new byte[] {MARK + 1})) {
      while (marks.next()) {
        Applied one =
            new Applied(
                Mark.decode(marks.value()).appliedMillis,
                salt.bytes,
                ByteString.copyFrom(marks.key()).substring(1));
        if (Applied.ORDER.compare(one, last) > 0 && first.add(one) && first.size() > countMax) {
          first.removeLast();
        }
      }
    }
    return List.copyOf(first);
  }

  /** The prefixes of an erasure that a partition has yet to erase. */
  public static List<byte[]> due(ReadView view, Command.Erase erase) throws IOException {
    ByteString salt = ByteString.copyFrom(erase.salt());
    List<byte[]> due = new ArrayList<>();
    for (byte[] prefix : erase.prefixes()) {
      if (!isApplied(view, ErasureHash.of(salt, prefix), erase.timeMillis())) {
        due.add(prefix);
      }
    }
    return due;
  }

  static CommandResult erase(ApplyContext context, Command.Erase erase) throws IOException {
    ByteString salt = ByteString.copyFrom(erase.salt());
    List<byte[]> due = due(context.view, erase);
    if (due.isEmpty()) {
      return CommandResult.Done.INSTANCE;
    }
    due.forEach(context.out::erase);
    long earlier = Math.max(Salt.read(context.view).appliedMillis, context.floor().timeMillis());
    PartitionState state = context.stateOrNull();
    if (state != null && state.options().store().getTimeIds()) {
      // They can be ahead of the stamp, and the heads that say so are about to go.
      earlier = Math.max(earlier, highestId(context.view, due) / IdFloor.IDS_PER_MILLI);
    }
    long appliedMillis = Math.max(context.stamp, earlier) + 1;
    put(context.out, SALT_KEY, new Salt(salt, appliedMillis).encode());
    for (byte[] prefix : due) {
      Mark mark = new Mark(erase.timeMillis(), appliedMillis);
      put(context.out, key(ErasureHash.of(salt, prefix)), mark.encode());
      context.noteDeletedMeta(highestRevision(context.view, prefix));
    }
    return CommandResult.Done.INSTANCE;
  }

  private static long highestId(ReadView view, List<byte[]> prefixes) throws IOException {
    long id = 0;
    for (byte[] prefix : prefixes) {
      try (TimelineCursor timelines = view.timelines(prefix, IdentifierCodec.prefixEnd(prefix))) {
        while (timelines.next()) {
          id = Math.max(id, timelines.head().lastSequenceId());
        }
      }
    }
    return id;
  }

  private static long highestRevision(ReadView view, byte[] prefix) throws IOException {
    long revision = 0;
    try (RecordCursor metas =
        view.records(RecordTables.META, prefix, IdentifierCodec.prefixEnd(prefix))) {
      while (metas.next()) {
        revision = Math.max(revision, MetaRecord.decode(metas.value()).revision());
      }
    }
    return revision;
  }

  /** The {@link Mark#appliedMillis} of a timeline's last erasure; 0 if it was never erased. */
  static long erasedAtMillis(ReadView view, Salt salt, byte[] timeline) throws IOException {
    long millis = 0;
    if (salt.appliedMillis != 0) {
      for (byte[] prefix : IdentifierCodec.prefixes(timeline)) {
        millis =
            Math.max(millis, read(view, key(ErasureHash.of(salt.bytes, prefix))).appliedMillis);
      }
    }
    return millis;
  }

  /**
   * As {@link #erasedAtMillis}, of {@link Mark#erasureMillis}, which a restore does not put off.
   */
  static long orderedAtMillis(ReadView view, byte[] timeline) throws IOException {
    Salt salt = Salt.read(view);
    long millis = 0;
    for (byte[] prefix : IdentifierCodec.prefixes(timeline)) {
      millis = Math.max(millis, read(view, key(ErasureHash.of(salt.bytes, prefix))).erasureMillis);
    }
    return millis;
  }

  /** The DENSE id through which a timeline was erased; 0 if it never was. */
  public static long erasedThrough(ReadView view, byte[] timeline) throws IOException {
    return erasedAtMillis(view, Salt.read(view), timeline) * IdFloor.IDS_PER_MILLI;
  }

  /** Adds the marks of a right neighbour to a merged partition, which has those of the left one. */
  static void merge(ReadView left, ReadView right, byte[] boundary, WriteBatch out)
      throws IOException {
    Salt ofLeft = Salt.read(left);
    Salt ofRight = Salt.read(right);
    Salt salt = ofRight.appliedMillis > ofLeft.appliedMillis ? ofRight : ofLeft;
    if (salt.appliedMillis == 0) {
      return;
    }
    put(out, SALT_KEY, salt.encode());
    try (RecordCursor marks =
        right.records(RecordTables.PARTITION, new byte[] {MARK}, new byte[] {MARK + 1})) {
      while (marks.next()) {
        Mark mine = read(left, marks.key());
        Mark theirs = Mark.decode(marks.value());
        if (!mine.equals(theirs)) {
          long erasureMillis = Math.max(mine.erasureMillis, theirs.erasureMillis);
          put(out, marks.key(), merged(erasureMillis, mine, theirs));
        }
      }
    }
    // A prefix that reaches across the boundary may be erased on one side only so far.
    for (byte[] prefix : IdentifierCodec.prefixes(boundary)) {
      byte[] key = key(ErasureHash.of(salt.bytes, prefix));
      Mark mine = read(left, key);
      Mark theirs = read(right, key);
      if (prefix.length < boundary.length && !mine.equals(theirs)) {
        put(out, key, merged(Math.min(mine.erasureMillis, theirs.erasureMillis), mine, theirs));
      }
    }
  }

  private static byte[] merged(long erasureMillis, Mark one, Mark other) {
    return new Mark(erasureMillis, Math.max(one.appliedMillis, other.appliedMillis)).encode();
  }

  private static Mark read(ReadView view, byte[] key) throws IOException {
    Optional<byte[]> stored = view.record(RecordTables.PARTITION, key);
    return stored.isPresent() ? Mark.decode(stored.get()) : Mark.NONE;
  }

  private static byte[] key(ByteString hash) {
    byte[] key = Arrays.copyOf(new byte[] {MARK}, 1 + hash.size());
    hash.copyTo(key, 1);
    return key;
  }

  private static void put(WriteBatch out, byte[] key, byte[] value) {
    out.putRecord(RecordTables.PARTITION, key, value, WriteBatch.NEVER);
  }
}
