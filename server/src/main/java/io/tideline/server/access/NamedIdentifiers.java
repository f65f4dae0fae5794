package io.tideline.server.access;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.IdentifierValue;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the timelines and users in an encoded request or reply, at any depth. The types of its
 * fields tell them apart, so a new field needs no code here:
 *
 * <ul>
 *   <li>A {@link TimelineId}, or a list of values called {@code fields} or {@code prefix}, is the
 *       identifier of a timeline or its beginning.
 *   <li>Any other {@link IdentifierValue} is a user of a messenger.
 * </ul>
 *
 * <p>Content is skipped unparsed.
 */
final class NamedIdentifiers {
  private static final Set<String> PARTS_OF_A_TIMELINE = Set.of("fields", "prefix");

  /** By type, whether it can hold an identifier. */
  private static final Map<Descriptor, Boolean> MAY_NAME = new ConcurrentHashMap<>();

  private final Consumer<List<IdentifierValue>> timelines;
  private final Consumer<IdentifierValue> users;

  NamedIdentifiers(Consumer<List<IdentifierValue>> timelines, Consumer<IdentifierValue> users) {
    this.timelines = timelines;
    this.users = users;
  }

  /** Whether a field's values are users. */
  static boolean isUser(FieldDescriptor field) {
    return isValue(field) && !PARTS_OF_A_TIMELINE.contains(field.getName());
  }

  /** Whether a type has such a field, at any depth. */
  static boolean hasField(Descriptor type, Predicate<FieldDescriptor> wanted) {
    return hasField(type, wanted, new HashSet<>());
  }

  private static boolean hasField(
      Descriptor type, Predicate<FieldDescriptor> wanted, Set<Descriptor> seen) {
    return seen.add(type)
        && type.getFields().stream()
            .anyMatch(
                field ->
                    wanted.test(field)
                        || (isMessage(field) && hasField(field.getMessageType(), wanted, seen)));
  }

  /** Reports them in the order of the bytes, which this node must have encoded. */
  void find(Descriptor type, CodedInputStream in) {
    try {
      read(type, in);
    } catch (IOException e) {
      throw new IllegalStateException("an own " + type.getName() + " cannot be read", e);
    }
  }

  private void read(Descriptor type, CodedInputStream in) throws IOException {
    List<IdentifierValue> parts = new ArrayList<>();
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      FieldDescriptor field = type.findFieldByNumber(WireFormat.getTagFieldNumber(tag));
      // A parsed request keeps a field of the wrong wire type as an unknown one.
      if (field == null
          || WireFormat.getTagWireType(tag) != WireFormat.WIRETYPE_LENGTH_DELIMITED
          || !mayName(field)) {
        var _ = in.skipField(tag);
        continue;
      }
      int outer = in.pushLimit(in.readRawVarint32());
      if (isUser(field)) {
        users.accept(IdentifierValue.parseFrom(in));
      } else if (isValue(field)) {
        parts.add(IdentifierValue.parseFrom(in));
      } else {
        read(field.getMessageType(), in);
      }
      in.popLimit(outer);
    }
    if (!parts.isEmpty()) {
      timelines.accept(parts);
    }
  }

  private static boolean mayName(FieldDescriptor field) {
    return isValue(field)
        || (isMessage(field)
            && MAY_NAME.computeIfAbsent(
                field.getMessageType(), type -> hasField(type, NamedIdentifiers::isValue)));
  }

  private static boolean isValue(FieldDescriptor field) {
    return isMessage(field) && field.getMessageType().equals(IdentifierValue.getDescriptor());
  }

  private static boolean isMessage(FieldDescriptor field) {
    return field.getJavaType() == FieldDescriptor.JavaType.MESSAGE;
  }
}
