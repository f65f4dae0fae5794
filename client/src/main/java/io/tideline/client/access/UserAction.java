package io.tideline.client.access;

/** What an issuer may let its users do in a messenger, in their own name. */
public enum UserAction {
  /** {@code Messenger.search}, without scores. */
  SEARCH,
  /** {@code typing}, {@code signal} and {@code signals}. */
  SIGNAL,
  /** {@code addReaction} and {@code removeReaction}. */
  REACT,
  /** {@code send}, and a step with a message. */
  SEND,
  /** A step that sets or removes fields of their own message. */
  EDIT,
  /** A step that recalls their own message. */
  RECALL,
  /** {@code updateMember} of themselves. */
  MUTE,
  /** {@code members}, {@code describe} and {@code roster}; with receipts also {@code readBy}. */
  MEMBERS
}
