package io.tideline.server.command.delivery;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.IdentifierTooLargeException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;

/**
 * The format of inbox rows. Each is a MESSAGE with an {@link Origin}, and names its original in
 * fields too, for programs that read inboxes directly.
 *
 * @param identifierFields the names of the conversation store's identifier fields
 */
public record InboxRows(List<String> identifierFields) {
  public static final String SEQUENCE_ID_FIELD = "conversation_sequence_id";

  /** A thousand copies of a larger message would cost more than reading it when it is pulled. */
  private static final int COPY_BYTES_MAX = 16 << 10;

  public InboxRows {
    identifierFields = List.copyOf(identifierFields);
  }

  /**
   * The row for a message: a copy, or a reference if the message is large, has its own TTL or
   * counted reactions, was edited, added to or recalled, or has a field that a copy needs for
   * itself. So a copy is right for former members too.
   *
   * @param stored the original's row value
   * @param origin whose kind is ignored
   */
  public byte[] ofMessage(Entry stored, Origin origin) {
    Message message = stored.getMessage();
    if (stored.getRecalled()
        || stored.getEditSequenceId() != 0
        || stored.getTtlMs() != 0
        || stored.getReactionsCount() > 0
        || stored.getAdditionSequenceIdsCount() > 0
        || stored.getSerializedSize() > COPY_BYTES_MAX
        || message.containsFields(SEQUENCE_ID_FIELD)
        || identifierFields.stream().anyMatch(message::containsFields)) {
      return reference(origin);
    }
    return encode(
        stored.toBuilder().clearReactionSequenceId(),
        origin.toBuilder().setKind(OriginKind.ORIGIN_KIND_COPY).build());
  }

  /**
   * The same bytes, usually without parsing the original.
   *
   * @param origin of kind COPY
   */
  public byte[] ofMessage(byte[] stored, Origin origin) throws IOException {
    if (stored.length > COPY_BYTES_MAX) {
      return reference(origin);
    }
    byte[] copy = WireCopy.of(stored, fieldsOf(origin), origin);
    return copy != null ? copy : ofMessage(Entry.parseFrom(stored), origin);
  }

  /** The row for a message that is to be read in its conversation. */
  public byte[] reference(Origin origin) {
    return withoutContent(origin.toBuilder().setKind(OriginKind.ORIGIN_KIND_REFERENCE).build());
  }

  /** Whether this is the {@link #originOf} a COPY, or of a row that an application fanned out. */
  public static boolean mayHaveContent(Origin origin) {
    return origin.getKind() == OriginKind.ORIGIN_KIND_COPY
        || origin.getKind() == OriginKind.ORIGIN_KIND_UNSPECIFIED;
  }

  /** The row for any kind of origin but COPY. */
  public byte[] withoutContent(Origin origin) {
    return encode(Entry.newBuilder().setKind(EntryKind.ENTRY_KIND_MESSAGE), origin);
  }

  private byte[] encode(Entry.Builder row, Origin origin) {
    row.getMessageBuilder().putAllFields(fieldsOf(origin));
    return ProtoFormat.encode(row.setOrigin(origin).build());
  }

  private NavigableMap<String, Value> fieldsOf(Origin origin) {
    List<IdentifierValue> identifier =
        IdentifierCodec.decode(origin.getConversation().toByteArray());
    NavigableMap<String, Value> fields = new TreeMap<>();
    for (int i = 0; i < identifier.size(); i++) {
      fields.put(identifierFields.get(i), valueOf(identifier.get(i)));
    }
    // A group that is large from the start is followed after id 0, which the inbox sync of 0.7
    // would refuse.
    long id =
        origin.getForgottenThrough() != 0
            ? origin.getForgottenThrough()
            : Math.max(1, origin.getSequenceId());
    fields.put(SEQUENCE_ID_FIELD, Value.newBuilder().setInt64Value(id).build());
    return fields;
  }

  /** The names of the fields that a COPY has and its original lacks, in UTF-8. */
  public byte[][] addedFields() {
    byte[][] names = new byte[identifierFields.size() + 1][];
    for (int i = 0; i < identifierFields.size(); i++) {
      names[i] = identifierFields.get(i).getBytes(StandardCharsets.UTF_8);
    }
    names[identifierFields.size()] = SEQUENCE_ID_FIELD.getBytes(StandardCharsets.UTF_8);
    return names;
  }

  /**
   * What a row stands for; empty if only for itself. The origin of a row that an application has
   * fanned out has neither kind nor time.
   */
  public Optional<Origin> originOf(Entry row) {
    if (row.hasOrigin()) {
      return Optional.of(row.getOrigin());
    }
    long id = field(row, SEQUENCE_ID_FIELD).getInt64Value();
    List<IdentifierValue> identifier = new ArrayList<>();
    identifierFields.forEach(name -> identifierOf(field(row, name)).ifPresent(identifier::add));
    if (id < 1 || identifier.size() < identifierFields.size()) {
      return Optional.empty();
    }
    try {
      ByteString conversation = ByteString.copyFrom(IdentifierCodec.encode(identifier));
      return Optional.of(
          Origin.newBuilder().setConversation(conversation).setSequenceId(id).build());
    } catch (IdentifierTooLargeException namesNoConversation) {
      return Optional.empty();
    }
  }

  /** The same of a stored row. It does not parse the message of a row that the cluster wrote. */
  public Optional<Origin> originOf(byte[] stored) throws IOException {
    Origin origin = WireEntry.of(stored).origin();
    return origin != null ? Optional.of(origin) : originOf(Entry.parseFrom(stored));
  }

  /**
   * The encoded user that a row's value names in a field; empty for none, and in a large message.
   */
  public static ByteString senderOf(byte[] stored, String senderField) throws IOException {
    Value sender =
        stored.length > COPY_BYTES_MAX
            ? Value.getDefaultInstance()
            : field(Entry.parseFrom(stored), senderField);
    try {
      return identifierOf(sender)
          .map(user -> ByteString.copyFrom(IdentifierCodec.encode(List.of(user))))
          .orElse(ByteString.EMPTY);
    } catch (IdentifierTooLargeException namesNoUser) {
      return ByteString.EMPTY;
    }
  }

  /** An identifier field as a message field. */
  public static Value valueOf(IdentifierValue field) {
    Value.Builder value = Value.newBuilder();
    return switch (field.getKindCase()) {
      case STRING_VALUE -> value.setStringValue(field.getStringValue()).build();
      case INT64_VALUE -> value.setInt64Value(field.getInt64Value()).build();
      case BYTES_VALUE -> value.setBytesValue(field.getBytesValue()).build();
      case KIND_NOT_SET -> throw new IllegalArgumentException("an identifier field of no kind");
    };
  }

  /** A message field as an identifier field, if its type can be one. */
  public static Optional<IdentifierValue> identifierOf(Value value) {
    IdentifierValue.Builder field = IdentifierValue.newBuilder();
    if (value.hasStringValue()) {
      return Optional.of(field.setStringValue(value.getStringValue()).build());
    }
    if (value.hasInt64Value()) {
      return Optional.of(field.setInt64Value(value.getInt64Value()).build());
    }
    return value.hasBytesValue()
        ? Optional.of(field.setBytesValue(value.getBytesValue()).build())
        : Optional.empty();
  }

  private static Value field(Entry row, String name) {
    return row.getMessage().getFieldsOrDefault(name, Value.getDefaultInstance());
  }
}
