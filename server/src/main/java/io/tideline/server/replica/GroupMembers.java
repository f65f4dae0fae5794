package io.tideline.server.replica;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Who is in a replication group, as a node is told that joins it. The group's own log knows better,
 * once there is one.
 *
 * @param self this node's member
 * @param voters all members that vote; without {@code self} while it only copies the others
 * @param trustsPair whether a member that rejoins votes for a candidate that says they are the only
 *     two voters. Not in the catalog's group: nothing keeps a candidate on an old disk out of that
 * @param firstChoice the node that should lead, which stands first if nobody does; null if any may
 */
public record GroupMembers(
    Name self, List<Name> voters, boolean trustsPair, @Nullable String firstChoice) {

  /** Of a node that has not been in the group before. */
  public static final int FIRST_INCARNATION = 1;

  /** Stands for a voter that was lost with its disk: it counts, and nobody answers for it. */
  public static final int LOST_INCARNATION = 0;

  /**
   * A member's name.
   *
   * @param incarnation which of the members that the node has been in the group, from 1: one that
   *     left and returns is another one, which has promised nothing
   */
  public record Name(String nodeId, int incarnation) {}

  public GroupMembers {
    voters = List.copyOf(voters);
  }

  /** Of whom any may lead, and none is trusted as one of two. */
  public GroupMembers(Name self, List<Name> voters) {
    this(self, voters, false, null);
  }

  /** Members of which none has left the group and returned. */
  public static GroupMembers first(String self, List<String> voters) {
    return new GroupMembers(
        new Name(self, FIRST_INCARNATION),
        voters.stream().map(node -> new Name(node, FIRST_INCARNATION)).toList());
  }
}
