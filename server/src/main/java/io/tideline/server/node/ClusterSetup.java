package io.tideline.server.node;

import com.google.common.net.InetAddresses;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.proto.net.HostNames;
import io.tideline.server.cluster.JoinCall;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.MemberBook;
import io.tideline.server.cluster.Members;
import io.tideline.server.config.ClusterMember;
import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.tls.PeerTransport;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/** What follows from the configured members. */
final class ClusterSetup {

  private ClusterSetup() {}

  /** This node as the members name it; empty for a node on its own. */
  static Optional<ClusterMember> self(NodeConfig config, List<ClusterMember> members) {
    return members.stream()
        .filter(member -> member.nodeId().equals(config.text(ConfigKey.NODE_ID)))
        .findFirst();
  }

  /**
   * The host on which this node listens for its replication groups. Nobody else talks to those of a
   * node on its own: they stay on loopback, whatever network is opened to clients.
   *
   * @throws StartException if the other members cannot reach it there
   */
  static String raftHost(NodeConfig config, List<ClusterMember> members) throws StartException {
    String bound = config.text(ConfigKey.BIND_ADDRESS);
    boolean isLoopback = Ports.address(bound, 0).getAddress().isLoopbackAddress();
    if (members.isEmpty()) {
      return isLoopback ? bound : "127.0.0.1";
    }
    String told = self(config, members).orElseThrow().host();
    InetAddress address = new InetSocketAddress(told, 0).getAddress(); // Null if there is none yet.
    if (isLoopback && address != null && !address.isLoopbackAddress()) {
      throw new StartException(
          "network.bind_address is "
              + bound
              + ", where the other members cannot reach this node; cluster.members gives it the"
              + " host "
              + told
              + ": set network.bind_address to that, or to 0.0.0.0");
    }
    requireListeningAt(told, bound);
    if (address != null && address.isLoopbackAddress() && (isLoopback || isLiteral(told))) {
      requireAllOnLoopback(
          members,
          isLoopback
              ? "network.bind_address is " + bound
              : "cluster.members gives this node the host " + told);
    }
    return bound;
  }

  /** A name may mean something else on other machines, and a foreign address may be translated. */
  private static void requireListeningAt(String told, String bound) throws StartException {
    InetAddress listening = Ports.address(bound, 0).getAddress();
    if (!InetAddresses.isInetAddress(told) || listening.isAnyLocalAddress()) {
      return;
    }
    InetAddress address = InetAddresses.forString(told);
    if (!address.equals(listening) && Ports.isOfThisMachine(address)) {
      throw new StartException(
          "network.bind_address is %s, but cluster.members has the others call this node at %s: set network.bind_address to that, or to 0.0.0.0"
              .formatted(bound, told));
    }
  }

  private static boolean isLiteral(String host) {
    return InetAddresses.isInetAddress(host) || host.equals("localhost");
  }

  private static void requireAllOnLoopback(List<ClusterMember> members, String why)
      throws StartException {
    for (ClusterMember member : members) {
      InetAddress address = new InetSocketAddress(member.host(), 0).getAddress();
      if (address != null && !Ports.isOfThisMachine(address)) {
        throw new StartException(
            "%s, where %s at %s cannot reach it; use an address of this machine in their network"
                .formatted(why, member.nodeId(), member.host()));
      }
    }
  }

  /** The configured members with their addresses; none for a node on its own. */
  static List<Member> members(NodeConfig config) throws ConfigException {
    return config.members().stream()
        .map(
            member ->
                new Member(
                    member.nodeId(),
                    HostNames.withPort(member.host(), member.raftPort()),
                    HostNames.withPort(member.host(), member.grpcPort())))
        .sorted(Comparator.comparing(Member::nodeId))
        .toList();
  }

  /**
   * Why a node must not start with these members, for people; empty if they are those its data was
   * written with, wherever they are now. Once nodes have joined or left, the data knows them. A
   * node on its own may be given an address, so that others can join it.
   */
  static Optional<String> changed(NodeIdentity identity, Path data, List<Member> members) {
    List<String> names = members.stream().map(Member::nodeId).toList();
    List<Member> nodes = identity.nodes();
    boolean isFitting =
        !nodes.isEmpty()
            ? names.contains(identity.nodeId())
            : Set.copyOf(identity.members()).equals(Set.copyOf(members))
                || (identity.members().isEmpty() && names.equals(List.of(identity.nodeId())));
    return isFitting
        ? Optional.empty()
        : Optional.of(
            "cluster.members names "
                + names(members)
                + ", but the data in "
                + data
                + " was written by a node whose cluster.members were "
                + names(identity.members())
                + ": existing data keeps its members, only their addresses may change. Restore"
                + " cluster.members; new nodes are added with cluster.join");
  }

  private static String names(List<Member> members) {
    return members.isEmpty()
        ? "none"
        : members.stream().map(Member::nodeId).collect(Collectors.joining(","));
  }

  /**
   * The identity of a node that begins, or joins a running cluster; that blocks until it may.
   *
   * @param members as configured
   * @param mayBootstrap as {@link Bootstrap#isAllowed}
   * @throws StartException if it cannot join, or might found a cluster for the second time
   */
  static NodeIdentity begin(
      NodeConfig config, List<Member> members, boolean mayBootstrap, PeerTransport transport)
      throws StartException, InterruptedException {
    requireRightToBegin(config, members, transport.tls().isPresent());
    String nodeId = config.text(ConfigKey.NODE_ID);
    String dataId = DataDirectory.newDataId();
    Optional<String> clusterId =
        transport.tls().map(tls -> tls.identity().clusterId()).or(config::clusterId);
    NodeIdentity founder =
        NodeIdentity.first(
            clusterId.orElseGet(() -> newClusterId(members)), nodeId, dataId, members);
    if (config.joinAddresses().isEmpty()) {
      return founder;
    }
    Member self = members.stream().filter(m -> m.nodeId().equals(nodeId)).findFirst().orElseThrow();
    JoinCall call = new JoinCall(transport);
    JoinRequest request =
        ClusterBook.request(clusterId.orElse(""), self, dataId, ClusterBook.place(config));
    try {
      if (mayBootstrap && !call.findsCluster(config.joinAddresses(), request)) {
        return founder;
      }
      JoinResponse joined = call.ask(config.joinAddresses(), request);
      ClusterNode listed =
          joined.getNodesList().stream()
              .filter(n -> n.getNodeId().equals(nodeId))
              .findFirst()
              .orElseThrow(() -> new IOException(Joins.removed(nodeId)));
      return NodeIdentity.first(joined.getClusterId(), nodeId, dataId, members)
          .withIncarnation(listed.getIncarnation())
          .withNodes(
              joined.getNodesList().stream()
                  .map(n -> new Member(n.getNodeId(), n.getRaftAddress(), n.getGrpcAddress()))
                  .toList());
    } catch (IOException e) {
      throw new StartException(String.valueOf(e.getMessage()), e);
    }
  }

  /**
   * Refuses an empty directory where the node might found its cluster for the second time. Others
   * may have joined it since, and nobody can be asked: see {@link #newClusterId}.
   */
  static void requireRightToBegin(NodeConfig config, List<Member> members, boolean hasCertificate)
      throws StartException {
    boolean isIdGiven = hasCertificate || config.clusterId().isPresent();
    if (isIdGiven && config.joinAddresses().isEmpty() && members.size() == 1) {
      throw new StartException(
          ("data directory %s is empty, and cluster.members names only this node. It would begin"
                  + " the cluster that its certificate or cluster.id names, which may exist"
                  + " already. Is a disk not mounted? Mount it. If the disk is lost and other nodes"
                  + " have joined, set cluster.join to their addresses. If the cluster is new, start"
                  + " the node once without cluster.members, and then with it")
              .formatted(config.dataDirectory()));
    }
  }

  /** Nodes that are told of the same members find each other under the same id. */
  static String newClusterId(List<Member> members) {
    if (members.size() < 2) {
      // Others may have joined it since: without its data it must not pass for the node it was.
      return UUID.randomUUID().toString();
    }
    String named =
        members.stream()
            .map(member -> member.nodeId() + "=" + member.raftAddress())
            .collect(Collectors.joining(","));
    return UUID.nameUUIDFromBytes(named.getBytes(StandardCharsets.UTF_8)).toString();
  }

  /**
   * The nodes of the cluster, each where it is as far as its data or the configuration knows.
   *
   * @param raftAddress of this node, if it is on its own
   * @param book told of what changes
   */
  static Members members(
      NodeIdentity identity, String raftAddress, MemberBook book, PeerTransport transport) {
    if (identity.members().isEmpty()) {
      Member alone = new Member(identity.nodeId(), raftAddress, "");
      MemberBook own = MemberBook.ofVersionOnly(book::activated);
      return new Members(identity.clusterId(), alone, List.of(alone), own, transport);
    }
    Member self =
        identity.members().stream()
            .filter(member -> member.nodeId().equals(identity.nodeId()))
            .findFirst()
            .orElseThrow();
    return new Members(identity.clusterId(), self, identity.all(), book, transport);
  }
}
