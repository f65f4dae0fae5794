package io.tideline.server.host;

import io.tideline.manager.CatalogImage;
import io.tideline.proto.internal.v1.ClusterNode;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.JoinRequest;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.server.cluster.JoinCall;
import io.tideline.server.cluster.Joins;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Asks other nodes who is in the cluster, for as long as the catalog here cannot tell.
 *
 * <p>Threading: {@link #requireMember} by the thread that starts the node; the rest by any.
 */
final class NodeListInquiry {

  private static final Logger LOG = LoggerFactory.getLogger(NodeListInquiry.class);

  private final Members members;
  private final String dataId;
  private final Supplier<CatalogImage> image;
  private final Executor answers;

  /** How often in turn the others have said that this node is not in the cluster. */
  private int goneTold;

  /** The last one that has called; null if none has. */
  private volatile @Nullable Member lastStranger;

  NodeListInquiry(Members members, String dataId, Supplier<CatalogImage> image, Executor answers) {
    this.dataId = dataId;
    this.members = members;
    this.image = image;
    this.answers = answers;
  }

  /**
   * A node that was removed is in no group any more, so nobody else tells it.
   *
   * @throws IOException if the others say so
   */
  void requireMember() throws IOException {
    requireOwnCluster();
    String self = members.self().nodeId();
    Optional<JoinResponse> answer = askForNodes(List.of());
    if (answer.isEmpty()) {
      askStranger();
    }
    boolean isGone =
        answer.filter(told -> told.getNodesList().stream().noneMatch(this::isSelf)).isPresent();
    goneTold = isGone ? goneTold + 1 : 0;
    boolean wasLeaving =
        image.get().nodes().getNodesList().stream()
            .anyMatch(node -> node.getNodeId().equals(self) && node.getLeaving());
    // Whoever answers may itself be behind for a moment.
    if (isGone && (wasLeaving || goneTold > 1)) {
      throw new NotAMemberException(Joins.removed(self));
    }
  }

  private boolean isSelf(ClusterNode listed) {
    return listed.getNodeId().equals(members.self().nodeId())
        && !Joins.hasSucceeded(listed, members.incarnation(), dataId);
  }

  /** A node without any past that finds only another cluster would wait for ever. */
  private void requireOwnCluster() throws NotAMemberException {
    CatalogImage known = image.get();
    if (!known.stores().isEmpty() || !known.nodes().equals(ClusterNodes.getDefaultInstance())) {
      return;
    }
    Map<String, String> found =
        new JoinCall(members.transport())
            .clustersOf(members.others().stream().map(Member::grpcAddress).toList());
    if (!found.isEmpty() && !found.containsValue(members.clusterId())) {
      Map.Entry<String, String> other = found.entrySet().iterator().next();
      throw new NotAMemberException(
          ("%s is not a member of the cluster of %s: that was started with other cluster.members. Empty this node's data"
                  + " directory, which has no stores yet. Then add the node with --join %2$s and without cluster.members;"
                  + " or, if it is one of the first nodes, give it their cluster.members and cluster.id=%3$s")
              .formatted(members.self().nodeId(), other.getKey(), other.getValue()));
    }
  }

  /**
   * Learns who is in the cluster if a node has called that is not known here. It may have joined
   * while this one was away, and lead the catalog by now. Then this node hears nothing of the
   * catalog: it takes files from nodes that it knows, and from no others.
   */
  void meetStranger() {
    members
        .takeStranger()
        .ifPresent(
            stranger ->
                answers.execute(
                    () -> {
                      LOG.debug("{} is not known here: asking who is in the cluster", stranger);
                      lastStranger = stranger;
                      // It may be the only one left.
                      var _ = askForNodes(List.of(stranger));
                    }));
  }

  /**
   * For a start that waits: the stranger may have no majority without this node, and is not sure of
   * its list then. It tells it all the same to a node that is on it.
   */
  private void askStranger() {
    Member stranger = lastStranger;
    if (stranger != null && members.byId(stranger.nodeId()).isEmpty()) {
      JoinRequest.Builder byName = JoinRequest.newBuilder();
      byName.getNodeBuilder().setNodeId(members.self().nodeId());
      var _ = askForNodes(Stream.of(stranger), byName.build());
    }
  }

  /**
   * Asks who is in the cluster, and takes note of nodes that have joined. Only those answer whose
   * catalog is current.
   *
   * @param more nodes to ask if none of those that are known answers
   */
  private Optional<JoinResponse> askForNodes(List<Member> more) {
    return askForNodes(
        Stream.concat(members.others().stream(), more.stream()), JoinRequest.getDefaultInstance());
  }

  private Optional<JoinResponse> askForNodes(Stream<Member> asked, JoinRequest question) {
    ClusterNodes before = image.get().nodes();
    Optional<JoinResponse> answer =
        new JoinCall(members.transport())
            .askOnce(asked.map(Member::grpcAddress).toList(), question)
            .filter(told -> told.getClusterId().equals(members.clusterId()));
    boolean isIn =
        answer.stream().flatMap(told -> told.getNodesList().stream()).anyMatch(this::isSelf);
    // Once the catalog tells of changes here, it knows better.
    if (isIn && image.get().nodes().equals(before)) {
      members.recall(ClusterNodes.newBuilder().addAllNodes(answer.get().getNodesList()).build());
    }
    return answer;
  }
}
