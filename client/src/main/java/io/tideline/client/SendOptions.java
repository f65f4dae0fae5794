package io.tideline.client;

import java.time.Duration;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** How {@link Messenger#send(String, String, Message, SendOptions)} sends. Immutable. */
public final class SendOptions {

  private static final SendOptions DEFAULTS = new SendOptions(null, 0);

  final @Nullable String messageKey;

  /** 0 for none. */
  final long ttlMillis;

  private SendOptions(@Nullable String messageKey, long ttlMillis) {
    this.messageKey = messageKey;
    this.ttlMillis = ttlMillis;
  }

  public static SendOptions defaults() {
    return DEFAULTS;
  }

  /** Sends once, however often it is repeated with this key within the dedup window. */
  public SendOptions withMessageKey(String key) {
    return new SendOptions(Objects.requireNonNull(key, "key"), ttlMillis);
  }

  /**
   * The message is deleted for everyone at this age, or by the conversation's {@linkplain
   * Messenger#setTimer timer} if that is shorter. It has the range of a store's TTL.
   */
  public SendOptions withTtl(Duration ttl) {
    // Rounded down to 0, it would keep the message for ever.
    return new SendOptions(messageKey, Math.max(1, Limits.positive("ttl", ttl).toMillis()));
  }

  @Override
  public String toString() {
    return "SendOptions[messageKey=" + messageKey + ", ttlMillis=" + ttlMillis + "]";
  }
}
