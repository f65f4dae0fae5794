package com.alipay.sofa.jraft.core;

import com.alipay.sofa.jraft.ReadOnlyService;
import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.util.concurrent.ScheduledExecutorService;
import org.jspecify.annotations.Nullable;

/**
 * Reads of a node that wait for log entries to be applied. JRaft tells them of each entry, but not
 * of a snapshot: for that it has a thread in each node that looks every few seconds.
 */
public final class WaitingReads {

  private static final VarHandle SERVICE =
      field(NodeImpl.class, "readOnlyService", ReadOnlyService.class);
  private static final VarHandle SCANNER =
      field(ReadOnlyServiceImpl.class, "scheduledExecutorService", ScheduledExecutorService.class);

  private WaitingReads() {}

  static VarHandle field(Class<?> owner, String name, Class<?> type) {
    try {
      return MethodHandles.privateLookupIn(owner, MethodHandles.lookup())
          .findVarHandle(owner, name, type);
    } catch (ReflectiveOperationException e) {
      throw new ExceptionInInitializerError(e);
    }
  }

  /** Ends that thread of a node that has started: of a thousand nodes they never let one idle. */
  public static void endScanner(NodeImpl node) {
    ((ScheduledExecutorService) SCANNER.get(SERVICE.get(node))).shutdownNow();
  }

  /** Tells readers what is applied. Called after a snapshot, also of a node that is starting. */
  public static void tell(NodeImpl node) {
    var readers = (@Nullable ReadOnlyServiceImpl) SERVICE.get(node);
    if (readers == null) {
      return;
    }
    long applied;
    try {
      applied = node.getLastAppliedLogIndex();
    } catch (IllegalStateException ending) {
      // Nobody is told then, and whoever waits hears of the end. Thrown on, this would keep JRaft
      // from noting that the snapshot is loaded, and the node from ever ending.
      return;
    }
    readers.onApplied(applied);
  }
}
