package io.tideline.server.service.repair;

import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.server.command.Command;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import java.util.List;

/** The repair of one partition, a page at a time. A step that has failed may be repeated. */
interface Walk {

  enum Progress {
    MOVED,
    /** For the courier; the next step is due after a pause. */
    WAITING,
    DONE
  }

  /** Bounds a page's probes and writes if identifiers are long. */
  int PAGE_BYTES_MAX = 1 << 20;

  /**
   * @param conversations with its present partitions
   */
  Progress step(Partition partition, StoreDescriptor conversations, CallContext context)
      throws Exception;

  /** What it has repaired, for the operator; empty if nothing is worth telling. */
  default String report() {
    return "";
  }

  /** Applies writes as one log entry. */
  static void write(Partition partition, List<DeliveryWrite> writes, CallContext context)
      throws Exception {
    if (!writes.isEmpty()) {
      var _ =
          context.awaitApplied(
              partition.writeAll(writes.stream().map(Command.Deliver::new).toList()));
    }
  }
}
