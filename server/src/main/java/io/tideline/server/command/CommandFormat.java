package io.tideline.server.command;

import io.tideline.proto.internal.v1.ConsumerWrite;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.server.command.delivery.DeliveryWrites;
import io.tideline.server.command.delivery.StepChecks;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.receipt.Seed;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/** Bytes of a {@link CommandBatch} in the replicated log; the layout is in the package's doc. */
public final class CommandFormat {

  private static final int VERSION = 1;

  /** Added to the version if less time has surely passed than entries bear. */
  private static final int HAS_LAG = 0x10;

  /** Added to the version if the entry has a seed. */
  private static final int HAS_SEED = 0x20;

  // Type codes: on disk, never renumbered.
  private static final int APPEND = 1;
  private static final int PUT = 2;
  private static final int TRIM = 3;
  private static final int PUT_META = 4;
  private static final int DELETE_META = 5;
  private static final int ADVANCE_TIME = 6;
  private static final int SET_OPTIONS = 7;
  private static final int CHANGE_CATALOG = 8;
  private static final int REPLACE_ENTRY = 9;
  private static final int DELETE_ENTRY = 10;
  private static final int DELETE_TIMELINE = 11;
  private static final int FAN_OUT = 12;
  private static final int COMMIT_CURSORS = 13;
  private static final int FLUSH = 14;
  private static final int SPLIT = 15;
  private static final int SEAL = 16;
  private static final int UNSEAL = 17;
  private static final int SET_VERSIONED_OPTIONS = 18;
  private static final int RAISE_ID_FLOOR = 19;
  private static final int ERASE = 20;
  private static final int LOAD = 23;
  private static final int UPDATE_FIELDS = 24;
  private static final int PUT_META_ONCE = 25;
  private static final int COMMIT_CURSORS_AGAIN = 26;
  private static final int SET_CURSORS = 27;
  private static final int REMOVE_CURSORS = 28;
  private static final int WRITE_CONVERSATION = 40;
  private static final int DELIVER = 41;
  private static final int WRITE_CONSUMER = 42;
  private static final int APPEND_OF_MEMBER = 43;
  private static final int PUT_MEMBERSHIP = 50;
  private static final int DELETE_MEMBERSHIP = 51;
  private static final int DELETE_MEMBERSHIP_TIMELINE = 52;

  // Flags of APPEND: which optional fields follow.
  private static final int HAS_MESSAGE_KEY = 1;
  private static final int HAS_EXPECTED_LAST = 2;
  private static final int HAS_FIRST_ATTEMPT = 4;
  private static final int HAS_APPEND_TIME = 8;
  private static final int APPEND_FLAGS =
      HAS_MESSAGE_KEY | HAS_EXPECTED_LAST | HAS_FIRST_ATTEMPT | HAS_APPEND_TIME;

  // Flags of REPLACE_ENTRY and DELETE_ENTRY.
  private static final int HAS_ANNOUNCEMENT = 1;
  private static final int ANNOUNCE_ONCE = 2;
  private static final int HAS_REQUEST_ID = 4;
  private static final int HAS_REQUEST_FINGERPRINT = 8;

  // Flags of FAN_OUT.
  private static final int FAN_OUT_HAS_FIRST_ATTEMPT = 1;
  private static final int FAN_OUT_HAS_APPEND_TIME = 2;

  /** Type, kind, flags, lengths of four arrays and three numbers fit in this. */
  private static final int FIXED_BYTES = 48;

  private static final int LENGTH_BYTES_MAX = 5;
  private static final int CRC_BYTES = Integer.BYTES;
  private static final int HEADER_BYTES = 1 + Long.BYTES + 1;
  private static final int BYTES_MIN = HEADER_BYTES + 1 + CRC_BYTES;

  private CommandFormat() {}

  /** The log bytes of a batch. */
  public static byte[] encode(CommandBatch batch) {
    BinaryWriter out = new BinaryWriter(estimate(batch));
    Seed seed = batch.seed();
    out.putByte(VERSION | (batch.lagMillis() == 0 ? 0 : HAS_LAG) | (seed == null ? 0 : HAS_SEED));
    out.putLong(batch.timeMillis());
    if (batch.lagMillis() != 0) {
      out.putLong(batch.lagMillis());
    }
    if (seed != null) {
      out.putLong(seed.k0()).putLong(seed.k1()).putLong(seed.idleMillisMax());
    }
    out.putLength(batch.commands().size());
    for (Command command : batch.commands()) {
      write(out, command);
    }
    out.putInt(crc(out.backing(), out.size()));
    return out.size() == out.backing().length ? out.backing() : out.toByteArray();
  }

  /**
   * What admission and batching count: an upper bound of the bytes one command adds to a batch, and
   * of what it writes when it is applied. A fan-out counts as the appends that it stands for.
   *
   * @return bytes
   */
  public static long sizeBound(Command command) {
    if (command instanceof Command.Load load) {
      return FIXED_BYTES + load.pieces().stream().mapToLong(LoadedPiece::sizeBound).sum();
    }
    if (command instanceof Command.Deliver deliver) {
      return encodedBound(deliver) + DeliveryWrites.writtenBytes(deliver.write());
    }
    if (command instanceof Command.WriteConversation c) {
      // A member has two records, whose keys begin with the conversation.
      long keyBytes = (long) FIXED_BYTES + c.write().getConversation().size();
      return 2 * (encodedBound(c) + c.userCount() * keyBytes)
          - c.write().getChange().getEntry().size()
          - c.write().getStep().getEntry().size()
          + StepChecks.writtenBytes(c.write().getStep());
    }
    if (command instanceof Command.UpdateFields update) {
      return (long) encodedBound(update) + update.roomBytes();
    }
    return command instanceof Command.FanOut fanOut
        ? fanOut.timelines().size()
                * (FIXED_BYTES + (long) fanOut.messageKey().length + fanOut.value().length)
            + timelineBytes(fanOut)
        : encodedBound(command);
  }

  private static long timelineBytes(Command.FanOut fanOut) {
    long bytes = 0;
    for (byte[] timeline : fanOut.timelines()) {
      bytes += timeline.length;
    }
    return bytes;
  }

  /** Upper bound of the bytes one command adds to a batch. */
  public static int encodedBound(Command command) {
    int fixed = FIXED_BYTES;
    return switch (command) {
      case Command.FanOut c ->
          Math.toIntExact(
              fixed
                  + c.messageKey().length
                  + c.value().length
                  + timelineBytes(c)
                  + (long) LENGTH_BYTES_MAX * c.timelines().size());
      case Command.CommitCursors c -> fixed + movesBound(c.moves());
      case Command.RemoveCursors c ->
          fixed + c.reader().length + c.timelines().stream().mapToInt(BinaryWriter::size).sum();
      case Command.SetCursors c -> fixed + movesBound(c.moves()) + c.requestId().length;
      case Command.Append c ->
          fixed
              + c.timeline().length
              + c.messageKey().length
              + c.value().length
              + c.sender().length;
      case Command.WriteConversation c -> fixed + c.write().getSerializedSize();
      case Command.Put c -> fixed + c.timeline().length + c.value().length;
      case Command.Load c -> fixed + c.pieces().stream().mapToInt(LoadedPiece::encodedBound).sum();
      case Command.Trim c -> fixed + c.timeline().length;
      case Command.PutMeta c ->
          fixed + c.timeline().length + c.value().length + c.requestId().length;
      case Command.ReplaceEntry c ->
          fixed
              + c.timeline().length
              + c.value().length
              + size(c.announcement())
              + c.requestId().length;
      case Command.DeleteEntry c ->
          fixed + c.timeline().length + size(c.announcement()) + c.requestId().length;
      case Command.DeleteTimeline c -> fixed + c.timeline().length;
      case Command.UpdateFields c -> fixed + c.timeline().length + c.update().length;
      case Command.DeleteMeta c -> fixed + c.timeline().length;
      case Command.AdvanceTime c -> fixed;
      case Command.WriteConsumer c -> fixed + c.write().getSerializedSize();
      case Command.Deliver c -> fixed + c.write().getSerializedSize();
      case Command.Flush c -> fixed;
      case Command.Split c -> {
        int bytes = fixed;
        for (byte[] point : c.splitPoints()) {
          bytes += point.length + LENGTH_BYTES_MAX;
        }
        yield bytes;
      }
      case Command.RaiseIdFloor c -> fixed;
      case Command.Erase c ->
          fixed
              + c.salt().length
              + c.prefixes().stream().mapToInt(p -> p.length + LENGTH_BYTES_MAX).sum();
      case Command.Seal c -> fixed;
      case Command.Unseal c -> fixed;
      case Command.SetOptions c -> fixed + c.options().store().getSerializedSize();
      case Command.ChangeCatalog c -> fixed + c.change().length;
    };
  }

  private static int movesBound(List<Command.CursorMove> moves) {
    int bytes = 0;
    for (Command.CursorMove move : moves) {
      bytes += FIXED_BYTES + move.timeline().length + move.reader().length;
    }
    return bytes;
  }

  private static int size(Command.@Nullable Announcement announcement) {
    return announcement == null ? 0 : announcement.value().length;
  }

  /**
   * Reads log bytes.
   *
   * @throws FormatException if they are damaged or of another version
   */
  public static CommandBatch decode(byte[] bytes) throws FormatException {
    if (bytes.length < BYTES_MIN) {
      throw new FormatException(
          "command batch of " + bytes.length + " bytes is shorter than " + BYTES_MIN);
    }
    int bodyEnd = bytes.length - CRC_BYTES;
    int stored = new BinaryReader(bytes, bodyEnd, bytes.length).readInt();
    int computed = crc(bytes, bodyEnd);
    if (stored != computed) {
      throw new FormatException(
          "command batch checksum is 0x%08x, its bytes give 0x%08x".formatted(stored, computed));
    }
    BinaryReader in = new BinaryReader(bytes, 0, bodyEnd);
    int format = in.readByte();
    if ((format & ~(HAS_LAG | HAS_SEED)) != VERSION) {
      throw new FormatException(
          "command batch version "
              + format
              + " is unknown, this program reads "
              + VERSION
              + "; start the program that wrote it");
    }
    return readBody(in, (format & HAS_LAG) != 0, (format & HAS_SEED) != 0);
  }

  private static CommandBatch readBody(BinaryReader in, boolean hasLag, boolean hasSeed)
      throws FormatException {
    long timeMillis = in.readLong();
    long lagMillis = hasLag ? in.readLong() : 0;
    Seed seed = hasSeed ? new Seed(in.readLong(), in.readLong(), in.readLong()) : null;
    int count = in.readLength();
    if (count < 1
        || count > CommandBatch.COMMANDS_MAX
        || lagMillis < (hasLag ? 1 : 0)
        || timeMillis < lagMillis) {
      throw new FormatException(
          "command batch with "
              + count
              + " commands, time "
              + timeMillis
              + " and lag "
              + lagMillis);
    }
    List<Command> commands = new ArrayList<>(count);
    try {
      for (int i = 0; i < count; i++) {
        commands.add(read(in));
      }
    } catch (IllegalArgumentException e) {
      FormatException wrapped = new FormatException("command batch: " + e.getMessage());
      wrapped.initCause(e);
      throw wrapped;
    }
    in.expectEnd();
    return new CommandBatch(timeMillis, lagMillis, commands, seed);
  }

  private static void write(BinaryWriter out, Command command) {
    switch (command) {
      case Command.Append c -> writeAppend(out, c);
      case Command.WriteConversation c ->
          out.putByte(WRITE_CONVERSATION).putBytes(c.write().toByteArray());
      case Command.FanOut c -> writeFanOut(out, c);
      case Command.CommitCursors c when c.retryAgeMillis() == 0 ->
          writeMoves(out.putByte(COMMIT_CURSORS), c.moves());
      case Command.CommitCursors c ->
          writeMoves(out.putByte(COMMIT_CURSORS_AGAIN), c.moves()).putLong(c.retryAgeMillis());
      case Command.SetCursors c ->
          writeMoves(out.putByte(SET_CURSORS), c.moves()).putBytes(c.requestId());
      case Command.RemoveCursors c -> {
        out.putByte(REMOVE_CURSORS)
            .putBytes(c.reader())
            .putByte(c.withDevices() ? 1 : 0)
            .putLength(c.timelines().size());
        c.timelines().forEach(out::putBytes);
      }
      case Command.Put c ->
          out.putByte(PUT)
              .putBytes(c.timeline())
              .putLong(c.sequenceId())
              .putByte(c.overwrite() ? 1 : 0)
              .putByte(c.kind())
              .putBytes(c.value());
      case Command.Trim c ->
          out.putByte(TRIM).putBytes(c.timeline()).putLong(c.throughSequenceId());
      case Command.PutMeta c when c.ofMembership() ->
          writePutMeta(out.putByte(PUT_MEMBERSHIP), c).putBytes(c.requestId());
      case Command.PutMeta c when c.requestId().length == 0 ->
          writePutMeta(out.putByte(PUT_META), c);
      case Command.PutMeta c -> writePutMeta(out.putByte(PUT_META_ONCE), c).putBytes(c.requestId());
      case Command.ReplaceEntry c -> {
        out.putByte(REPLACE_ENTRY)
            .putByte(
                flags(c.announcement(), c.announceOnce(), c.requestId())
                    | (c.requestFingerprint().isPresent() ? HAS_REQUEST_FINGERPRINT : 0))
            .putBytes(c.timeline())
            .putLong(c.sequenceId())
            .putLong(c.expectedFingerprint())
            .putByte(c.kind())
            .putBytes(c.value());
        writeEditEnd(out, c.announcement(), c.requestId());
        c.requestFingerprint().ifPresent(out::putLong);
      }
      case Command.DeleteEntry c -> {
        out.putByte(DELETE_ENTRY)
            .putByte(flags(c.announcement(), false, c.requestId()))
            .putBytes(c.timeline())
            .putLong(c.sequenceId());
        writeEditEnd(out, c.announcement(), c.requestId());
      }
      case Command.DeleteTimeline c ->
          out.putByte(c.ofMembership() ? DELETE_MEMBERSHIP_TIMELINE : DELETE_TIMELINE)
              .putBytes(c.timeline());
      case Command.UpdateFields c -> {
        out.putByte(UPDATE_FIELDS).putBytes(c.timeline());
        out.putByte(c.sequenceId().isPresent() ? 1 : 0);
        c.sequenceId().ifPresent(out::putLong);
        out.putLength(c.roomBytes()).putBytes(c.update());
      }
      case Command.DeleteMeta c ->
          out.putByte(c.ofMembership() ? DELETE_MEMBERSHIP : DELETE_META).putBytes(c.timeline());
      case Command.AdvanceTime c -> out.putByte(ADVANCE_TIME);
      case Command.WriteConsumer c ->
          out.putByte(WRITE_CONSUMER).putBytes(ProtoFormat.encode(c.write()));
      case Command.Deliver c -> out.putByte(DELIVER).putBytes(c.write().toByteArray());
      case Command.Flush c -> out.putByte(FLUSH);
      case Command.Split c -> {
        out.putByte(SPLIT).putLong(c.firstPartitionId()).putLength(c.splitPoints().size());
        c.splitPoints().forEach(out::putBytes);
      }
      case Command.RaiseIdFloor c -> out.putByte(RAISE_ID_FLOOR).putLong(c.timeMillis());
      case Command.Erase c -> {
        out.putByte(ERASE)
            .putLong(c.timeMillis())
            .putBytes(c.salt())
            .putLength(c.prefixes().size());
        c.prefixes().forEach(out::putBytes);
      }
      case Command.Load c -> {
        out.putByte(LOAD).putLength(c.pieces().size());
        c.pieces().forEach(piece -> piece.writeTo(out));
      }
      case Command.Seal c -> out.putByte(SEAL).putLong(c.mergeId());
      case Command.Unseal c -> out.putByte(UNSEAL).putLong(c.mergeId());
      case Command.SetOptions c -> {
        out.putByte(c.options().isVersioned() ? SET_VERSIONED_OPTIONS : SET_OPTIONS);
        c.options().writeTo(out);
      }
      case Command.ChangeCatalog c -> out.putByte(CHANGE_CATALOG).putBytes(c.change());
    }
  }

  private static BinaryWriter writePutMeta(BinaryWriter out, Command.PutMeta c) {
    return out.putBytes(c.timeline()).putLong(c.expectedVersion()).putBytes(c.value());
  }

  private static BinaryWriter writeMoves(BinaryWriter out, List<Command.CursorMove> moves) {
    out.putLength(moves.size());
    for (Command.CursorMove move : moves) {
      out.putBytes(move.timeline()).putBytes(move.reader()).putLong(move.sequenceId());
    }
    return out;
  }

  private static void writeAppend(BinaryWriter out, Command.Append c) {
    int flags =
        (c.hasMessageKey() ? HAS_MESSAGE_KEY : 0)
            | (c.expectedLastSequenceId().isPresent() ? HAS_EXPECTED_LAST : 0)
            | (c.firstAttemptTimeMillis() != 0 ? HAS_FIRST_ATTEMPT : 0)
            | (c.appendTimeMillis() != 0 ? HAS_APPEND_TIME : 0);
    out.putByte(c.hasSender() ? APPEND_OF_MEMBER : APPEND)
        .putByte(flags)
        .putByte(c.kind())
        .putBytes(c.timeline());
    if (c.hasMessageKey()) {
      out.putBytes(c.messageKey());
    }
    if (c.expectedLastSequenceId().isPresent()) {
      out.putLong(c.expectedLastSequenceId().getAsLong());
    }
    if (c.firstAttemptTimeMillis() != 0) {
      out.putLong(c.firstAttemptTimeMillis());
    }
    if (c.appendTimeMillis() != 0) {
      out.putLong(c.appendTimeMillis());
    }
    out.putBytes(c.value());
    if (c.hasSender()) {
      out.putBytes(c.sender());
    }
  }

  /** What {@link #writeAppend} writes: three single bytes, and the fields. */
  private static int size(Command.Append c) {
    return 3
        + BinaryWriter.size(c.timeline())
        + (c.hasMessageKey() ? BinaryWriter.size(c.messageKey()) : 0)
        + (c.expectedLastSequenceId().isPresent() ? Long.BYTES : 0)
        + (c.firstAttemptTimeMillis() != 0 ? Long.BYTES : 0)
        + (c.appendTimeMillis() != 0 ? Long.BYTES : 0)
        + (c.hasSender() ? BinaryWriter.size(c.sender()) : 0)
        + BinaryWriter.size(c.value());
  }

  private static void writeFanOut(BinaryWriter out, Command.FanOut c) {
    boolean hasFirstAttempt = c.firstAttemptTimeMillis() != 0;
    out.putByte(FAN_OUT)
        .putByte(
            (hasFirstAttempt ? FAN_OUT_HAS_FIRST_ATTEMPT : 0)
                | (c.appendTimeMillis() != 0 ? FAN_OUT_HAS_APPEND_TIME : 0))
        .putByte(c.kind())
        .putBytes(c.messageKey());
    if (hasFirstAttempt) {
      out.putLong(c.firstAttemptTimeMillis());
    }
    if (c.appendTimeMillis() != 0) {
      out.putLong(c.appendTimeMillis());
    }
    out.putBytes(c.value()).putLength(c.timelines().size());
    c.timelines().forEach(out::putBytes);
  }

  private static int flags(
      Command.@Nullable Announcement announcement, boolean once, byte[] requestId) {
    return (announcement != null ? HAS_ANNOUNCEMENT : 0)
        | (once ? ANNOUNCE_ONCE : 0)
        | (requestId.length > 0 ? HAS_REQUEST_ID : 0);
  }

  private static void writeEditEnd(
      BinaryWriter out, Command.@Nullable Announcement announcement, byte[] requestId) {
    if (announcement != null) {
      out.putByte(announcement.kind()).putBytes(announcement.value());
    }
    if (requestId.length > 0) {
      out.putBytes(requestId);
    }
  }

  private static Command read(BinaryReader in) throws FormatException {
    int type = in.readByte();
    return switch (type) {
      case APPEND -> readAppend(in);
      case APPEND_OF_MEMBER -> readAppend(in).withSender(in.readBytes());
      case WRITE_CONVERSATION ->
          new Command.WriteConversation(
              ProtoFormat.parse(
                  ConversationWrite.parser(),
                  in.readBytes(),
                  "a conversation's write",
                  write -> write.hasSettle() || write.hasStep()));
      case FAN_OUT -> readFanOut(in);
      case COMMIT_CURSORS -> new Command.CommitCursors(readMoves(in));
      case COMMIT_CURSORS_AGAIN -> new Command.CommitCursors(readMoves(in), in.readLong());
      case SET_CURSORS -> new Command.SetCursors(readMoves(in), in.readBytes());
      case REMOVE_CURSORS -> readRemoveCursors(in);
      case PUT ->
          new Command.Put(
              in.readBytes(), in.readLong(), readBoolean(in), in.readByte(), in.readBytes());
      case TRIM -> new Command.Trim(in.readBytes(), in.readLong());
      case PUT_META -> new Command.PutMeta(in.readBytes(), in.readLong(), in.readBytes());
      case PUT_META_ONCE ->
          new Command.PutMeta(in.readBytes(), in.readLong(), in.readBytes(), in.readBytes());
      case PUT_MEMBERSHIP ->
          new Command.PutMeta(in.readBytes(), in.readLong(), in.readBytes(), in.readBytes(), true);
      case REPLACE_ENTRY -> readReplaceEntry(in);
      case DELETE_ENTRY -> readDeleteEntry(in);
      case DELETE_TIMELINE -> new Command.DeleteTimeline(in.readBytes());
      case DELETE_MEMBERSHIP_TIMELINE -> new Command.DeleteTimeline(in.readBytes(), true);
      case UPDATE_FIELDS ->
          new Command.UpdateFields(
              in.readBytes(),
              readBoolean(in) ? OptionalLong.of(in.readLong()) : OptionalLong.empty(),
              in.readLength(),
              in.readBytes());
      case DELETE_META -> new Command.DeleteMeta(in.readBytes());
      case DELETE_MEMBERSHIP -> new Command.DeleteMeta(in.readBytes(), true);
      case ADVANCE_TIME -> new Command.AdvanceTime();
      case WRITE_CONSUMER ->
          new Command.WriteConsumer(
              ProtoFormat.parse(ConsumerWrite.parser(), in.readBytes(), "a consumer's write"));
      case DELIVER -> new Command.Deliver(DeliveryWrites.parse(in.readBytes()));
      case FLUSH -> new Command.Flush();
      case SPLIT -> readSplit(in);
      case RAISE_ID_FLOOR -> new Command.RaiseIdFloor(in.readLong());
      case ERASE -> readErase(in);
      case LOAD -> readLoad(in);
      case SEAL -> new Command.Seal(in.readLong());
      case UNSEAL -> new Command.Unseal(in.readLong());
      case SET_OPTIONS -> new Command.SetOptions(PartitionOptions.readFrom(in, false));
      case SET_VERSIONED_OPTIONS -> new Command.SetOptions(PartitionOptions.readFrom(in, true));
      case CHANGE_CATALOG -> new Command.ChangeCatalog(in.readBytes());
      default ->
          throw new FormatException(
              "command type " + type + " at byte " + (in.position() - 1) + " is unknown");
    };
  }

  private static Command.Append readAppend(BinaryReader in) throws FormatException {
    int flags = in.readByte();
    if ((flags & ~APPEND_FLAGS) != 0) {
      throw new FormatException("append flags 0x%02x are unknown".formatted(flags));
    }
    int kind = in.readByte();
    byte[] timeline = in.readBytes();
    byte[] messageKey = (flags & HAS_MESSAGE_KEY) != 0 ? in.readBytes() : new byte[0];
    OptionalLong expectedLast =
        (flags & HAS_EXPECTED_LAST) != 0 ? OptionalLong.of(in.readLong()) : OptionalLong.empty();
    long firstAttempt = (flags & HAS_FIRST_ATTEMPT) != 0 ? in.readLong() : 0;
    long appendTime = (flags & HAS_APPEND_TIME) != 0 ? in.readLong() : 0;
    return new Command.Append(
        timeline, messageKey, expectedLast, firstAttempt, kind, in.readBytes(), appendTime);
  }

  private static Command readFanOut(BinaryReader in) throws FormatException {
    int flags = in.readByte();
    if ((flags & ~(FAN_OUT_HAS_FIRST_ATTEMPT | FAN_OUT_HAS_APPEND_TIME)) != 0) {
      throw new FormatException("fan-out flags 0x%02x are unknown".formatted(flags));
    }
    int kind = in.readByte();
    byte[] messageKey = in.readBytes();
    long firstAttempt = (flags & FAN_OUT_HAS_FIRST_ATTEMPT) != 0 ? in.readLong() : 0;
    long appendTime = (flags & FAN_OUT_HAS_APPEND_TIME) != 0 ? in.readLong() : 0;
    byte[] value = in.readBytes();
    int count = in.readLength();
    if (count > Command.FanOut.TIMELINES_MAX) {
      throw new FormatException("fan-out to " + count + " timelines");
    }
    List<byte[]> timelines = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      timelines.add(in.readBytes());
    }
    return new Command.FanOut(messageKey, firstAttempt, kind, value, timelines, appendTime);
  }

  private static List<Command.CursorMove> readMoves(BinaryReader in) throws FormatException {
    int count = in.readLength();
    if (count > Command.CommitCursors.MOVES_MAX) {
      throw new FormatException("commit of " + count + " cursors");
    }
    List<Command.CursorMove> moves = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      moves.add(new Command.CursorMove(in.readBytes(), in.readBytes(), in.readLong()));
    }
    return moves;
  }

  private static Command readRemoveCursors(BinaryReader in) throws FormatException {
    byte[] reader = in.readBytes();
    boolean withDevices = readBoolean(in);
    List<byte[]> timelines = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      timelines.add(in.readBytes());
    }
    return new Command.RemoveCursors(reader, withDevices, timelines);
  }

  private static Command readLoad(BinaryReader in) throws FormatException {
    List<LoadedPiece> pieces = new ArrayList<>();
    for (int left = in.readLength(); left > 0; left--) {
      pieces.add(LoadedPiece.readFrom(in));
    }
    return new Command.Load(pieces);
  }

  private static Command readSplit(BinaryReader in) throws FormatException {
    long firstPartitionId = in.readLong();
    int count = in.readLength();
    if (count > Command.Split.SPLIT_POINTS_MAX) {
      throw new FormatException("split at " + count + " points");
    }
    List<byte[]> points = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      points.add(in.readBytes());
    }
    return new Command.Split(points, firstPartitionId);
  }

  private static Command readErase(BinaryReader in) throws FormatException {
    long timeMillis = in.readLong();
    byte[] salt = in.readBytes();
    int count = in.readLength();
    if (count > Command.Erase.PREFIXES_MAX) {
      throw new FormatException("erasure of " + count + " prefixes");
    }
    List<byte[]> prefixes = new ArrayList<>(count);
    for (int i = 0; i < count; i++) {
      prefixes.add(in.readBytes());
    }
    return new Command.Erase(timeMillis, salt, prefixes);
  }

  private static Command readReplaceEntry(BinaryReader in) throws FormatException {
    int flags =
        readEditFlags(
            in, HAS_ANNOUNCEMENT | ANNOUNCE_ONCE | HAS_REQUEST_ID | HAS_REQUEST_FINGERPRINT);
    return new Command.ReplaceEntry(
        in.readBytes(),
        in.readLong(),
        in.readLong(),
        in.readByte(),
        in.readBytes(),
        readAnnouncement(in, flags),
        (flags & ANNOUNCE_ONCE) != 0,
        readRequestId(in, flags),
        (flags & HAS_REQUEST_FINGERPRINT) != 0
            ? OptionalLong.of(in.readLong())
            : OptionalLong.empty());
  }

  private static Command readDeleteEntry(BinaryReader in) throws FormatException {
    int flags = readEditFlags(in, HAS_ANNOUNCEMENT | HAS_REQUEST_ID);
    return new Command.DeleteEntry(
        in.readBytes(), in.readLong(), readAnnouncement(in, flags), readRequestId(in, flags));
  }

  private static int readEditFlags(BinaryReader in, int known) throws FormatException {
    int flags = in.readByte();
    if ((flags & ~known) != 0) {
      throw new FormatException("edit flags 0x%02x are unknown".formatted(flags));
    }
    return flags;
  }

  private static byte[] readRequestId(BinaryReader in, int flags) throws FormatException {
    return (flags & HAS_REQUEST_ID) != 0 ? in.readBytes() : new byte[0];
  }

  private static Command.@Nullable Announcement readAnnouncement(BinaryReader in, int flags)
      throws FormatException {
    return (flags & HAS_ANNOUNCEMENT) != 0
        ? new Command.Announcement(in.readByte(), in.readBytes())
        : null;
  }

  private static boolean readBoolean(BinaryReader in) throws FormatException {
    int value = in.readByte();
    if (value > 1) {
      throw new FormatException("truth value " + value + " is neither 0 nor 1");
    }
    return value == 1;
  }

  /** Exact for appends, so that a batch of them need not be copied to be cut to size. */
  private static int estimate(CommandBatch batch) {
    long bytes = 1L + Long.BYTES + BinaryWriter.lengthSize(batch.commands().size()) + CRC_BYTES;
    bytes += batch.lagMillis() == 0 ? 0 : Long.BYTES;
    bytes += batch.seed() == null ? 0 : 3 * Long.BYTES;
    for (Command command : batch.commands()) {
      bytes += command instanceof Command.Append append ? size(append) : encodedBound(command);
    }
    return Math.toIntExact(bytes);
  }

  private static int crc(byte[] bytes, int end) {
    CRC32C crc = new CRC32C();
    crc.update(bytes, 0, end);
    return (int) crc.getValue();
  }
}
