package io.tideline.server.raft.transport;

import com.alipay.remoting.ExtendedNettyChannelHandler;
import com.alipay.remoting.config.BoltGenericOption;
import com.alipay.remoting.rpc.RpcServer;
import io.netty.channel.ChannelHandler;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.raft.frame.FrameService;
import java.util.ArrayList;
import java.util.List;

/** What Tideline adds to Bolt's pipeline of each connection that the Raft port accepts. */
public final class AcceptedChannels {

  private AcceptedChannels() {}

  /** After {@link ChannelSecurity#prepare(RpcServer)}, and before the server starts. */
  public static void prepare(RpcServer server, FrameService frames, MonotonicClock clock) {
    ExtendedNettyChannelHandler security =
        server.option(BoltGenericOption.EXTENDED_NETTY_CHANNEL_HANDLER);
    server.option(
        BoltGenericOption.EXTENDED_NETTY_CHANNEL_HANDLER,
        new ExtendedNettyChannelHandler() {
          @Override
          public List<ChannelHandler> frontChannelHandlers() {
            List<ChannelHandler> handlers =
                new ArrayList<>(security == null ? List.of() : security.frontChannelHandlers());
            handlers.add(new SignsOfLife(server, clock));
            return handlers;
          }

          @Override
          public List<ChannelHandler> backChannelHandlers() {
            List<ChannelHandler> handlers =
                new ArrayList<>(security == null ? List.of() : security.backChannelHandlers());
            handlers.add(frames.installer());
            return handlers;
          }
        });
  }
}
