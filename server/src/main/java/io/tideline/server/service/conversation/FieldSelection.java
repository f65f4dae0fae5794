package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.Projection;
import io.tideline.server.projection.Projector;
import java.io.IOException;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Cuts fields out of an encoded message by their names, without parsing any value.
 *
 * <p>Threading: immutable.
 */
final class FieldSelection {

  private static final FieldSelection ALL = new FieldSelection(null);

  /** Protobuf encodes a map as a list of entries, each with its key in this field. */
  private static final int KEY_FIELD_NUMBER = 1;

  /** Null for all. */
  private final @Nullable Set<ByteString> names;

  private FieldSelection(@Nullable Set<ByteString> names) {
    this.names = names;
  }

  static FieldSelection of(Collection<String> names) {
    Set<ByteString> encoded = new HashSet<>();
    names.forEach(name -> encoded.add(ByteString.copyFromUtf8(name)));
    return new FieldSelection(encoded);
  }

  static FieldSelection of(Projection projection) {
    if (Projector.isAll(projection)) {
      return ALL;
    }
    return of(projection.getIdsOnly() ? List.of() : projection.getFieldNamesList());
  }

  /** The fields that decide whether a valid filter matches. */
  static FieldSelection of(Filter filter) {
    Set<String> names = new HashSet<>();
    collect(filter, names);
    return of(names);
  }

  private static void collect(Filter filter, Set<String> names) {
    switch (filter.getConditionCase()) {
      case COMPARISON -> collect(filter.getComparison().getFieldName(), names);
      case EXISTS -> collect(filter.getExists(), names);
      case AND -> filter.getAnd().getFiltersList().forEach(part -> collect(part, names));
      case OR -> filter.getOr().getFiltersList().forEach(part -> collect(part, names));
      case NOT -> collect(filter.getNot(), names);
      case CONDITION_NOT_SET ->
          throw new IllegalArgumentException("a filter without a condition was not refused");
    }
  }

  /** A name with dots may be a path into the JSON value of a field. */
  private static void collect(String path, Set<String> names) {
    for (int end = path.length(); end > 0; end = path.lastIndexOf('.', end - 1)) {
      names.add(path.substring(0, end));
    }
  }

  boolean isAll() {
    return names == null;
  }

  /** An encoded message with the selected fields. It may share the bytes of the whole one. */
  ByteString select(ByteString message) throws IOException {
    if (names == null) {
      return message;
    }
    ByteString selected = ByteString.EMPTY;
    CodedInputStream in = aliasing(message);
    for (int start = 0; in.readTag() != 0; start = in.getTotalBytesRead()) {
      int outer = in.pushLimit(in.readRawVarint32());
      boolean isWanted = names.contains(find(in, KEY_FIELD_NUMBER));
      in.skipRawBytes(in.getBytesUntilLimit());
      in.popLimit(outer);
      if (isWanted) {
        selected = selected.concat(message.substring(start, in.getTotalBytesRead()));
      }
    }
    return selected;
  }

  /** Reads on to a length-delimited field, and returns its content; empty if there is none. */
  static ByteString find(CodedInputStream in, int fieldNumber) throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (WireFormat.getTagFieldNumber(tag) == fieldNumber) {
        return in.readBytes();
      }
      in.skipField(tag);
    }
    return ByteString.EMPTY;
  }

  /** A reader that copies no bytes. */
  static CodedInputStream aliasing(ByteString bytes) {
    CodedInputStream in = bytes.newCodedInput();
    in.enableAliasing(true);
    return in;
  }
}
