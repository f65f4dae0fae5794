package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * A {@link Conversation} of the reply, from parts that are encoded already.
 *
 * @param content its other fields
 * @param size of all three
 */
record EncodedConversation(
    byte[] timeline, @Nullable ByteString membership, ByteString content, int size) {

  private static final int FIELD_NUMBER = ListConversationsResponse.CONVERSATIONS_FIELD_NUMBER;

  static EncodedConversation of(Candidate candidate, ByteString content) {
    TimelineId named = candidate.named();
    byte[] timeline = named != null ? named.toByteArray() : IdentifierCodec.toWire(candidate.key());
    ByteString membership = candidate.membership();
    int size =
        CodedOutputStream.computeByteArraySize(Conversation.TIMELINE_FIELD_NUMBER, timeline)
            + content.size();
    if (membership != null) {
      size += CodedOutputStream.computeBytesSize(Conversation.MEMBERSHIP_FIELD_NUMBER, membership);
    }
    return new EncodedConversation(timeline, membership, content, size);
  }

  /** With its tag and length. */
  int fieldSize() {
    return CodedOutputStream.computeTagSize(FIELD_NUMBER)
        + CodedOutputStream.computeUInt32SizeNoTag(size)
        + size;
  }

  void writeTo(CodedOutputStream out) throws IOException {
    out.writeTag(FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(size);
    out.writeByteArray(Conversation.TIMELINE_FIELD_NUMBER, timeline);
    out.writeRawBytes(content);
    if (membership != null) {
      out.writeBytes(Conversation.MEMBERSHIP_FIELD_NUMBER, membership);
    }
  }
}
