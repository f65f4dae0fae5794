package io.tideline.client;

import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.TimelineServiceGrpc;
import org.jspecify.annotations.Nullable;

/**
 * One request sent once: as a call of its own ({@link UnaryAttempt}) or on a stream that it shares
 * ({@link StreamedAttempt}). The outcome is told exactly once, on a thread of the client's executor
 * or on the {@link WaitingThread}.
 */
interface Attempt {

  /** Where the outcome goes. */
  interface Outcome<R> {
    /**
     * The call was served.
     *
     * @param passedOn whether the node passed it on to the one that leads
     * @param route the encoded descriptor of that partition, if the node has sent it
     */
    void succeeded(R response, boolean passedOn, byte @Nullable [] route);

    /**
     * The call failed.
     *
     * @param sent false only if the request for certain never left this process
     * @param node where it was sent, if that is known
     */
    void failed(
        Attempt attempt, Status status, Metadata trailers, boolean sent, Peers.@Nullable Peer node);

    /**
     * Its node leaves it alone. Told on the timer, and perhaps after the outcome.
     *
     * @return whether it shall go on all the same; if not, it fails
     */
    boolean keeps(Attempt attempt);

    /** Has the {@link WaitingThread} tell the outcome; false if there is none. */
    default boolean handsToWaiter(Runnable telling) {
      return false;
    }
  }

  /**
   * Whether others may be answered long before it: it may write to ten thousand timelines, or
   * search a whole store.
   */
  static boolean takesLong(MethodDescriptor<?, ?> method) {
    return method.equals(TimelineServiceGrpc.getFanOutMethod())
        || SearchServiceGrpc.SERVICE_NAME.equals(method.getServiceName());
  }

  void cancel();

  /** Ends it, unless it is kept, if {@link Peers#neglect} finds that its node leaves it alone. */
  void giveUpIfLeftAlone(long nowNanoTime);
}
