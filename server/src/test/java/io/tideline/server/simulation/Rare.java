package io.tideline.server.simulation;

/** Cases that a run may miss. The gate's seeds must reach them all. */
public enum Rare {
  /** A search for copies has used up the budget of its log entry. */
  UNFINISHED_SEARCH,
  /** An inbox has refused an append, because it lacks earlier entries. */
  INBOX_BEHIND,
  /** A write that the courier had given up has added rows. */
  LATE_APPEND,
  /** A device has got a message that was not yet delivered. */
  HINTED_MESSAGE,
  /** A device has pulled from a stale inbox that ends before its position. */
  AHEAD_OF_A_STALE_INBOX,
  /** A stale list has shown a former member as a present one, in a conversation that went on. */
  STALE_MEMBERSHIP,
  LARGE_GROUP,
  REJOIN,
  HISTORY_FOR_A_MEMBER,
  RECORD_OF_A_STRANGER,
  RECORD_OF_A_FORMER_MEMBER,
  WITHHELD_MESSAGE,
  /** A device that had a position has read the conversations instead of its inbox. */
  FALL_BACK,
  /** A former member's device has missed an edit of their own time, whose CHANGE entry is swept. */
  SWEPT_EDIT,
  ERASED_REACTION,
  ERASED_STAR,

  /** Only a record could tell a reader whether they have reacted. */
  STAR_BEYOND_THE_LATEST,
  STEP_WITHOUT_THE_ROLE,
  STEP_OF_AN_ADMIN,
  PURGE_AFTER_LEAVING,
  COPIED_STAR,
  READ_DURING_A_RESTORE,
  SKIPPED_MESSAGES,
  /** A GONE has taken a conversation from a device. */
  GONE_CONVERSATION,
  /** The end of a list has. */
  UNCONFIRMED_CONVERSATION
}
