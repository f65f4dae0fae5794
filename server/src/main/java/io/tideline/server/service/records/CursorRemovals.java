package io.tideline.server.service.records;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.RemoveCursorsRequest;
import io.tideline.proto.v1.RemoveCursorsResponse;
import io.tideline.server.command.Command;
import io.tideline.server.command.ReaderRecords;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.CompleteWrite;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.WriteScatter;
import io.tideline.server.service.validate.CursorValidator;
import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * CursorService.RemoveCursors. No index leads from a reader to its timelines. So for a whole store
 * each call searches a part of one partition, and only the timelines that it finds enter the log.
 *
 * <p>A page token is a version byte, and the encoded identifier at which the search goes on.
 */
public final class CursorRemovals {

  /** Listings have lower ones, so their tokens are refused. */
  private static final byte TOKEN_VERSION = 4;

  /** Of each table in one call, beside the rest of the last timeline: a fraction of a second. */
  private static final int SEARCHED_RECORDS_MAX = 100_000;

  /** Timelines by each table in one call. With the longest identifiers they are 1 MiB in all. */
  private static final int FOUND_MAX = 128;

  /** To step to a record takes as long as so many bytes. */
  private static final int RECORD_BYTES = 64;

  private final Stores stores;
  private final Forwarding forwarding;

  public CursorRemovals(Stores stores, Forwarding forwarding) {
    this.stores = stores;
    this.forwarding = forwarding;
  }

  public Reply remove(RemoveCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    byte[] start = startOf(request.getPageToken());
    StoreDescriptor store = stores.require(request.getStore(), context);
    Set<byte[]> timelines = new TreeSet<>(Arrays::compareUnsigned);
    if (!request.getAllTimelines()) {
      timelines.addAll(
          ManyTimelines.encode(FieldPath.of("timelines"), request.getTimelinesList(), store));
      return write(request, store, timelines, start, null, context);
    }
    PartitionDescriptor partition = store.partitionOf(start);
    if (forwarding.isElsewhere(partition, context)) {
      return forwarding.write(
          partition, CursorServiceGrpc.getRemoveCursorsMethod(), request, context);
    }
    ReaderRecords wanted =
        new ReaderRecords(request.getReaderBytes().toByteArray(), request.getWithDevices());
    byte[] end = partition.end().length == 0 ? null : partition.end();
    try (ReadView view = PartitionReads.view(stores.partition(store, partition), context);
        Pace pace = new Pace(context)) {
      for (int table : ReaderRecords.TABLES) {
        try (RecordCursor records = view.records(table, start.length == 0 ? null : start, end)) {
          end = search(records, key -> wanted.has(table, key), timelines, pace).orElse(end);
        }
      }
    }
    return write(request, store, timelines, start, end, context);
  }

  /** Adds the timelines with a wanted key. Returns the first that it has left out, if any. */
  private static Optional<byte[]> search(
      RecordCursor records, Predicate<byte[]> isWanted, Set<byte[]> found, Pace pace)
      throws IOException, InterruptedException {
    int foundMax = found.size() + FOUND_MAX;
    byte[] previous = null;
    for (long searched = 0; records.next(); searched++) {
      pace.work(RECORD_BYTES);
      byte[] key = records.key();
      byte[] timeline = ReaderRecords.timelineOf(key);
      if ((searched >= SEARCHED_RECORDS_MAX || found.size() == foundMax)
          && !Arrays.equals(timeline, previous)) {
        return Optional.of(timeline);
      }
      if (isWanted.test(key)) {
        found.add(timeline);
      }
      previous = timeline;
    }
    return Optional.empty();
  }

  /**
   * @param start where the next call begins if these timelines have more to remove
   * @param end where it begins otherwise; null if none is needed
   */
  private Reply write(
      RemoveCursorsRequest request,
      StoreDescriptor store,
      Set<byte[]> timelines,
      byte[] start,
      byte @Nullable [] end,
      CallContext context)
      throws InterruptedException, ExecutionException {
    long heapBytes = timelines.stream().mapToLong(key -> RECORD_BYTES + key.length).sum();
    context.reserve(heapBytes);
    byte[] reader = request.getReaderBytes().toByteArray();
    CompleteWrite<byte[], CommandResult.CursorsRemoved> removal =
        new CompleteWrite<>(
            stores,
            timeline -> timeline,
            (partition, some) ->
                partition.write(new Command.RemoveCursors(reader, request.getWithDevices(), some)),
            context);
    var written = removal.write(store, List.copyOf(timelines), heapBytes);
    byte[] next = written.stream().anyMatch(entry -> entry.result().hasMore()) ? start : end;
    return Reply.of(
        RemoveCursorsResponse.newBuilder()
            .setRemovedCount(written.stream().mapToLong(entry -> entry.result().count()).sum())
            .setNextPageToken(
                next == null
                    ? ByteString.EMPTY
                    : ByteString.copyFrom(Bytes.concat(new byte[] {TOKEN_VERSION}, next)))
            .setSessionToken(WriteScatter.sessionToken(written))
            .build());
  }

  private static byte[] startOf(ByteString token) {
    if (token.isEmpty()) {
      return new byte[0];
    }
    if (token.byteAt(0) != TOKEN_VERSION || token.size() > 1 + IdentifierCodec.ENCODED_BYTES_MAX) {
      throw Check.refuse(
          ERROR_REASON_INVALID_TOKEN,
          FieldPath.of("page_token"),
          "",
          "next_page_token of the same removal",
          "is not one that this call returned; begin again without a token");
    }
    return token.substring(1).toByteArray();
  }
}
