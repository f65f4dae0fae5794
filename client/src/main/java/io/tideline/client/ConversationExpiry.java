package io.tideline.client;

import java.time.Duration;

/**
 * How the messages of a conversation end.
 *
 * @param conversation which one
 * @param ttl as {@link Messenger#setTtl}; zero for none
 * @param timer as {@link Messenger#setTimer}; zero for none
 */
public record ConversationExpiry(Identifier conversation, Duration ttl, Duration timer) {}
