package io.tideline.server.raft.transport;

import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.ErrorResponse;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.impl.PingRequestProcessor;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.raft.jraft.JRaftProcess;
import java.nio.charset.StandardCharsets;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Carries messages about many groups in a further field of JRaft's ping and of its answer. A node
 * that does not know the field takes it for a plain ping.
 */
public final class Pings {

  private static final int SENDER_FIELD = 1_001;

  private static final Logger LOG = LoggerFactory.getLogger(Pings.class);

  /** Makes the content of the answer. */
  public interface Handler {
    byte[] answer(String senderId, byte[] content) throws FormatException;
  }

  private Pings() {}

  public static PingRequest request(String senderId, int field, byte[] content) {
    return PingRequest.newBuilder()
        .setSendTimestamp(0)
        .setUnknownFields(
            fields(field, content)
                .mergeLengthDelimitedField(SENDER_FIELD, ByteString.copyFromUtf8(senderId))
                .build())
        .build();
  }

  /** Empty if the message lacks the field. */
  public static byte[] content(Message message, int field) {
    List<ByteString> values = message.getUnknownFields().getField(field).getLengthDelimitedList();
    return values.isEmpty() ? new byte[0] : values.getFirst().toByteArray();
  }

  /** Answers the pings with a field, if they are from the node that they name. */
  public static RpcProcessor<PingRequest> processor(
      int field, Handler handler, ChannelSecurity security, RpcProcessor<PingRequest> others) {
    RpcProcessor<PingRequest> guarded =
        security.guarded(
            new PingRequestProcessor(JRaftProcess.executor()) {
              @Override
              public void handleRequest(RpcContext call, PingRequest ping) {
                call.sendResponse(answer(field, handler, ping));
              }
            },
            ping -> senderId(ping) + ":");
    return new PingRequestProcessor(JRaftProcess.executor()) {
      @Override
      public void handleRequest(RpcContext call, PingRequest ping) {
        (ping.getUnknownFields().hasField(field) ? guarded : others).handleRequest(call, ping);
      }
    };
  }

  private static ErrorResponse answer(int field, Handler handler, PingRequest ping) {
    byte[] answer = {};
    try {
      answer = handler.answer(senderId(ping), content(ping, field));
    } catch (FormatException e) {
      LOG.warn("refused a malformed ping: {}", e.getMessage());
    }
    return ErrorResponse.newBuilder()
        .setErrorCode(0)
        .setUnknownFields(fields(field, answer).build())
        .build();
  }

  private static String senderId(PingRequest ping) {
    return new String(content(ping, SENDER_FIELD), StandardCharsets.UTF_8);
  }

  private static UnknownFieldSet.Builder fields(int field, byte[] content) {
    return UnknownFieldSet.newBuilder()
        .mergeLengthDelimitedField(field, ByteString.copyFrom(content));
  }
}
