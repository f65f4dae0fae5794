package io.tideline.server.replica;

import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * One replication group as a replica sees it: takes proposals, orders them, tells when it is safe
 * to read.
 *
 * <p>Threading: safe for many threads.
 */
public interface RaftGroup extends AutoCloseable {

  /** Begins the problem of a {@link #readIndex} that should succeed in a moment. */
  String PASSING = "the group is changing: ";

  /**
   * Hands an entry to the log. Does not block.
   *
   * @param term the term in which this replica believes to lead; in another one the proposal is
   *     refused
   */
  void propose(Proposal proposal, byte[] payload, long term);

  /**
   * Calls back, on any thread, once everything acknowledged before this call is applied here.
   *
   * @param done gets null, or why it cannot be known; it must not block
   */
  void readIndex(Consumer<@Nullable String> done);

  /**
   * As {@link #readIndex}, but the leader may trust its clock that it still leads; if leases are
   * not enabled or the leader's has run out, the same.
   */
  void readIndexByLease(Consumer<@Nullable String> done);

  /**
   * Whether {@link #readIndex} would have nobody to ask and nothing to wait for: this member leads,
   * is the only voter, and has applied all that is committed. False if it would have to wait for a
   * lock, which the group may hold while it writes to a disk.
   */
  boolean isAloneAndCurrent();

  /**
   * As {@link #isAloneAndCurrent}, but a group's only member need not have applied all that is
   * committed: nobody has been told of the rest, so a read may come before it.
   *
   * @param byLease whether a leader that holds its lease counts as one that is alone
   */
  boolean isCurrentAtOnce(boolean byLease);

  /**
   * As {@link #isCurrentAtOnce}, by the short lease that every group has. The group renews that for
   * as long as this is asked often.
   */
  boolean isCurrentByShortLease();

  /**
   * The term in which this member leads other voters, if it has applied all that it has committed.
   * Else 0, also if it would have to wait for a lock.
   */
  long termIfCurrent();

  /** As {@link #behindMillis}, but {@link Long#MAX_VALUE} if it would have to wait for a lock. */
  long behindMillisAtOnce();

  /**
   * Index of the last applied entry, entries without a command included; 0 once shut down. Cheap.
   */
  long appliedIndex();

  /**
   * How many data entries this member's log had beyond the durable state when it joined the group.
   * They are applied again as soon as they are known to be committed, which may take an election.
   */
  long replayedEntries();

  /**
   * For how long, in milliseconds, this member has not been known to have everything committed: 0
   * while it leads, {@link Long#MAX_VALUE} if it has not heard enough from a leader since it began
   * to follow. Cheap.
   */
  long behindMillis();

  /**
   * Of a member that follows: whether its log ends before what a leader said last to be committed,
   * or no leader has said that yet. For moments that is so with every follower of a busy group.
   */
  boolean lacksCommittedEntries();

  /**
   * Of a member that leads: for how long it has had entries to commit and has committed none, to
   * the second. Else 0. Cheap.
   */
  long stalledMillis();

  /**
   * Has the state flushed. Completes when what was applied at the call is durable; fails with an
   * IOException that says why not. The log keeps what was flushed, for other members, until it is
   * long.
   */
  CompletableFuture<Void> snapshot();

  /**
   * Has the next {@link #snapshot} cut the log, though other members may need it: up to the one
   * that cut it before. One more, if nothing was applied since, leaves nothing.
   */
  void cutLogAtNextSnapshot();

  /** Whether the log is so long that a {@link #snapshot} would cut it. Cheap. */
  boolean isLogCutDue();

  /**
   * How much of the node's log cannot be deleted while this group's entries from {@code index} on
   * are needed; bytes, 0 if there are none. Cheap.
   */
  long logBytesHeldFrom(long index);

  /**
   * Whether this member leads at this moment. The state is told only in turn with the entries it
   * applies, which may be much later. Takes no lock.
   */
  boolean leads();

  PartitionStatus.Role role();

  /** Id of the node that leads, as far as this one knows; empty while nobody does. */
  Optional<String> leader();

  /**
   * Ids of the nodes whose members, with a vote or without, have answered within an election
   * timeout, this one included; empty if this member does not lead.
   */
  List<String> aliveMembers();

  /**
   * Hands the leadership over. Completes when this member no longer leads; fails with an
   * IOException if it does not lead, if the target is no voter, if the target would need this
   * member's vote while the disk of its log hangs, or if the target does not take over within an
   * election timeout.
   *
   * @param member id of the target node; empty for any other voter
   */
  CompletableFuture<Void> transferLeader(Optional<String> member);

  /**
   * Has a member stand for election as soon as a majority of them runs the group, without waiting
   * for a timeout. Only in a group that has never had a leader, and where this member may vote.
   * Returns at once; after 5 s without a majority the usual timeouts apply.
   *
   * <p>One member alone decides who stands: two candidates would split the votes, which costs an
   * election timeout.
   *
   * @param election what this member does for it
   */
  void elect(FirstElection election);

  /**
   * How a new group gets its first leader.
   *
   * @param candidate id of the node that stands; the member that is asked stands in for it if it
   *     does not run the group
   * @param patienceMillis how long the group may be without a leader before this begins
   */
  record FirstElection(String candidate, long patienceMillis) {}

  /** How far a member is that takes the place of another one. */
  enum Replacement {
    /** It copies, or the group is busy with another change. */
    COPYING,
    /** It has everything. */
    COPIED,
    /** It votes, and the other one is no member any more. */
    REPLACED
  }

  /**
   * Takes the next step to have a member in the place of another one. To be called again and again,
   * by whoever leads: what was done is in the group's own log. Blocks.
   *
   * @param leaving null for a member more; earlier incarnations of its node leave with it
   * @param coming null for a member less
   * @param finish whether it may take the place; before, it only copies
   * @throws IOException if the step was not taken; it can be tried again
   */
  Replacement replace(
      GroupMembers.@Nullable Name leaving, GroupMembers.@Nullable Name coming, boolean finish)
      throws IOException, InterruptedException;

  /**
   * Has a leader send nothing more to a member that is lost for good, nor to earlier ones of its
   * node. Their node answers, so they would be offered snapshots all the time, and keep a new
   * member from getting one.
   */
  void abandon(GroupMembers.Name lost);

  /**
   * Has a member that does not vote leave the group. Blocks.
   *
   * @return false if it votes by now, so that it stays
   * @throws IOException as {@link #replace}
   */
  boolean giveUp(GroupMembers.Name coming) throws IOException, InterruptedException;

  /**
   * Whether a member that was to leave, or an earlier one of its node, votes still, and no change
   * under way takes it out. Blocks.
   *
   * @throws IOException as {@link #replace}
   */
  boolean keeps(GroupMembers.Name leaving) throws IOException, InterruptedException;

  /** Ids of the nodes that vote, as the group's newest configuration says, committed or not. */
  List<String> voters();

  /** Whether the group has other members, with a vote or without. Cheap. */
  boolean isShared();

  /**
   * Takes the next step to have these members in the group, and some of them vote. To be called
   * again and again, by whoever leads. Blocks.
   *
   * @param voters ids of the nodes that should vote, this one among them; others do until these
   *     have everything
   * @param changes told before votes are given or taken: entries hurry that
   * @return whether the group has these members and no others; some may still be due a vote
   * @throws IOException as {@link #replace}
   */
  boolean align(List<GroupMembers.Name> members, Collection<String> voters, Runnable changes)
      throws IOException, InterruptedException;

  /** Leaves the group and waits for its threads. The state is not called afterwards. */
  @Override
  void close();
}
