package io.tideline.client;

/** Why a user is no longer a member. It may grow, so give a switch a default. */
public enum Departure {
  /** They have left, or were removed or banned. */
  REMOVED,
  /** They were a member until the conversation was closed. */
  CLOSED,
  /** They were a member until it ended, and it was dissolved then or later. */
  DISSOLVED,
  /** They have left before cluster version 0.7, or this client is too old to know why. */
  UNKNOWN
}
