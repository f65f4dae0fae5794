package io.tideline.server.raft.frame;

import com.alipay.sofa.jraft.rpc.Connection;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.google.protobuf.Message;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.channel.ChannelInitializer;
import io.tideline.proto.internal.v1.HintBatch;
import java.util.function.BiConsumer;

/**
 * The answering end of connections with frames. It uses the same processors as Bolt does.
 *
 * @param appends hands a request to its group, without blocking
 * @param pings as above
 * @param hints must not block, and sends no answer
 */
public record FrameService(
    BiConsumer<RpcContext, AppendEntriesRequest> appends,
    BiConsumer<RpcContext, PingRequest> pings,
    BiConsumer<RpcContext, HintBatch> hints) {

  /** A handler for the end of an accepted connection's pipeline. */
  public ChannelHandler installer() {
    return new ChannelInitializer<Channel>() {
      @Override
      protected void initChannel(Channel channel) {
        FrameWriter writer = new FrameWriter(channel, () -> {});
        FrameDecoder.install(
            channel, frame -> serve(new Call(channel, writer, frame.id()), frame.message()));
      }
    };
  }

  private void serve(Call call, Message request) {
    switch (request) {
      case AppendEntriesRequest append -> appends.accept(call, append);
      case PingRequest ping -> pings.accept(call, ping);
      case HintBatch batch -> hints.accept(call, batch);
      default ->
          throw new IllegalArgumentException(
              "a " + request.getClass().getSimpleName() + " is no request");
    }
  }

  /** Its attributes are those of Bolt's connection, which name the caller. */
  private record Call(Channel channel, FrameWriter writer, int id)
      implements RpcContext, Connection {
    @Override
    public void sendResponse(Object answer) {
      writer.add(new Frame(id, (Message) answer), null);
    }

    @Override
    public Connection getConnection() {
      return this;
    }

    @Override
    public String getRemoteAddress() {
      return String.valueOf(channel.remoteAddress());
    }

    @Override
    public Object getAttribute(String key) {
      return bolts().getAttribute(key);
    }

    @Override
    public void setAttribute(String key, Object value) {
      bolts().setAttribute(key, value);
    }

    @Override
    public Object setAttributeIfAbsent(String key, Object value) {
      return bolts().setAttributeIfAbsent(key, value);
    }

    @Override
    public void close() {
      bolts().close();
    }

    private com.alipay.remoting.Connection bolts() {
      return channel.attr(com.alipay.remoting.Connection.CONNECTION).get();
    }
  }
}
