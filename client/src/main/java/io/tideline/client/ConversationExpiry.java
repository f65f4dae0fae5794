package io.tideline.client;

import io.tideline.proto.v1.ErasedBans;
import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** What a copy of a conversation needs beside its timeline and its members. Immutable. */
public final class ConversationExpiry {
  private final Identifier conversation;
  private final Duration ttl;
  private final Duration timer;
  private final boolean isClosed;
  private final ErasedBans erasedBans;

  /** Of an open conversation. Each argument is as the method of its name. */
  public ConversationExpiry(Identifier conversation, Duration ttl, Duration timer) {
    this(conversation, ttl, timer, false, ErasedBans.getDefaultInstance());
  }

  ConversationExpiry(
      Identifier conversation,
      Duration ttl,
      Duration timer,
      boolean isClosed,
      ErasedBans erasedBans) {
    this.conversation = conversation;
    this.ttl = ttl;
    this.timer = timer;
    this.isClosed = isClosed;
    this.erasedBans = erasedBans;
  }

  public Identifier conversation() {
    return conversation;
  }

  /** As {@link Messenger#setTtl}; zero for none. */
  public Duration ttl() {
    return ttl;
  }

  /** As {@link Messenger#setTimer}; zero for none. */
  public Duration timer() {
    return timer;
  }

  /** See {@link ConversationChange.Builder#end}. */
  public boolean isClosed() {
    return isClosed;
  }

  /** The bans of erased users, for {@link ConversationHistory#loadErasedBans}; empty for none. */
  public byte[] erasedBans() {
    return erasedBans.toByteArray();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ConversationExpiry expiry
        && conversation.equals(expiry.conversation)
        && ttl.equals(expiry.ttl)
        && timer.equals(expiry.timer)
        && isClosed == expiry.isClosed
        && erasedBans.equals(expiry.erasedBans);
  }

  @Override
  public int hashCode() {
    return Objects.hash(conversation, ttl, timer, isClosed, erasedBans);
  }

  @Override
  public String toString() {
    return "ConversationExpiry[conversation=%s, ttl=%s, timer=%s, isClosed=%s]"
        .formatted(conversation, ttl, timer, isClosed);
  }
}
