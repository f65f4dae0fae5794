package io.tideline.client;

import io.tideline.proto.v1.ListMembersResponse;
import java.time.Duration;
import java.util.Optional;

/** The size and settings of a conversation. */
public final class ConversationInfo {

  private final long memberCount;
  private final boolean isLarge;
  private final boolean isClosed;
  private final Optional<Duration> ttl;
  private final Optional<Duration> timer;

  ConversationInfo(ListMembersResponse wire) {
    this.memberCount = wire.getMemberCount();
    this.isLarge = wire.getLarge();
    this.isClosed = wire.getClosed();
    this.ttl = WireEntries.ttlOf(wire.getTtlMs());
    this.timer = WireEntries.ttlOf(wire.getTimerMs());
  }

  public long memberCount() {
    return memberCount;
  }

  /** See {@link DeliverySettings#withFanOutMembersMax}. */
  public boolean isLarge() {
    return isLarge;
  }

  /** See {@link ConversationChange.Builder#end}. */
  public boolean isClosed() {
    return isClosed;
  }

  /** The age at which its messages disappear; empty if it has no TTL of its own. */
  public Optional<Duration> ttl() {
    return ttl;
  }

  /** See {@link Messenger#setTimer}; empty if it is off. */
  public Optional<Duration> timer() {
    return timer;
  }

  @Override
  public String toString() {
    return "ConversationInfo[memberCount="
        + memberCount
        + ", isLarge="
        + isLarge
        + (isClosed ? ", closed" : "")
        + ", ttl="
        + ttl
        + ", timer="
        + timer
        + "]";
  }
}
