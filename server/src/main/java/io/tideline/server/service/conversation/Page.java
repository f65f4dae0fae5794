package io.tideline.server.service.conversation;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;

import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.internal.v1.TimelineSummary;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.UserErrors;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/**
 * The first timelines from a position on, of all that it is offered in any order.
 *
 * <p>Invariants: (1) its rows are sorted, and within the limits of a page; (2) {@code next} is the
 * first position that did not fit. It only moves towards the start, and no row is at or behind it.
 *
 * <p>Threading: confined to one thread.
 */
final class Page {

  /** Heap of a row with its objects, but for their bytes and ranges. */
  private static final int ROW_BYTES = 320;

  private static final int RANGE_BYTES = 32;

  /** What is shared equally among the summaries of a batch, beside their known sizes. */
  private static final int SHARED_BYTES = 2 * Limits.PAGE_BYTES_DEFAULT;

  private record Row(Position position, Candidate candidate, TimelineSummary summary) {
    int size() {
      return candidate.size() + summary.getSize();
    }

    boolean lacksContent() {
      return summary.getContent().isEmpty();
    }
  }

  private record Failed(Candidate candidate, Failure failure) {}

  private final PageToken token;
  private final int limit;
  private final boolean needsMessages;
  private final List<Row> rows = new ArrayList<>();
  private final List<Failed> failed = new ArrayList<>();
  private long failedBytes;
  private @Nullable Position next;

  /**
   * @param needsMessages whether timelines without a message are left out
   */
  Page(PageToken token, int limit, boolean needsMessages) {
    this.token = token;
    this.limit = limit;
    this.needsMessages = needsMessages;
  }

  /**
   * What to read of some candidates: all at once if they may all be on the page, else their order.
   *
   * @param areAll whether there are no others
   */
  Summaries.Batch batchOf(List<Candidate> candidates, boolean areAll) {
    if (areAll && candidates.size() <= limit) {
      return new Summaries.Batch(
          candidates, OptionalLong.empty(), _ -> SHARED_BYTES / candidates.size());
    }
    long sinceMillis = next == null ? NewestMessages.NO_TIME : next.timeMillis();
    return new Summaries.Batch(candidates, OptionalLong.of(sinceMillis), _ -> 0);
  }

  /** Whether the rest of a selection cannot change it. */
  boolean isDecidedIn(Selection selection) {
    return next != null && selection.hasOfferedAllBefore(next);
  }

  /** Takes out the rows that lack their content, to be read and added again. */
  Optional<Summaries.Batch> takeIncomplete() {
    List<Row> incomplete = new ArrayList<>();
    for (Row row : rows) {
      if (row.lacksContent()) {
        incomplete.add(row);
      }
    }
    if (incomplete.isEmpty()) {
      return Optional.empty();
    }
    rows.removeIf(Row::lacksContent);
    int share = SHARED_BYTES / incomplete.size();
    return Optional.of(
        new Summaries.Batch(
            incomplete.stream().map(Row::candidate).toList(),
            OptionalLong.empty(),
            place ->
                Math.min(
                    incomplete.get(place).summary().getSize() + share,
                    Limits.CONVERSATION_BYTES_MAX)));
  }

  /** Offers timelines, each with its summary. */
  void add(List<Candidate> candidates, List<TimelineSummary> summaries) {
    for (int place = 0; place < candidates.size(); place++) {
      Candidate candidate = candidates.get(place);
      TimelineSummary summary = summaries.get(place);
      long timeMillis =
          summary.getTimeMs() == PartitionSummaries.ONLY_NEWER
              ? NewestMessages.NO_TIME
              : summary.getTimeMs();
      Row row = new Row(new Position(timeMillis, candidate.key()), candidate, summary);
      if (summary.hasError()) {
        fail(candidate, ErrorMapper.fromItemError(summary.getError()));
      } else if (!summary.getStranger() && mayHave(row)) {
        add(row);
      }
    }
    rows.sort(Comparator.comparing(Row::position));
    cutToLimits();
  }

  private void add(Row row) {
    if (row.size() > Limits.CONVERSATION_BYTES_MAX) {
      fail(row.candidate(), tooLarge(row.size()));
    } else {
      rows.add(row);
    }
  }

  private boolean mayHave(Row row) {
    return !(needsMessages && row.summary().getTimeMs() == NewestMessages.NO_TIME)
        && !token.hasPassed(row.position())
        && (next == null || row.position().compareTo(next) < 0);
  }

  private void cutToLimits() {
    long bytes = 0;
    for (int index = 0; index < rows.size(); index++) {
      bytes += rows.get(index).size();
      if (index == limit || (index > 0 && bytes > Limits.PAGE_BYTES_DEFAULT)) {
        next = rows.get(index).position();
        rows.subList(index, rows.size()).clear();
      }
    }
  }

  static Failure tooLarge(int size) {
    return Failure.of(ERROR_REASON_TOO_LARGE, "message, meta and membership are too large together")
        .withField("projection")
        .withValue(size + " bytes")
        .withLimit(Limits.CONVERSATION_BYTES_MAX + " bytes");
  }

  /** Notes a timeline that could not be read. Ends the call if the reply cannot name them all. */
  void fail(Candidate candidate, Failure failure) {
    failed.add(new Failed(candidate, failure));
    failedBytes += candidate.key().length + Limits.RESULT_BYTES;
    if (failedBytes > Limits.TIMELINES_BYTES_MAX) {
      throw Failure.of(
              failure.reason(),
              "more than " + (failed.size() - 1) + " timelines of the list cannot be read")
          .withStore(failure.store())
          .withField(failure.field())
          .withLimit(failure.limit())
          .withRetryAfterMillis(failure.retryAfterMillis())
          .toException();
    }
  }

  /** A failure that will have passed in a moment, as during a split. */
  Optional<Failure> momentaryFailure() {
    for (Failed one : failed) {
      if (CallContext.isMomentary(one.failure())) {
        return Optional.of(one.failure());
      }
    }
    return Optional.empty();
  }

  long heapBytes() {
    long bytes = failedBytes;
    for (Row row : rows) {
      bytes += ROW_BYTES + row.size() + RANGE_BYTES * row.candidate().sight().ranges().size();
    }
    return bytes;
  }

  /**
   * Of a page without incomplete rows.
   *
   * @param end with the fields that are not the page's own
   * @param begunMillis as in {@link PageToken#next}
   */
  Reply toReply(ListConversationsResponse.Builder end, long begunMillis, CallContext context)
      throws IOException {
    if (next != null) {
      List<Position> positions = rows.stream().map(Row::position).toList();
      end.setNextPageToken(token.next(positions, next, begunMillis).encode());
    }
    for (Failed one : failed) {
      end.addConversationsBuilder()
          .setTimeline(one.candidate().timeline())
          .setCoverage(Coverage.newBuilder().setStatus(CoverageStatus.COVERAGE_STATUS_ERROR))
          .setError(ErrorMapper.toItemError(UserErrors.told(one.failure(), context.permit())));
    }
    List<EncodedConversation> conversations = new ArrayList<>(rows.size());
    ListConversationsResponse rest = end.build();
    int size = rest.getSerializedSize();
    for (Row row : rows) {
      conversations.add(EncodedConversation.of(row.candidate(), row.summary().getContent()));
      size += conversations.getLast().fieldSize();
    }
    context.reserve(size);
    byte[] bytes = new byte[size];
    CodedOutputStream out = CodedOutputStream.newInstance(bytes);
    for (EncodedConversation conversation : conversations) {
      conversation.writeTo(out);
    }
    rest.writeTo(out);
    out.checkNoSpaceLeft();
    return new Reply(bytes, size);
  }
}
