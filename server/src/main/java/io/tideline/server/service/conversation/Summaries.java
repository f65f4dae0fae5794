package io.tideline.server.service.conversation;

import com.google.protobuf.ByteString;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.NodeConversationServiceGrpc;
import io.tideline.proto.internal.v1.SummarizeRequest;
import io.tideline.proto.internal.v1.SummarizeResponse;
import io.tideline.proto.internal.v1.SummaryScope;
import io.tideline.proto.internal.v1.TimelineSummary;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.NamedTimelines;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.RemoteRead;
import io.tideline.server.service.routing.Stores;
import io.tideline.server.service.validate.ConversationValidator;
import io.tideline.server.service.validate.Identifiers;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.IntUnaryOperator;
import org.jspecify.annotations.Nullable;

/** Summarizes a batch of timelines, wherever their replicas are. A node needs only one. */
public final class Summaries {

  /** Heap of a summary, but for its content. */
  private static final int SUMMARY_BYTES = 128;

  /**
   * What to read.
   *
   * @param orderSinceMillis present if only the order is wanted; see {@link
   *     PartitionSummaries#order}
   * @param bytesMax of each one's content, by its place
   */
  record Batch(
      List<Candidate> candidates, OptionalLong orderSinceMillis, IntUnaryOperator bytesMax) {}

  /**
   * @param summaries in the order of the batch
   */
  record Result(List<TimelineSummary> summaries, ByteString sessionToken) {}

  /** As {@link Summaries#read}. It may give content that the batch does not ask for. */
  interface Reader {
    Result read(Query query, Batch batch, ReadOptions read, CallContext context) throws Exception;
  }

  private final Stores stores;
  private final Forwarding forwarding;
  private final SenderColumns columns = new SenderColumns();

  public Summaries(Stores stores, Forwarding forwarding) {
    this.stores = stores;
    this.forwarding = forwarding;
  }

  /**
   * @param messageFilter null if all entries are messages
   */
  public UserRows rowsOf(
      StoreDescriptor store, byte[] user, @Nullable Filter messageFilter, CallContext context) {
    return new UserRows(store, user, messageFilter, columns, context);
  }

  Result read(Query query, Batch batch, ReadOptions read, CallContext context) throws Exception {
    List<Candidate> candidates = batch.candidates();
    if (Pace.TIMELINE_BYTES * candidates.size() > CallContext.AT_ONCE_BYTES_MAX) {
      MemoryOnly.beforeWaiting(); // An attempt would give up half way.
    }
    context.reserve((long) SUMMARY_BYTES * candidates.size());
    List<byte[]> keys = new ArrayList<>(candidates.size());
    for (Candidate candidate : candidates) {
      keys.add(candidate.key());
    }
    Map<ReadView, PartitionSummaries> partitions = new ConcurrentHashMap<>();
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, query.store(), keys, read, context)) {
      List<TimelineSummary> summaries =
          many.answers(
              new RemoteRead<>(
                  NodeConversationServiceGrpc.getSummarizeMethod(),
                  SummarizeResponse.parser(),
                  places -> toRequest(query, batch, places, read),
                  there -> {
                    many.note(there.getSessionToken());
                    return there.getSummariesList();
                  },
                  TimelineSummary::hasError),
              (view, place) -> {
                try (CallContext.Part part = context.smallPart();
                    Pace pace = new Pace(part.context())) {
                  var ahead = new PartitionSummaries(query, view, columns, part.context());
                  var _ = summary(ahead, batch, place, pace);
                }
              },
              (view, place, pace) -> {
                PartitionSummaries here =
                    partitions.computeIfAbsent(
                        view, opened -> new PartitionSummaries(query, opened, columns, context));
                return summary(here, batch, place, pace);
              },
              failure ->
                  TimelineSummary.newBuilder().setError(ErrorMapper.toItemError(failure)).build());
      return new Result(summaries, many.token());
    }
  }

  private static TimelineSummary summary(PartitionSummaries here, Batch batch, int place, Pace pace)
      throws IOException, InterruptedException {
    Candidate candidate = batch.candidates().get(place);
    return batch.orderSinceMillis().isPresent()
        ? here.order(candidate, batch.orderSinceMillis().getAsLong(), pace)
        : here.summarize(candidate, batch.bytesMax().applyAsInt(place), pace);
  }

  private static SummarizeRequest toRequest(
      Query query, Batch batch, List<Integer> places, ReadOptions read) {
    SummarizeRequest.Builder request =
        SummarizeRequest.newBuilder().setMember(ByteString.copyFrom(query.member()));
    batch.orderSinceMillis().ifPresent(request::setOrderSinceMs);
    NamedTimelines.Builder named = NamedTimelines.newBuilder();
    for (int place : places) {
      Candidate candidate = batch.candidates().get(place);
      named.addTimelines(candidate.timeline());
      SummaryScope.Builder scope =
          request
              .addScopesBuilder()
              .setHasLeft(!candidate.sight().isMember())
              .setBytesMax(batch.bytesMax().applyAsInt(place));
      if (!candidate.sight().isWhole()) {
        for (Sight.Range range : candidate.sight().ranges()) {
          scope.addRangesBuilder().setAfter(range.after()).setThrough(range.through());
        }
      }
    }
    return request.setRequest(query.request().toBuilder().setNamed(named).setRead(read)).build();
  }

  /** NodeConversationService.Summarize. */
  public Reply summarize(SummarizeRequest request, CallContext context) throws Exception {
    ListConversationsRequest asked = request.getRequest();
    ConversationValidator.validate(asked);
    StoreDescriptor store = stores.require(asked.getStore(), context);
    List<TimelineId> timelines = asked.getNamed().getTimelinesList();
    Check.required(
        !timelines.isEmpty() && timelines.size() == request.getScopesCount(),
        FieldPath.of("scopes"),
        "give one for each named timeline");
    List<Candidate> candidates = new ArrayList<>(timelines.size());
    for (TimelineId timeline : timelines) {
      byte[] key = Identifiers.encode(FieldPath.of("request"), true, timeline, store.schema());
      candidates.add(
          new Candidate(key, timeline, sightOf(request.getScopes(candidates.size())), null));
    }
    Batch batch =
        new Batch(
            candidates,
            request.hasOrderSinceMs()
                ? OptionalLong.of(request.getOrderSinceMs())
                : OptionalLong.empty(),
            place -> request.getScopes(place).getBytesMax());
    Result result =
        read(
            Query.of(asked, store, request.getMember().toByteArray()),
            batch,
            asked.getRead(),
            context);
    return Reply.of(
        SummarizeResponse.newBuilder()
            .addAllSummaries(result.summaries())
            .setSessionToken(result.sessionToken())
            .build(),
        context);
  }

  private static Sight sightOf(SummaryScope scope) {
    if (scope.getRangesCount() == 0) {
      return Sight.WHOLE;
    }
    List<Sight.Range> ranges =
        scope.getRangesList().stream()
            .map(range -> new Sight.Range(range.getAfter(), range.getThrough()))
            .toList();
    return new Sight(ranges, !scope.getHasLeft(), false);
  }
}
