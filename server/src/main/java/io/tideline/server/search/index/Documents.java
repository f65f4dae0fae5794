package io.tideline.server.search.index;

import com.google.common.base.Utf8;
import com.google.common.collect.Maps;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.ExtensionRegistryLite;
import com.google.protobuf.WireFormat;
import io.tideline.proto.v1.GeoPoint;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.IndexSchema;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.identifier.Tuples;
import io.tideline.server.json.JsonPath;
import io.tideline.server.json.JsonValues;
import io.tideline.server.search.text.Analyzers;
import io.tideline.server.search.text.Chain;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import org.apache.lucene.analysis.Analyzer;
import org.apache.lucene.analysis.miscellaneous.PerFieldAnalyzerWrapper;
import org.apache.lucene.document.DoubleField;
import org.apache.lucene.document.Field;
import org.apache.lucene.document.KeywordField;
import org.apache.lucene.document.LatLonDocValuesField;
import org.apache.lucene.document.LatLonPoint;
import org.apache.lucene.document.LongField;
import org.apache.lucene.document.NumericDocValuesField;
import org.apache.lucene.document.SortedDocValuesField;
import org.apache.lucene.document.StringField;
import org.apache.lucene.document.TextField;
import org.apache.lucene.index.IndexableField;
import org.apache.lucene.index.Term;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/**
 * Makes the documents of one index from rows. Only the fields that its paths may lead into are
 * parsed.
 *
 * <p>Threading: safe for many threads.
 */
public final class Documents {

  private static final int MESSAGE_FIELD = tag(io.tideline.proto.v1.Message.FIELDS_FIELD_NUMBER);
  private static final int MAP_KEY = tag(1);
  private static final int MAP_VALUE = tag(2);

  private final IndexKind kind;

  /** In the order of stored fields, which decides whose list is the one too many. */
  private final Map<String, IndexField> declared = new TreeMap<>();

  private final Set<String> parsed = new HashSet<>();
  private final Map<Integer, IndexField> ofIdentifier = new TreeMap<>();
  private final Map<IndexField, FieldSource.Tuple> tuples = new LinkedHashMap<>();
  private final Runnable dirtyValue;

  /**
   * @param dirtyValue told of each value that is left out
   */
  public Documents(IndexKind kind, IndexSchema schema, Runnable dirtyValue) {
    this.kind = kind;
    this.dirtyValue = dirtyValue;
    schema.getFieldsList().forEach(field -> declared.put(field.getName(), field));
    for (IndexField field : declared.values()) {
      switch (FieldSource.of(field.getName())) {
        case FieldSource.Plain(String path) -> parsed.addAll(new JsonPath(path).fieldNames());
        case FieldSource.Parsed(String path) -> parsed.addAll(new JsonPath(path).fieldNames());
        case FieldSource.Identifier(int index) -> ofIdentifier.put(index, field);
        case FieldSource.Tuple tuple -> {
          tuples.put(field, tuple);
          parsed.addAll(tuple.fieldNames());
        }
      }
    }
    declared.values().removeIf(tuples::containsKey);
  }

  private static int tag(int number) {
    return (number << 3) | WireFormat.WIRETYPE_LENGTH_DELIMITED;
  }

  /** For the writer of these documents, who closes it. */
  public Analyzer newAnalyzer() {
    Map<String, Analyzer> byField = new HashMap<>();
    declared.forEach((name, field) -> byField.put(name, Analyzers.of(field, Chain.INDEX)));
    return new PerFieldAnalyzerWrapper(
        Analyzers.of(IndexField.getDefaultInstance(), Chain.INDEX), byField);
  }

  /** The term that names a document. */
  Term key(byte[] timeline, long sequenceId) {
    return kind == IndexKind.INDEX_KIND_META
        ? timeline(timeline)
        : new Term(Fields.KEY, messageKey(timeline, sequenceId));
  }

  static Term timeline(byte[] timeline) {
    return new Term(Fields.TIMELINE, new BytesRef(timeline));
  }

  static BytesRef messageKey(byte[] timeline, long sequenceId) {
    byte[] key = Arrays.copyOf(timeline, timeline.length + Long.BYTES);
    ByteBuffer.wrap(key).putLong(timeline.length, sequenceId);
    return new BytesRef(key);
  }

  /**
   * The document of a row of a message, or of the record of a meta; null if it was recalled.
   *
   * @param sequenceId of a row, as is {@code timeMillis}
   */
  public @Nullable List<IndexableField> of(
      byte[] timeline, long sequenceId, long timeMillis, byte[] value) throws IOException {
    List<IndexableField> document = new ArrayList<>();
    BytesRef name = new BytesRef(timeline);
    document.add(new StringField(Fields.TIMELINE, name, Field.Store.NO));
    document.add(new SortedDocValuesField(Fields.TIMELINE, name));
    if (!ofIdentifier.isEmpty()) {
      readIdentifier(IdentifierCodec.decode(timeline), document);
    }
    Map<String, Value> fields = new HashMap<>();
    if (kind == IndexKind.INDEX_KIND_META) {
      MetaRecord meta = MetaRecord.decode(value);
      document.add(NumericDocValuesField.indexedField(Fields.TIME, meta.updateTimeMillis()));
      readMessage(CodedInputStream.newInstance(meta.value()), fields, document);
      addTuples(timeline, 0, fields, document);
      return document;
    }
    document.add(new StringField(Fields.KEY, messageKey(timeline, sequenceId), Field.Store.NO));
    document.add(new NumericDocValuesField(Fields.ID, sequenceId));
    document.add(NumericDocValuesField.indexedField(Fields.TIME, timeMillis));
    if (!readEntry(WireEntry.of(value), fields, document)) {
      return null;
    }
    addTuples(timeline, sequenceId, fields, document);
    // Last, so that it takes no room from the message's values.
    document.add(new NumericDocValuesField(Fields.TIMELINE_HASH, Fields.timelineHash(timeline)));
    return document;
  }

  private void addTuples(
      byte[] timeline, long sequenceId, Map<String, Value> fields, List<IndexableField> document) {
    tuples.forEach(
        (field, tuple) -> {
          if (fields.keySet().containsAll(tuple.fieldNames())) {
            keyword(tuple, IdentifierCodec.decode(timeline), sequenceId, fields)
                .ifPresentOrElse(
                    keyword ->
                        document.add(new KeywordField(field.getName(), keyword, Field.Store.NO)),
                    () -> mark(field, document));
          }
        });
  }

  /** Empty if a value has another type, or all are too long. */
  private static Optional<String> keyword(
      FieldSource.Tuple tuple,
      List<IdentifierValue> identifier,
      long sequenceId,
      Map<String, Value> fields) {
    List<IdentifierValue> values = new ArrayList<>();
    for (TuplePart part : tuple.parts()) {
      Optional<IdentifierValue> value =
          switch (part) {
            case TuplePart.Identifier(int index) ->
                index < identifier.size() ? Optional.of(identifier.get(index)) : Optional.empty();
            case TuplePart.SequenceId _ ->
                Optional.of(IdentifierValue.newBuilder().setInt64Value(sequenceId).build());
            case TuplePart.Named named ->
                Optional.ofNullable(fields.get(named.name())).flatMap(named::read);
          };
      if (value.isEmpty() || value.get().getSerializedSize() > Tuples.CHARS_MAX) {
        return Optional.empty();
      }
      values.add(value.get());
    }
    return Optional.of(Tuples.encode(values))
        .filter(tupleText -> tupleText.length() <= Tuples.CHARS_MAX);
  }

  private void readIdentifier(List<IdentifierValue> identifier, List<IndexableField> document) {
    ofIdentifier.forEach(
        (index, field) -> {
          if (index < identifier.size()) {
            addOrMark(field, List.of(value(identifier.get(index))), document);
          }
        });
  }

  private static Value value(IdentifierValue field) {
    Value.Builder value = Value.newBuilder();
    return (switch (field.getKindCase()) {
          case STRING_VALUE -> value.setStringValue(field.getStringValue());
          case INT64_VALUE -> value.setInt64Value(field.getInt64Value());
          case BYTES_VALUE, KIND_NOT_SET -> value.setBytesValue(field.getBytesValue());
        })
        .build();
  }

  /** Returns false for one that was recalled. */
  private boolean readEntry(
      WireEntry entry, Map<String, Value> fields, List<IndexableField> document)
      throws IOException {
    if (entry.isRecalled()) {
      return false;
    }
    if (entry.hasMessage()) {
      readMessage(entry.message().rest().newCodedInput(), fields, document);
    }
    // A hit on a counter or a set would tell a former member what was added to it.
    long editId = entry.editId();
    for (long added : Maps.filterKeys(entry.additionIds(), parsed::contains).values()) {
      editId = Math.max(editId, added);
    }
    if (editId != 0) {
      document.add(new NumericDocValuesField(Fields.EDIT_ID, editId));
    }
    return true;
  }

  private void readMessage(
      CodedInputStream in, Map<String, Value> fields, List<IndexableField> document)
      throws IOException {
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == MESSAGE_FIELD) {
        int outer = in.pushLimit(in.readRawVarint32());
        readField(in, fields);
        in.popLimit(outer);
      } else {
        in.skipField(tag);
      }
    }
    for (IndexField field : declared.values()) {
      if (!isText(field)) {
        addOrMark(field, Fields.valuesOf(field, fields, Fields.VALUES_MAX + 1), document);
      }
    }
    // Last, because texts make do with the room that is left.
    for (IndexField field : declared.values()) {
      if (isText(field)) {
        addOrMark(
            field, new FieldTexts(field, fields, Fields.VALUES_MAX - document.size()), document);
      }
    }
  }

  static boolean isText(IndexField field) {
    return field.getType() == IndexFieldType.INDEX_FIELD_TYPE_TEXT;
  }

  private void addOrMark(IndexField field, FieldTexts texts, List<IndexableField> document) {
    if (texts.hasOtherType()) {
      mark(field, document);
      return;
    }
    for (String string : texts.strings()) {
      document.add(new TextField(field.getName(), string, Field.Store.NO));
    }
  }

  private void addOrMark(IndexField field, List<Value> values, List<IndexableField> document) {
    if (!add(field, values, document)) {
      mark(field, document);
    }
  }

  private void mark(IndexField field, List<IndexableField> document) {
    document.add(new KeywordField(Fields.DIRTY, field.getName(), Field.Store.NO));
    dirtyValue.run();
  }

  /** The server has encoded it: the name comes before the value. */
  private void readField(CodedInputStream in, Map<String, Value> fields) throws IOException {
    String name = "";
    for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
      if (tag == MAP_KEY) {
        name = in.readString();
      } else if (tag == MAP_VALUE && parsed.contains(name)) {
        fields.put(name, in.readMessage(Value.parser(), ExtensionRegistryLite.getEmptyRegistry()));
      } else {
        in.skipField(tag);
      }
    }
  }

  /** Returns false, and adds nothing, unless all the values fit. */
  private static boolean add(IndexField field, List<Value> values, List<IndexableField> document) {
    if (values.size() > 1 && document.size() + values.size() > Fields.VALUES_MAX) {
      return false;
    }
    return switch (field.getType()) {
      case INDEX_FIELD_TYPE_KEYWORD, INDEX_FIELD_TYPE_TEXT -> addStrings(field, values, document);
      case INDEX_FIELD_TYPE_GEO_POINT -> addPoints(field.getName(), values, document);
      default -> addNumbers(field, values, document);
    };
  }

  private static boolean addPoints(String name, List<Value> values, List<IndexableField> document) {
    List<GeoPoint> points =
        values.stream().flatMap(value -> JsonValues.point(value).stream()).toList();
    if (points.size() < values.size()) {
      return false;
    }
    for (GeoPoint point : points) {
      document.add(new LatLonPoint(name, point.getLatitude(), point.getLongitude()));
      document.add(new LatLonDocValuesField(name, point.getLatitude(), point.getLongitude()));
    }
    return true;
  }

  private static boolean addNumbers(
      IndexField field, List<Value> values, List<IndexableField> document) {
    int before = document.size();
    for (Value value : values) {
      OptionalLong number = Fields.number(field.getType(), value);
      if (number.isEmpty()) {
        document.subList(before, document.size()).clear();
        return false;
      }
      document.add(new LongField(field.getName(), number.getAsLong(), Field.Store.NO));
    }
    if (field.getType() == IndexFieldType.INDEX_FIELD_TYPE_LONG
        && values.stream().anyMatch(Fields::hasFraction)) {
      for (Value value : values) {
        // The sum makes -0.0 equal to 0.0.
        double exact = value.getDoubleValue() + value.getInt64Value();
        document.add(new DoubleField(Fields.exact(field.getName()), exact, Field.Store.NO));
      }
      return false; // Queries and sums take it, but it is dirty, because sorts refuse it.
    }
    return true;
  }

  private static boolean addStrings(
      IndexField field, List<Value> values, List<IndexableField> document) {
    for (Value value : values) {
      if (JsonValues.isJson(value) || !(value.hasStringValue() || value.hasStringListValue())) {
        return false;
      }
    }
    List<String> strings = Fields.strings(values);
    boolean isText = isText(field);
    int count = document.size() + (strings.size() * (field.getSuffixes() ? 2 : 1));
    if ((strings.size() > 1 && count > Fields.VALUES_MAX) || (!isText && !areKeywords(strings))) {
      return false;
    }
    String name = field.getName();
    for (String string : strings) {
      document.add(
          isText
              ? new TextField(name, string, Field.Store.NO)
              : new KeywordField(name, string, Field.Store.NO));
      if (field.getSuffixes()) {
        document.add(
            new StringField(
                Fields.reversed(name), new BytesRef(Fields.reverse(string)), Field.Store.NO));
      }
    }
    return true;
  }

  private static boolean areKeywords(List<String> strings) {
    for (String string : strings) {
      if (Utf8.encodedLength(string) > Fields.KEYWORD_BYTES_MAX) {
        return false;
      }
    }
    return true;
  }
}
