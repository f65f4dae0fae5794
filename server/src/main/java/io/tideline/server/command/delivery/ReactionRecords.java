package io.tideline.server.command.delivery;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Reaction;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.Revision;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * The reactions to a conversation's messages, one record each. Below {@link TaggedKeys#reaction},
 * the <i>place</i> of a record is as follows, with big-endian numbers.
 *
 * <pre>
 *   place := id i64 | kind, UTF-8 | 00 | encoded user          value := time i64
 *   rank  := id + 2^63 | kind, UTF-8 | 00 | 2^63 - 1 - time | IdentifierValue         no value
 * </pre>
 *
 * <p>Ranks exist from cluster version 0.8 on, and lie above all other places. {@link
 * PendingReactions} says which reactions have one. A rank is deleted with its reaction.
 *
 * <p>Invariant: if a retained message has counts, they are those of its records. The records of any
 * other message mean nothing, and wait for the {@link ReactionSweep}.
 */
public final class ReactionRecords {

  private ReactionRecords() {}

  /** At or below the places of a message's records. */
  public static byte[] first(long sequenceId) {
    return Longs.toByteArray(sequenceId);
  }

  /** As {@link #first(long)}, of one kind. */
  public static byte[] first(long sequenceId, String kind) {
    return Bytes.concat(first(sequenceId), kind.getBytes(UTF_8), new byte[] {0});
  }

  /** Above the places of a message's records of one kind. */
  public static byte[] end(long sequenceId, String kind) {
    return Bytes.concat(first(sequenceId), kind.getBytes(UTF_8), new byte[] {1});
  }

  static byte[] placeOf(Reaction reaction) {
    return placeOf(reaction.getSequenceId(), reaction.getKind(), reaction.getUser());
  }

  private static byte[] placeOf(long sequenceId, String kind, IdentifierValue user) {
    return Bytes.concat(first(sequenceId, kind), IdentifierCodec.encode(List.of(user)));
  }

  /** The ranks of a kind are in the order of {@code ReactionCount.latest}. */
  static byte[] rankOf(Reaction reaction) {
    return Bytes.concat(
        firstRank(reaction.getSequenceId(), reaction.getKind()),
        Longs.toByteArray(Long.MAX_VALUE - reaction.getTimeMs()),
        reaction.getUser().toByteArray());
  }

  static byte[] firstRank(long sequenceId, String kind) {
    return first(sequenceId | Long.MIN_VALUE, kind);
  }

  static byte[] endOfRanks(long sequenceId, String kind) {
    return end(sequenceId | Long.MIN_VALUE, kind);
  }

  static Reaction decodeRank(byte[] rank) throws IOException {
    int end = endOfKind(rank);
    ByteBuffer rest = ByteBuffer.wrap(rank).position(end + 1);
    return Reaction.newBuilder()
        .setSequenceId(idOf(rank) & Long.MAX_VALUE)
        .setKindBytes(ByteString.copyFrom(rank, Long.BYTES, end - Long.BYTES))
        .setTimeMs(Long.MAX_VALUE - rest.getLong())
        .setUser(IdentifierValue.parseFrom(rest))
        .build();
  }

  private static int endOfKind(byte[] place) {
    int end = Long.BYTES;
    while (place[end] != 0) {
      end++;
    }
    return end;
  }

  /** The records at the places {@code [from, to)}. */
  public static RecordCursor scan(ReadView view, byte[] conversation, byte[] from, byte[] to)
      throws IOException {
    return view.records(
        RecordTables.TAGGED,
        TaggedKeys.reaction(conversation, from),
        TaggedKeys.reaction(conversation, to));
  }

  public static byte[] place(byte[] conversation, byte[] key) {
    return Arrays.copyOfRange(key, conversation.length + 1, key.length);
  }

  /** The message of a place. */
  public static long idOf(byte[] place) {
    return Longs.fromByteArray(place);
  }

  public static Reaction decode(byte[] place, byte[] value) {
    int end = endOfKind(place);
    return Reaction.newBuilder()
        .setSequenceId(idOf(place))
        .setKindBytes(ByteString.copyFrom(place, Long.BYTES, end - Long.BYTES))
        .setUser(
            IdentifierCodec.decode(Arrays.copyOfRange(place, end + 1, place.length)).getFirst())
        .setTimeMs(Longs.fromByteArray(value))
        .build();
  }

  public static boolean exists(
      ReadView view, byte[] conversation, long sequenceId, String kind, IdentifierValue user)
      throws IOException {
    byte[] key = TaggedKeys.reaction(conversation, placeOf(sequenceId, kind, user));
    return view.record(RecordTables.TAGGED, key).isPresent();
  }

  /** Whether a message is retained and has counts, so that its records are valid. */
  public static boolean areCounted(ReadView view, byte[] conversation, long sequenceId)
      throws IOException {
    try (RowCursor row = view.scan(conversation, sequenceId, sequenceId + 1, Direction.FORWARD)) {
      return row.next() && Revision.hasReactions(row.value());
    }
  }

  /**
   * The kinds with which a user has reacted to a message.
   *
   * @param counts the message's, from the same view
   */
  public static List<String> ownKinds(
      ReadView view,
      byte[] conversation,
      long sequenceId,
      List<ReactionCount> counts,
      byte[] encodedUser)
      throws IOException {
    IdentifierValue user = IdentifierCodec.decode(encodedUser).getFirst();
    List<String> kinds = new ArrayList<>();
    for (ReactionCount count : counts) {
      if (ReactionCounts.needsLookUp(count, user)
          ? exists(view, conversation, sequenceId, count.getKind(), user)
          : ReactionCounts.names(count, user)) {
        kinds.add(count.getKind());
      }
    }

    return kinds;
  }
}
