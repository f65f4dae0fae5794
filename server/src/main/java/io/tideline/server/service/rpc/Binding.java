package io.tideline.server.service.rpc;

import io.tideline.lsm.MemoryOnly;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.RefusalDelay;

/** An option of a unary method in a {@link ServiceTable}: a fact about its handlers. */
public sealed interface Binding<Q> {

  /** Serves end users by this handler, which keeps them to their policy. Else they are refused. */
  static <Q> Binding<Q> forUsers(Handler<Q> handler) {
    return new ForUsers<>(handler);
  }

  /**
   * Attempts each call on the network thread first. The handlers call {@link
   * MemoryOnly#beforeWaiting} wherever they would wait, and do nothing before that which must not
   * be done twice.
   */
  static <Q> Binding<Q> networkThreadFirst() {
    return new NetworkThreadFirst<>();
  }

  /** Lets the method's refusals be held back. */
  static <Q> Binding<Q> delayingRefusals(RefusalDelay delay) {
    return new DelayingRefusals<>(delay);
  }

  /** See {@link #forUsers}. */
  record ForUsers<Q>(Handler<Q> handler) implements Binding<Q> {}

  /** See {@link #networkThreadFirst}. */
  record NetworkThreadFirst<Q>() implements Binding<Q> {}

  /** See {@link #delayingRefusals}. */
  record DelayingRefusals<Q>(RefusalDelay delay) implements Binding<Q> {}
}
