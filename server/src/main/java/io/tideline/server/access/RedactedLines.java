package io.tideline.server.access;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.core.JsonParser;
import com.fasterxml.jackson.core.JsonToken;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.RevokeUserRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.io.StringWriter;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Gives lines of the audit log without erased identifiers: an empty array takes their place among
 * the timelines, an empty text among the users and in an end user's name as the caller, and the
 * word "erased" in a request. Those are all the places that an {@link AuditRule} has for them.
 * Other lines come back unchanged.
 */
final class RedactedLines implements UnaryOperator<String> {

  /** The fields of a {@link TimelineId} in a request, such as a split point. */
  private static final Pattern IDENTIFIER =
      Pattern.compile("(?:fields \\{ \\w+_value: (?:-?\\d+|\"(?:[^\"\\\\]++|\\\\.)*+\") \\} )+");

  /**
   * The methods whose lines have users as timelines, after the conversation. Of ChangeConversation,
   * only those of release 0.6 do.
   */
  private static final List<String> WITH_USERS_AS_TIMELINES =
      List.of("TimelineService/CheckDelivery", "MemberService/ChangeConversation");

  /** Begins a caller that is an end user; "ISSUER/USER" follows. */
  private static final String END_USER = "user:";

  /** The request of a revocation, as releases before 0.8 wrote it. */
  private static final Pattern NAMED_REVOCATION =
      Pattern.compile("(issuer: \"[^\"]*\" )user: \".*\"");

  private final String store;
  private final Set<String> messengers;
  private final List<IdentifierField> schema;
  private final Predicate<byte[]> isErased;

  /** As {@link AuditRedaction#redact}. */
  RedactedLines(
      String store,
      Set<String> messengers,
      List<IdentifierField> schema,
      Predicate<byte[]> isErased) {
    this.store = store;
    this.messengers = messengers;
    this.schema = schema;
    this.isErased = isErased;
  }

  @Override
  public String apply(String line) {
    boolean mayName =
        line.contains("fields { ")
            || line.contains('"' + store + '"')
            || messengers.stream().anyMatch(one -> line.contains('"' + one + '"'))
            || (!messengers.isEmpty()
                && (line.contains('"' + END_USER) || line.contains("/RevokeUser")));
    if (!mayName) {
      return line;
    }
    StringWriter text = new StringWriter();
    boolean isChanged = false;
    try (JsonParser in = AuditLine.JSON.createParser(line);
        JsonGenerator out = AuditLine.JSON.createGenerator(text)) {
      boolean isOfStore = false;
      boolean isOfMessenger = false;
      in.nextToken();
      out.writeStartObject();
      while (in.nextToken() == JsonToken.FIELD_NAME) {
        String name = in.currentName();
        out.writeFieldName(name);
        in.nextToken();
        switch (name) {
          case "caller" -> {
            String caller = callerWithoutErased(in.getText());
            isChanged |= !caller.equals(in.getText());
            out.writeString(caller);
          }
          case "request" -> {
            String request = revocationWithoutErased(withoutErased(in.getText()));
            isChanged |= !request.equals(in.getText());
            out.writeString(request);
          }
          case "stores" -> {
            List<String> stores = texts(in);
            isOfStore = stores.contains(store);
            // A call may name the inboxes by mistake, in place of the conversation store.
            isOfMessenger =
                stores.stream().anyMatch(messengers::contains)
                    || (isOfStore && !messengers.isEmpty());
            write(stores, out);
          }
          case "users" -> {
            List<String> users = texts(in);
            List<String> kept = isOfMessenger ? withoutErased(users) : users;
            isChanged |= !kept.equals(users);
            write(kept, out);
          }
          case "timelines" -> {
            out.writeStartArray();
            boolean hasUsers =
                isOfMessenger && WITH_USERS_AS_TIMELINES.stream().anyMatch(line::contains);
            for (int i = 0; in.nextToken() == JsonToken.START_ARRAY; i++) {
              List<String> fields = texts(in);
              List<String> kept = hasUsers && i > 0 ? withoutErased(fields) : fields;
              boolean goes = isOfStore && isErased(typed(fields));
              isChanged |= goes || !kept.equals(fields);
              write(goes ? List.of() : kept, out);
            }
            out.writeEndArray();
          }
          default -> out.copyCurrentStructure(in);
        }
      }
    } catch (IOException halfALine) {
      // A crash has cut it. What could be read of it is in the text, which closing has completed.
      return isChanged ? text.toString() : line;
    }
    return isChanged ? text.toString() : line;
  }

  private static List<String> texts(JsonParser in) throws IOException {
    List<String> texts = new ArrayList<>();
    while (in.nextToken() == JsonToken.VALUE_STRING) {
      texts.add(in.getText());
    }
    return texts;
  }

  private static void write(List<String> texts, JsonGenerator out) throws IOException {
    out.writeArray(texts.toArray(String[]::new), 0, texts.size());
  }

  /** The leading fields that are valid: a line also has names that were refused, or erased. */
  private List<IdentifierValue> typed(List<String> fields) {
    List<IdentifierValue> values = new ArrayList<>();
    for (int i = 0; i < Math.min(fields.size(), schema.size()); i++) {
      IdentifierValue.Builder value = IdentifierValue.newBuilder();
      try {
        values.add(
            switch (schema.get(i).getType()) {
              case IDENTIFIER_TYPE_INT64 ->
                  value.setInt64Value(Long.parseLong(fields.get(i))).build();
              case IDENTIFIER_TYPE_BYTES ->
                  value
                      .setBytesValue(ByteString.copyFrom(HexFormat.of().parseHex(fields.get(i))))
                      .build();
              default -> value.setStringValue(fields.get(i)).build();
            });
        var _ = IdentifierCodec.encodePrefix(values);
      } catch (IllegalArgumentException refused) {
        return values.subList(0, i);
      }
    }
    return values;
  }

  private List<String> withoutErased(List<String> users) {
    return users.stream().map(user -> isErased(typed(List.of(user))) ? "" : user).toList();
  }

  /** Of any issuer: many lines of a user name no store, and policies change. */
  private String callerWithoutErased(String caller) {
    int user = caller.indexOf('/') + 1;
    return caller.startsWith(END_USER) && isErasedUser(caller.substring(user))
        ? caller.substring(0, user)
        : caller;
  }

  private String revocationWithoutErased(String request) {
    Matcher named = NAMED_REVOCATION.matcher(request);
    try {
      return named.matches()
              && isErasedUser(TextFormat.parse(request, RevokeUserRequest.class).getUser())
          ? named.group(1) + "user: erased"
          : request;
    } catch (TextFormat.ParseException noRevocation) {
      return request;
    }
  }

  /** A token spells a user of bytes as their UTF-8. */
  private boolean isErasedUser(String user) {
    if (messengers.isEmpty() || user.isEmpty()) {
      return false;
    }
    boolean isBytes = schema.getFirst().getType() == IdentifierType.IDENTIFIER_TYPE_BYTES;
    List<IdentifierValue> fields =
        typed(List.of(isBytes ? HexFormat.of().formatHex(user.getBytes(UTF_8)) : user));
    return !fields.isEmpty() && isErased(fields);
  }

  /** Of any store: a request to split a partition does not name it. */
  private String withoutErased(String request) {
    return IDENTIFIER
        .matcher(request)
        .replaceAll(
            found -> isErased(found.group()) ? "erased " : Matcher.quoteReplacement(found.group()));
  }

  private boolean isErased(String fields) {
    try {
      return isErased(TextFormat.parse(fields, TimelineId.class).getFieldsList());
    } catch (TextFormat.ParseException | IllegalArgumentException noIdentifier) {
      return false;
    }
  }

  private boolean isErased(List<IdentifierValue> fields) {
    return isErased.test(IdentifierCodec.encodePrefix(fields));
  }
}
