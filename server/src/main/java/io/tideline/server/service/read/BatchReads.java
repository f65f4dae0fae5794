package io.tideline.server.service.read;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;

import io.grpc.Context;
import io.tideline.lsm.MemoryOnly;
import io.tideline.proto.v1.BatchReadRequest;
import io.tideline.proto.v1.BatchReadResponse;
import io.tideline.proto.v1.Read;
import io.tideline.proto.v1.ReadResult;
import io.tideline.proto.v1.SyncResult;
import io.tideline.server.metrics.NodeMetrics;
import io.tideline.server.service.call.AtOnceOdds;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadFactory;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import org.jspecify.annotations.Nullable;

/**
 * TimelineService.BatchRead: reads that have nothing to do with each other, in one call. A call
 * costs more than a read from memory, on both sides.
 *
 * <p>It answers what goes well and soon, and hands back all else: a read that fails, is slow or
 * large. Its caller makes that as a call of its own, so errors, retries and deadlines are those of
 * Scan and Sync, and no read waits long for another.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public final class BatchReads {

  /** For reads that need a disk or other nodes: some seeks, and a hundred round trips. */
  static final long WAIT_MILLIS_MAX = 25;

  /** Of the caller's time: the others must be back in time, and the late ones be made again. */
  private static final int WAIT_SHARE = 4;

  /** A larger read is worth a call. */
  private static final int READ_BYTES_MAX = 4 << 10;

  /** Of a parsed request at most: an empty message in it has two bytes. */
  private static final long HEAP_PER_BYTE = 48;

  /** Tags and lengths of a result and of the reply in it. */
  private static final int RESULT_HEADER_BYTES = 12;

  private static final FieldPath READS = FieldPath.of("reads");
  private static final ThreadFactory THREADS = Thread.ofVirtual().name("read-", 0).factory();

  /** Answers one read as its own method does. */
  interface Reader {
    Reply read(Read read, CallContext context) throws Exception;
  }

  private final Stores stores;
  private final Reader reader;
  private final AtOnceOdds odds = new AtOnceOdds();
  private final LongAdder answered = new LongAdder();
  private final LongAdder handedBack = new LongAdder();

  public BatchReads(Stores stores, TimelineReads scans, SyncReads syncs) {
    this.stores = stores;
    this.reader =
        (read, context) ->
            read.hasScan()
                ? scans.scan(read.getScan(), context)
                : syncs.sync(read.getSync(), context);
  }

  public void bindTo(NodeMetrics metrics) {
    metrics.counter("tideline.batch.reads", "Reads that a BatchRead answered", answered::sum);
    metrics.counter(
        "tideline.batch.reads.handed.back",
        "Reads that a BatchRead left to calls of their own",
        handedBack::sum);
  }

  public Reply read(BatchReadRequest request, CallContext context) throws InterruptedException {
    validate(request);
    var _ = stores.require(request.getStore(), context);
    Results results = new Results(request.getReadsList(), context);
    List<Integer> waiting = new ArrayList<>();
    // The call has counted as its first read.
    for (int place = 0; place < request.getReadsCount(); place++) {
      if (place > 0 && !context.permit().takeAnotherCall()) {
        break;
      }
      Read read = request.getReads(place);
      if (read.getSerializedSize() <= READ_BYTES_MAX
          && !(odds.isWorthTrying() && readAtOnce(read, place, results, context))) {
        waiting.add(place);
      }
    }
    if (!waiting.isEmpty()) {
      readInThreads(request, waiting, results, context);
    }
    return results.end();
  }

  private static void validate(BatchReadRequest request) {
    Check.count(READS, request.getReadsCount(), Limits.BATCH_READS_MAX, "make several calls");
    int timelines = 0;
    for (int place = 0; place < request.getReadsCount(); place++) {
      Read read = request.getReads(place);
      Check.required(read.hasScan() || read.hasSync(), READS.index(place), "give a scan or a sync");
      String store = read.hasScan() ? read.getScan().getStore() : read.getSync().getStore();
      if (!store.equals(request.getStore())) {
        throw Check.refuse(
            ERROR_REASON_MALFORMED_REQUEST,
            READS.index(place).field(read.hasScan() ? "scan" : "sync").field("store"),
            store,
            "the store of the call",
            "is not the store of the call; make a call for each store");
      }
      timelines += read.hasScan() ? 1 : read.getSync().getPositionsCount();
    }
    Check.range(
        READS, timelines, 0, Limits.TIMELINES_MAX, "that counts their timelines; name fewer");
  }

  /** False if it would have to wait. */
  private boolean readAtOnce(Read read, int place, Results results, CallContext context) {
    boolean isDone = true;
    try (CallContext.Part part = context.smallPart()) {
      results.put(place, new MemoryOnly().call(() -> reader.read(read, part.context())));
    } catch (MemoryOnly.Miss wouldWait) {
      isDone = false;
    } catch (Exception e) {
      handBack(e);
    }
    odds.note(isDone, 0);
    return isDone;
  }

  /**
   * Those that are late go on by themselves, so each holds nothing but what is in its part. What
   * they have asked of other nodes is cancelled when the call ends.
   */
  private void readInThreads(
      BatchReadRequest request, List<Integer> places, Results results, CallContext context)
      throws InterruptedException {
    CountDownLatch running = new CountDownLatch(places.size());
    for (int place : places) {
      Read read = request.getReads(place);
      CallContext.Part part = context.smallPart();
      Runnable task =
          () -> {
            try (part) {
              part.context()
                  .reserve(CallMemory.CALL_BYTES_MIN + HEAP_PER_BYTE * read.getSerializedSize());
              results.put(place, reader.read(read, part.context()));
            } catch (Exception e) {
              handBack(e);
            } finally {
              running.countDown();
            }
          };
      THREADS.newThread(Context.current().wrap(context.watch().wrap(task))).start();
    }
    long millis = Math.min(WAIT_MILLIS_MAX, context.millisLeft() / WAIT_SHARE);
    var _ = running.await(millis, TimeUnit.MILLISECONDS);
  }

  /** Its own call will tell the caller. A defect or damage is logged now: it may not come again. */
  private static void handBack(Exception failed) {
    var _ = CallErrors.toFailure(failed);
  }

  /** The replies of one call, in its memory. Safe for many threads. */
  private final class Results {
    private final CallContext context;

    /** Of each reply in its result. */
    private final int[] fields;

    // Guarded by this.
    private final @Nullable Reply[] replies;
    private int replyBytes;
    private boolean isEnded;

    Results(List<Read> reads, CallContext context) {
      this.context = context;
      this.fields = new int[reads.size()];
      Arrays.setAll(
          fields,
          place ->
              reads.get(place).hasScan()
                  ? ReadResult.SCAN_FIELD_NUMBER
                  : ReadResult.SYNC_FIELD_NUMBER);
      this.replies = new Reply[reads.size()];
    }

    /** Takes it if it is in time, fits and has no error in it. */
    void put(int place, Reply reply) throws IOException {
      if (fields[place] == ReadResult.SYNC_FIELD_NUMBER
          && reply.hasResultWith(SyncResult.ERROR_FIELD_NUMBER)) {
        return;
      }
      synchronized (this) {
        if (!isEnded && (long) size() + reply.size() <= Limits.REPLY_BYTES_MAX) {
          context.reserve(reply.bytes().length);
          replyBytes += reply.size();
          replies[place] = reply;
        }
      }
    }

    private int size() {
      return RESULT_HEADER_BYTES * replies.length + replyBytes;
    }

    synchronized Reply end() {
      isEnded = true;
      ReplyBuffer all = new ReplyBuffer(context);
      try {
        all.expect(size());
      } catch (FailureException noMemory) {
        // Alone they may be small enough for the memory that is kept for small calls.
        Arrays.fill(replies, null);
      }
      for (int place = 0; place < replies.length; place++) {
        Reply reply = replies[place];
        replies[place] = null; // Reads that are late still hold this.
        (reply == null ? handedBack : answered).increment();
        if (reply == null) {
          all.message(BatchReadResponse.RESULTS_FIELD_NUMBER, ReadResult.getDefaultInstance());
        } else {
          all.wrapped(BatchReadResponse.RESULTS_FIELD_NUMBER, fields[place], reply);
        }
      }
      return all.toReply();
    }
  }
}
