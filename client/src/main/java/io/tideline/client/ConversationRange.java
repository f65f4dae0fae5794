package io.tideline.client;

/**
 * A part of a conversation: the ids in {@code (after, through]}.
 *
 * @param after the last id before it; 0 if it begins with the first
 * @param through its last id; {@link Long#MAX_VALUE} if it has no end
 */
public record ConversationRange(long after, long through) {

  public ConversationRange {
    if (after < 0 || through < after) {
      throw new IllegalArgumentException(
          "a range after " + after + " through " + through + "; give it 0 <= after <= through");
    }
  }
}
