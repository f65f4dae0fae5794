package io.tideline.tools.im;

import io.tideline.client.UnreadTotal;
import java.util.stream.Collectors;

/** How the terminal shows messages and conversations. */
final class ImLines {

  /** Leaves room on a line for the names of the conversation and the sender. */
  private static final int PREVIEW_CODE_POINTS_MAX = 40;

  private ImLines() {}

  static String of(String conversation, ImMessage message) {
    return of(conversation, message, message.text());
  }

  static String of(String conversation, ImMessage message, String shownText) {
    String start = conversation + " #" + message.id() + " ";
    if (message.isRecalled()) {
      return start + "(recalled)";
    }
    return start
        + author(message)
        + shownText
        + (message.isEdited() ? " (edited)" : "")
        + message.earlierTexts().stream()
            .map(text -> " (was: " + preview(text) + ")")
            .collect(Collectors.joining())
        + message.reactionCounts().entrySet().stream()
            .map(reaction -> " [" + reaction.getKey() + " " + reaction.getValue() + "]")
            .collect(Collectors.joining());
  }

  static String of(ConversationSummary summary) {
    String count = summary.unread() + (summary.isCapped() ? "+" : "");
    return "  "
        + summary.conversation()
        + (summary.title().isEmpty() ? "" : " " + title(summary))
        + (summary.isMuted() ? " (muted)" : "")
        + (count.equals("0") ? "" : "  " + count + " unread")
        + summary.lastMessage().map(last -> "  " + author(last) + preview(last.text())).orElse("");
  }

  static String of(UnreadTotal badge) {
    return badge.messages() + (badge.isCapped() ? "+" : "") + " unread outside muted conversations";
  }

  static String of(ImUpdate update) {
    return switch (update) {
      case ImUpdate.Received(String in, ImMessage message) -> of(in, message);
      case ImUpdate.Changed(String in, ImMessage message) -> of(in, message);
      case ImUpdate.Removed(String in, long id) -> in + " #" + id + " was deleted";
      case ImUpdate.Rewound(String in, long id) ->
          in + ": the servers have lost the messages after #" + id;
      case ImUpdate.Reset _ -> "(the servers do not know this device's state; from the beginning:)";
      case ImUpdate.Notice(String in, String text) -> in + ": " + text;
      case ImUpdate.Read(String in, long id, int unread) ->
          in + ": read through #" + id + ", " + unread + " unread";
    };
  }

  static String title(ConversationSummary summary) {
    return '"' + preview(summary.title()) + '"';
  }

  private static String author(ImMessage message) {
    return switch (message.kind()) {
      case TEXT -> message.sender() + ": ";
      case MEMBERSHIP -> "* ";
      case WITHHELD -> "(hidden since you left)";
    };
  }

  private static String preview(String text) {
    String oneLine = text.replaceAll("\\R", " ");
    return oneLine.codePointCount(0, oneLine.length()) <= PREVIEW_CODE_POINTS_MAX
        ? oneLine
        : oneLine.substring(0, oneLine.offsetByCodePoints(0, PREVIEW_CODE_POINTS_MAX)) + "…";
  }
}
