package io.tideline.server.service.routing;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVERTED_RANGE;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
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
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * One page of something that timelines have: walks the partitions of a store in key order, or
 * against it. From one that has no replica here a node that has one goes on, as far as it can: what
 * it returns is added to the page.
 *
 * <p>A page token is a byte for the direction and the border of what is left to list: forward its
 * start, backward its end. It must lie within the range of the call it comes back with. Nodes that
 * cannot list backward refuse such a token.
 *
 * <p>Lifetime: one call.
 */
public final class Listing<T> {

  private static final byte TOKEN_FORWARD = 1;
  private static final byte TOKEN_BACKWARD = 2;
  private static final FieldPath PAGE_TOKEN = FieldPath.of("page_token");

  /**
   * What the requests of listings have in common.
   *
   * @param start null for the first; like {@code end}, it may have only leading fields
   * @param end null for past the last
   */
  public record Asked(
      List<IdentifierValue> prefix,
      @Nullable TimelineId start,
      @Nullable TimelineId end,
      boolean isBackward,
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
    /**
     * Adds what a partition has in {@code [start, end)} in the listing's direction until it is
     * full.
     */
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

    /** The part before a key; an empty key is past the last. */
    KeyRange before(byte[] key) {
      return key.length > 0 && (end == null || Arrays.compareUnsigned(key, end) < 0)
          ? new KeyRange(start, key)
          : this;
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

  /** Of what is left to list, as in a token; null until the page is full. */
  private byte @Nullable [] border;

  public Listing(StoreDescriptor store, Asked asked, Source<T> source, CallContext context) {
    this.store = store;
    this.asked = asked;
    this.source = source;
    this.context = context;
  }

  public Page<T> fill(Stores stores, Forwarding forwarding) throws Exception {
    KeyRange range = range(asked, store);
    Reads reads = new Reads(asked.read(), context);
    List<PartitionDescriptor> partitions = new ArrayList<>();
    for (PartitionDescriptor partition : store.partitions()) {
      if (range.overlaps(partition)) {
        partitions.add(partition);
      }
    }
    if (asked.isBackward()) {
      partitions = partitions.reversed();
    }
    try (ViewsAhead views = new ViewsAhead(store, partitions, stores, reads)) {
      boolean begun = false;
      for (int i = 0; i < partitions.size() && !range.isEmpty() && !isFull(); i++) {
        PartitionDescriptor partition = partitions.get(i);
        if (!range.overlaps(partition)) {
          continue;
        }
        if (forwarding.isElsewhere(partition, context)) {
          range = readElsewhere(partition, range, reads);
        } else if (begun && !forwarding.hasReplica(partition)) {
          // Passed on to here for the partitions before: whoever did goes on with another node.
          border = entrance(partition);
        } else {
          begun = true;
          try (ReadView view = views.take(i)) {
            source.read(view, range.start().length == 0 ? null : range.start(), range.end(), this);
          }
        }
      }
    }
    return new Page<>(items, border == null ? ByteString.EMPTY : token(border), reads.token());
  }

  public Direction direction() {
    return asked.isBackward() ? Direction.BACKWARD : Direction.FORWARD;
  }

  /** Whether a key was met that does not fit. */
  public boolean isFull() {
    return border != null;
  }

  /** Adds an item, or notes that it does not fit. */
  public void add(byte[] key, T item) {
    int size = source.sizeOf(item);
    if (isComplete() || (!items.isEmpty() && bytes + size > Limits.PAGE_BYTES_DEFAULT)) {
      // A zero byte more makes the smallest end that leaves the key in.
      border = asked.isBackward() ? Arrays.copyOf(key, key.length + 1) : key;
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
    KeyRange left = rest(range, entrance(partition));
    while (!left.isEmpty() && left.overlaps(partition) && !isFull()) {
      // Of a complete page one more, for whether there is a next one.
      Page<T> there =
          source.ask(partition, token(borderOf(left)), Math.max(1, asked.limit() - items.size()));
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
      left = rest(left, there.nextPageToken().substring(1).toByteArray());
      if (isComplete()) {
        border = borderOf(left);
      }
    }
    return left;
  }

  /** The border at which the walk comes into a partition. */
  private byte[] entrance(PartitionDescriptor partition) {
    return asked.isBackward() ? partition.end() : partition.start();
  }

  private KeyRange rest(KeyRange range, byte[] at) {
    return asked.isBackward() ? range.before(at) : range.from(at);
  }

  private byte[] borderOf(KeyRange left) {
    return asked.isBackward() ? Objects.requireNonNullElse(left.end(), new byte[0]) : left.start();
  }

  private ByteString token(byte[] at) {
    byte direction = asked.isBackward() ? TOKEN_BACKWARD : TOKEN_FORWARD;
    return ByteString.copyFrom(new byte[] {direction}).concat(ByteString.copyFrom(at));
  }

  private static KeyRange range(Asked asked, StoreDescriptor store) {
    FieldPath startPath = FieldPath.of("start");
    byte[] prefix =
        Identifiers.encodePrefix(FieldPath.of("prefix"), asked.prefix(), store.schema());
    byte[] start = prefix;
    byte[] end = IdentifierCodec.prefixEnd(prefix);
    byte @Nullable [] givenStart =
        asked.start() != null
            ? Identifiers.encodeBound(startPath, asked.start(), store.schema())
            : null;
    byte @Nullable [] givenEnd =
        asked.end() != null
            ? Identifiers.encodeBound(FieldPath.of("end"), asked.end(), store.schema())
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
    KeyRange whole = new KeyRange(start, end);
    return asked.pageToken().isEmpty() ? whole : resume(asked, whole);
  }

  private static KeyRange resume(Asked asked, KeyRange whole) {
    byte direction = asked.pageToken().byteAt(0);
    byte[] at = asked.pageToken().substring(1).toByteArray();
    int toStart = Arrays.compareUnsigned(at, whole.start());
    int toEnd = whole.end() == null ? -1 : Arrays.compareUnsigned(at, whole.end());
    if (!asked.isBackward() && direction == TOKEN_FORWARD && toStart >= 0 && toEnd < 0) {
      return whole.from(at);
    }
    if (asked.isBackward()
        && direction == TOKEN_BACKWARD
        && (at.length == 0 ? whole.end() == null : toStart > 0 && toEnd <= 0)) {
      return whole.before(at);
    }
    throw Check.refuse(
        ERROR_REASON_INVALID_TOKEN,
        PAGE_TOKEN,
        "",
        "next_page_token of the same listing",
        "is not one that this listing returned; repeat the call with the same prefix, start, end and direction"
            + " as the page before, or without a token from the first page");
  }
}
