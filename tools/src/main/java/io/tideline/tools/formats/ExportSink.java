package io.tideline.tools.formats;

import io.tideline.tools.chat.ChatMessage;
import java.io.IOException;

/**
 * Takes what a reader finds, in the order of the file. A place is where people find a record, for
 * example "garden/2026-01-05.json, line 7". Any method may throw to end the reading.
 */
public interface ExportSink {
  /** A message that has passed the checks of {@link io.tideline.tools.chat.ChatFormat}. */
  void message(ChatMessage message, String place) throws IOException;

  /**
   * A record that is in order, but no message.
   *
   * @param reason a plural that follows a count, such as {@link #EVENTS}; never text of the file
   */
  void leftOut(String reason) throws IOException;

  /**
   * A file in a zip or a directory that is not read. {@link Exports} tells them, after all records.
   */
  default void leftOutFile(String path) throws IOException {
    leftOut(OTHER_FILES);
  }

  /**
   * A user whom the export lists as a member, before or after the messages. Both names are spelled
   * as in messages, and are not empty. Senders need not be listed.
   */
  default void member(String conversation, String user) {}

  /** The export has a list of this conversation's members, even if it names nobody. */
  default void listsMembersOf(String conversation) {}

  /** The export lists memberships by user, so a conversation that no user names has no members. */
  default void listsAllMembers() {}

  /** Whether events are read at all. If not, a malformed one is only counted, like any other. */
  default boolean readsEvents() {
    return false;
  }

  /** Events of one time come in the order in which they happened. */
  default void memberEvent(MemberEvent event) {}

  /**
   * An event that may change the members, but does not tell how.
   *
   * @param reason a plural that names the kind; never text of the file
   */
  default void unclearEvent(String reason, String place) {}

  /** A conversation's display name from that time on, unless its messages carry it. */
  default void title(String conversation, String title, long timeMillis) {}

  /** A name that may stand in {@link Fields#REACTIONS}, and may have blanks. */
  default void reactingUser(String name) {}

  /**
   * A string or a number that no message holds, and that is no part of a bad or left out record.
   *
   * @param field the beginning of its path in its record, such as "author.nickname"
   */
  void notStored(String field, String value);

  /** A malformed record. The reader goes on with the next one. */
  void bad(String place, String cause) throws IOException;

  /** The name under which files that are not read are counted. */
  String OTHER_FILES = "files that hold no messages";

  /** Joins, pins, calls and the like. */
  String EVENTS = "events";

  /** Messages that were deleted or recalled. */
  String DELETED = "deleted messages";
}
