package io.tideline.server.service.read;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.call.ReplyBuffer;
import io.tideline.server.service.error.CallErrors;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.read.SyncReads.Answer;
import io.tideline.server.service.read.SyncReads.CoverageCut;
import io.tideline.server.service.read.SyncReads.Result;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.Reads;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;

/**
 * A Sync of one timeline that has a replica here, as most polls are. It has nothing to group or to
 * put in order. {@link SyncPages} decides the result, so the reply has the bytes that {@link
 * ManyTimelines} would lead to, and the same failures stay with the timeline.
 *
 * <p>Threading: confined to one thread.
 */
final class SingleSync {

  private final SyncPages pages;
  private final SyncPosition position;
  private final StoreDescriptor store;
  private final byte[] key;
  private final CallContext context;
  private final Reads reads;

  /** For a valid request. */
  SingleSync(SyncRequest request, StoreDescriptor store, byte[] key, CallContext context) {
    this.pages = new SyncPages(request, context);
    this.position = request.getPositions(0);
    this.store = store;
    this.key = key;
    this.context = context;
    this.reads = new Reads(request.getRead(), context);
  }

  Answer answer(Stores stores, CoverageCut cut, boolean rewinds) throws InterruptedException {
    Result result = read(stores);
    Failure failure = result.failure();
    if (failure != null) {
      SyncResponse response =
          SyncResponse.newBuilder()
              .addResults(SyncReads.failedResult(position, failure))
              .setSessionToken(reads.token())
              .build();
      return new Answer(Reply.of(response, context), false);
    }
    if (rewinds
        && StalePositions.isStale(
            position.getAfterSequenceId(), result.coverage(), store.options())) {
      return new Answer(compose(result.entries(), StalePositions.rewind(result.coverage())), false);
    }
    Coverage told = pages.hasAny() ? null : cut.of(0, result.coverage());
    return new Answer(
        compose(result.entries(), told == null ? result.coverage() : told), told != null);
  }

  Result read(Stores stores) throws InterruptedException {
    context.watch().usesTimeline(store.storeId(), key);
    Partition partition;
    try {
      partition = stores.route(store, key);
    } catch (FailureException e) {
      return failed(e.failure());
    }
    ReadView view;
    try {
      view = reads.view(partition);
    } catch (Exception e) {
      return failed(e);
    }
    try (view) {
      return read(view);
    }
  }

  Result read(ReadView view) throws InterruptedException {
    try (Pace pace = new Pace(context)) {
      pace.work(Pace.TIMELINE_BYTES);
      return read(view, pace);
    }
  }

  private Result read(ReadView view, Pace pace) throws InterruptedException {
    TimelineFacts facts;
    try {
      facts = TimelineFacts.read(view, key, store);
    } catch (FailureException ofTheCall) {
      throw ofTheCall;
    } catch (IOException | RuntimeException e) {
      return failed(e);
    }
    ReplyBuffer entries = new ReplyBuffer(context);
    try {
      return new Result(entries, pages.read(position, facts, entries, pace), null);
    } catch (IOException damaged) {
      return failed(damaged);
    }
  }

  private Reply compose(ReplyBuffer entries, Coverage coverage) {
    ByteString token = reads.token();
    int rest =
        CodedOutputStream.computeMessageSize(
                SyncResult.TIMELINE_FIELD_NUMBER, position.getTimeline())
            + CodedOutputStream.computeMessageSize(SyncResult.COVERAGE_FIELD_NUMBER, coverage);
    ReplyBuffer reply = new ReplyBuffer(context);
    reply.expect(entries.nestedSizeMax() + rest + ReplyBuffer.fieldSizeMax(token.size()));
    reply.nested(SyncResponse.RESULTS_FIELD_NUMBER, entries, rest);
    reply.message(SyncResult.TIMELINE_FIELD_NUMBER, position.getTimeline());
    reply.message(SyncResult.COVERAGE_FIELD_NUMBER, coverage);
    reply.encoded(SyncResponse.SESSION_TOKEN_FIELD_NUMBER, token.toByteArray());
    return reply.toReply();
  }

  private Result failed(Exception e) {
    return failed(CallErrors.toFailure(e).withStore(store.name()));
  }

  private Result failed(Failure failure) {
    if (ManyTimelines.passes(failure)) {
      throw failure.toException();
    }
    return new Result(new ReplyBuffer(context), Coverage.getDefaultInstance(), failure);
  }
}
