package io.tideline.tools.formats;

import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import java.io.IOException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;

/**
 * A bulk export of Mattermost. The conversation is TEAM/CHANNEL, or "direct" and the sorted members
 * between colons. Posts have no ids, so each gets one of its time and its sender.
 */
final class MattermostReader implements JsonReader {
  @Override
  public boolean recognizes(JsonShape shape) {
    return (shape.has("type", "version")
            && (shape.has("team.name")
                || shape.has("info.generator")
                || shape.has("user.username")))
        || shape.has("type", "post.create_at")
        || shape.has("type", "direct_post.create_at");
  }

  @Override
  public void read(JsonInput input, ReadOptions options) throws IOException {
    input.records(
        (line, place) -> {
          String type = line.name("type");
          switch (type) {
            case "post", "direct_post" -> {
              readThread(conversation(line, type), line.item(type), place, input, options.times());
              readMembers(line, input.sink());
            }
            case "version" -> {
              if (!line.name("version").equals("1")) {
                throw new MalformedLineException("'version' must be 1, the only one known");
              }
            }
            default -> {
              // Each record has its content in the field that its type names.
              if (!line.node().has(type)) {
                throw line.wrong("type", "the name of another field, such as post");
              }
              readMembers(line, input.sink());
              if (type.equals("channel")) {
                input
                    .sink()
                    .title(
                        line.first("channel.team") + "/" + line.first("channel.name"),
                        line.first("channel.display_name"),
                        0);
              }
              input.leaveOut(line, "records of teams, channels, users and the like");
            }
          }
        });
  }

  private static String conversation(Item line, String type) throws MalformedLineException {
    if (type.equals("post")) {
      return line.name("post.team") + "/" + line.name("post.channel");
    }
    TreeSet<String> members = new TreeSet<>(line.each("direct_post.channel_members", ""));
    if (members.isEmpty()) {
      throw new MalformedLineException("'direct_post.channel_members' names nobody");
    }
    return direct(members);
  }

  private static String direct(TreeSet<String> members) {
    return "direct:" + String.join(":", members);
  }

  private static void readMembers(Item line, ExportSink sink) throws MalformedLineException {
    for (Item team : line.list("user.teams")) {
      if (team.at("channels").isArray()) {
        sink.listsAllMembers();
      }
      for (String channel : team.each("channels", "name")) {
        sink.member(team.name("name") + "/" + channel, line.name("user.username"));
      }
    }
    TreeSet<String> members = new TreeSet<>(line.each("direct_post.channel_members", ""));
    for (String member : members) {
      sink.member(direct(members), member);
    }
  }

  private static void readThread(
      String conversation, Item root, String place, JsonInput input, TimeFormat times)
      throws IOException, MalformedLineException {
    List<Item> replies = root.list("replies");
    // Each reply is a record of its own.
    root.take("replies");
    input.part(root, place, (post, at) -> readPost(conversation, post, "", at, input, times));
    for (int i = 0; i < replies.size(); i++) {
      input.part(
          replies.get(i),
          place + ", reply " + (i + 1),
          (post, at) -> readPost(conversation, post, id(root), at, input, times));
    }
  }

  private static void readPost(
      String conversation,
      Item post,
      String thread,
      String place,
      JsonInput input,
      TimeFormat times)
      throws IOException, MalformedLineException {
    if (post.peek("type").startsWith("system_")) {
      input.event(post, place, (event, _) -> readEvent(conversation, event, times, input.sink()));
      return;
    }
    String text = post.text("message");
    if (text.isEmpty() && post.at("props.attachments").isArray()) {
      // Webhooks often say everything in cards.
      text = String.join("\n", post.each("props.attachments", "fallback", "text", "title"));
    }
    Draft draft =
        new Draft(conversation, post.name("user"), post.time("create_at", times), text)
            .with(Fields.SOURCE_ID, id(post))
            .with(Fields.THREAD, thread)
            .edited(post, "edit_at", times)
            .with(Fields.ATTACHMENTS, post.each("attachments", "path"))
            .card("cards", post.item("props.attachments"))
            .card("card", post.item("props.card"));
    Map<String, List<String>> reactions = new LinkedHashMap<>();
    for (Item reaction : post.list("reactions")) {
      reactions
          .computeIfAbsent(reaction.name("emoji_name"), _ -> new ArrayList<>())
          .add(reaction.name("user"));
    }
    reactions.forEach((emoji, users) -> draft.reaction(emoji, 0, users));
    input.sink().message(draft.message(), place);
  }

  private static void readEvent(String conversation, Item event, TimeFormat times, ExportSink sink)
      throws MalformedLineException {
    String type = event.peek("type");
    String user =
        switch (type) {
          case "system_join_channel",
              "system_guest_join_channel",
              "system_leave_channel",
              "system_join_team",
              "system_leave_team",
              "system_remove_from_team" ->
              event.name("user");
          case "system_add_to_channel", "system_add_guest_to_chan", "system_add_to_team" ->
              event.name("props.addedUsername");
          case "system_remove_from_channel" -> event.name("props.removedUsername");
          default -> "";
        };
    if (!user.isEmpty()) {
      boolean isMember = type.contains("_join_") || type.contains("_add_");
      sink.memberEvent(
          new MemberEvent(conversation, user, event.time("create_at", times), isMember));
    }
  }

  private static String id(Item post) {
    return post.first("create_at") + ":" + post.first("user");
  }
}
