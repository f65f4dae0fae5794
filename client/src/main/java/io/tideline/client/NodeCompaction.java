package io.tideline.client;

import java.util.List;

/**
 * How far one node has come with {@link AdminClient#compact}.
 *
 * @param nodeId which node
 * @param state whether it works, is done, or was not reached
 * @param partitionIds the store's partitions that have a replica on it
 * @param replicas how many it has to go through
 * @param replicasDone how many of them are done; its log follows the last
 * @param bytesFreed by which its files have become smaller
 * @param bytesWritten of the files that took the place of others
 * @param detail what it waits for, or why it was not reached; else empty
 */
public record NodeCompaction(
    String nodeId,
    State state,
    List<Long> partitionIds,
    int replicas,
    int replicasDone,
    long bytesFreed,
    long bytesWritten,
    String detail) {

  /** Where a node stands. */
  public enum State {
    /** It works, or waits for something. */
    RUNNING,
    /** None of its files has data that was removed before the call. */
    DONE,
    /** It did not answer or could not do it, and may still have such data. */
    NOT_REACHED
  }

  /** Copies the list. */
  public NodeCompaction {
    partitionIds = List.copyOf(partitionIds);
  }
}
