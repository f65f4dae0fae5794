package io.tideline.server.search.query;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.SortKey;
import io.tideline.server.search.index.Fields;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.lucene.document.LongField;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.Sort;
import org.apache.lucene.search.SortField;
import org.apache.lucene.search.SortedNumericSelector;
import org.apache.lucene.search.SortedSetSelector;
import org.apache.lucene.search.SortedSetSortField;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.NumericUtils;

/**
 * The order of a search's hits: the caller's keys, then those of the index, so that no two hits are
 * equal. The sort values of a hit say where it stands on any partition, and which row it is.
 *
 * <p>Threading: immutable.
 */
public final class HitOrder implements Comparator<List<SortValue>> {

  private static final String SCORE = "_score";

  private final List<SortField> keys = new ArrayList<>();

  /** Of each key, whether its values are bytes. */
  private final List<Boolean> areTexts = new ArrayList<>();

  private final List<String> names = new ArrayList<>();

  HitOrder(IndexKind kind, List<SortKey> asked, SearchFields fields) {
    if (asked.size() > SearchLimits.SORT_KEYS_MAX) {
      throw InvalidSearchException.tooMany(
          "page.sort", SearchLimits.SORT_KEYS_MAX, "keys", "sort by fewer");
    }
    for (int i = 0; i < asked.size(); i++) {
      SortKey key = asked.get(i);
      if (key.getField().equals(SCORE)) {
        add(SCORE, new SortField(null, SortField.Type.SCORE, !key.getDescending()), false);
      } else {
        IndexField field =
            fields.requireKeys("page.sort[" + i + "].field", key.getField(), "sorting");
        add(field.getName(), sortField(field, key.getDescending()), SearchFields.isText(field));
      }
    }
    for (SortField tie : Fields.order(kind).getSort()) {
      add(tie.getField(), tie, tie.getField().equals(Fields.TIMELINE));
    }
  }

  private void add(String name, SortField key, boolean isText) {
    // A list has another value in each direction. Any other field decides nothing a second time.
    if (key instanceof SortedSetSortField ? !keys.contains(key) : !names.contains(name)) {
      names.add(name);
      keys.add(key);
      areTexts.add(isText);
    }
  }

  private static SortField sortField(IndexField field, boolean descending) {
    String name = field.getName();
    if (name.equals(Fields.TIMELINE)) {
      return Fields.timelineOrder(descending);
    }
    if (field.getType() == SearchFields.KEYWORD) {
      return new SortedSetSortField(
          name,
          descending,
          descending ? SortedSetSelector.Type.MAX : SortedSetSelector.Type.MIN,
          descending ? SortField.STRING_FIRST : SortField.STRING_LAST);
    }
    return SearchFields.isBuiltIn(field)
        ? Fields.numberOrder(name, descending)
        : LongField.newSortField(
            name,
            descending,
            descending ? SortedNumericSelector.Type.MAX : SortedNumericSelector.Type.MIN,
            descending ? Long.MIN_VALUE : Long.MAX_VALUE);
  }

  Sort sort() {
    return new Sort(keys.toArray(SortField[]::new));
  }

  List<SortValue> values(FieldDoc hit) {
    List<SortValue> values = new ArrayList<>(hit.fields.length);
    for (Object field : hit.fields) {
      SortValue.Builder value = SortValue.newBuilder();
      switch (field) {
        case null -> {}
        case BytesRef text ->
            value.setText(ByteString.copyFrom(text.bytes, text.offset, text.length));
        case Float score -> value.setNumber(NumericUtils.floatToSortableInt(score));
        default -> value.setNumber((Long) field);
      }
      values.add(value.build());
    }
    return values;
  }

  /** Whether these can be the sort values of a hit. */
  public boolean fits(List<SortValue> values) {
    return values.size() == keys.size()
        && IntStream.range(0, keys.size())
            .allMatch(i -> areTexts.get(i) != values.get(i).hasNumber());
  }

  /**
   * Where the next page begins. Lucene breaks ties by the number of a document, which a refresh
   * changes: with the largest there is, the hit that has these values is never found again.
   */
  FieldDoc after(List<SortValue> values) {
    Object[] fields = new Object[values.size()];
    for (int i = 0; i < fields.length; i++) {
      SortValue value = values.get(i);
      if (value.hasText()) {
        fields[i] = new BytesRef(value.getText().toByteArray());
      } else if (names.get(i).equals(SCORE)) {
        fields[i] = score(values);
      } else if (value.hasNumber()) {
        fields[i] = value.getNumber();
      }
    }
    return new FieldDoc(Integer.MAX_VALUE, Float.NaN, fields);
  }

  @Override
  public int compare(List<SortValue> one, List<SortValue> other) {
    for (int i = 0; i < keys.size(); i++) {
      // Lucene's natural order of scores is the descending one.
      boolean descending = keys.get(i).getReverse() != names.get(i).equals(SCORE);
      int order = compare(one.get(i), other.get(i), descending);
      if (order != 0) {
        return order;
      }
    }
    return 0;
  }

  /** What has no value comes last, in both directions. */
  static int compare(SortValue one, SortValue other, boolean descending) {
    boolean lacksOne = one.getKindCase() == SortValue.KindCase.KIND_NOT_SET;
    boolean lacksOther = other.getKindCase() == SortValue.KindCase.KIND_NOT_SET;
    if (lacksOne || lacksOther) {
      return Boolean.compare(lacksOne, lacksOther);
    }
    int order =
        one.hasText()
            ? ByteString.unsignedLexicographicalComparator().compare(one.getText(), other.getText())
            : Long.compare(one.getNumber(), other.getNumber());
    return descending ? -order : order;
  }

  byte[] timeline(List<SortValue> values) {
    return values.get(names.indexOf(Fields.TIMELINE)).getText().toByteArray();
  }

  /** Of a message. */
  long sequenceId(List<SortValue> values) {
    return values.get(names.indexOf(Fields.ID)).getNumber();
  }

  /** 0 unless it is a key. */
  float score(List<SortValue> values) {
    int place = names.indexOf(SCORE);
    return place < 0 ? 0 : NumericUtils.sortableIntToFloat((int) values.get(place).getNumber());
  }
}
