package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tideline.proto.internal.v1.Post;
import io.tideline.proto.v1.FeedItem;
import io.tideline.proto.v1.ReactionCount;
import io.tideline.proto.v1.ReadFeedResponse;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.fields.ReactionCounts;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.List;

/**
 * A {@link FeedItem} of the reply. Its message stays in wire format.
 *
 * @param conversation an encoded TimelineId
 * @param value of the post's row, with the user's own reactions marked
 */
record EncodedFeedItem(byte[] conversation, Post post, ByteString value) {

  private static final int FIELD_NUMBER = ReadFeedResponse.ITEMS_FIELD_NUMBER;

  static EncodedFeedItem of(byte[] conversationKey, Post post) throws IOException {
    WireEntry entry = WireEntry.of(post.getRow().toByteArray());
    List<ReactionCount> counts = entry.reactions();
    ByteString value =
        counts.isEmpty()
            ? post.getRow()
            : UnsafeByteOperations.unsafeWrap(
                entry.withReactions(ReactionCounts.withOwn(counts, post.getOwnKindsList())));
    return new EncodedFeedItem(IdentifierCodec.toWire(conversationKey), post, value);
  }

  /** With its tag and length. */
  int fieldSize() {
    return CodedOutputStream.computeUInt32Size(FIELD_NUMBER, size()) + size();
  }

  void writeTo(CodedOutputStream out) throws IOException {
    out.writeTag(FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(size());
    out.writeByteArray(FeedItem.CONVERSATION_FIELD_NUMBER, conversation);
    out.writeTag(FeedItem.ENTRY_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(entrySize());
    WireEntry.writeHead(post.getSequenceId(), post.getTimeMs(), out);
    out.writeRawBytes(value);
  }

  private int size() {
    return CodedOutputStream.computeByteArraySize(FeedItem.CONVERSATION_FIELD_NUMBER, conversation)
        + CodedOutputStream.computeUInt32Size(FeedItem.ENTRY_FIELD_NUMBER, entrySize())
        + entrySize();
  }

  private int entrySize() {
    return WireEntry.headSize(post.getSequenceId(), post.getTimeMs()) + value.size();
  }
}
