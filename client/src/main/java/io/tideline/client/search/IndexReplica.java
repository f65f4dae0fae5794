package io.tideline.client.search;

/**
 * One index of one replica of a partition.
 *
 * @param partitionId the partition
 * @param nodeId where the replica is
 * @param kind which index
 * @param state how far it is
 * @param documents of the index that answers, 0 if none does; trimmed and expired entries count
 *     until they are cleared away
 * @param bytes size of its files
 * @param backlog changes that wait to be indexed
 * @param timelinesBuilt while BUILDING, timelines that are in the new index
 * @param timelinesTotal while BUILDING, about how many there are
 * @param detail with FAILED and UNREACHABLE why, for people; else empty
 */
public record IndexReplica(
    long partitionId,
    String nodeId,
    IndexKind kind,
    State state,
    long documents,
    long bytes,
    long backlog,
    long timelinesBuilt,
    long timelinesTotal,
    String detail) {

  /** How far an index is. */
  public enum State {
    /** It has the store's present schema, and answers. */
    READY,
    /** It is being built from the rows. An older one may answer meanwhile. */
    BUILDING,
    /** It could not be written or read, and is built again after a pause. */
    FAILED,
    /** The node does not answer, or the partition does not run there. */
    UNREACHABLE,
    /** One that this client is too old to know. */
    UNKNOWN
  }
}
