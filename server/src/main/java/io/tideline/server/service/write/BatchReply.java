package io.tideline.server.service.write;

import static com.google.protobuf.CodedOutputStream.computeBoolSize;
import static com.google.protobuf.CodedOutputStream.computeByteArraySize;
import static com.google.protobuf.CodedOutputStream.computeInt64Size;
import static com.google.protobuf.CodedOutputStream.computeMessageSize;
import static com.google.protobuf.CodedOutputStream.computeSInt64Size;
import static com.google.protobuf.CodedOutputStream.computeUInt32SizeNoTag;
import static io.tideline.proto.v1.AppendResponse.APPEND_TIME_MS_FIELD_NUMBER;
import static io.tideline.proto.v1.AppendResponse.DEDUP_SINCE_MS_FIELD_NUMBER;
import static io.tideline.proto.v1.AppendResponse.DUPLICATE_FIELD_NUMBER;
import static io.tideline.proto.v1.AppendResponse.PREVIOUS_SEQUENCE_ID_FIELD_NUMBER;
import static io.tideline.proto.v1.AppendResponse.SEQUENCE_ID_FIELD_NUMBER;
import static io.tideline.proto.v1.AppendResponse.SESSION_TOKEN_FIELD_NUMBER;
import static io.tideline.proto.v1.BatchAppendResponse.RESULTS_FIELD_NUMBER;

import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.server.command.result.AppendResult.Appended;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import java.io.IOException;

/**
 * Collects a result for each item of a batch, in any order, and encodes a {@code
 * BatchAppendResponse} of them, without protobuf's objects for items that were appended.
 *
 * <p>Threading: confined to one thread.
 */
final class BatchReply {

  private sealed interface Result {}

  /**
   * @param size of its {@code AppendResponse}
   */
  private record Ok(Appended appended, byte[] token, int size) implements Result {}

  private record Failed(BatchAppendResult error) implements Result {}

  private final Result[] results;
  private int size;

  BatchReply(int items) {
    this.results = new Result[items];
  }

  /**
   * @param token of the session, not empty
   */
  void appended(int place, Appended appended, byte[] token) {
    int okSize = size(appended, token);
    results[place] = new Ok(appended, token, okSize);
    size += fieldSize(fieldSize(okSize));
  }

  void failed(Failure failure, Iterable<Integer> places) {
    Failed failed =
        new Failed(
            BatchAppendResult.newBuilder().setError(ErrorMapper.toItemError(failure)).build());
    for (int place : places) {
      results[place] = failed;
      size += computeMessageSize(RESULTS_FIELD_NUMBER, failed.error());
    }
  }

  /** Once each place has been given one result. */
  Reply toReply() {
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    try {
      for (Result result : results) {
        switch (result) {
          case Ok ok -> write(ok, out);
          case Failed failed -> out.writeMessage(RESULTS_FIELD_NUMBER, failed.error());
        }
      }
    } catch (IOException e) {
      throw new AssertionError("writing to memory failed", e);
    }
    out.checkNoSpaceLeft();
    return new Reply(bytes, size);
  }

  /** Of a message of so many bytes, as a field with a number below 16. */
  private static int fieldSize(int messageSize) {
    return 1 + computeUInt32SizeNoTag(messageSize) + messageSize;
  }

  private static int size(Appended a, byte[] token) {
    return (a.sequenceId() == 0 ? 0 : computeSInt64Size(SEQUENCE_ID_FIELD_NUMBER, a.sequenceId()))
        + (a.previousSequenceId() == 0
            ? 0
            : computeSInt64Size(PREVIOUS_SEQUENCE_ID_FIELD_NUMBER, a.previousSequenceId()))
        + (a.duplicate() ? computeBoolSize(DUPLICATE_FIELD_NUMBER, true) : 0)
        + (a.appendTimeMillis() == 0
            ? 0
            : computeInt64Size(APPEND_TIME_MS_FIELD_NUMBER, a.appendTimeMillis()))
        + (a.dedupSinceMillis() == 0
            ? 0
            : computeInt64Size(DEDUP_SINCE_MS_FIELD_NUMBER, a.dedupSinceMillis()))
        + computeByteArraySize(SESSION_TOKEN_FIELD_NUMBER, token);
  }

  private static void write(Ok ok, CodedOutputStream out) throws IOException {
    out.writeTag(RESULTS_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(fieldSize(ok.size()));
    out.writeTag(BatchAppendResult.OK_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
    out.writeUInt32NoTag(ok.size());
    Appended a = ok.appended();
    if (a.sequenceId() != 0) {
      out.writeSInt64(SEQUENCE_ID_FIELD_NUMBER, a.sequenceId());
    }
    if (a.previousSequenceId() != 0) {
      out.writeSInt64(PREVIOUS_SEQUENCE_ID_FIELD_NUMBER, a.previousSequenceId());
    }
    if (a.duplicate()) {
      out.writeBool(DUPLICATE_FIELD_NUMBER, true);
    }
    if (a.appendTimeMillis() != 0) {
      out.writeInt64(APPEND_TIME_MS_FIELD_NUMBER, a.appendTimeMillis());
    }
    if (a.dedupSinceMillis() != 0) {
      out.writeInt64(DEDUP_SINCE_MS_FIELD_NUMBER, a.dedupSinceMillis());
    }
    out.writeByteArray(SESSION_TOKEN_FIELD_NUMBER, ok.token());
  }
}
