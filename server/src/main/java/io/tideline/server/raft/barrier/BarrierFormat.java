package io.tideline.server.raft.barrier;

import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.raft.transport.ChannelSecurity;
import io.tideline.server.raft.transport.Pings;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/**
 * The messages of {@link ReadBarriers}: JRaft's ping and its answer, with further fields.
 *
 * <pre>
 * ping    1002  for each question: group id (length-prefixed ASCII), then the incarnations of
 *               sender and receiver, the term and the commit index (8 bytes each)
 *         1001  the sender's node id
 * answer  1002  for each question: a commit index, or -1 (8 bytes)
 * </pre>
 *
 * <p>The last question may be {@link #WHO_AWAITS}. Its answer is a set of bits instead: bit {@code
 * i % 64} is set if the receiver awaits the commits of question {@code i}.
 *
 * <p>Compatibility: a node before 0.6 ignores these fields, and answers without any. A node of 0.6
 * answers that last question with -1, so it awaits all.
 */
final class BarrierFormat {

  /** The commit index of a follower's question, and the answer that confirms nothing. */
  static final long NONE = -1;

  private static final int CONTENT_FIELD = 1_002;

  /** Asks whether the receiver is still in a term. A leader also tells its commit index. */
  record Question(
      String groupId,
      long senderIncarnation,
      long receiverIncarnation,
      long term,
      long committedIndex) {}

  /** Of no group. */
  static final Question WHO_AWAITS = new Question("", 0, 0, 0, NONE);

  private BarrierFormat() {}

  static PingRequest request(String senderId, List<Question> questions) {
    BinaryWriter out = new BinaryWriter();
    for (Question question : questions) {
      out.putBytes(question.groupId().getBytes(StandardCharsets.US_ASCII))
          .putLong(question.senderIncarnation())
          .putLong(question.receiverIncarnation())
          .putLong(question.term())
          .putLong(question.committedIndex());
    }
    return Pings.request(senderId, CONTENT_FIELD, out.toByteArray());
  }

  static RpcProcessor<PingRequest> processor(
      Pings.Handler handler, ChannelSecurity security, RpcProcessor<PingRequest> others) {
    return Pings.processor(CONTENT_FIELD, handler, security, others);
  }

  static boolean isQuestion(PingRequest ping) {
    return ping.getUnknownFields().hasField(CONTENT_FIELD);
  }

  static List<Question> questions(byte[] content) throws FormatException {
    BinaryReader in = new BinaryReader(content);
    List<Question> questions = new ArrayList<>();
    while (in.remaining() > 0) {
      String groupId = new String(in.readBytes(), StandardCharsets.US_ASCII);
      questions.add(
          new Question(groupId, in.readLong(), in.readLong(), in.readLong(), in.readLong()));
    }
    return questions;
  }

  static byte[] answer(long[] indexes) {
    ByteBuffer out = ByteBuffer.allocate(indexes.length * Long.BYTES);
    out.asLongBuffer().put(indexes);
    return out.array();
  }

  /** None of an older node. */
  static long[] indexes(ErrorResponse answer) {
    byte[] content = Pings.content(answer, CONTENT_FIELD);
    long[] indexes = new long[content.length / Long.BYTES];
    ByteBuffer.wrap(content).asLongBuffer().get(indexes);
    return indexes;
  }
}
