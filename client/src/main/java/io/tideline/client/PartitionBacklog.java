package io.tideline.client;

import java.time.Duration;

/** What waits for delivery in one partition of a conversation store. */
public final class PartitionBacklog {

  private final long partitionId;
  private final long conversations;
  private final long entries;
  private final Duration lag;
  private final String problem;
  private final boolean isRepairing;

  PartitionBacklog(io.tideline.proto.v1.PartitionBacklog wire) {
    this.partitionId = wire.getPartitionId();
    this.conversations = wire.getConversations();
    this.entries = wire.getEntries();
    this.lag = Duration.ofMillis(wire.getLagMs());
    this.problem = wire.getProblem();
    this.isRepairing = wire.getRepairing();
  }

  public long partitionId() {
    return partitionId;
  }

  /** Those with anything undelivered. */
  public long conversations() {
    return conversations;
  }

  public long entries() {
    return entries;
  }

  /** How long the oldest entry has waited. */
  public Duration lag() {
    return lag;
  }

  /** What holds delivery up, or why the leader could not be asked; empty for nothing. */
  public String problem() {
    return problem;
  }

  /** True while inboxes are compared with the conversations, after a restore or a recovery. */
  public boolean isRepairing() {
    return isRepairing;
  }

  /** Whether everything is known to be delivered. */
  public boolean isDelivered() {
    return conversations == 0 && problem.isEmpty() && !isRepairing;
  }

  @Override
  public String toString() {
    return "PartitionBacklog[partitionId="
        + partitionId
        + ", conversations="
        + conversations
        + ", entries="
        + entries
        + ", lag="
        + lag
        + ", problem="
        + problem
        + ", isRepairing="
        + isRepairing
        + "]";
  }
}
