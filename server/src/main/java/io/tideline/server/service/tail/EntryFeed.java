package io.tideline.server.service.tail;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tideline.proto.v1.Coverage;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.SyncPosition;
import io.tideline.proto.v1.SyncRequest;
import io.tideline.proto.v1.SyncResponse;
import io.tideline.proto.v1.SyncResult;
import io.tideline.proto.v1.TailHeartbeat;
import io.tideline.proto.v1.TailRequest;
import io.tideline.proto.v1.TailResponse;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ObjectSize;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.read.StalePositions;
import java.util.BitSet;
import java.util.List;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The entries of a tail. Nothing is kept for its reader but where they stand: what is new is read
 * as a Sync reads it. So history and live entries are the same, and a slow reader costs no memory.
 *
 * <p>Of a timeline, entries come in order and none twice: positions move with what was sent, and
 * each read shows at least what the one before did. Only a position that its timeline has not
 * reached goes back, because the numbering has begun again.
 */
public final class EntryFeed implements Feed {

  /**
   * Bytes of one read: what was read is sent, whether the reader still takes it or not, and many
   * tails read at once when a node that has many starts.
   */
  private static final int READ_BYTES_MAX = 64 << 10;

  private static final ObjectSize SYNCED = ObjectSize.of(SyncResponse.getDescriptor());

  /** Reads as {@link SyncReads#readOn}. */
  public interface Source {
    Reply readOn(SyncRequest request, long storeId, CallContext context) throws Exception;

    /** False if a coverage may end below entries that were sent: where a membership has ended. */
    default boolean showsLastIds() {
      return true;
    }

    /** After how long without news the tail is read all the same. */
    default long checkMillis() {
      return CHECK_MILLIS;
    }
  }

  private final TailRequest request;
  private final Source source;
  private final long storeId;
  private final StoreOptions options;

  // By place in the request.
  private final long[] after;
  private final long[] last;
  private final long[] first;
  private final long[] epochs;
  private final BitSet existing = new BitSet();

  /**
   * @param after by place in the request, the id after which to begin; of this feed from now on
   * @param storeId of the store that the positions are about
   * @param options of that store
   */
  EntryFeed(TailRequest request, long[] after, Source source, long storeId, StoreOptions options) {
    this.options = options;
    this.request = request;
    this.source = source;
    this.storeId = storeId;
    this.after = after;
    this.last = new long[after.length];
    this.first = new long[after.length];
    this.epochs = new long[after.length];
  }

  @Override
  public Read next(List<Integer> places, ReadOptions options) {
    SyncRequest.Builder sync =
        SyncRequest.newBuilder()
            .setStore(request.getStore())
            .setProjection(request.getProjection())
            .setLimit(Limits.PAGE_ENTRIES_DEFAULT)
            .setLimitBytes(READ_BYTES_MAX)
            .setRead(options);
    for (int place : places) {
      sync.addPositions(
          SyncPosition.newBuilder()
              .setTimeline(request.getPositions(place).getTimeline())
              .setAfterSequenceId(after[place]));
    }
    return context -> {
      Reply reply = source.readOn(sync.build(), storeId, context);
      return new Synced(places, Feed.parse(reply, SyncResponse.parser(), SYNCED, context));
    };
  }

  private final class Synced implements Page {
    private final List<Integer> places;
    private final SyncResponse response;

    Synced(List<Integer> places, SyncResponse response) {
      this.places = places;
      this.response = response;
    }

    @Override
    public ByteString sessionToken() {
      return response.getSessionToken();
    }

    @Override
    public @Nullable ItemError error(int index) {
      SyncResult result = response.getResults(index);
      return result.hasError() ? result.getError() : null;
    }

    @Override
    public Message errorEvent(int index) {
      return event().setEntries(response.getResults(index)).build();
    }

    @Override
    public Left take(int index, ByteString shown, Consumer<Reply> out) {
      int place = places.get(index);
      SyncResult read = response.getResults(index);
      boolean beginsAgain =
          source.showsLastIds()
              && StalePositions.isStale(after[place], read.getCoverage(), options);
      SyncResult result =
          beginsAgain
              ? read.toBuilder()
                  .setCoverage(StalePositions.rewindAndGoOn(read.getCoverage()))
                  .build()
              : read;
      Coverage coverage = result.getCoverage();
      // One that had no room in this read will tell what is gone with its first entries.
      boolean isLeftOut = coverage.getHasMore() && coverage.getNextSequenceId() - 1 == after[place];
      boolean tellsOfLoss =
          coverage.getStatus() == CoverageStatus.COVERAGE_STATUS_TRIMMED && !isLeftOut;
      // Heartbeats have that too, but a busy tail sends none.
      boolean hasShrunk =
          existing.get(place)
              && (!coverage.getTimelineExists()
                  || coverage.getFirstRetainedSequenceId() > first[place]
                  || coverage.getEpoch() != epochs[place]);
      if (result.getEntriesCount() > 0 || tellsOfLoss || hasShrunk || beginsAgain) {
        out.accept(Reply.of(event().setEntries(result).setSessionToken(shown).build()));
      }
      after[place] = coverage.getNextSequenceId() - 1;
      existing.set(place, coverage.getTimelineExists());
      last[place] = coverage.getLastSequenceId();
      first[place] = coverage.getFirstRetainedSequenceId();
      epochs[place] = coverage.getEpoch();
      if (!coverage.getHasMore()) {
        return Left.NOTHING;
      }
      return result.getEntriesCount() == 0 ? Left.EVERYTHING : Left.MORE;
    }
  }

  @Override
  public long checkMillis() {
    return source.checkMillis();
  }

  @Override
  public Message heartbeat(long timeMillis, List<CoverageStatus> statuses, ByteString shown) {
    TailHeartbeat.Builder heartbeat = TailHeartbeat.newBuilder().setTimeMs(timeMillis);
    for (int place = 0; place < after.length; place++) {
      heartbeat.addCoverages(
          Coverage.newBuilder()
              .setStatus(statuses.get(place))
              .setLastSequenceId(last[place])
              .setFirstRetainedSequenceId(first[place])
              .setNextSequenceId(after[place] + 1)
              .setTimelineExists(existing.get(place))
              .setHasMore(statuses.get(place) == CoverageStatus.COVERAGE_STATUS_MORE)
              .setEpoch(epochs[place]));
    }
    return event().setHeartbeat(heartbeat).setSessionToken(shown).build();
  }

  private TailResponse.Builder event() {
    return TailResponse.newBuilder().setStoreId(storeId);
  }
}
