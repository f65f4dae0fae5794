package io.tideline.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * All signals that a conversation has now. They replace those of its last event.
 *
 * @param error set if the user is no member of it, or it is damaged; the tail goes on
 */
public record ConversationSignals(
    String conversation, List<Signal> signals, @Nullable TidelineException error) {
  public ConversationSignals {
    signals = List.copyOf(signals);
  }
}
