package io.tideline.server.search.query;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.IndexField;
import io.tideline.server.search.index.Fields;
import java.io.IOException;
import org.apache.lucene.index.DocValues;
import org.apache.lucene.index.LeafReader;
import org.apache.lucene.index.SortedNumericDocValues;
import org.apache.lucene.index.SortedSetDocValues;
import org.apache.lucene.util.ArrayUtil;
import org.apache.lucene.util.BytesRef;
import org.apache.lucene.util.NumericUtils;

/**
 * The values of one field in one segment, a document at a time: numbers, or the segment's ordinals
 * of texts.
 *
 * <p>Threading: confined.
 */
final class Column {

  /** Ordinals whose hashes are remembered: looking up a text takes ten times as long. */
  private static final int HASHES_CACHED = 1 << 12;

  private final boolean isText;
  private final SortedSetDocValues texts;
  private final SortedNumericDocValues numbers;

  /** Of a LONG field, as {@link Fields#exact}. */
  private final SortedNumericDocValues exact;

  private long[] values = new long[1];

  /** See {@link #fractional}. */
  private double[] fractions = {};

  private boolean hasFractions;

  /** Pairs of an ordinal plus one and its hash. */
  private long[] hashes = {};

  Column(LeafReader segment, IndexField field) throws IOException {
    this.isText = SearchFields.isText(field);
    this.texts =
        isText ? DocValues.getSortedSet(segment, field.getName()) : DocValues.emptySortedSet();
    this.numbers =
        isText
            ? DocValues.emptySortedNumeric()
            : DocValues.getSortedNumeric(segment, field.getName());
    this.exact = DocValues.getSortedNumeric(segment, Fields.exact(field.getName()));
  }

  /** Moves on to a document; returns how many values it has. */
  int read(int document) throws IOException {
    if (!isText) {
      int count = numbers.advanceExact(document) ? numbers.docValueCount() : 0;
      values = ArrayUtil.growNoCopy(values, count);
      for (int i = 0; i < count; i++) {
        values[i] = numbers.nextValue();
      }
      hasFractions = count > 0 && exact.advanceExact(document);
      if (hasFractions) {
        readFractions(count);
      }
      return count;
    }
    int count = texts.advanceExact(document) ? texts.docValueCount() : 0;
    values = ArrayUtil.growNoCopy(values, count);
    for (int i = 0; i < count; i++) {
      values[i] = texts.nextOrd();
    }
    return count;
  }

  /** Rounding keeps the order, so each exact value has the place of its rounded one. */
  private void readFractions(int count) throws IOException {
    fractions = ArrayUtil.grow(fractions, count);
    for (int i = 0; i < count; i++) {
      double value = NumericUtils.sortableLongToDouble(exact.nextValue());
      fractions[i] = value == Math.floor(value) ? 0 : value;
    }
  }

  /** The exact {@link #value} of a LONG field if it has a fraction; else 0. */
  double fractional(int i) {
    return hasFractions ? fractions[i] : 0;
  }

  /** Of the document that was read, in rising order. */
  long value(int i) {
    return values[i];
  }

  /** A value as it is the same in all segments. */
  SortValue key(long value) throws IOException {
    if (!isText) {
      return SortValue.newBuilder().setNumber(value).build();
    }
    BytesRef text = texts.lookupOrd(value);
    return SortValue.newBuilder()
        .setText(ByteString.copyFrom(text.bytes, text.offset, text.length))
        .build();
  }

  /** The same on all nodes; not negative. */
  long hash(long value) throws IOException {
    if (!isText) {
      return Hashing.farmHashFingerprint64().hashLong(value).asLong() >>> 1;
    }
    if (hashes.length == 0) {
      hashes = new long[2 * HASHES_CACHED];
    }
    int place = 2 * (int) (value % HASHES_CACHED);
    if (hashes[place] != value + 1) {
      BytesRef text = texts.lookupOrd(value);
      hashes[place] = value + 1;
      hashes[place + 1] =
          Hashing.farmHashFingerprint64().hashBytes(text.bytes, text.offset, text.length).asLong()
              >>> 1;
    }
    return hashes[place + 1];
  }
}
