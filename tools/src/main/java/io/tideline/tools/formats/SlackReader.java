package io.tideline.tools.formats;

import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A workspace export of Slack: lists of users and channels, and a folder for each conversation with
 * a file for each day. The conversation is the folder's path below those lists.
 */
final class SlackReader implements ExportReader {
  private static final TimeFormat SECONDS =
      new TimeFormat(Optional.of(TimeFormat.Unit.S), Optional.empty());
  private static final Pattern DAY = Pattern.compile("\\d{4}-\\d\\d-\\d\\d\\.json(\\.gz)?");

  /** Any other subtype is a message, so that a new one is not lost. */
  private static final Pattern EVENT =
      Pattern.compile(
          "(channel|group|mpdm|sh_room|huddle|reminder|app_conversation|tabbed_canvas)_.*"
              + "|bot_(add|remove|enable|disable)|(un)?pinned_item|joiner_notification.*"
              + "|message_replied|ekm_access_denied");

  @Override
  public boolean recognizes(ExportFile file, String head) {
    JsonShape shape = JsonShape.of(head);
    return shape.has("type", "ts", "text") && (shape.has("user") || shape.has("subtype"));
  }

  @Override
  public void read(List<ExportFile> files, ReadOptions options, ExportSink sink)
      throws IOException {
    List<ExportFile> days = files.stream().filter(file -> isDay(file, files)).toList();
    if (days.isEmpty()) {
      throw JsonReader.noneOf(files, "is a day of Slack, such as general/2026-01-05.json");
    }
    JsonReader.refuseUnused(options, days.stream().anyMatch(day -> folder(day).isEmpty()));
    SlackNames names = new SlackNames();
    for (ExportFile file : files) {
      if (SlackNames.isRead(file) && !isDay(file, files)) {
        names.read(new JsonInput(file, sink));
      }
    }
    Optional<String> root =
        files.stream()
            .filter(SlackNames::isList)
            .map(SlackReader::folder)
            .min(Comparator.comparingInt(String::length));
    TimeFormat times = options.times().or(SECONDS);
    Set<String> begun = new HashSet<>();
    for (ExportFile day : days) {
      String conversation = conversation(day, root, options);
      if (names.listsMembers(folder(day)) && begun.add(folder(day))) {
        sink.listsMembersOf(conversation);
        for (String member : names.members(folder(day))) {
          sink.member(conversation, member);
        }
      }
      JsonInput input = new JsonInput(day, sink);
      input.records(
          (message, place) -> {
            Optional<String> reason = reasonToLeaveOut(message);
            if (reason.equals(Optional.of(ExportSink.EVENTS))) {
              input.event(
                  message, place, (event, _) -> readEvent(conversation, event, names, times, sink));
            } else if (reason.isPresent()) {
              input.leaveOut(message, reason.get());
            } else {
              sink.message(draft(conversation, message, names, times).message(), place);
            }
          });
    }
  }

  private static void readEvent(
      String conversation, Item event, SlackNames names, TimeFormat times, ExportSink sink)
      throws MalformedLineException {
    String subtype = event.peek("subtype");
    if (subtype.matches("(channel|group)_(join|leave)")) {
      String id = event.name("user");
      sink.memberEvent(
          new MemberEvent(
              conversation,
              names.user(id).orElse(id),
              event.time("ts", times),
              subtype.endsWith("join")));
    }
  }

  private static boolean isDay(ExportFile file, List<ExportFile> files) {
    return DAY.matcher(file.name()).matches() || (files.size() == 1 && !SlackNames.isList(file));
  }

  /** With its last slash, or empty. */
  private static String folder(ExportFile file) {
    return file.path().substring(0, file.path().lastIndexOf('/') + 1);
  }

  private static String conversation(ExportFile day, Optional<String> root, ReadOptions options) {
    String folder = folder(day);
    if (folder.isEmpty()) {
      return options
          .conversation()
          .orElseThrow(
              () ->
                  new ToolException(
                      ExitCode.USAGE,
                      day.path() + " is one day of Slack, which does not name its channel",
                      "Import the whole export, or name the channel with --conversation."));
    }
    int end = folder.length() - 1;
    int start =
        root.filter(above -> folder.startsWith(above) && above.length() < end)
            .map(String::length)
            .orElse(folder.lastIndexOf('/', end - 1) + 1);
    return folder.substring(start, end);
  }

  private static Optional<String> reasonToLeaveOut(Item message) {
    String subtype = message.peek("subtype");
    return switch (subtype) {
      case "" -> Optional.empty();
      case "message_deleted", "tombstone" -> Optional.of(ExportSink.DELETED);
      case "message_changed" -> Optional.of(JsonReader.EARLIER_VERSIONS);
      default ->
          EVENT.matcher(subtype).matches() ? Optional.of(ExportSink.EVENTS) : Optional.empty();
    };
  }

  private static Draft draft(String conversation, Item message, SlackNames names, TimeFormat times)
      throws MalformedLineException {
    long time = message.time("ts", times);
    String id = message.first("ts");
    String root = message.first("thread_ts");
    String senderId = message.name("user", "comment.user", "bot_id", "username");
    message.is("type", "message");
    String sender =
        names
            .user(senderId)
            .orElseGet(() -> message.first("user_profile.name", "username", "bot_profile.name"));
    String text = message.optionalText("text");
    if (text.isEmpty()) {
      // Apps often say everything in cards.
      text = String.join("\n", message.each("attachments", "fallback", "text", "title"));
    }
    Draft draft =
        new Draft(conversation, sender.isEmpty() ? senderId : sender, time, names.plain(text))
            .with(Fields.SOURCE_ID, id)
            .with(Fields.SENDER_ID, senderId)
            .with(Fields.THREAD, root.equals(id) ? "" : root)
            .edited(message, "edited.ts", times)
            .with(Fields.ATTACHMENTS, message.each("files", "permalink", "name", "id"))
            .with("source_text", names.losesWords(text) ? text : "");
    // Old exports have one file.
    if (message.has("file") && !message.has("files")) {
      String file = message.first("file.permalink", "file.name", "file.id");
      draft.with(Fields.ATTACHMENTS, file.isEmpty() ? List.of() : List.of(file));
    }
    addCards(draft, message, names);
    for (Item reaction : message.list("reactions")) {
      draft.reaction(
          reaction.name("name"),
          reaction.number("count", 0),
          reaction.each("users", "").stream().map(who -> names.user(who).orElse(who)).toList());
    }
    return draft;
  }

  private static void addCards(Draft draft, Item message, SlackNames names) {
    for (String field : List.of("attachments", "files", "file", "comment")) {
      draft.searchable(Draft.prose(message.item(field)).stream().map(names::plain).toList());
    }
    draft.keep("cards", message.item("attachments"));
    // Each typed message has blocks that only repeat its text.
    Item blocks = message.item("blocks");
    List<String> prose = Draft.prose(blocks);
    boolean isTyped =
        blocks.node().size() == 1
            && blocks.node().path(0).path("type").asText().equals("rich_text");
    if (!isTyped || !draft.beyondText(prose).isEmpty()) {
      draft.searchable(prose.stream().map(names::plain).toList()).keep("blocks", blocks);
    }
  }
}
