package io.tideline.server.raft.transport;

import com.alipay.remoting.exception.RemotingException;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import io.tideline.server.raft.frame.FrameCalls;

/**
 * Who answers at a Raft port. A member's old address may have passed to another node, and a link to
 * that one would stay up for ever. So the answer to a ping has this name as its text.
 *
 * <p>Compatibility: a node before 0.5 ignores the text. It answers "OK", and is believed.
 */
public record NodeName(String clusterId, String nodeId) {

  private static final String PREFIX = "node ";

  ErrorResponse answer() {
    return ErrorResponse.newBuilder()
        .setErrorCode(0)
        .setErrorMsg(text())
        .setUnknownFields(FrameCalls.OFFER)
        .build();
  }

  /** Refuses the answer of another node. */
  void requireIn(Object answer) throws RemotingException {
    if (answer instanceof ErrorResponse told
        && told.getErrorMsg().startsWith(PREFIX)
        && !told.getErrorMsg().equals(text())) {
      throw new RemotingException(told.getErrorMsg() + " has the address of " + text());
    }
  }

  private String text() {
    return PREFIX + nodeId + " of cluster " + clusterId;
  }
}
