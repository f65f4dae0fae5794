package io.tideline.server.partition;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.PartitionMembers;
import io.tideline.manager.ReplicaMove;
import io.tideline.proto.internal.v1.MoveStage;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.replica.GroupMembers;
import io.tideline.server.replica.RaftGroup;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** What the catalog's word on a partition's copies means on this node. Safe for many threads. */
final class Placements {

  private final Members members;

  Placements(Members members) {
    this.members = members;
  }

  /** The nodes that serve a replica. */
  List<Member> holders(PartitionMembers placed) {
    return members.of(placed.nodes());
  }

  /** The same, and one whose replica leaves but may vote: the others may need it to be repaired. */
  List<Member> sources(PartitionMembers placed) {
    List<Member> sources = new ArrayList<>(holders(placed));
    ReplicaMove move = placed.move();
    if (move != null && move.stage() == MoveStage.SERVING) {
      members.byId(move.from()).ifPresent(sources::add);
    } else if (move != null && !placed.isNewCopyWithoutVote()) {
      members.byId(move.to()).ifPresent(sources::add);
    }
    return sources;
  }

  /** Ids of those holders that may lead the parts of a split. */
  List<String> leaders(PartitionMembers placed) {
    return members.zones().atHome(holders(placed).stream().map(Member::nodeId).toList());
  }

  List<Member> others(List<Member> holders) {
    return holders.stream().filter(member -> !member.equals(members.self())).toList();
  }

  /** Whether another node has a replica too, or is getting one. */
  boolean isShared(PartitionMembers placed) {
    return placed.move() != null || !members.isOnlySelf(placed.nodes());
  }

  /** Whether the copy here elects itself: it does while another one has never had a vote. */
  boolean isOnlyVoter(PartitionMembers placed) {
    return members.isOnlySelf(placed.nodes())
        && (placed.move() == null || placed.isNewCopyWithoutVote());
  }

  /** Whether a copy that runs here is to be another member, as after an unsafe recovery. */
  boolean isRenamed(PartitionMembers running, PartitionMembers told) {
    String self = members.self().nodeId();
    return told.version() > running.version() && told.incarnation(self) > running.incarnation(self);
  }

  GroupMembers groupMembers(PartitionMembers placed) {
    List<Member> voters = new ArrayList<>(holders(placed));
    ReplicaMove move = placed.move();
    boolean isComing = move != null && move.to().equals(members.self().nodeId());
    boolean isOnly = placed.nodes().size() == 1;
    if (move != null && move.stage() == MoveStage.SERVING && (isOnly || !isComing)) {
      // The group may still count the copy that leaves. An only copy that lost its disk has to ask
      // it, and must not elect itself.
      members.byId(move.from()).ifPresent(voters::add);
    } else if (move != null
        && move.stage() == MoveStage.CANCELLED
        && isOnly
        && !isComing
        && !placed.isNewCopyWithoutVote()) {
      members.byId(move.to()).ifPresent(voters::add); // It may have a vote.
    }
    return new GroupMembers(
        name(placed, members.self()),
        voters.stream().map(voter -> voter(placed, voter)).toList(),
        /* trustsPair= */ true,
        placed.nodes().isEmpty() ? null : members.zones().homeFirst(placed.nodes()).getFirst());
  }

  /** The node that should lead the partition stands first, and the next one if that does not. */
  Optional<RaftGroup.FirstElection> election(PartitionDescriptor merged) {
    String self = members.self().nodeId();
    return switch (members.zones().homeFirst(merged.replicas()).indexOf(self)) {
      case 0 -> Optional.of(new RaftGroup.FirstElection(self, 0));
      case 1 -> Optional.of(new RaftGroup.FirstElection(self, SuccessorsHere.STAND_IN_MILLIS));
      default -> Optional.empty();
    };
  }

  private static GroupMembers.Name name(PartitionMembers placed, Member member) {
    return new GroupMembers.Name(member.nodeId(), placed.incarnation(member.nodeId()));
  }

  /** Only the group's log may give a renewed copy a vote: empty, it would vote for anybody. */
  private static GroupMembers.Name voter(PartitionMembers placed, Member member) {
    return placed.renewing().contains(member.nodeId())
        ? new GroupMembers.Name(member.nodeId(), GroupMembers.LOST_INCARNATION)
        : name(placed, member);
  }
}
