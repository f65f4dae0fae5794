package io.tideline.server.service.conversation;

import com.google.common.math.LongMath;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.proto.internal.v1.PostScope;
import io.tideline.server.messenger.Sight;
import java.nio.ByteBuffer;
import java.util.Arrays;

/** A message's place in a feed: the newest time first, then by conversation, then by falling id. */
record FeedPlace(Position conversation, long sequenceId) implements Comparable<FeedPlace> {
  static final FeedPlace FIRST = new FeedPlace(Position.FIRST, Sight.OPEN);

  /** Of what {@link #encode} has made; empty stands for {@link #FIRST}. */
  static FeedPlace decode(ByteString encoded) {
    if (encoded.size() < 2 * Long.BYTES) {
      return FIRST;
    }
    ByteBuffer in = encoded.asReadOnlyByteBuffer();
    long timeMillis = in.getLong();
    long id = Math.clamp(in.getLong(), 0, Sight.OPEN);
    return new FeedPlace(
        new Position(timeMillis, encoded.substring(2 * Long.BYTES).toByteArray()), id);
  }

  FeedPlace behind() {
    return new FeedPlace(conversation, sequenceId - 1);
  }

  ByteString encode() {
    return ByteString.copyFrom(
        Bytes.concat(
            Longs.toByteArray(conversation.timeMillis()),
            Longs.toByteArray(sequenceId),
            conversation.key()));
  }

  /** The messages of a conversation that are at this place or behind it. */
  PostScope.Builder scopeOf(byte[] key) {
    int order = Arrays.compareUnsigned(key, conversation.key());
    return PostScope.newBuilder()
        .setConversation(UnsafeByteOperations.unsafeWrap(key))
        .setUntilMs(LongMath.saturatedSubtract(conversation.timeMillis(), order < 0 ? 1 : 0))
        .setThroughSequenceId(order == 0 ? sequenceId : Sight.OPEN);
  }

  @Override
  public int compareTo(FeedPlace other) {
    int order = conversation.compareTo(other.conversation);
    return order != 0 ? order : Long.compare(other.sequenceId, sequenceId);
  }
}
