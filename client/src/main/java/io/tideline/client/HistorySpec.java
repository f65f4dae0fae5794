package io.tideline.client;

import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.ReadHistoryRequest;
import java.time.Instant;

/**
 * Where a page of {@link Messenger#history(String, String, HistorySpec)} lies, and what it has.
 * Immutable.
 */
public final class HistorySpec {
  private final ReadHistoryRequest wire;

  private HistorySpec(ReadHistoryRequest.Builder wire) {
    this.wire = wire.build();
  }

  /** The newest 100 messages. */
  public static HistorySpec newest() {
    return before(0);
  }

  /** The newest messages with a smaller id; see {@link HistoryPage#nextBeforeSequenceId}. */
  public static HistorySpec before(long sequenceId) {
    return new HistorySpec(ReadHistoryRequest.newBuilder().setBeforeSequenceId(sequenceId));
  }

  /** The oldest messages from this id on; see {@link HistoryPage#nextFromSequenceId}. */
  public static HistorySpec from(long sequenceId) {
    return new HistorySpec(ReadHistoryRequest.newBuilder().setFromSequenceId(sequenceId));
  }

  /** Half a page from this id on and the rest before it, as for a search hit. */
  public static HistorySpec around(long sequenceId) {
    return new HistorySpec(ReadHistoryRequest.newBuilder().setAroundSequenceId(sequenceId));
  }

  /** As {@link #around(long)}, of the first message at or after this time. */
  public static HistorySpec around(Instant time) {
    return new HistorySpec(ReadHistoryRequest.newBuilder().setAroundTimeMs(time.toEpochMilli()));
  }

  /** At most so many messages, 1 to 1,000. */
  public HistorySpec withLimit(int limit) {
    return new HistorySpec(toWire().setLimit(limit));
  }

  /** Only messages that match, such as a thread. A page may then be short, and not be the last. */
  public HistorySpec whereMessage(Filter filter) {
    return new HistorySpec(toWire().setFilter(WireValues.toWire(filter)));
  }

  /**
   * All messages, whether the user is a member or not, as on a public page. A banned user is
   * NOT_A_MEMBER. It is for accounts.
   */
  public HistorySpec asVisitor() {
    return new HistorySpec(toWire().setAsVisitor(true));
  }

  ReadHistoryRequest.Builder toWire() {
    return wire.toBuilder();
  }

  @Override
  public String toString() {
    return "HistorySpec[" + TextFormat.printer().emittingSingleLine(true).printToString(wire) + "]";
  }
}
