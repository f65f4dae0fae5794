package io.tideline.server.access;

import com.fasterxml.jackson.core.JsonFactory;
import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.google.common.base.Ascii;
import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.AdoptMembersRequest;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.EraseUserRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.LoadTimelinesRequest;
import io.tideline.proto.v1.Need;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.text.Graphemes;
import io.tideline.server.trace.Trace;
import java.io.IOException;
import java.io.StringWriter;
import java.io.UncheckedIOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * One line of the audit log, while it is put together. It takes of a request either its timelines
 * alone, or all of one that has neither content nor a token.
 *
 * <p>Threading: safe for many threads.
 */
final class AuditLine {
  /** Names are the callers' own: none may end a line, or steer the terminal of who reads it. */
  static final JsonFactory JSON =
      JsonFactory.builder().enable(JsonWriteFeature.ESCAPE_NON_ASCII).build();

  /** As many as a read may name. Searches and fan-outs may name more, which are counted. */
  private static final int TIMELINES_MAX = 1_000;

  /** Of a field of an identifier: enough to know it. */
  private static final int FIELD_CHARS_MAX = 128;

  /** Of all timelines as they are written: room for a thousand with two long fields in ASCII. */
  private static final int TIMELINES_CHARS_MAX = 256 << 10;

  /** The time, the names of the fields, and what is added while the call runs. */
  private static final int OTHER_CHARS_MAX = 1 << 10;

  /** The longest that JSON makes of a character. */
  private static final int ESCAPE_CHARS = 6;

  /** Room for all grants of an account. */
  private static final int REQUEST_CHARS_MAX = 16 << 10;

  /** Larger ones are split points, or not valid; their text would be several times as large. */
  private static final int REQUEST_BYTES_MAX = 64 << 10;

  // Guarded by this.
  private final Map<String, String> fields = new LinkedHashMap<>();
  private final Set<String> stores = new LinkedHashSet<>();
  private final List<List<String>> timelines = new ArrayList<>();
  private int timelinesChars;
  private int timelinesCharsMax = TIMELINES_CHARS_MAX;
  private long moreTimelines;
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

  /** Only of a method that changes stores, partitions or accounts. */
  AuditLine withRequest(Message request) {
    // It must keep neither content nor the names that are to leave the disks.
    String text =
        switch (request) {
          case EraseRequest erase ->
              "timelines: %d prefixes: %d"
                  .formatted(erase.getTimelinesCount(), erase.getPrefixesCount());
          case EraseUserRequest erase -> "with_messages: " + erase.getWithMessages();
          case RemoveCursorsRequest remove ->
              remove.getAllTimelines()
                  ? "all_timelines: true"
                  : "timelines: " + remove.getTimelinesCount();
          case AdoptMembersRequest adopt -> "page_token: " + adopt.getPageToken().size() + " bytes";
          case LoadTimelinesRequest load -> "pieces: " + load.getPiecesCount();
          default ->
              request.getSerializedSize() > REQUEST_BYTES_MAX
                  ? request.getSerializedSize() + " bytes"
                  : TextFormat.printer().emittingSingleLine(true).printToString(request).strip();
        };
    return put("request", Graphemes.truncate(text, REQUEST_CHARS_MAX, "..."));
  }

  /** Those that it names, at whatever depth. */
  synchronized AuditLine withTimelinesOf(Message request) {
    collect(request);
    return this;
  }

  /** Tells a read of content from one that lists ids and times. */
  synchronized AuditLine withContentOf(Need need, Message request) {
    content = need == Need.NEED_READ ? ContentUse.of(request) : ContentUse.NONE;
    return this;
  }

  /** As {@link #withTimelinesOf}, with less room; how many characters they have taken. */
  synchronized int addTimelinesOf(Message request, int charsMax) {
    timelinesCharsMax = charsMax;
    collect(request);
    return timelinesChars;
  }

  private void collect(Object value) {
    switch (value) {
      case TimelineId timeline -> add(timeline.getFieldsList());
      // Its lists of users are no prefixes, and an erasure would not find them here.
      case ChangeMembersRequest change -> collect(change.getTimeline());
      case List<?> values when !values.isEmpty() && values.getFirst() instanceof IdentifierValue ->
          add(values.stream().map(IdentifierValue.class::cast).toList());
      case List<?> values -> values.forEach(this::collect);
      case Message message -> message.getAllFields().values().forEach(this::collect);
      default -> {}
    }
  }

  private void add(List<IdentifierValue> identifier) {
    if (moreTimelines == 0 && timelines.size() < TIMELINES_MAX) {
      List<String> timeline =
          identifier.stream().limit(IdentifierCodec.FIELDS_MAX).map(AuditLine::text).toList();
      int chars = writtenChars(timeline);
      if (timelinesChars + chars <= timelinesCharsMax) {
        timelines.add(timeline);
        timelinesChars += chars;
        return;
      }
    }
    moreTimelines++;
  }

  /** How long it will be at most, when its call has ended. */
  synchronized int charsMax() {
    return OTHER_CHARS_MAX + writtenChars(fields.values()) + writtenChars(stores) + timelinesChars;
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
