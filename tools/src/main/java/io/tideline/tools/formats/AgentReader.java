package io.tideline.tools.formats;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import io.tideline.tools.chat.MalformedLineException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import java.util.zip.CRC32;

/**
 * Conversations with language models, one in each record. They have no times, and the sender is a
 * role. A record without an {@code id} is named by its file, its number in it, and its opening.
 *
 * @param turns the field that holds the turns
 */
record AgentReader(String turns) implements JsonReader {
  static final AgentReader OPENAI = new AgentReader("messages");
  static final AgentReader SHAREGPT = new AgentReader("conversations");

  /** Data sets mix the names that the two formats give to the fields of a turn. */
  private static final Set<String> MAPPED = Set.of("role", "from", "content", "value");

  private static final Set<String> INSTRUCTING_ROLES = Set.of("system", "developer");

  @Override
  public boolean recognizes(JsonShape shape) {
    return shape.has(turns + ".role") || shape.has(turns + ".from", turns + ".value");
  }

  @Override
  public boolean takesConversation() {
    return true;
  }

  @Override
  public void read(JsonInput input, ReadOptions options) throws IOException {
    ExportFile file = input.file();
    String stem = file.path().replaceFirst("(?i)(\\.(nd)?jsonl?)?(\\.gz)?$", "");
    String source =
        options.conversation().map(name -> file.isMember() ? name + ":" + stem : name).orElse(stem);
    String prefix = options.conversation().map(name -> name + ":").orElse("");
    input.numberedRecords(
        (record, number, place) -> {
          String id = record.first("id");
          String name = id.isEmpty() ? source + ":" + number + ":" + opening(record) : prefix + id;
          readConversation(name, record, place, input);
        });
  }

  /**
   * A checksum of the instructions, the first question and the first answer. It tells apart the
   * records of two files of one name, and stays the same when a conversation goes on. It is part of
   * stored names: after a change, a repeated import would write everything again.
   */
  private String opening(Item record) throws MalformedLineException {
    ArrayNode opening = JsonInput.JSON.createArrayNode().add(record.first("system"));
    Set<String> speakers = new HashSet<>();
    for (Item turn : record.requiredList(turns)) {
      String role = turn.first("role", "from");
      if (INSTRUCTING_ROLES.contains(role) ? speakers.isEmpty() : speakers.add(role)) {
        opening.add(role);
        Stream.of("content", "value", "tool_calls", "function_call")
            .filter(turn::has)
            .forEach(field -> opening.add(turn.at(field)));
      }
      if (speakers.size() == 2) {
        break;
      }
    }
    CRC32 checksum = new CRC32();
    checksum.update(opening.toString().getBytes(StandardCharsets.UTF_8));
    return HexFormat.of().toHexDigits((int) checksum.getValue());
  }

  private void readConversation(String conversation, Item record, String place, JsonInput input)
      throws IOException, MalformedLineException {
    List<Item> all = record.requiredList(turns);
    if (all.isEmpty()) {
      input.sink().leftOut("empty conversations");
      return;
    }
    String system = record.first("system");
    if (!system.isEmpty()) {
      input.sink().message(new Draft(conversation, "system", 0, system).message(), place);
    }
    for (int i = 0; i < all.size(); i++) {
      boolean isFirst = i == 0;
      input.part(
          all.get(i),
          place + ", turn " + (i + 1),
          (turn, at) -> {
            Draft draft = draft(conversation, turn);
            if (isFirst) {
              draft.keep("tools", record.at("tools"));
            }
            input.sink().message(draft.message(), at);
          });
    }
  }

  private Draft draft(String conversation, Item turn) throws MalformedLineException {
    boolean isShareGpt = turn.has("from") || (!turn.has("role") && equals(SHAREGPT));
    String sender = turn.name(isShareGpt ? "from" : "role");
    String content = isShareGpt ? "value" : "content";
    Draft draft;
    if (turn.at(content).isArray()) {
      draft = ofParts(conversation, sender, turn.list(content));
    } else {
      boolean mayBeSilent =
          turn.has("tool_calls") || turn.has("function_call") || turn.has("refusal");
      draft =
          new Draft(
              conversation,
              sender,
              0,
              mayBeSilent ? turn.optionalText(content) : turn.text(content));
    }
    for (Map.Entry<String, JsonNode> field : turn.node().properties()) {
      if (!MAPPED.contains(field.getKey())) {
        draft.keep(field.getKey(), field.getValue());
      }
    }
    return draft;
  }

  private static Draft ofParts(String conversation, String sender, List<Item> parts)
      throws MalformedLineException {
    List<String> texts = new ArrayList<>();
    List<String> files = new ArrayList<>();
    ArrayNode others = JsonInput.JSON.createArrayNode();
    for (Item part : parts) {
      String file = part.first("image_url.url", "image_url", "file.filename", "input_audio.format");
      if (part.node().isTextual() || part.has("text")) {
        texts.add(part.text(part.has("text") ? "text" : ""));
      } else if (!file.isEmpty()) {
        // A data URL holds the file itself, of which only the type is kept.
        files.add(file.startsWith("data:") ? file.split("[;,]", 2)[0] : file);
      } else {
        others.add(part.node());
      }
    }
    return new Draft(conversation, sender, 0, String.join("\n", texts))
        .with(Fields.ATTACHMENTS, files)
        .keep("parts", others);
  }
}
