package io.tideline.server.service.tail;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;

/**
 * What a {@link TailStream} reads and sends, and where its reader stands. Timelines are named by
 * their place in the request.
 *
 * <p>Threading: called with the stream's lock held, except for {@link Read#make}.
 */
interface Feed {

  /** Also without news a tail is read now and then: to notice repairs and lost memberships. */
  long CHECK_MILLIS = 60_000;

  /** What is left of a timeline after a read. */
  enum Left {
    NOTHING,
    MORE,
    /** All of it: the read had no room for it. */
    EVERYTHING
  }

  /** A read that is ready to be made. If it fails, or is not taken, nothing is lost. */
  interface Read {
    Page make(CallContext context) throws Exception;
  }

  /** What a read has found. Its timelines are named by their index in the read. */
  interface Page {
    ByteString sessionToken();

    /** Why a timeline could not be read; null if it could. */
    @Nullable ItemError error(int index);

    /** The event that tells of its {@link #error}. */
    Message errorEvent(int index);

    /**
     * Sends what a timeline has, and moves its position.
     *
     * @param shown the session token of the events
     * @param out throws if there is no room for an event
     */
    Left take(int index, ByteString shown, Consumer<Reply> out);
  }

  /** What an open tail may take in addition, until it ends. It is ended if there is no room. */
  interface Extras {
    /**
     * Has the first place read after news of a further timeline, without a {@link Feed#note}.
     *
     * @param keys what to watch of it, as {@code TimelineWatchers} names that
     * @param onNews gets the index of the key first, on any thread
     * @return ends the watch early
     */
    Runnable watch(StoreDescriptor store, byte[] timeline, List<byte[]> keys, IntConsumer onNews);

    void hold(long heapBytes);
  }

  /** Before the first read, without the stream's lock. */
  default void opened(Extras extras) {}

  /**
   * Takes note of news.
   *
   * @param readers whose cursors may have moved; none if anything may have changed
   */
  default void note(int place, List<String> readers) {}

  /** The next read is to look at everything, with or without news. */
  default void doubtAll() {}

  /** Prepares the next read of some timelines of one partition. */
  Read next(List<Integer> places, ReadOptions options);

  /** How long the timelines of a partition are left alone after a read; 0 for no time. */
  default long restMillis(BitSet places) {
    return 0;
  }

  /** After how long without news the tail is read all the same. */
  default long checkMillis() {
    return CHECK_MILLIS;
  }

  /**
   * @param statuses by place
   */
  Message heartbeat(long timeMillis, List<CoverageStatus> statuses, ByteString shown);

  /** The objects of a reply, in memory of the call. */
  static <R extends Message> R parse(
      Reply reply, Parser<R> parser, ObjectSize objects, CallContext context)
      throws InvalidProtocolBufferException {
    context.reserve(objects.measure(reply.bytes(), reply.size()));
    return parser.parseFrom(reply.bytes(), 0, reply.size());
  }
}
