package io.tideline.server.search.query;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.UnsafeByteOperations;
import com.google.protobuf.WireFormat;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.prefetch.Prefetch;
import io.tideline.proto.internal.v1.HitsPlan;
import io.tideline.proto.internal.v1.PartitionHit;
import io.tideline.proto.internal.v1.PartitionResult;
import io.tideline.proto.internal.v1.SortValue;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IndexField;
import io.tideline.proto.v1.IndexKind;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MessageHit;
import io.tideline.proto.v1.Meta;
import io.tideline.proto.v1.MetaHit;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.messenger.Sight;
import io.tideline.server.projection.Projector;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.lucene.search.FieldDoc;
import org.apache.lucene.search.Query;
import org.apache.lucene.search.ScoreDoc;
import org.apache.lucene.util.BytesRef;
import org.jspecify.annotations.Nullable;

/**
 * Finds the hits of one partition, and reads their rows.
 *
 * <p>Threading: safe for many threads.
 */
final class HitSearch {

  /** The index has a document that the rows have not. */
  static final class StrayDocumentException extends IOException {
    private static final long serialVersionUID = 1L;

    StrayDocumentException(byte[] timeline) {
      super("it has a document of " + IdentifierCodec.describe(timeline) + " without a row");
    }
  }

  /** Finds the first so many matches after a hit, in their order. */
  interface Finder {
    ScoreDoc[] find(int count, @Nullable FieldDoc after) throws IOException;
  }

  private record Found(List<SortValue> values, float score) {}

  private final IndexKind kind;
  private final HitsPlan plan;
  private final HitOrder order;
  private final Highlighter highlighter;

  HitSearch(IndexKind kind, HitsPlan plan, HitOrder order, Map<IndexField, Set<Query>> marks) {
    this.kind = kind;
    this.plan = plan;
    this.order = order;
    this.highlighter = new Highlighter(plan.getPage().getHighlight() ? marks : Map.of());
  }

  /**
   * @param before hits after these sort values are not wanted; empty for no such bound
   */
  void search(
      TimedSearcher searcher,
      Finder finder,
      ReadView rows,
      SightQuery sights,
      List<SortValue> before,
      PartitionResult.Builder result)
      throws IOException {

    int limit = plan.getPage().getLimit();
    if (limit == 0) {
      return;
    }
    FieldDoc after = plan.getAfterCount() == 0 ? null : order.after(plan.getAfterList());
    // One more tells whether there is a next page.
    ScoreDoc[] found = finder.find(limit + 1, after);
    List<Found> wanted = new ArrayList<>(found.length);
    for (ScoreDoc one : found) {
      List<SortValue> values = order.values((FieldDoc) one);
      if (!before.isEmpty() && order.compare(values, before) > 0) {
        break;
      }
      wanted.add(new Found(values, Float.isNaN(one.score) ? order.score(values) : one.score));
    }
    addHits(wanted.subList(0, Math.min(limit, wanted.size())), searcher, rows, sights, result);
    result.setMore(result.getHitsCount() < wanted.size());
  }

  /** Adds as many as a page has room for, and at least one. */
  private void addHits(
      List<Found> wanted,
      TimedSearcher searcher,
      ReadView rows,
      SightQuery sights,
      PartitionResult.Builder result)
      throws IOException {
    AtomicLong room = new AtomicLong(SearchLimits.PAGE_BYTES_MAX);
    Prefetch.forEach(
        wanted,
        found -> {
          if (room.get() >= 0) {
            prefetch(found.values(), rows);
          }
        },
        found -> {
          if (room.get() >= 0) {
            searcher.requireTime();
            PartitionHit hit = hit(found, rows, sights, searcher::requireTime);
            if (room.addAndGet(-hit.getSerializedSize()) >= 0 || result.getHitsCount() == 0) {
              result.addHits(hit);
            }
          }
        });
  }

  private void prefetch(List<SortValue> values, ReadView rows) throws IOException {
    if (kind == IndexKind.INDEX_KIND_META) {
      var _ = rows.record(RecordTables.META, order.timeline(values));
    } else {
      long id = order.sequenceId(values);
      Prefetch.rows(rows.scan(order.timeline(values), id, id + 1, Direction.FORWARD), 1);
    }
  }

  private PartitionHit hit(Found found, ReadView rows, SightQuery sights, Runnable requireTime)
      throws IOException {
    PartitionHit.Builder hit = PartitionHit.newBuilder().addAllSort(found.values());
    if (!plan.getKeysOnly()) {
      hit.setHit(
          kind == IndexKind.INDEX_KIND_META
              ? meta(found, rows, requireTime)
              : message(found, rows, sights, requireTime));
    }
    return hit.build();
  }

  private ByteString meta(Found found, ReadView rows, Runnable requireTime) throws IOException {
    byte[] timeline = order.timeline(found.values());
    MetaRecord record =
        rows.record(RecordTables.META, timeline)
            .map(MetaRecord::decode)
            .orElseThrow(() -> new StrayDocumentException(timeline));
    Message fields = Message.parseFrom(record.value());
    return MetaHit.newBuilder()
        .setMeta(
            Meta.newBuilder()
                .setTimeline(identifier(timeline))
                .setRevision(record.revision())
                .setUpdateTimeMs(record.updateTimeMillis())
                .setFields(Projector.apply(plan.getPage().getProjection(), fields)))
        .setScore(found.score())
        .addAllHighlights(highlighter.highlights(fields, requireTime))
        .build()
        .toByteString();
  }

  private ByteString message(Found found, ReadView rows, SightQuery sights, Runnable requireTime)
      throws IOException {
    byte[] timeline = order.timeline(found.values());
    long id = order.sequenceId(found.values());
    Sight visible = sights.of(new BytesRef(timeline));
    if (showsRowsAsStored() && !visible.mayWithhold()) {
      return stored(timeline, id, found.score(), rows);
    }
    MessageHit.Builder hit =
        MessageHit.newBuilder().setTimeline(identifier(timeline)).setScore(found.score());
    Sight.Range range = Objects.requireNonNull(visible.atOrAfter(id));
    long room = SearchLimits.NEIGHBOUR_BYTES_MAX;
    try (RowCursor row =
        rows.scan(
            timeline, id, plan.getEntriesAfter() > 0 ? range.end() : id + 1, Direction.FORWARD)) {
      if (!row.next() || row.sequenceId() != id) {
        throw new StrayDocumentException(timeline);
      }
      Entry entry = visible.told(entry(row));
      hit.setEntry(project(entry))
          .addAllHighlights(highlighter.highlights(entry.getMessage(), requireTime));
      hit.addAllAfter(neighbours(row, visible, plan.getEntriesAfter(), room / 2, hit));
    }
    if (plan.getEntriesBefore() > 0) {
      room -= hit.getAfterList().stream().mapToLong(Entry::getSerializedSize).sum();
      try (RowCursor row = rows.scan(timeline, range.start(), id, Direction.BACKWARD)) {
        hit.addAllBefore(neighbours(row, visible, plan.getEntriesBefore(), room, hit).reversed());
      }
    }
    return hit.build().toByteString();
  }

  /** Whether a hit is one whole row, without highlights and neighbours. */
  boolean showsRowsAsStored() {
    return !plan.getPage().getHighlight()
        && plan.getEntriesBefore() + plan.getEntriesAfter() == 0
        && Projector.isAll(plan.getPage().getProjection());
  }

  /** Encodes a hit without parsing its row, which is an entry without id and time. */
  private static ByteString stored(byte[] timeline, long id, float score, ReadView rows)
      throws IOException {
    try (RowCursor row = rows.scan(timeline, id, id + 1, Direction.FORWARD)) {
      if (!row.next()) {
        throw new StrayDocumentException(timeline);
      }
      MessageHit head =
          MessageHit.newBuilder().setTimeline(identifier(timeline)).setScore(score).build();
      int entrySize = WireEntry.headSize(id, row.timestampMillis()) + row.valueSize();
      int headerSize =
          CodedOutputStream.computeUInt32Size(MessageHit.ENTRY_FIELD_NUMBER, entrySize);
      byte[] hit = new byte[head.getSerializedSize() + headerSize + entrySize];
      CodedOutputStream out = CodedOutputStream.newInstance(hit);
      head.writeTo(out);
      out.writeTag(MessageHit.ENTRY_FIELD_NUMBER, WireFormat.WIRETYPE_LENGTH_DELIMITED);
      out.writeUInt32NoTag(entrySize);
      WireEntry.writeHead(id, row.timestampMillis(), out);
      row.copyValue(hit, out.getTotalBytesWritten());
      return UnsafeByteOperations.unsafeWrap(hit);
    }
  }

  /** The nearest first. */
  private List<Entry> neighbours(
      RowCursor row, Sight visible, int count, long room, MessageHit.Builder hit)
      throws IOException {
    List<Entry> entries = new ArrayList<>();
    long bytes = 0;
    for (int read = 0; read < count && row.next(); read++) {
      Entry entry = visible.told(project(entry(row)));
      if (!visible.shows(entry)) {
        continue;
      }
      bytes += entry.getSerializedSize();
      if (bytes > room) {
        hit.setNeighboursCut(true);
        break;
      }
      entries.add(entry);
    }
    return entries;
  }

  private static Entry entry(RowCursor row) throws IOException {
    return Entry.newBuilder()
        .mergeFrom(row.value())
        .setSequenceId(row.sequenceId())
        .setAppendTimeMs(row.timestampMillis())
        .build();
  }

  private Entry project(Entry entry) {
    return Projector.apply(plan.getPage().getProjection(), entry);
  }

  static TimelineId identifier(byte[] timeline) {
    return TimelineId.newBuilder().addAllFields(IdentifierCodec.decode(timeline)).build();
  }
}
