package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.Hint;
import io.tideline.proto.internal.v1.MemberPage;
import io.tideline.proto.internal.v1.MemberRead;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.Meta;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import java.util.List;

/**
 * What a pull reads for one user. Inbox and index may lag, even behind the device's position, until
 * {@link #endLag}. All other reads are linearizable.
 */
interface Sources {
  /**
   * Makes all further reads linearizable. A pull calls it before it moves a position back, or
   * begins anew.
   *
   * @return whether earlier reads may have lagged, so that they have to be repeated
   */
  boolean endLag();

  /** The inbox's rows after an id. */
  InboxPage inbox(long after, int limit, int bytesMax) throws Exception;

  /**
   * The conversations of the user's membership records, in order.
   *
   * @param from inclusive; empty for the first
   * @return fewer than {@code limit} only at the end
   */
  List<ByteString> memberships(ByteString from, int limit) throws Exception;

  /** The user's index. */
  UserIndexPage index(ReadUserIndexRequest.Builder asked) throws Exception;

  /**
   * The hints that this node has got since the last {@link #passHints}, as {@link #index} would
   * give them. None if it has no replica of the inbox.
   */
  List<Hint> newHints() throws Exception;

  /** The device has all hints that were last read, so later reads may leave them out. */
  void passHints();

  /** The user's membership records for the first of these conversations, and for at least one. */
  List<Meta> records(List<ByteString> conversations) throws Exception;

  /** Differs after whatever needs a repair of the three stores. */
  long repairStamp();

  /** Whether every conversation of the user has its membership record, once that is delivered. */
  boolean isRepaired() throws Exception;

  /** A page or an error for each read. The first read makes progress, however small the room. */
  List<MemberPage> conversations(List<MemberRead> reads, Room room) throws Exception;

  /**
   * The failure of a pull for the error of one read, which has no words.
   *
   * @param what could not be read
   */
  static Failure failure(String what, ItemError error) {
    Failure cause = ErrorMapper.fromItemError(error);
    return Failure.of(
            cause.reason(),
            what
                + " of the user cannot be read; nothing was skipped, so retry with the same position. If it lasts, see `tideline cluster health`")
        .withStore(cause.store())
        .withRetryAfterMillis(cause.retryAfterMillis());
  }
}
