package io.tideline.client;

import io.tideline.proto.v1.ListMembersResponse;
import java.time.Duration;
import java.util.Optional;

/** The size and settings of a conversation. */
public final class ConversationInfo {

  private final long memberCount;
  private final boolean isLarge;
  private final Optional<Duration> ttl;

  ConversationInfo(ListMembersResponse wire) {
    this.memberCount = wire.getMemberCount();
    this.isLarge = wire.getLarge();
    this.ttl = Optional.of(Duration.ofMillis(wire.getTtlMs())).filter(age -> !age.isZero());
  }

  public long memberCount() {
    return memberCount;
  }

  /** See {@link DeliverySettings#withFanOutMembersMax}. */
  public boolean isLarge() {
    return isLarge;
  }

  /** The age at which its messages disappear; empty if it has no TTL of its own. */
  public Optional<Duration> ttl() {
    return ttl;
  }

  @Override
  public String toString() {
    return "ConversationInfo[memberCount="
        + memberCount
        + ", isLarge="
        + isLarge
        + ", ttl="
        + ttl
        + "]";
  }
}
