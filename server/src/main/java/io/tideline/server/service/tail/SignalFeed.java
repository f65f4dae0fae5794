package io.tideline.server.service.tail;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ReadSignalsRequest;
import io.tideline.proto.internal.v1.ReadSignalsResponse;
import io.tideline.proto.internal.v1.SignalChange;
import io.tideline.proto.internal.v1.SignalMark;
import io.tideline.proto.internal.v1.SignalPage;
import io.tideline.proto.internal.v1.SignalQuery;
import io.tideline.proto.v1.ChangedSignals;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.SignalsHeartbeat;
import io.tideline.proto.v1.TailSignalsRequest;
import io.tideline.proto.v1.TailSignalsResponse;
import io.tideline.server.replica.TimelineWatchers;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.routing.ManyTimelines;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The signals of a tail. It keeps a mark of each signal that it has sent, and no text. So a read
 * brings only what differs, and of a growing text only the new part.
 *
 * <p>News names the signals that have changed, and only those are asked for. If news names none or
 * too many, the conversation is read whole.
 *
 * <p>A read may reach another replica than the one that has told of the news, and before the
 * signal. So news has the signal's stamp, and a read that does not find it is repeated.
 */
public final class SignalFeed implements Feed {
  /** Reads as NodeSignalService.ReadSignals does. */
  public interface Source {
    ReadSignalsResponse read(ReadSignalsRequest request, CallContext context) throws Exception;
  }

  /** Changes in this time are read and sent together. A growing text still looks fluent. */
  private static final long REST_MILLIS = 50;

  /** Signals that wait to be read, in all conversations together. */
  private static final int WAITING_MAX = 32;

  /** How often a replica is asked for a stamp that it lacks. It may have missed the signal. */
  private static final int BEHIND_READS_MAX = 4;

  /** Heap of a mark or of a waiting signal, but for the characters of its id. */
  private static final int MARK_BYTES = 128;

  private static final int CONVERSATION_BYTES = 300;

  private static final class Followed {
    final ByteString key;
    final Map<String, SignalMark> sent = new HashMap<>();

    /** Since the last read began: whether anything may have changed, and the stamps by id. */
    boolean isStale = true;

    final Map<String, Long> waiting = new HashMap<>();

    /** The same of the reads that have not been answered in full. */
    boolean asksForAll;

    final Map<String, Long> asked = new HashMap<>();

    int behindReads;
    boolean owesReset = true;

    Followed(byte[] key) {
      this.key = ByteString.copyFrom(key);
    }
  }

  private final TailSignalsRequest request;
  private final StoreDescriptor store;
  private final ReadSignalsRequest template;
  private final Source source;
  private final List<Followed> conversations;
  private int waitingCount;
  private long markBytes;

  /** What the tail has taken of the node for marks. Reads of several partitions raise it. */
  private final AtomicLong heldBytes = new AtomicLong();

  private @Nullable Extras extras;

  /**
   * @param template of each read, without queries
   */
  public SignalFeed(
      TailSignalsRequest request,
      StoreDescriptor store,
      ReadSignalsRequest template,
      Source source) {
    this.request = request;
    this.store = store;
    this.template = template;
    this.source = source;
    this.conversations =
        ManyTimelines.encode(FieldPath.of("timelines"), request.getTimelinesList(), store).stream()
            .map(Followed::new)
            .toList();
  }

  /** What the watchers of a conversation's signals are told in place of a reader's name. */
  public static String news(String id, long stamp) {
    return stamp + " " + id;
  }

  public OpenStream open(Tails tails, CallContext context, Outbound out) {
    long bytes =
        3L * request.getSerializedSize()
            + (long) CONVERSATION_BYTES * conversations.size()
            + (long) MARK_BYTES * WAITING_MAX;
    return tails.open(
        new Tails.Subject(
            store,
            request.getTimelinesList(),
            conversations.stream()
                .map(one -> TimelineWatchers.signalsOf(one.key.toByteArray()))
                .toList(),
            request.getHeartbeatIntervalMs(),
            bytes),
        this,
        context,
        out);
  }

  @Override
  public void opened(Extras ofTheTail) {
    extras = ofTheTail;
  }

  @Override
  public void note(int place, List<String> news) {
    Followed conversation = conversations.get(place);
    conversation.isStale |= news.isEmpty();
    for (String one : news) {
      int blank = one.indexOf(' ');
      String id = one.substring(blank + 1);
      if (!conversation.waiting.containsKey(id)) {
        if (waitingCount == WAITING_MAX) {
          conversation.isStale = true;
          continue;
        }
        waitingCount++;
      }
      conversation.waiting.merge(id, Long.parseLong(one.substring(0, blank)), Math::max);
    }
  }

  @Override
  public void doubtAll() {
    conversations.forEach(conversation -> conversation.isStale = true);
  }

  @Override
  public Read next(List<Integer> places, ReadOptions options) {
    ReadSignalsRequest.Builder read = template.toBuilder();
    for (int place : places) {
      Followed conversation = conversations.get(place);
      read.addQueries(query(conversation));
      read.setIsLinearizable(read.getIsLinearizable() || conversation.owesReset);
    }
    long bytes = markBytes;
    return context -> {
      long more = bytes - heldBytes.getAndAccumulate(bytes, Math::max);
      if (more > 0) {
        Objects.requireNonNull(extras).hold(more);
      }
      return new Found(places, source.read(read.build(), context));
    };
  }

  private SignalQuery query(Followed conversation) {
    conversation.waiting.forEach((id, stamp) -> conversation.asked.merge(id, stamp, Math::max));
    waitingCount -= conversation.waiting.size();
    conversation.waiting.clear();
    conversation.asksForAll |= conversation.isStale;
    conversation.isStale = false;
    if (conversation.asked.size() > WAITING_MAX) {
      conversation.asked.clear();
      conversation.asksForAll = true;
    }
    SignalQuery.Builder query =
        SignalQuery.newBuilder()
            .setConversation(conversation.key)
            .setAsksForAll(conversation.asksForAll);
    Set<String> ids =
        conversation.asksForAll
            ? Sets.union(conversation.sent.keySet(), conversation.asked.keySet())
            : conversation.asked.keySet();
    boolean awaits = conversation.behindReads < BEHIND_READS_MAX;
    for (String id : ids) {
      query.addMarks(
          conversation.sent.getOrDefault(id, SignalMark.getDefaultInstance()).toBuilder()
              .setId(id)
              .setAwaitedStamp(awaits ? conversation.asked.getOrDefault(id, 0L) : 0));
    }
    return query.build();
  }

  private final class Found implements Page {
    private final List<Integer> places;
    private final ReadSignalsResponse response;

    Found(List<Integer> places, ReadSignalsResponse response) {
      this.places = places;
      this.response = response;
    }

    @Override
    public ByteString sessionToken() {
      return ByteString.EMPTY;
    }

    @Override
    public @Nullable ItemError error(int index) {
      SignalPage page = response.getPages(index);
      return page.hasError() ? page.getError() : null;
    }

    @Override
    public Message errorEvent(int index) {
      Followed conversation = conversations.get(places.get(index));
      List.copyOf(conversation.sent.keySet()).forEach(id -> forget(conversation, id));
      conversation.asksForAll = true;
      conversation.owesReset = true;
      return TailSignalsResponse.newBuilder()
          .setChanged(event(index).setReset(true).setError(response.getPages(index).getError()))
          .build();
    }

    private ChangedSignals.Builder event(int index) {
      return ChangedSignals.newBuilder().setTimeline(request.getTimelines(places.get(index)));
    }

    @Override
    public Left take(int index, ByteString shown, Consumer<Reply> out) {
      Followed conversation = conversations.get(places.get(index));
      SignalPage page = response.getPages(index);
      if (conversation.owesReset || page.getChangesCount() > 0) {
        ChangedSignals.Builder event = event(index).setReset(conversation.owesReset);
        page.getChangesList().forEach(change -> event.addSignals(change.getSignal()));
        out.accept(Reply.of(TailSignalsResponse.newBuilder().setChanged(event).build()));
        conversation.owesReset = false;
      }
      for (SignalChange change : page.getChangesList()) {
        SignalMark mark = change.getMark();
        forget(conversation, mark.getId());
        if (!change.getSignal().getEnded()) {
          conversation.sent.put(mark.getId(), mark);
          markBytes += heapOf(mark.getId());
        }
      }
      conversation.behindReads = page.getIsBehind() ? conversation.behindReads + 1 : 0;
      if (page.getHasMore() || page.getIsBehind()) {
        return page.getHasMore() && page.getChangesCount() == 0 ? Left.EVERYTHING : Left.MORE;
      }
      conversation.asksForAll = false;
      conversation.asked.clear();
      return Left.NOTHING;
    }
  }

  private void forget(Followed conversation, String id) {
    markBytes -= conversation.sent.remove(id) == null ? 0 : heapOf(id);
  }

  private static long heapOf(String id) {
    return MARK_BYTES + 2L * id.length();
  }

  @Override
  public long restMillis(BitSet places) {
    return REST_MILLIS;
  }

  @Override
  public Message heartbeat(long timeMillis, List<CoverageStatus> statuses, ByteString shown) {
    return TailSignalsResponse.newBuilder()
        .setHeartbeat(SignalsHeartbeat.newBuilder().setTimeMs(timeMillis).addAllStatuses(statuses))
        .build();
  }
}
