package io.tideline.server.service.multiplex;

import static com.google.protobuf.CodedOutputStream.computeTagSize;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static com.google.protobuf.CodedOutputStream.computeUInt64Size;
import static com.google.protobuf.WireFormat.WIRETYPE_LENGTH_DELIMITED;

import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexResponse;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * One reply as a field of a {@link MultiplexResponse}, in two parts, so that a page is not copied.
 *
 * @param head all that comes before the body
 * @param body what the plain method would answer, or the error
 * @param memory counts the body until the caller has taken it; null for an error
 */
record Answer(byte[] head, Reply body, @Nullable CallContext memory) {

  /** Tells the caller to leave the stream. */
  static final Answer GOING_AWAY =
      new Answer(
          MultiplexResponse.newBuilder().setGoingAway(true).build().toByteArray(),
          new Reply(new byte[0], 0),
          null);

  /**
   * @param traceId empty for none
   */
  static Answer ofFailure(long id, Failure failure, String traceId) {
    return of(
        id,
        MultiplexReply.getDefaultInstance(),
        MultiplexReply.ERROR_FIELD_NUMBER,
        Reply.of(ErrorMapper.toMultiplexError(failure, traceId)),
        null);
  }

  /**
   * @param others fields of the reply beside the id and the body
   * @param field of the body
   */
  static Answer of(
      long id, MultiplexReply others, int field, Reply body, @Nullable CallContext memory) {
    int fieldsSize =
        computeUInt64Size(MultiplexReply.ID_FIELD_NUMBER, id)
            + others.getSerializedSize()
            + headerSize(field, body.size());
    int replySize = fieldsSize + body.size();
    byte[] head =
        new byte[headerSize(MultiplexResponse.REPLIES_FIELD_NUMBER, replySize) + fieldsSize];
    CodedOutputStream out = CodedOutputStream.newInstance(head);
    try {
      out.writeTag(MultiplexResponse.REPLIES_FIELD_NUMBER, WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(replySize);
      out.writeUInt64(MultiplexReply.ID_FIELD_NUMBER, id);
      others.writeTo(out);
      out.writeTag(field, WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(body.size());
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    return new Answer(head, body, memory);
  }

  private static int headerSize(int field, int length) {
    return computeTagSize(field) + computeUInt32SizeNoTag(length);
  }

  int size() {
    return head.length + body.size();
  }
}
