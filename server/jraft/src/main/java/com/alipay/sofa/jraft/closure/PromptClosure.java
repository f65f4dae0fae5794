package com.alipay.sofa.jraft.closure;

/** A closure that may run on a thread that all groups share, such as the network's or the log's. */
public interface PromptClosure {

  /**
   * Runs the closure with success, unless it might wait for the disk, a queue or the node's lock.
   *
   * @return false if it has done nothing; the caller then runs it on a thread that may wait
   */
  boolean tryRun();
}
