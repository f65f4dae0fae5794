package io.tideline.tools.im;

/** One thing a device learns, in order; of one conversation in the order of its ids. */
public sealed interface ImUpdate {

  /** A new message. */
  record Received(String conversation, ImMessage message) implements ImUpdate {}

  /**
   * A message was edited or recalled.
   *
   * @param message as it is now
   */
  record Changed(String conversation, ImMessage message) implements ImUpdate {}

  /**
   * A message was deleted, or has expired since it was changed.
   *
   * @param id the message that is not there any more
   */
  record Removed(String conversation, long id) implements ImUpdate {}

  /** A restore has lost what the conversation had after this id. */
  record Rewound(String conversation, long id) implements ImUpdate {}

  /** The device's state is of other stores or another user: all comes from its beginning. */
  record Reset() implements ImUpdate {}

  // --- Only for a device with state. ---

  /** Something other than a message has changed, as the text says to the user. */
  record Notice(String conversation, String text) implements ImUpdate {}

  /** The user's cursor has moved to this id, on this device or another. */
  record Read(String conversation, long id, int unread) implements ImUpdate {}
}
