package io.tideline.server.raft.election;

import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import io.tideline.server.command.format.BinaryReader;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.raft.transport.Pings;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;

/**
 * The messages of {@link SharedHeartbeats}: JRaft's ping and its answer, with further fields.
 *
 * <pre>
 * ping    1000  for each heartbeat: group id (length-prefixed ASCII), then the receiver's
 *               incarnation, the term and the commit index (8 bytes each)
 *         1001  the sender's node id
 * answer  1000  one bit for each heartbeat, lowest first: whether it was accepted
 * </pre>
 *
 * <p>Compatibility: a node before 0.5 ignores these fields, so its answer accepts nothing. Another
 * layout needs other field numbers.
 */
final class HeartbeatFormat {

  static final int CONTENT_FIELD = 1_000;

  /** Says that the sender still leads a group in this term, and has committed nothing further. */
  record Heartbeat(String groupId, long incarnation, long term, long committedIndex) {}

  private HeartbeatFormat() {}

  static PingRequest request(String senderId, List<Heartbeat> heartbeats) {
    BinaryWriter out = new BinaryWriter();
    for (Heartbeat heartbeat : heartbeats) {
      out.putBytes(heartbeat.groupId().getBytes(StandardCharsets.US_ASCII))
          .putLong(heartbeat.incarnation())
          .putLong(heartbeat.term())
          .putLong(heartbeat.committedIndex());
    }
    return Pings.request(senderId, CONTENT_FIELD, out.toByteArray());
  }

  static List<Heartbeat> heartbeats(byte[] content) throws FormatException {
    BinaryReader in = new BinaryReader(content);
    List<Heartbeat> heartbeats = new ArrayList<>();
    while (in.remaining() > 0) {
      String groupId = new String(in.readBytes(), StandardCharsets.US_ASCII);
      heartbeats.add(new Heartbeat(groupId, in.readLong(), in.readLong(), in.readLong()));
    }
    return heartbeats;
  }

  static BitSet accepted(ErrorResponse answer) {
    return BitSet.valueOf(Pings.content(answer, CONTENT_FIELD));
  }
}
