package io.tideline.server.service.user;

import com.google.common.collect.Lists;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.service.read.SyncReads;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.tail.EntryFeed;
import io.tideline.server.service.validate.TimelineValidator;
import java.io.IOException;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Sync for end users, and so what their tails read. See {@link UserGate}.
 *
 * <p>A Sync has no upper bound, and what it read beyond a user's range would use up the budget, and
 * so tell of itself. Hence it reads only ranges that are open. Of the other timelines it fetches
 * the coverage, and a scan takes their entries out of what is left of the budget.
 */
public final class UserSyncs {
  private static final FieldPath POSITIONS = FieldPath.of("positions");

  private final UserGate gate;
  private final TimelineValidator validator;
  private final SyncReads syncs;
  private final TimelineReads reads;

  public UserSyncs(
      UserGate gate, TimelineValidator validator, SyncReads syncs, TimelineReads reads) {
    this.gate = gate;
    this.validator = validator;
    this.syncs = syncs;
    this.reads = reads;
  }

  public Reply sync(SyncRequest request, CallContext context) throws Exception {
    validator.validate(request);
    return read(request, context, UnaryOperator.identity(), _ -> {});
  }

  /** What one tail reads from. */
  EntryFeed.Source newSource() {
    return new EntryFeed.Source() {
      /** A membership that has ended may be widened again, of which no news tells. */
      private volatile boolean hasMetEnded;

      @Override
      public Reply readOn(SyncRequest request, long storeId, CallContext context) throws Exception {
        return read(request, context, store -> SyncReads.requireSame(store, storeId), this::note);
      }

      private void note(List<Sight> sights) {
        if (!sights.stream().allMatch(Sight::isMember)) {
          hasMetEnded = true;
        }
      }

      @Override
      public boolean showsLastIds() {
        return !hasMetEnded;
      }

      @Override
      public long checkMillis() {
        return hasMetEnded ? Memberships.BELIEVED_MILLIS : EntryFeed.Source.super.checkMillis();
      }
    };
  }

  /** Refuses a valid tail unless all its timelines are the user's. */
  void require(TailRequest request, CallContext context) throws Exception {
    var _ =
        through(
            request.getStore(),
            request.getPositionsList(),
            context,
            _ -> new Reply(new byte[0], 0));
  }

  private Reply through(
      String store, List<SyncPosition> positions, CallContext context, UserGate.Read read)
      throws Exception {
    return gate.read(
        store,
        Lists.transform(positions, SyncPosition::getTimeline),
        place -> POSITIONS.index(place).field("timeline"),
        context,
        read);
  }

  private Reply read(
      SyncRequest request,
      CallContext context,
      UnaryOperator<StoreDescriptor> required,
      Consumer<List<Sight>> seen)
      throws Exception {
    return through(
        request.getStore(),
        request.getPositionsList(),
        context,
        sights -> {
          seen.accept(sights);
          StoreDescriptor store = required.apply(gate.store(request.getStore(), context));
          SequenceMode mode = store.options().getSequenceMode();
          SyncReads.Answer answer =
              syncs.read(
                  narrowed(request, sights, mode),
                  store,
                  (place, read) -> told(read, fromOf(request, place, mode), sights.get(place)),
                  context);
          Reply reply = answer.reply();
          return answer.isCut()
                  || UserReplies.needsNoCut(sights, reply, SyncResult.ERROR_FIELD_NUMBER)
              ? reply
              : new Cut(
                      request,
                      UserReplies.parse(reply, SyncResponse.getDefaultInstance(), context),
                      context)
                  .to(sights);
        });
  }

  private static long fromOf(SyncRequest request, int place, SequenceMode mode) {
    return SyncReads.afterOf(request.getPositions(place), mode) + 1;
  }

  /** The request itself if all its positions are within open ranges, as those of a poll are. */
  private static SyncRequest narrowed(SyncRequest request, List<Sight> sights, SequenceMode mode) {
    if (Sight.areWhole(sights)) {
      return request;
    }
    SyncRequest.Builder narrowed = null;
    for (int place = 0; place < sights.size(); place++) {
      long after = SyncReads.afterOf(request.getPositions(place), mode);
      TimelineValidator.validatePosition(
          POSITIONS.index(place).field("after_sequence_id"), after, mode);
      Sight.Range range = sights.get(place).atOrAfter(after + 1);
      long his =
          range != null && range.through() == Sight.OPEN
              ? Math.max(after, range.after())
              : Sight.OPEN;
      if (his != after) {
        narrowed = narrowed == null ? request.toBuilder() : narrowed;
        narrowed.getPositionsBuilder(place).setAfterSequenceId(his);
      }
    }
    return narrowed == null ? request : narrowed.build();
  }

  /** What he is told of a narrowed read; null if a range that has ended is still to be read. */
  private static @Nullable Coverage told(Coverage read, long from, Sight sight) {
    if (sight.isWhole()) {
      return read;
    }
    Sight.Range range = sight.atOrAfter(from);
    boolean isUnread =
        range != null
            && range.through() != Sight.OPEN
            && read.getTimelineExists()
            && from <= read.getLastSequenceId();
    return isUnread
        ? null
        : new Span(from, true, Limits.SEQUENCE_ID_ABOVE_ALL).forward(read, sight);
  }

  /** One reply, and what is left of its budget. */
  private final class Cut {
    private final SyncRequest request;
    private final SyncResponse whole;
    private final CallContext context;
    private final SequenceMode mode;
    private final SightedPages pages;
    private int entriesLeft;
    private long bytesLeft;
    private boolean hasAny;

    Cut(SyncRequest request, SyncResponse whole, CallContext context) {
      this.request = request;
      this.whole = whole;
      this.context = context;
      StoreDescriptor store = gate.store(request.getStore(), context);
      this.mode = store.options().getSequenceMode();
      this.pages = SightedPages.after(reads, store, whole.getSessionToken(), context);
      this.entriesLeft = SyncReads.entriesMax(request);
      this.bytesLeft = SyncReads.bytesMax(request);
      whole.getResultsList().forEach(result -> spend(result.getEntriesList()));
    }

    private void spend(List<Entry> entries) {
      entriesLeft -= entries.size();
      bytesLeft -= bytesOf(entries);
      hasAny |= !entries.isEmpty();
    }

    private static long bytesOf(List<Entry> entries) {
      long bytes = 0;
      for (Entry entry : entries) {
        bytes += entry.getSerializedSize();
      }
      return bytes;
    }

    Reply to(List<Sight> sights) throws Exception {
      SyncResponse.Builder reply = SyncResponse.newBuilder();
      for (int place = 0; place < sights.size(); place++) {
        SyncResult result = whole.getResults(place);
        SyncResult.Builder told = SyncResult.newBuilder().setTimeline(result.getTimeline());
        try {
          if (result.hasError()) {
            fail(told, UserErrors.cut(result.getError()));
          } else {
            fill(told, result, fromOf(request, place, mode), sights.get(place));
          }
        } catch (FailureException | IOException e) {
          fail(told, UserErrors.toItemError(e));
        }
        reply.addResults(told);
      }
      return Reply.of(reply.setSessionToken(pages.token()).build(), context);
    }

    private static void fail(SyncResult.Builder told, ItemError error) {
      told.setCoverage(Coverage.newBuilder().setStatus(CoverageStatus.COVERAGE_STATUS_ERROR))
          .setError(error);
    }

    private void fill(SyncResult.Builder told, SyncResult read, long from, Sight sight)
        throws Exception {
      Coverage coverage = read.getCoverage();
      Coverage his = told(coverage, from, sight);
      if (his != null) {
        read.getEntriesList().stream()
            .filter(entry -> sight.isWhole() || sight.shows(entry))
            .forEach(told::addEntries);
        told.setCoverage(his);
        return;
      }
      ScanResponse page = scan(read.getTimeline(), from, sight);
      if (page == null) {
        told.setCoverage(
            sight
                .cut(coverage, from)
                .setStatus(CoverageStatus.COVERAGE_STATUS_MORE)
                .setNextSequenceId(from)
                .setHasMore(true));
      } else {
        told.addAllEntries(page.getEntriesList()).setCoverage(page.getCoverage());
      }
    }

    /** Null if there is no room for it. */
    private @Nullable ScanResponse scan(TimelineId timeline, long from, Sight sight)
        throws Exception {
      if (entriesLeft <= 0 || bytesLeft <= 0) {
        return null;
      }
      ScanResponse page =
          pages.scan(
              ScanRequest.newBuilder()
                  .setTimeline(timeline)
                  .setFromSequenceId(from)
                  .setLimit(Math.min(entriesLeft, SyncReads.entriesPerTimeline(request)))
                  .setLimitBytes((int) bytesLeft)
                  .setProjection(request.getProjection())
                  .build(),
              sight);
      // A scan has one entry whatever its size.
      boolean fits = !hasAny || bytesOf(page.getEntriesList()) <= bytesLeft;
      spend(page.getEntriesList());
      return fits ? page : null;
    }
  }
}
