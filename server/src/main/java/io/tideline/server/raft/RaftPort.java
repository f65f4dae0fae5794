package io.tideline.server.raft;

import com.alipay.remoting.rpc.protocol.RpcCommandCode;
import com.alipay.remoting.rpc.protocol.RpcProtocol;
import com.alipay.remoting.rpc.protocol.RpcProtocolV2;
import com.alipay.remoting.rpc.protocol.RpcResponseProcessor;
import com.alipay.sofa.jraft.rpc.ProtobufMsgFactory;
import com.alipay.sofa.jraft.rpc.RpcContext;
import com.alipay.sofa.jraft.rpc.RpcProcessor;
import com.alipay.sofa.jraft.rpc.RpcRequests.AppendEntriesRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.InstallSnapshotRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.PingRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.ReadIndexRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.RequestVoteRequest;
import com.alipay.sofa.jraft.rpc.RpcRequests.TimeoutNowRequest;
import com.alipay.sofa.jraft.rpc.RpcServer;
import com.alipay.sofa.jraft.rpc.impl.BoltRpcServer;
import com.alipay.sofa.jraft.rpc.impl.core.ReadIndexRequestProcessor;
import com.alipay.sofa.jraft.util.RpcFactoryHelper;
import com.google.common.util.concurrent.MoreExecutors;
import io.tideline.proto.internal.v1.HintBatch;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.clock.Scheduler;
import io.tideline.server.raft.barrier.ReadBarriers;
import io.tideline.server.raft.election.MemberProcessors;
import io.tideline.server.raft.election.OrderedAppendProcessor;
import io.tideline.server.raft.election.SharedHeartbeats;
import io.tideline.server.raft.frame.FrameService;
import io.tideline.server.raft.jraft.JRaftProcess;
import io.tideline.server.raft.transport.AcceptedChannels;
import io.tideline.server.raft.transport.ChannelSecurity;
import io.tideline.server.raft.transport.NodeName;
import io.tideline.server.raft.transport.SharedRpcFactory;
import io.tideline.server.raft.transport.SignsOfLife;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The port on which a node listens to other members, and the handler of each kind of request. */
final class RaftPort implements AutoCloseable {

  // Together two seconds; it takes milliseconds.
  private static final int PORT_RELEASE_ATTEMPTS = 400;
  private static final long PORT_RELEASE_PAUSE_MILLIS = 5;

  private static final Logger LOG = LoggerFactory.getLogger(RaftPort.class);

  private final InetSocketAddress address;
  private final RpcServer server;

  /** Drops them until the node can hold any. */
  private volatile Consumer<HintBatch> hintReceiver = _ -> {};

  /**
   * @throws IOException if the port is in use
   */
  RaftPort(
      InetSocketAddress address,
      ChannelSecurity security,
      NodeName self,
      OpenGroups open,
      OrderedAppendProcessor append,
      SharedHeartbeats heartbeats,
      ReadBarriers barriers,
      MonotonicClock monotonic)
      throws IOException {
    com.alipay.remoting.rpc.RpcServer bolt =
        new com.alipay.remoting.rpc.RpcServer(
            address.getAddress().getHostAddress(), address.getPort(), true);
    security.prepare(bolt);
    this.address = address;
    this.server = new BoltRpcServer(bolt);
    FrameService frames =
        registerProcessors(server, self, open, append, heartbeats, barriers, security);
    AcceptedChannels.prepare(bolt, frames, monotonic);
    try {
      if (!server.init(null)) {
        throw new IOException("cannot listen on Raft address " + address);
      }
    } catch (RuntimeException e) {
      throw new IOException("cannot listen on Raft address " + address + ": is it in use?", e);
    }
    registerExecutors(bolt);
  }

  /**
   * Of the whole process, clients included. Answers go from the network's thread straight to the
   * executor of their callback, which keeps their order and saves a change of threads for each.
   */
  private static void registerExecutors(com.alipay.remoting.rpc.RpcServer server) {
    for (byte protocol : List.of(RpcProtocol.PROTOCOL_CODE, RpcProtocolV2.PROTOCOL_CODE)) {
      server.registerDefaultExecutor(protocol, JRaftProcess.executor());
      server.registerProcessor(
          protocol,
          RpcCommandCode.RPC_RESPONSE,
          new RpcResponseProcessor(MoreExecutors.newDirectExecutorService()));
    }
  }

  /** Only what members say to each other: no administration and no file transfer by this port. */
  private FrameService registerProcessors(
      RpcServer server,
      NodeName self,
      OpenGroups open,
      OrderedAppendProcessor append,
      SharedHeartbeats heartbeats,
      ReadBarriers barriers,
      ChannelSecurity security) {
    ProtobufMsgFactory.load();
    if (!(RpcFactoryHelper.rpcFactory() instanceof SharedRpcFactory)) {
      throw new IllegalStateException(
          "JRaft found "
              + RpcFactoryHelper.rpcFactory().getClass()
              + " instead of ours: is META-INF/services complete in this distribution?");
    }
    Executor threads = JRaftProcess.executor();
    RpcProcessor<AppendEntriesRequest> appends =
        security.guarded(append, AppendEntriesRequest::getServerId);
    List.of(
            appends,
            security.guarded(
                new MemberProcessors.Votes(threads, open), RequestVoteRequest::getServerId),
            security.guarded(
                new MemberProcessors.TakeOver(threads, open), TimeoutNowRequest::getServerId),
            security.guarded(new ReadIndexRequestProcessor(threads), ReadIndexRequest::getServerId),
            // Blocks for a whole copy: on this executor nothing waits behind it.
            security.guarded(
                new MemberProcessors.Snapshots(threads, open), InstallSnapshotRequest::getServerId))
        .forEach(server::registerProcessor);
    RpcProcessor<PingRequest> pings =
        barriers.processor(
            security, heartbeats.processor(security, SignsOfLife.pings(threads, self)));
    server.registerProcessor(pings);
    return new FrameService(
        (call, request) ->
            append.executorOf(request).execute(() -> appends.handleRequest(call, request)),
        (call, ping) -> {
          if (ReadBarriers.isQuestion(ping)) {
            pings.handleRequest(call, ping);
          } else {
            threads.execute(() -> pings.handleRequest(call, ping));
          }
        },
        security.guarded(hints(), HintBatch::getSender)::handleRequest);
  }

  private RpcProcessor<HintBatch> hints() {
    return new RpcProcessor<>() {
      @Override
      public void handleRequest(RpcContext call, HintBatch hints) {
        hintReceiver.accept(hints);
      }

      @Override
      public String interest() {
        return HintBatch.class.getName();
      }
    };
  }

  /** As {@link JRaftGroups#exchangeHints}. */
  void receiveHints(Consumer<HintBatch> receiver) {
    hintReceiver = receiver;
  }

  @Override
  public void close() {
    server.shutdown();
    try {
      awaitPortReleased();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** The transport closes its socket in the background; a host that starts anew needs the port. */
  private void awaitPortReleased() throws InterruptedException {
    for (int attempt = 0; attempt < PORT_RELEASE_ATTEMPTS; attempt++) {
      try (ServerSocket probe = new ServerSocket(address.getPort(), 1, address.getAddress())) {
        LOG.debug("Raft port {} is free", probe.getLocalPort());
        return;
      } catch (IOException stillBound) {
        Scheduler.REAL.sleep(PORT_RELEASE_PAUSE_MILLIS);
      }
    }
    LOG.warn("Raft port {} is still bound after closing", address.getPort());
  }
}
