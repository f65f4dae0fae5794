package io.tideline.tools.transfer;

import io.tideline.client.Identifier;
import io.tideline.client.TimelineKey;

/**
 * The store that a chat is written to.
 *
 * @param conversations store with one timeline per conversation
 */
public record ChatTarget(String conversations) {

  public TimelineKey conversation(String name) {
    return new TimelineKey(conversations, Identifier.of(name));
  }
}
