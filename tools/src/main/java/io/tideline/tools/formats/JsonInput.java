package io.tideline.tools.formats;

import com.fasterxml.jackson.core.JsonLocation;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.JsonToken;
import com.fasterxml.jackson.core.StreamReadFeature;
import com.fasterxml.jackson.core.exc.StreamConstraintsException;
import com.fasterxml.jackson.core.io.JsonEOFException;
import com.fasterxml.jackson.core.json.JsonReadFeature;
import com.fasterxml.jackson.databind.DeserializationFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.tools.chat.LogRecord;
import io.tideline.tools.chat.MalformedLineException;
import io.tideline.tools.chat.OpenQuestionException;
import io.tideline.tools.chat.RecordSplitter;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Set;

/**
 * Hands the objects of a JSON file to a reader, and holds only one of them in memory. It counts
 * what the reader has not {@linkplain Item taken}.
 */
record JsonInput(ExportFile file, ExportSink sink) {
  static final JsonMapper JSON =
      JsonMapper.builder()
          .enable(JsonReadFeature.ALLOW_NON_NUMERIC_NUMBERS, JsonReadFeature.ALLOW_TRAILING_COMMA)
          .disable(StreamReadFeature.AUTO_CLOSE_SOURCE)
          // Slack's times are ids too, so they keep every digit.
          .enable(DeserializationFeature.USE_BIG_DECIMAL_FOR_FLOATS)
          .disable(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
          .build();

  private static final String MESSAGES = "messages";
  private static final String COPY_AGAIN = "Copy or export it again, and repeat the command.";

  /** Reads one record. If it throws, that record is bad. */
  interface RecordReader {
    void read(Item record, String place) throws IOException, MalformedLineException;
  }

  /** As {@link RecordReader}. Records count from 1, bad ones too, but not empty lines. */
  interface NumberedReader {
    void read(Item record, long number, String place) throws IOException, MalformedLineException;
  }

  /** Reads one message of a chat, whose other fields are in {@code chat}. */
  interface MessageReader {
    void read(Item chat, Item message, String place) throws IOException, MalformedLineException;
  }

  private interface ChatVisitor {
    /** Begins at the start of a value, and stops at its end. */
    void visit(JsonParser parser) throws IOException;
  }

  /** Reads JSON Lines, an array of objects, or indented objects that follow each other. */
  void records(RecordReader reader) throws IOException {
    numberedRecords((record, _, place) -> reader.read(record, place));
  }

  void numberedRecords(NumberedReader reader) throws IOException {
    String after = "";
    try (InputStream in = file.open()) {
      RecordSplitter splitter = RecordSplitter.of(in, file.isMember() ? file.path() + ", " : "");
      LogRecord record;
      long count = 0;
      while ((record = splitter.next(count + 1)) != null) {
        if (record.isBlank()) {
          continue;
        }
        long number = ++count;
        after = record.place();
        try {
          part(parse(record), after, (item, place) -> reader.read(item, number, place));
        } catch (MalformedLineException malformed) {
          sink.bad(after, malformed.reason());
        }
      }
      if (count == 0 && file.head().isBlank()) {
        sink.bad(file.place(1), "the file is empty");
      }
    } catch (EOFException cut) {
      throw new ToolException(
          ExitCode.DATA,
          after.isEmpty()
              ? file.path() + " is cut off within its first record"
              : "the file is cut off after " + after,
          COPY_AGAIN,
          cut);
    }
  }

  /** The value at the parser; null at the end. */
  JsonNode tree(JsonParser parser) throws IOException {
    return JSON.reader(new ItemNodes(sink)).readTree(parser);
  }

  private Item parse(LogRecord record) throws IOException, MalformedLineException {
    if (record.isOpen() && endsWithinObject(record)) {
      throw new MalformedLineException("the file is cut off here");
    }
    try (JsonParser parser = JSON.createParser(record.text())) {
      JsonNode node = tree(parser);
      if (node == null || parser.nextToken() != null) {
        throw new MalformedLineException("not JSON Lines: a line must hold exactly one object");
      }
      return new Item(node);
    } catch (JsonProcessingException malformed) {
      throw new MalformedLineException(
          record.isOpen() && isCut(malformed) ? "the file is cut off here" : cause(malformed));
    }
  }

  /** A parser would only find fault with the half of a word or a character at the end. */
  private static boolean endsWithinObject(LogRecord record) {
    String text = new String(record.bytes(), StandardCharsets.UTF_8).trim();
    return text.startsWith("{") && !text.endsWith("}");
  }

  /** Reads a record, or a part of one, whose fault does not spoil the others. */
  void part(Item item, String place, RecordReader reader) throws IOException {
    try {
      if (!item.node().isObject()) {
        throw new MalformedLineException("not a JSON object");
      }
      reader.read(item, place);
      item.countRest("", sink);
    } catch (OpenQuestionException open) {
      throw Exports.ask(place, open);
    } catch (MalformedLineException malformed) {
      item.take("");
      sink.bad(place, malformed.reason());
    }
  }

  /** Counts a record as a whole, so that its fields need no count. */
  void leaveOut(Item record, String reason) throws IOException {
    record.take("");
    sink.leftOut(reason);
  }

  /** Counts an event, and has it read if the sink wants that. */
  void event(Item record, String place, RecordReader reader) throws IOException {
    try {
      if (sink.readsEvents()) {
        reader.read(record, place);
      }
    } catch (OpenQuestionException open) {
      throw Exports.ask(place, open);
    } catch (MalformedLineException malformed) {
      sink.unclearEvent("malformed events", place);
    }
    leaveOut(record, ExportSink.EVENTS);
  }

  /**
   * Reads chats: objects with a list {@code messages} of any length. A first pass collects their
   * other fields, which may stand behind that list.
   *
   * @param kept the fields of a chat that the reader needs
   * @param containers the fields whose values hold further chats
   */
  void chats(Set<String> kept, Set<String> containers, MessageReader reader) throws IOException {
    List<ObjectNode> chats = new ArrayList<>();
    walk(
        parser -> collect(parser, kept, containers, chats),
        other -> count(other, "outside any chat"));
    if (chats.stream().noneMatch(chat -> chat.has(MESSAGES))) {
      throw new ToolException(
          ExitCode.DATA,
          file.path() + " has no list '" + MESSAGES + "'",
          "Check that it is the right file, and the right --format.");
    }
    Iterator<ObjectNode> inOrder = chats.iterator();
    walk(parser -> readChat(parser, containers, inOrder, reader), JsonParser::skipChildren);
  }

  private void collect(
      JsonParser parser, Set<String> kept, Set<String> containers, List<ObjectNode> chats)
      throws IOException {
    ObjectNode chat = new ItemNodes(sink).objectNode();
    chats.add(chat);
    while (parser.nextFieldName() != null) {
      String name = parser.currentName();
      JsonToken value = parser.nextToken();
      if (kept.contains(name)) {
        chat.set(name, tree(parser));
      } else if (containers.contains(name)) {
        eachObject(
            parser, inner -> collect(inner, kept, containers, chats), other -> count(other, name));
      } else if (name.equals(MESSAGES) && value == JsonToken.START_ARRAY) {
        chat.putArray(MESSAGES);
        skipMessages(parser);
      } else {
        count(parser, name);
      }
    }
  }

  /** Skipping takes no memory, so it finds a message that is too long to be held. */
  private void skipMessages(JsonParser parser) throws IOException {
    while (parser.nextToken() != JsonToken.END_ARRAY) {
      JsonLocation start = parser.currentTokenLocation();
      parser.skipChildren();
      if (parser.currentLocation().getByteOffset() - start.getByteOffset()
          > RecordSplitter.RECORD_BYTES_MAX) {
        throw tooLarge(start, "it is longer than " + RecordSplitter.RECORD_BYTES_MAX + " bytes");
      }
    }
  }

  private ToolException tooLarge(JsonLocation at, String cause) {
    return new ToolException(
        ExitCode.DATA,
        file.place(at.getLineNr()) + ": " + cause,
        "Shorten or remove it. Nothing was written.");
  }

  /** As {@link Item#countRest}, for a value of any size. */
  private void count(JsonParser parser, String name) throws IOException {
    if (parser.currentToken() == JsonToken.START_OBJECT) {
      for (String key = parser.nextFieldName(); key != null; key = parser.nextFieldName()) {
        parser.nextToken();
        count(parser, Item.below(name, key));
      }
    } else if (parser.currentToken() == JsonToken.START_ARRAY) {
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        count(parser, name);
      }
    } else {
      new Item(tree(parser)).countRest(name, sink);
    }
  }

  private void readChat(
      JsonParser parser, Set<String> containers, Iterator<ObjectNode> chats, MessageReader reader)
      throws IOException {
    Item chat = new Item(chats.next());
    RecordReader ofChat = (message, place) -> reader.read(chat, message, place);
    for (String name = parser.nextFieldName(); name != null; name = parser.nextFieldName()) {
      if (parser.nextToken() == JsonToken.START_ARRAY && name.equals(MESSAGES)) {
        while (parser.nextToken() != JsonToken.END_ARRAY) {
          String place = file.place(parser.currentTokenLocation().getLineNr());
          part(new Item(tree(parser)), place, ofChat);
        }
      } else if (containers.contains(name)) {
        eachObject(
            parser, inner -> readChat(inner, containers, chats, reader), JsonParser::skipChildren);
      } else {
        parser.skipChildren();
      }
    }
    chat.countRest("", sink);
  }

  /** Visits the current value if it is an object, and the objects in it if it is an array. */
  private static void eachObject(JsonParser parser, ChatVisitor visitor, ChatVisitor ofScalars)
      throws IOException {
    if (parser.currentToken() == JsonToken.START_OBJECT) {
      visitor.visit(parser);
    } else if (parser.currentToken() == JsonToken.START_ARRAY) {
      while (parser.nextToken() != JsonToken.END_ARRAY) {
        eachObject(parser, visitor, ofScalars);
      }
    } else {
      ofScalars.visit(parser);
    }
  }

  private void walk(ChatVisitor visitor, ChatVisitor ofScalars) throws IOException {
    try (InputStream in = file.open();
        JsonParser parser = JSON.createParser(in)) {
      try {
        while (parser.nextToken() != null) {
          eachObject(parser, visitor, ofScalars);
        }
      } catch (StreamConstraintsException limit) {
        throw tooLarge(
            parser.currentLocation(), limit.getOriginalMessage().replaceFirst(", from `.*`", ""));
      } catch (JsonProcessingException malformed) {
        JsonLocation at = parser.currentLocation();
        boolean isAtEnd =
            parser.releaseBuffered(OutputStream.nullOutputStream()) == 0 && in.read() < 0;
        throw new ToolException(
            ExitCode.DATA,
            file.place(at.getLineNr())
                + (isCut(malformed) || isAtEnd
                    ? ": the file is cut off here"
                    : ", column " + at.getColumnNr() + ": " + cause(malformed)),
            COPY_AGAIN,
            malformed);
      }
    }
  }

  private static boolean isCut(JsonProcessingException malformed) {
    return malformed instanceof JsonEOFException
        || malformed.getOriginalMessage().startsWith("Unexpected end-of-input");
  }

  /** Without the parser's advice to programmers. */
  private static String cause(JsonProcessingException malformed) {
    return "not JSON: "
        + malformed
            .getOriginalMessage()
            .replaceFirst("(?s)(\n| \\(not recognized as| \\((for|start marker)|, from `).*", "");
  }
}
