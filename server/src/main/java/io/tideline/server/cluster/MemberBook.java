package io.tideline.server.cluster;

import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.JoinResponse;
import io.tideline.server.replica.GroupMembers;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;

/** Where a node keeps what it knows of the others, for its next start. */
public interface MemberBook {

  /** Keeps nothing: the members are those of the configuration. */
  MemberBook NONE = ofVersionOnly(_ -> {});

  /** For a node on its own, which has no others to remember. */
  static MemberBook ofVersionOnly(Consumer<ClusterVersion> activated) {
    return new MemberBook() {
      @Override
      public void moved(Member member) {}

      @Override
      public void changed(List<Member> all) {}

      @Override
      public void activated(ClusterVersion version) {
        activated.accept(version);
      }

      @Override
      public Optional<JoinResponse> entry() {
        return Optional.empty();
      }

      @Override
      public void entered(int incarnation) throws IOException {
        throw new IOException("this node cannot keep another incarnation than its first");
      }

      @Override
      public int incarnation() {
        return GroupMembers.FIRST_INCARNATION;
      }
    };
  }

  /** A member is somewhere else now. */
  void moved(Member member);

  /** Nodes have joined or left the cluster; these are there. */
  void changed(List<Member> all);

  /** This version or a newer one is active. Told again at each change of the catalog. */
  void activated(ClusterVersion version);

  /**
   * For a node that has nothing of the catalog: asks the others who is in its group. Blocks until
   * one has answered.
   *
   * @return empty if the members are those of the configuration
   * @throws IOException if the node cannot join, or nobody answers for long
   */
  Optional<JoinResponse> entry() throws IOException, InterruptedException;

  /** Which member of the catalog's group this node is, as it was told when it entered. */
  int incarnation();

  /** Makes this node another member of the catalog's group. Durable on return. */
  void entered(int incarnation) throws IOException;
}
