package io.tideline.server.cluster;

import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;

/** What this node knows of splits. Safe for many threads; nothing blocks. */
public interface SplitWatch {

  /** Of a partition that is never split. */
  SplitWatch NONE =
      new SplitWatch() {
        @Override
        public void noteSplit(long partitionId) {}

        @Override
        public CompletableFuture<Void> whenLed(long partitionId) {
          return CompletableFuture.completedFuture(null);
        }

        @Override
        public boolean isAhead(SortedMap<Long, Long> seen, long partitionId) {
          return false;
        }
      };

  /** A replica of the partition says that others have taken its place. */
  void noteSplit(long partitionId);

  /** Complete, unless the partition is new and its first leader is being elected; soon then. */
  CompletableFuture<Void> whenLed(long partitionId);

  /** As {@link io.tideline.server.replica.Partition#isBehind}. */
  boolean isAhead(SortedMap<Long, Long> seen, long partitionId);
}
