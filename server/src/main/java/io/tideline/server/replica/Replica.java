package io.tideline.server.replica;

import io.tideline.lsm.EngineState;
import io.tideline.lsm.ScrubStatus;
import io.tideline.proto.v1.FileSizes;
import io.tideline.server.search.index.PartitionIndexes;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * A partition's replica on this node, for those who look after it.
 *
 * <p>Threading: safe for many threads; nothing here blocks.
 */
public interface Replica {

  /** Of its partition; unique in the cluster. */
  long partitionId();

  /**
   * Writes what is in memory to table files.
   *
   * @return completes with the durable state once all that was applied before the call is in it;
   *     fails with an IOException that names what stopped it
   */
  CompletableFuture<EngineState> flush();

  /**
   * As {@link #flush}; and the log gives up what was in it at the last such call, though another
   * member may need it. A second call leaves nothing of what was applied before the first.
   */
  CompletableFuture<EngineState> flushAndCutLog();

  /** Its indexes, which may be none; empty only for the catalog. */
  Optional<PartitionIndexes> indexes();

  /** Hot and cold bytes. Shared tables count as far as this partition sees them. */
  FileSizes fileSizes();

  /** Cheap; any time. */
  PartitionStatus status();

  /** How often it has taken another replica's files since it was opened. */
  long snapshotsInstalled();

  /** What it costs this node to lead the partition. */
  PartitionLoad load();

  /**
   * How far the verification of the partition's files has come; empty once it is closed. Looks at
   * every table: for people and for now and then.
   */
  Optional<ScrubStatus> scrubStatus();

  /**
   * The first timeline of the right part if the partition were split into halves of about equal
   * size; empty if too little of it is in files. Looks at every table.
   *
   * @param keepsPartitionKeys whether timelines with the same first field must stay together
   */
  Optional<byte[]> suggestSplitPoint(boolean keepsPartitionKeys) throws IOException;

  /** Id of the node that leads, as far as this one knows; empty while nobody does. */
  Optional<String> leader();

  /** As {@link RaftGroup#voters}. */
  List<String> voters();

  /** As {@link RaftGroup#behindMillis}. */
  long behindMillis();

  /**
   * Whether it follows a leader but cannot acknowledge new writes, for it lacks earlier ones: it
   * waits for a snapshot, copies one, or is sent the log. Not one that just trails a busy leader.
   */
  boolean isCatchingUp();

  /** As {@link RaftGroup#transferLeader}. */
  CompletableFuture<Void> transferLeader(Optional<String> member);
}
