package io.tideline.client;

import java.util.List;
import java.util.concurrent.Executor;

/** An executor that can be given several tasks at once. */
interface BatchExecutor extends Executor {

  /** Runs each task on its own. What they hand to this executor should queue behind them all. */
  default void executeAll(List<Runnable> tasks) {
    tasks.forEach(this::execute);
  }
}
