package io.tideline.server.service.write;

import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.BatchAppendResult;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.FanOutResponse;
import io.tideline.proto.v1.TimedMessage;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.FanOutResult;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Write;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.routing.WriteScatter;
import io.tideline.server.service.routing.WriteScatter.Written;
import io.tideline.server.service.validate.Identifiers;
import io.tideline.server.service.validate.TimelineValidator;
import java.nio.charset.StandardCharsets;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;

/**
 * TimelineService.FanOut: one command for what one partition holds of the targets, so that the
 * message enters its log once; all partitions at once; a result per target.
 *
 * <p>Nothing but the message key ties the partitions together. Each target's key is remembered
 * beside the target, in the same atomic step as its entry. So a repetition finds what the first
 * attempt did, wherever it stopped and whatever partitions were split since, and completes it.
 *
 * <p>As with {@link BatchWrites}, the call fails as a whole if every partition refused, or cannot
 * be used.
 */
public final class FanOutWrites {

  private static final FieldPath CONVERSATION = FieldPath.of("conversation");
  private static final FieldPath INBOXES = FieldPath.of("inboxes");

  /** Bytes of a result while the reply is made: numbers, token, objects around them. */
  private static final long RESULT_BYTES = 256;

  private final Stores stores;
  private final TimelineValidator validator;
  private final AppendTimes times;
  private final InstantSource clock;

  public FanOutWrites(
      Stores stores, TimelineValidator validator, AppendTimes times, InstantSource clock) {
    this.stores = stores;
    this.validator = validator;
    this.times = times;
    this.clock = clock;
  }

  /** One timeline that gets the message. */
  private record Target(StoreDescriptor store, TimelineId timeline, byte[] key) {}

  /** What all targets get. */
  private record Content(
      byte[] messageKey, long firstAttemptMillis, byte[] value, long appendMillis) {

    Command.FanOut to(List<Target> targets) {
      return new Command.FanOut(
          messageKey,
          firstAttemptMillis,
          StoredEntry.KIND_MESSAGE,
          value,
          targets.stream().map(Target::key).toList(),
          appendMillis);
    }
  }

  public Write<Reply> planFanOut(FanOutRequest request, CallContext context) {
    validator.validate(request);
    List<Target> targets = targets(request, context);
    TimedMessage timed = request.getTimedMessage();
    if (request.hasTimedMessage()) {
      // The conversation comes first, and the inboxes share one store.
      for (Target target : List.of(targets.getFirst(), targets.getLast())) {
        times.require(target.store(), FieldPath.ROOT, timed.getAppendTimeMs(), context);
      }
    }
    context.reserve(RESULT_BYTES * targets.size());
    Content content =
        new Content(
            request.getMessageKey().getBytes(StandardCharsets.UTF_8),
            TimelineWrites.firstAttemptMillis(
                clock, request.getFirstAttemptTimeMs(), request.getSendTimeMs()),
            StoredEntry.ofMessage(
                request.hasTimedMessage() ? timed.getMessage() : request.getMessage()),
            timed.getAppendTimeMs());
    requireExpandedSize(content, targets);

    return plan(content, targets, context).map(results -> reply(request, results));
  }

  private static Reply reply(FanOutRequest request, BatchAppendResult[] results) {
    FanOutResponse.Builder response = FanOutResponse.newBuilder();
    int first = 0;
    if (request.hasConversation()) {
      response.setConversation(results[first++]);
    }
    for (int i = first; i < results.length; i++) {
      response.addInboxes(results[i]);
    }
    return Reply.of(response.build());
  }

  private List<Target> targets(FanOutRequest request, CallContext context) {
    List<Target> targets = new ArrayList<>(request.getInboxesCount() + 1);
    StoreDescriptor inboxStore = stores.requireWritable(request.getInboxStore(), context);
    requireAppends(FieldPath.of("inbox_store"), inboxStore);
    if (request.hasConversation()) {
      StoreDescriptor store = stores.requireWritable(request.getConversation().getStore(), context);
      requireAppends(CONVERSATION.field("store"), store);
      TimelineId timeline = request.getConversation().getTimeline();
      FieldPath path = CONVERSATION.field("timeline");
      byte[] key =
          Identifiers.encode(
              path, request.getConversation().hasTimeline(), timeline, store.schema());
      targets.add(new Target(store, timeline, key));
    }
    for (int i = 0; i < request.getInboxesCount(); i++) {
      TimelineId timeline = request.getInboxes(i);
      byte[] key = Identifiers.encode(INBOXES.index(i), true, timeline, inboxStore.schema());
      targets.add(new Target(inboxStore, timeline, key));
    }
    return targets;
  }

  private static void requireAppends(FieldPath path, StoreDescriptor store) {
    try {
      TimelineWrites.requireAppends(store);
    } catch (FailureException manual) {
      throw manual.failure().withField(path.toString()).toException();
    }
  }

  /** What is written in the end, in memory first: each target has a copy of the message. */
  private static void requireExpandedSize(Content content, List<Target> targets) {
    long bytes = CommandFormat.sizeBound(content.to(targets));
    Check.bytes(
        INBOXES,
        bytes,
        Limits.FAN_OUT_WRITTEN_BYTES_MAX,
        "the message counts once for each target; send several fan-outs with the same message_key,"
            + " each to some of the inboxes");
  }

  /** Answers the result of each target. */
  private Write<BatchAppendResult[]> plan(
      Content content, List<Target> targets, CallContext context) {
    WriteScatter<Target> scatter = new WriteScatter<>(stores, context);
    targets.forEach(target -> scatter.add(target.store(), target.key(), target));
    scatter.limitEntries(rest -> fitting(content, rest));
    BatchAppendResult[] results = new BatchAppendResult[targets.size()];
    Write<List<Written<Target, FanOutResult>>> write =
        scatter.plan(
            (partition, some) ->
                partition
                    .write(content.to(some))
                    .exceptionally(defect -> new WriteOutcome.Unknown<>(defect.toString())),
            (failure, places) -> fail(results, places, failure));
    return write.map(written -> fill(results, written));
  }

  private static BatchAppendResult[] fill(
      BatchAppendResult[] results, List<Written<Target, FanOutResult>> written) {
    for (var entry : written) {
      ByteString token = entry.sessionToken();
      for (int i = 0; i < entry.items().size(); i++) {
        results[entry.places().get(i)] =
            result(entry.result().results().get(i), entry.items().get(i), token);
      }
    }
    return results;
  }

  /** How many of the first targets make a log entry that is small enough to pass on to a leader. */
  private static int fitting(Content content, List<Target> targets) {
    long bytes = CommandFormat.sizeBound(content.to(targets.subList(0, 1)));
    long sharedBytes = bytes - targets.getFirst().key().length;
    int countMax = Math.min(targets.size(), Command.FanOut.TIMELINES_MAX);
    for (int count = 1; count < countMax; count++) {
      bytes += sharedBytes + targets.get(count).key().length;
      if (bytes > Limits.FAN_OUT_ENTRY_BYTES) {
        return count;
      }
    }
    return countMax;
  }

  private static BatchAppendResult result(AppendResult result, Target target, ByteString token) {
    return switch (result) {
      case AppendResult.Appended appended ->
          BatchAppendResult.newBuilder().setOk(TimelineWrites.response(appended, token)).build();
      case AppendResult refused ->
          BatchAppendResult.newBuilder()
              .setError(
                  ErrorMapper.toItemError(
                      TimelineWrites.toFailure(
                              refused, FieldPath.ROOT, target.store(), target.timeline())
                          .withSessionToken(token)))
              .build();
    };
  }

  private static void fail(BatchAppendResult[] results, List<Integer> places, Failure failure) {
    BatchAppendResult same =
        BatchAppendResult.newBuilder().setError(ErrorMapper.toItemError(failure)).build();
    places.forEach(place -> results[place] = same);
  }
}
