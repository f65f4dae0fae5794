package io.tideline.tools.im;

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
        + message.reactions().entrySet().stream()
            .map(reaction -> " [" + reaction.getKey() + " " + reaction.getValue().size() + "]")
            .collect(Collectors.joining());
  }

  static String of(ConversationSummary summary) {
    String count = summary.unread() + (summary.isCapped() ? "+" : "");
    return "  "
        + summary.conversation()
        + (count.equals("0") ? "" : "  " + count + " unread")
        + summary.lastMessage().map(last -> "  " + author(last) + preview(last.text())).orElse("");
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
