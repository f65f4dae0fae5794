package io.tideline.server.courier;

import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.server.replica.Refusal;
import io.tideline.server.replica.WriteOutcome;
import java.io.IOException;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** What the courier needs of the cluster. Nothing here waits for another node. */
interface Cluster {
  /** The live stores. The list stays the same object until the catalog changes. */
  List<StoreDescriptor> stores();

  /** The term in which this node leads a partition; 0 if it does not. */
  long ledTerm(long partitionId);

  /** What the replica here has applied. The caller closes it. */
  ReadView view(long partitionId) throws IOException;

  /** The time that has surely passed, since the epoch. Any thread. */
  long timeMillis();

  /**
   * @param mayWait whether the partition's leader may gather the writes with later ones
   */
  CompletableFuture<WriteOutcome<List<DeliveryOutcome>>> deliver(
      long partitionId, List<DeliveryWrite> writes, boolean mayWait);

  /** Asks the leader of a conversation partition to end its window now. */
  void releaseDeliveries(long partitionId);

  /** Completes with whether the writes are known to be applied. */
  CompletableFuture<Boolean> write(long partitionId, List<ConversationWrite> writes);

  /** Has a partition refuse appends, or with null take them again. */
  void refuseAppends(long partitionId, @Nullable Refusal refusal);
}
