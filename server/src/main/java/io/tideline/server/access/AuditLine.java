package io.tideline.server.access;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.google.common.base.Ascii;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Message;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.text.Graphemes;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * One line of the audit log, while it is put together. It takes of a call what the method's {@link
 * AuditRule} says.
 *
 * <p>Threading: safe for many threads.
 */
final class AuditLine {
  /** Names are the callers' own: none may end a line, or steer the terminal of who reads it. */
  static final JsonFactory JSON =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  /**
   * Of timelines, and of users: as many as a read may name. Searches and fan-outs may name more,
   * which are counted.
   */
  private static final int NAMES_MAX = 1_000;

  /** Of a field of an identifier: enough to know it. */
  private static final int FIELD_CHARS_MAX = 128;

  /** Of all timelines and users as written: room for a thousand with two long fields in ASCII. */
  private static final int NAMES_CHARS_MAX = 256 << 10;

  /** The time, the names of the fields, and what is added while the call runs. */
  private static final int OTHER_CHARS_MAX = 1 << 10;

  /** The longest that JSON makes of a character. */
  private static final int ESCAPE_CHARS = 6;

  /** Room for all grants of an account. */
  private static final int REQUEST_CHARS_MAX = 16 << 10;

  // Guarded by this.
  private final Map<String, String> fields = new LinkedHashMap<>();
  private final Set<String> stores = new LinkedHashSet<>();
  private final List<List<String>> timelines = new ArrayList<>();
  private final Set<String> users = new LinkedHashSet<>();
  private int namesChars;
  private int namesCharsMax = NAMES_CHARS_MAX;
  private long moreTimelines;
  private long moreUsers;
  private long count;
  private ContentUse content = ContentUse.NONE;

  /** In a thread that works for the call, if the line is about one. */
  AuditLine(String caller, String address, String method) {
    fields.put("caller", caller);
    fields.put("address", address);
    fields.put("method", method);
    Trace trace = Trace.current();
    if (trace != null) {
      fields.put("trace_id", trace.id());
    }
  }

  synchronized AuditLine put(String name, String value) {
    fields.put(name, value);
    return this;
  }

  synchronized void addStore(String store) {
    stores.add(store);
  }

  /** The line stands for so many calls. */
  synchronized AuditLine withCount(long calls) {
    count = calls;
    return this;
  }

  /** Leaves timelines and users less room than usual. */
  synchronized AuditLine withNamesMax(int chars) {
    namesCharsMax = chars;
    return this;
  }

  synchronized AuditLine withRequest(AuditRule rule, Message request) {
    switch (rule) {
      case AuditRule.OfChange change ->
          fields.put(
              "request",
              Graphemes.truncate(change.text().apply(request), REQUEST_CHARS_MAX, "..."));
      case AuditRule.OfContent ofContent -> {
        content = ofContent.use().apply(request);
        new NamedIdentifiers(timeline -> addTimeline(texts(timeline)), this::addUser)
            .find(request.getDescriptorForType(), request.toByteString().newCodedInput());
      }
    }
    return this;
  }

  /** Adds the timelines that the server has chosen, each once. */
  synchronized void addReply(AuditRule rule, byte[] reply, int size) {
    if (rule instanceof AuditRule.OfContent ofContent && ofContent.reply() != null) {
      Set<List<String>> known = new HashSet<>(timelines);
      Consumer<List<IdentifierValue>> addOnce =
          identifier -> {
            List<String> timeline = texts(identifier);
            if (known.add(timeline)) {
              addTimeline(timeline);
            }
          };
      // The users in a reply are content.
      new NamedIdentifiers(addOnce, _ -> {})
          .find(ofContent.reply(), CodedInputStream.newInstance(reply, 0, size));
    }
  }

  /** How many characters its timelines and users take. */
  synchronized int namesChars() {
    return namesChars;
  }

  private void addTimeline(List<String> timeline) {
    if (moreTimelines == 0 && timelines.size() < NAMES_MAX && takeRoom(timeline)) {
      timelines.add(timeline);
    } else {
      moreTimelines++;
    }
  }

  private void addUser(IdentifierValue value) {
    String user = text(value);
    if (users.contains(user)) {
      return;
    }
    if (users.size() < NAMES_MAX && takeRoom(List.of(user))) {
      users.add(user);
    } else {
      moreUsers++;
    }
  }

  private boolean takeRoom(List<String> name) {
    int chars = writtenChars(name);
    boolean fits = namesChars + chars <= namesCharsMax;
    namesChars += fits ? chars : 0;
    return fits;
  }

  private static List<String> texts(List<IdentifierValue> identifier) {
    return identifier.stream().limit(IdentifierCodec.FIELDS_MAX).map(AuditLine::text).toList();
  }

  /** How long it will be at most when its call has ended, but for the timelines of its reply. */
  synchronized int charsMax() {
    return OTHER_CHARS_MAX + writtenChars(fields.values()) + writtenChars(stores) + namesChars;
  }

  /** At most, as an array of JSON and a comma. */
  private static int writtenChars(Collection<String> texts) {
    int chars = "[],".length();
    for (String text : texts) {
      chars += "'',".length();
      for (int i = 0; i < text.length(); i++) {
        char c = text.charAt(i);
        chars += c >= ' ' && c <= '~' && c != '"' && c != '\\' ? 1 : ESCAPE_CHARS;
      }
    }
    return chars;
  }

  private static String text(IdentifierValue value) {
    String text =
        switch (value.getKindCase()) {
          case STRING_VALUE -> value.getStringValue();
          case INT64_VALUE -> Long.toString(value.getInt64Value());
          case BYTES_VALUE -> HexFormat.of().formatHex(value.getBytesValue().toByteArray());
          case KIND_NOT_SET -> "";
        };
    return Graphemes.truncate(text, FIELD_CHARS_MAX, "...");
  }

  /** One JSON object in ASCII, and the end of the line. */
  synchronized String toJson(Instant time) {
    StringWriter text = new StringWriter();
    try (JsonGenerator json = JSON.createGenerator(text)) {
      json.writeStartObject();
      json.writeStringField("time", time.toString());
      for (Map.Entry<String, String> field : fields.entrySet()) {
        json.writeStringField(field.getKey(), field.getValue());
      }
      if (!stores.isEmpty()) {
        json.writeFieldName("stores");
        json.writeArray(stores.toArray(String[]::new), 0, stores.size());
      }
      if (!timelines.isEmpty()) {
        json.writeArrayFieldStart("timelines");
        for (List<String> timeline : timelines) {
          json.writeArray(timeline.toArray(String[]::new), 0, timeline.size());
        }
        json.writeEndArray();
      }
      if (moreTimelines > 0) {
        json.writeNumberField("more_timelines", moreTimelines);
      }
      if (!users.isEmpty()) {
        json.writeFieldName("users");
        json.writeArray(users.toArray(String[]::new), 0, users.size());
      }
      if (moreUsers > 0) {
        json.writeNumberField("more_users", moreUsers);
      }
      if (content != ContentUse.NONE) {
        json.writeStringField("content", Ascii.toLowerCase(content.name()));
      }
      if (count > 0) {
        json.writeNumberField("count", count);
      }
      json.writeEndObject();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    return Tokens.withoutSecrets(text.toString()) + "\n";
  }
}
