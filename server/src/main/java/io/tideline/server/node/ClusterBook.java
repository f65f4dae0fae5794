package io.tideline.server.node;

import io.tideline.manager.ClusterVersion;
import io.tideline.manager.NodePlace;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.server.cluster.JoinCall;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.MemberBook;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.host.NotAMemberException;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** What a node knows of its cluster: in its data directory, or from those whom it asks. */
final class ClusterBook implements MemberBook {

  private static final Logger log = LoggerFactory.getLogger(ClusterBook.class);

  private final DataDirectory directory;
  private final List<String> joinAddresses;
  private final boolean mayBootstrap;
  private final NodePlace place;
  private final JoinCall call;

  ClusterBook(
      DataDirectory directory, NodeConfig config, boolean mayBootstrap, PeerTransport transport) {
    this.call = new JoinCall(transport);
    this.directory = directory;
    this.joinAddresses = config.joinAddresses();
    this.mayBootstrap = mayBootstrap;
    this.place = place(config);
  }

  static NodePlace place(NodeConfig config) {
    return new NodePlace(config.text(ConfigKey.NODE_ZONE), config.text(ConfigKey.NODE_RACK));
  }

  @Override
  public void moved(Member member) {
    log.info("{} moved to {}", member.nodeId(), member.raftAddress());
    try {
      directory.moved(member);
    } catch (IOException e) {
      log.warn("cannot save the new address of {}", member.nodeId(), e);
    }
  }

  @Override
  public void changed(List<Member> all) {
    log.info("the nodes of the cluster are {}", all.stream().map(Member::nodeId).toList());
    String self = directory.identity().nodeId();
    if (all.stream().noneMatch(node -> node.nodeId().equals(self))) {
      return; // The catalog as it was before this node joined. One that was removed is told later.
    }
    try {
      directory.nodes(all);
    } catch (IOException e) {
      log.warn("cannot save which nodes the cluster has", e);
    }
  }

  @Override
  public void activated(ClusterVersion version) {
    try {
      directory.activated(version);
    } catch (IOException e) {
      log.warn("cannot save that cluster version {} is active", version, e);
    }
  }

  @Override
  public Optional<JoinResponse> entry() throws IOException, InterruptedException {
    NodeIdentity identity = directory.identity();
    Optional<Member> self =
        identity.members().stream().filter(m -> m.nodeId().equals(identity.nodeId())).findFirst();
    if (self.isEmpty()) {
      return Optional.empty(); // On its own.
    }
    JoinRequest request = request(identity.clusterId(), self.get(), identity.dataId(), place);
    List<String> others =
        Stream.concat(identity.nodes().stream(), identity.members().stream())
            .filter(member -> !member.equals(self.get()))
            .map(Member::grpcAddress)
            .distinct()
            .toList();
    if (identity.nodes().isEmpty() && mayBootstrap && !call.findsCluster(joinAddresses, request)) {
      // At the first start of all members nobody may be there yet.
      Optional<JoinResponse> changed = call.askOnce(others, request);
      if (changed.isPresent() && !changed.get().getNodesList().stream().anyMatch(this::isSelf)) {
        throw new NotAMemberException(Joins.removed(identity.nodeId()));
      }
      if (changed.isEmpty()) {
        return changed;
      }
      // Whoever answered may be behind, and who votes must be known for sure.
    }
    JoinRequest.Builder asAMember = request.toBuilder();
    asAMember.getNodeBuilder().setIncarnation(identity.incarnation());
    JoinResponse told =
        call.ask(
            Stream.concat(joinAddresses.stream(), others.stream()).toList(), asAMember.build());
    if (!told.getDismissal().isEmpty()) {
      throw new NotAMemberException(told.getDismissal());
    }
    return noted(told);
  }

  /** Before the group is opened: the node must find its name in it also after a crash. */
  private Optional<JoinResponse> noted(JoinResponse told) throws IOException {
    for (ClusterNode node : told.getNodesList()) {
      if (isSelf(node)) {
        directory.entered(node.getIncarnation());
      }
    }
    return Optional.of(told);
  }

  @Override
  public void entered(int incarnation) throws IOException {
    directory.entered(incarnation);
  }

  @Override
  public int incarnation() {
    return directory.identity().incarnation();
  }

  private boolean isSelf(ClusterNode node) {
    return node.getNodeId().equals(directory.identity().nodeId());
  }

  /**
   * Asks to be taken into a cluster.
   *
   * @param clusterId empty for any
   * @param place recorded with the join, as the node may get replicas before its start has ended
   */
  static JoinRequest request(String clusterId, Member self, String dataId, NodePlace place) {
    return JoinRequest.newBuilder()
        .setClusterId(clusterId)
        .setSupportedVersion(ClusterVersion.NEWEST.number())
        .setNode(
            ClusterNode.newBuilder()
                .setNodeId(self.nodeId())
                .setRaftAddress(self.raftAddress())
                .setGrpcAddress(self.grpcAddress())
                .setDataId(dataId)
                .setZone(place.zone())
                .setRack(place.rack()))
        .build();
  }
}
