package io.tideline.tools.formats;

import java.util.Locale;

/** What {@code import} reads, named as for {@code --format}. */
public enum ExportFormat {
  /** The log that {@code export} writes. {@link io.tideline.tools.chat.LogReader} reads it. */
  TIDELINE("a Tideline chat log"),
  CSV("a table in CSV"),
  TSV("a table in TSV"),
  SLACK("a Slack export"),
  TELEGRAM("a Telegram export"),
  DISCORD("a DiscordChatExporter file"),
  WHATSAPP("a WhatsApp chat"),
  MATTERMOST("a Mattermost bulk export"),
  OPENIM("a mongoexport of OpenIM"),
  ROCKETCHAT("a mongoexport of Rocket.Chat"),
  OPENAI("OpenAI conversations"),
  SHAREGPT("ShareGPT conversations"),
  CHATGPT("a ChatGPT export");

  private final String description;

  ExportFormat(String description) {
    this.description = description;
  }

  /** Completes "The file is …". */
  public String description() {
    return description;
  }

  /** If not, the time of every message is 0. */
  public boolean hasTimes() {
    return this != OPENAI && this != SHAREGPT;
  }

  /** Whether it can have {@link MemberEvent}s. */
  public boolean hasMemberEvents() {
    return switch (this) {
      case SLACK, TELEGRAM, DISCORD, WHATSAPP, MATTERMOST, OPENIM, ROCKETCHAT -> true;
      case TIDELINE, CSV, TSV, OPENAI, SHAREGPT, CHATGPT -> false;
    };
  }

  /** Whether its program may keep the earlier messages from those who are added. */
  public boolean mayHideHistory() {
    return this == WHATSAPP || this == TELEGRAM;
  }

  /** Whether the order of the file is that of the conversation, whatever the times say. */
  public boolean keepsFileOrder() {
    return this == TIDELINE || this == WHATSAPP || !hasTimes();
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT);
  }
}
