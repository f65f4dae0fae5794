package io.tideline.server.replica;

import io.tideline.server.handoff.HandOffs;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The writes that an event loop makes in one go. They reach each partition together, so they share
 * a log entry even if the partition is idle. The apply thread answers them itself, so whatever
 * depends on their futures must be short and must not block.
 *
 * <p>Threading: confined to the thread that gathers it.
 */
public final class WriteRound {

  private static final ScopedValue<WriteRound> GATHERING = ScopedValue.newInstance();

  private final Map<Proposer, List<PendingWrite<?>>> writes = new LinkedHashMap<>();

  private WriteRound() {}

  /** Holds back the writes that the work makes, until it ends. So it must not wait for them. */
  public static void gather(Runnable work) {
    WriteRound round = new WriteRound();
    HandOffs.gather(
        () -> {
          try {
            ScopedValue.where(GATHERING, round).run(work);
          } finally {
            round.writes.forEach(Proposer::submitAll);
          }
        });
  }

  /** Holds back a write; false unless this thread gathers a round. */
  static boolean takes(Proposer proposer, PendingWrite<?> write) {
    if (!GATHERING.isBound()) {
      return false;
    }
    write.joinRound();
    GATHERING.get().writes.computeIfAbsent(proposer, _ -> new ArrayList<>()).add(write);
    return true;
  }
}
