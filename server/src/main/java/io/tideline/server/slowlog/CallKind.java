package io.tideline.server.slowlog;

import java.util.Set;

/** Which threshold of the slow log applies to a method. */
public enum CallKind {
  READ,
  WRITE,
  /** Administration, which often waits by design. */
  NEVER_SLOW;

  private static final Set<String> WRITES =
      Set.of(
          "TimelineService/Append",
          "TimelineService/BatchAppend",
          "TimelineService/FanOut",
          "TimelineService/Put",
          "TimelineService/Trim",
          "TimelineService/Update",
          "TimelineService/Recall",
          "TimelineService/Delete",
          "TimelineService/DeleteTimeline",
          "MetaService/PutMeta",
          "MetaService/BatchPutMeta",
          "MetaService/UpdateMeta",
          "MetaService/DeleteMeta",
          "CursorService/CommitCursors",
          "CursorService/SetCursors",
          "HistoryService/LoadTimelines",
          "ReplicaService/Write");

  /** Services, whose other methods are reads, and single methods. */
  private static final Set<String> READS =
      Set.of(
          "TimelineService",
          "MetaService",
          "CursorService",
          "CursorPageService",
          "NodeConversationService",
          "SearchService/SearchMessages",
          "SearchService/SearchMeta",
          "SearchService/Aggregate",
          "PartitionSearchService/SearchPartition");

  /**
   * Of a method with one reply.
   *
   * @param method for example "TimelineService/Append"
   */
  public static CallKind of(String method) {
    if (WRITES.contains(method)) {
      return WRITE;
    }
    String service = method.substring(0, method.indexOf('/') + 1).replace("/", "");
    return READS.contains(method) || READS.contains(service) ? READ : NEVER_SLOW;
  }
}
