package io.tideline.client;

import java.time.Instant;

/**
 * A member's short-lived text in a conversation, such as that they type.
 *
 * @param name {@link #TYPING}, the name of a draft, or one of the application's
 * @param text all of it so far
 * @param expireTime by this machine's clock. A tail tells of the end, unless it has lost its node
 */
public record Signal(String user, String name, String text, Instant expireTime) {
  /** The name that {@link Messenger#typing} uses. */
  public static final String TYPING = "typing";

  /** Begins the name of each draft of {@link Messenger#streamAnswer}. */
  public static final String DRAFT_PREFIX = "draft:";

  /** The field in which a streamed answer names its draft. */
  public static final String DRAFT_FIELD = "draft";
}
