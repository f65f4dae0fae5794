package io.tideline.server.health;

/** The kinds of background work that a node tries again until they succeed. */
public enum Work {
  ERASURE(
      "complete an erasure in",
      "remove that cause; the node tries again by itself. Until then the data is not erased"
          + " (docs/operating/erasure.md#if-it-cannot-finish)"),
  RECLAIM("reclaim the removed data of", Advice.DISK),
  COMPACTION("compact", Advice.DISK),
  INDEX_BUILD("build the", Advice.DISK + ". Searches that need this index fail until then"),
  DELIVERY("deliver from", Advice.LOG),
  DELIVERY_REPAIR("repair the delivery of", Advice.PARTITIONS),
  STORE_DELETION("delete", Advice.DISK),
  SPLIT("split", Advice.PARTITIONS),
  MERGE("finish the merge into", Advice.DISK),
  MOVE(
      "move a replica of",
      "'tideline cluster plan' names the move; look at the disks and the logs of its nodes"),
  DISK_MOVE("change the disk of", Advice.DISK),
  CATALOG_GROUP("change the members of", Advice.PARTITIONS),
  OPENING("open or delete", Advice.DISK),
  UPKEEP("look after", Advice.LOG);

  private static final class Advice {
    static final String DISK =
        "see that this node's disks have room, and can be read and written; the node tries again"
            + " by itself";
    static final String PARTITIONS =
        "see that all nodes answer and take writes, and look at this node's log; the node tries"
            + " again by itself";
    static final String LOG = "this node's log has the cause; report it unless it is of a disk";
  }

  /**
   * One piece of work.
   *
   * @param subject follows the kind's verb. Whoever may monitor reads it, so it names no timeline
   * @param id tells tasks of one subject apart
   */
  public record Task(Work kind, String subject, Object id) {}

  private final String verb;
  private final String advice;

  Work(String verb, String advice) {
    this.verb = verb;
    this.advice = advice;
  }

  public Task of(String subject) {
    return of(subject, subject);
  }

  public Task of(String subject, Object id) {
    return new Task(this, subject, id);
  }

  public Task ofPartition(long partitionId) {
    return of("partition " + partitionId);
  }

  /** How a node's warning about this kind begins. */
  String beginning() {
    return "keeps failing to " + verb + " ";
  }

  String advice() {
    return advice;
  }
}
