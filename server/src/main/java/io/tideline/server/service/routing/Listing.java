package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVERTED_RANGE;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.validate.Identifiers;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * One page of something that timelines have: walks the partitions of a store in key order. From one
 * that has no replica here a node that has one goes on, as far as it can: what it returns is added
 * to the page.
 *
 * <p>A page token is a version byte and the encoded identifier the next page begins at; it must lie
 * within the range of the call it comes back with.
 *
 * <p>Lifetime: one call.
 */
public final class Listing<T> {

  private static final byte TOKEN_VERSION = 1;
  private static final FieldPath PAGE_TOKEN = FieldPath.of("page_token");

  /**
   * What the requests of listings have in common.
   *
   * @param start null for the first
   * @param end null for past the last
   */
  public record Asked(
      List<IdentifierValue> prefix,
      @Nullable TimelineId start,
      @Nullable TimelineId end,
      int limit,
      ByteString pageToken,
      ReadOptions read) {}

  /**
   * What their replies have in common.
   *
   * @param nextPageToken empty after the last page
   */
  public record Page<T>(List<T> items, ByteString nextPageToken, ByteString sessionToken) {

    public CoverageStatus status() {
      return nextPageToken.isEmpty()
          ? CoverageStatus.COVERAGE_STATUS_COMPLETE
          : CoverageStatus.COVERAGE_STATUS_MORE;
    }
  }

  /** What is listed. */
  public interface Source<T> {
    /** Adds what a partition has in {@code [start, end)} until the listing is full. */
    void read(ReadView view, byte @Nullable [] start, byte @Nullable [] end, Listing<T> listing)
        throws Exception;

    /** Passes the call on to a node that has the partition, with another token and limit. */
    Page<T> ask(PartitionDescriptor partition, ByteString pageToken, int limit) throws Exception;

    TimelineId timelineOf(T item);

    /** Bytes that an item takes of a page. */
    int sizeOf(T item);
  }

  /**
   * Encoded identifiers {@code [start, end)}.
   *
   * @param end null for past the last
   */
  private record KeyRange(byte[] start, byte @Nullable [] end) {

    boolean isEmpty() {
      return end != null && Arrays.compareUnsigned(start, end) >= 0;
    }

    /** The part at and after a key. */
    KeyRange from(byte[] key) {
      return Arrays.compareUnsigned(key, start) > 0 ? new KeyRange(key, end) : this;
    }

    /** The empty part at the start. */
    KeyRange nothing() {
      return new KeyRange(start, start);
    }

    boolean overlaps(PartitionDescriptor partition) {
      return (partition.end().length == 0 || Arrays.compareUnsigned(start, partition.end()) < 0)
          && (end == null || Arrays.compareUnsigned(partition.start(), end) < 0);
    }
  }

  private final StoreDescriptor store;
  private final Asked asked;
  private final Source<T> source;
  private final CallContext context;

  private final List<T> items = new ArrayList<>();
  private long bytes;
  private byte @Nullable [] nextKey;

  public Listing(StoreDescriptor store, Asked asked, Source<T> source, CallContext context) {
    this.store = store;
    this.asked = asked;
    this.source = source;
    this.context = context;
  }

  public Page<T> fill(Stores stores, Forwarding forwarding) throws Exception {
    KeyRange range = range(asked, store);
    Reads reads = new Reads(asked.read(), context);
    boolean begun = false;
    for (PartitionDescriptor partition : store.partitions()) {
      if (range.isEmpty() || !range.overlaps(partition) || isFull()) {
        continue;
      }
      if (forwarding.isElsewhere(partition, context)) {
        range = readElsewhere(partition, range, reads);
      } else if (begun && !forwarding.hasReplica(partition)) {
        // Passed on to here for the partitions before: whoever did goes on with another node.
        nextKey = partition.start();
      } else {
        begun = true;
        try (ReadView view = reads.view(stores.partition(store, partition))) {
          source.read(view, range.start().length == 0 ? null : range.start(), range.end(), this);
        }
      }
    }
    return new Page<>(items, nextKey == null ? ByteString.EMPTY : token(nextKey), reads.token());
  }

  /** Whether a key was met that does not fit. */
  public boolean isFull() {
    return nextKey != null;
  }

  /** Adds an item, or notes that it does not fit. */
  public void add(byte[] key, T item) {
    int size = source.sizeOf(item);
    if (isComplete() || (!items.isEmpty() && bytes + size > Limits.PAGE_BYTES_DEFAULT)) {
      nextKey = key;
    } else {
      items.add(item);
      bytes += size;
    }
  }

  /** Whether it has as many items as were asked for. */
  private boolean isComplete() {
    return items.size() >= asked.limit();
  }

  /** Adds what other nodes have of a partition, and after it; returns what is left to list. */
  private KeyRange readElsewhere(PartitionDescriptor partition, KeyRange range, Reads reads)
      throws Exception {
    KeyRange left = range.from(partition.start());
    while (!left.isEmpty() && left.overlaps(partition) && !isFull()) {
      // Of a complete page one more, for whether there is a next one.
      Page<T> there =
          source.ask(partition, token(left.start()), Math.max(1, asked.limit() - items.size()));
      reads.note(there.sessionToken());
      for (T item : there.items()) {
        if (!isFull()) {
          TimelineId timeline = source.timelineOf(item);
          add(Identifiers.encode(FieldPath.of("timeline"), true, timeline, store.schema()), item);
        }
      }
      if (isFull()) {
        return left;
      }
      if (there.nextPageToken().isEmpty()) {
        return left.nothing();
      }
      left = left.from(there.nextPageToken().substring(1).toByteArray());
      if (isComplete()) {
        nextKey = left.start();
      }
    }
    return left;
  }

  private static ByteString token(byte[] nextKey) {
    return ByteString.copyFrom(new byte[] {TOKEN_VERSION}).concat(ByteString.copyFrom(nextKey));
  }

  private static KeyRange range(Asked asked, StoreDescriptor store) {
    FieldPath startPath = FieldPath.of("start");
    byte[] prefix =
        Identifiers.encodePrefix(FieldPath.of("prefix"), asked.prefix(), store.schema());
    byte[] start = prefix;
    byte[] end = IdentifierCodec.prefixEnd(prefix);
    byte @Nullable [] givenStart =
        asked.start() != null
            ? Identifiers.encode(startPath, true, asked.start(), store.schema())
            : null;
    byte @Nullable [] givenEnd =
        asked.end() != null
            ? Identifiers.encode(FieldPath.of("end"), true, asked.end(), store.schema())
            : null;
    if (givenStart != null
        && givenEnd != null
        && Arrays.compareUnsigned(givenStart, givenEnd) > 0) {
      throw Check.refuse(
          ERROR_REASON_INVERTED_RANGE,
          startPath,
          "",
          "at most end",
          "is beyond end; give the range from the smaller to the larger identifier");
    }
    if (givenStart != null && Arrays.compareUnsigned(givenStart, start) > 0) {
      start = givenStart;
    }
    if (givenEnd != null && (end == null || Arrays.compareUnsigned(givenEnd, end) < 0)) {
      end = givenEnd;
    }
    return asked.pageToken().isEmpty()
        ? new KeyRange(start, end)
        : new KeyRange(resume(asked.pageToken(), start, end), end);
  }

  private static byte[] resume(ByteString token, byte[] start, byte @Nullable [] end) {
    if (token.byteAt(0) == TOKEN_VERSION) {
      byte[] next = token.substring(1).toByteArray();
      if (Arrays.compareUnsigned(next, start) >= 0
          && (end == null || Arrays.compareUnsigned(next, end) < 0)) {
        return next;
      }
    }
    throw Check.refuse(
        ERROR_REASON_INVALID_TOKEN,
        PAGE_TOKEN,
        "",
        "next_page_token of the same listing",
        "is not one that this listing returned; repeat the call with the same prefix, start and end"
            + " as the page before, or without a token from the first page");
  }
}
