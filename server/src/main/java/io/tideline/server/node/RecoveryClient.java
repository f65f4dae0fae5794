package io.tideline.server.node;

import io.grpc.ManagedChannel;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.proto.internal.v1.RecoverRequest;
import io.tideline.proto.internal.v1.RecoverResponse;
import io.tideline.proto.internal.v1.RecoveryServiceGrpc;
import io.tideline.proto.net.HostNames;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.tls.NodeTls;
import io.tideline.server.tls.PeerTransport;
import io.tideline.server.tls.PlainNodes;
import java.net.InetAddress;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/**
 * Asks the node of a configuration for an unsafe recovery. It calls with that node's certificate,
 * because accounts are in the catalog, which may have no majority.
 */
public final class RecoveryClient implements AutoCloseable {

  /** Longer than a node waits for the one that it passes the call on to. */
  private static final long ANSWER_SECONDS = 120;

  private final Optional<NodeTls> tls;
  private final String address;
  private final ManagedChannel channel;

  /**
   * @throws StartException if the node's certificates or its address cannot be used
   */
  public RecoveryClient(NodeConfig config) throws ConfigException, StartException {
    InetAddress bound = Ports.address(config.text(ConfigKey.BIND_ADDRESS), 0).getAddress();
    this.address =
        HostNames.withPort(
            bound.isAnyLocalAddress() ? "localhost" : bound.getHostAddress(),
            config.count(ConfigKey.GRPC_PORT));
    this.tls = SecuritySetup.open(config, new RealFileSystem());
    this.channel = new PeerTransport(tls, PlainNodes.NEVER).toAnyNode(address).build();
  }

  /** Where the node is called, {@code host:port}. */
  public String address() {
    return address;
  }

  /**
   * Plans a recovery, and carries it out if it is confirmed and needed.
   *
   * @param lost ids of the nodes whose disks are lost for good
   * @param lostZones of which all nodes are
   * @throws io.grpc.StatusRuntimeException FAILED_PRECONDITION if it is refused; after any other
   *     status the call may be repeated
   */
  public RecoverResponse recover(List<String> lost, List<String> lostZones, boolean isConfirmed) {
    return RecoveryServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(ANSWER_SECONDS, TimeUnit.SECONDS)
        .recover(
            RecoverRequest.newBuilder()
                .addAllLostNodes(lost)
                .addAllLostZones(lostZones)
                .setConfirmed(isConfirmed)
                .build());
  }

  @Override
  public void close() {
    channel.shutdownNow();
    tls.ifPresent(NodeTls::close);
  }
}
