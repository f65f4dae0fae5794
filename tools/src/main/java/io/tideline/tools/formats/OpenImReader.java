package io.tideline.tools.formats;

import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.node.MissingNode;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.TimeFormat;
import java.io.IOException;
import java.util.List;
import java.util.Set;

/**
 * A {@code mongoexport} of OpenIM's collection {@code msg}. A document has slots for a hundred
 * messages. Its {@code doc_id} is the conversation, a colon and a number.
 */
final class OpenImReader implements JsonReader {
  private static final int TEXT = 101;
  private static final int NOTIFICATIONS_BEGIN = 1000;
  private static final int STATUS_DELETED = 4;
  private static final int GROUP_CREATED = 1501;
  private static final int MEMBER_QUIT = 1504;
  private static final int MEMBER_KICKED = 1508;
  private static final int MEMBER_INVITED = 1509;
  private static final int MEMBER_ENTERED = 1510;
  private static final int GROUP_RENAMED = 1520;
  private static final Set<Integer> GROUP_EVENTS =
      Set.of(
          GROUP_CREATED, MEMBER_QUIT, MEMBER_KICKED, MEMBER_INVITED, MEMBER_ENTERED, GROUP_RENAMED);

  /** Notice of a recall, typing, and a reaction that is added or removed. */
  private static final Set<Integer> SIGNALS = Set.of(111, 113, 121, 122);

  /** Plain text, and text with mentions, a quote or markup. */
  private static final Set<Integer> TEXTS = Set.of(TEXT, 106, 114, 117);

  @Override
  public boolean recognizes(JsonShape shape) {
    return shape.has("doc_id", "msgs") || shape.has("msgs.msg.send_id");
  }

  @Override
  public void read(JsonInput input, ReadOptions options) throws IOException {
    input.records(
        (document, place) -> {
          String conversation = document.name("doc_id").replaceFirst(":\\d+$", "");
          List<Item> slots = document.requiredList("msgs");
          for (int i = 0; i < slots.size(); i++) {
            if (slots.get(i).has("msg")) {
              input.part(
                  slots.get(i),
                  place + ", slot " + (i + 1),
                  (slot, at) -> readSlot(conversation, slot, at, input, options.times()));
            }
          }
        });
  }

  private static void readSlot(
      String conversation, Item slot, String place, JsonInput input, TimeFormat times)
      throws IOException, MalformedLineException {
    int type = (int) slot.number("msg.content_type", TEXT);
    if (slot.has("revoke") || slot.at("msg.status").asInt() == STATUS_DELETED) {
      input.leaveOut(slot, ExportSink.DELETED);
      return;
    }
    if (type >= NOTIFICATIONS_BEGIN || SIGNALS.contains(type)) {
      input.event(slot, place, (event, _) -> readEvent(conversation, type, event, input, times));
      return;
    }
    String raw = slot.text("msg.content");
    Item content = new Item(MissingNode.getInstance());
    boolean isObject;
    try (JsonParser parser = JsonInput.JSON.createParser(raw)) {
      if (parser.nextToken() != null) {
        content = new Item(input.tree(parser));
      }
      isObject = content.node().isObject() && parser.nextToken() == null;
    } catch (JsonProcessingException plainText) {
      isObject = false;
    }
    String text = content.first("content", "text", "description", "title");
    // Early versions store a plain text as it is.
    if (type == TEXT && !content.node().has("content")) {
      text = raw;
    }
    String file = content.first("sourcePicture.url", "videoUrl", "sourceUrl", "fileName");
    Draft draft =
        new Draft(conversation, slot.name("msg.send_id"), slot.time("msg.send_time", times), text)
            .with(Fields.SOURCE_ID, slot.first("msg.server_msg_id"))
            .with(Fields.SENDER_NAME, slot.first("msg.sender_nickname"))
            .with(Fields.REPLY_TO, content.first("quoteMessage.serverMsgID"))
            .with(Fields.ATTACHMENTS, file.isEmpty() ? List.of() : List.of(file))
            .with("deleted_for", slot.each("del_list", ""));
    if (!TEXTS.contains(type) || !(isObject || text.equals(raw))) {
      draft
          .with("content_type", Integer.toString(type))
          .with("content", raw)
          .searchable(isObject ? Draft.prose(content) : List.of(raw));
    } else if (!text.equals(raw)) {
      content.countRest("content", input.sink());
    }
    input.sink().message(draft.message(), place);
  }

  private static void readEvent(
      String conversation, int type, Item slot, JsonInput input, TimeFormat times)
      throws MalformedLineException {
    if (!GROUP_EVENTS.contains(type)) {
      return;
    }
    // Notifications that the chat does not show have a conversation of their own.
    String group = conversation.replaceFirst("^n_", "sg_");
    long time = slot.time("msg.send_time", times);
    Item detail = embedded(embedded(slot, "msg.content"), "detail");
    input.sink().title(group, detail.first("group.groupName"), time);
    List<String> users =
        switch (type) {
          case GROUP_CREATED -> detail.each("memberList", "userID");
          case MEMBER_QUIT -> List.of(detail.name("quitUser.userID"));
          case MEMBER_KICKED -> detail.each("kickedUserList", "userID");
          case MEMBER_INVITED -> detail.each("invitedUserList", "userID");
          case MEMBER_ENTERED -> List.of(detail.name("entrantUser.userID"));
          default -> List.of();
        };
    boolean isMember = type != MEMBER_QUIT && type != MEMBER_KICKED;
    users.forEach(user -> input.sink().memberEvent(new MemberEvent(group, user, time, isMember)));
  }

  private static Item embedded(Item outer, String path) throws MalformedLineException {
    try {
      return new Item(JsonInput.JSON.readTree(outer.name(path)));
    } catch (JsonProcessingException notJson) {
      throw outer.wrong(path, "JSON in a string");
    }
  }
}
