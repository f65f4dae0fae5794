package io.tideline.server.host;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.MemberBook;
import io.tideline.server.replica.GroupMembers;
import java.util.List;
import java.util.Optional;

/** Keeps only the incarnation that an unsafe recovery gives, and only until the node stops. */
final class IncarnationBook implements MemberBook {

  private volatile int incarnation = GroupMembers.FIRST_INCARNATION;

  @Override
  public void moved(Member member) {}

  @Override
  public void changed(List<Member> all) {}

  @Override
  public void activated(ClusterVersion version) {}

  @Override
  public Optional<JoinResponse> entry() {
    return Optional.empty();
  }

  @Override
  public int incarnation() {
    return incarnation;
  }

  @Override
  public void entered(int given) {
    incarnation = given;
  }
}
