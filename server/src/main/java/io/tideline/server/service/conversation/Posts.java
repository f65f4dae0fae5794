package io.tideline.server.service.conversation;

import com.google.common.collect.Lists;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.lsm.Direction;
import io.tideline.lsm.MemoryOnly;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.NodeConversationServiceGrpc;
import io.tideline.proto.internal.v1.Post;
import io.tideline.proto.internal.v1.PostList;
import io.tideline.proto.internal.v1.PostScope;
import io.tideline.proto.internal.v1.ReadPostsRequest;
import io.tideline.proto.internal.v1.ReadPostsResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.server.command.format.WireEntry;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.Pace;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.RestoreRefusal;
import io.tideline.server.service.read.MemberReader;
import io.tideline.server.service.read.PageReader;
import io.tideline.server.service.read.StoredEntry;
import io.tideline.server.service.read.TimelineFacts;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.ManyTimelines;
import io.tideline.server.service.routing.RemoteRead;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.PriorityQueue;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/** Reads the newest messages of many conversations for a feed, wherever their replicas are. */
public record Posts(Stores stores, Forwarding forwarding) {

  /** Heap of a post, but for its row. */
  private static final int POST_BYTES = 96;

  private static final ReadOptions LINEARIZABLE = ReadOptions.getDefaultInstance();

  /** NodeConversationService.ReadPosts. */
  public Reply readForNode(ReadPostsRequest request, CallContext context) throws Exception {
    Check.count(
        FieldPath.of("scopes"),
        request.getScopesCount(),
        Limits.PAGE_ENTRIES_MAX,
        "ask for less at once");
    return Reply.of(read(request, stores.require(request.getStore(), context), context), context);
  }

  /** A list for each scope, in their order. */
  ReadPostsResponse read(ReadPostsRequest request, StoreDescriptor store, CallContext context)
      throws Exception {
    List<byte[]> keys =
        request.getScopesList().stream()
            .map(scope -> scope.getConversation().toByteArray())
            .toList();
    if (Pace.TIMELINE_BYTES * keys.size() > CallContext.AT_ONCE_BYTES_MAX) {
      MemoryOnly.beforeWaiting(); // An attempt would give up half way.
    }
    FieldFilter filter = request.hasFilter() ? FieldFilter.of(request.getFilter()) : null;
    Map<ReadView, Reader> readers = new ConcurrentHashMap<>();
    Cutoff cutoff = new Cutoff(request);
    try (ManyTimelines many =
        ManyTimelines.open(stores, forwarding, store, keys, LINEARIZABLE, context)) {
      List<PostList> lists =
          many.answers(
              new RemoteRead<>(
                  NodeConversationServiceGrpc.getReadPostsMethod(),
                  ReadPostsResponse.parser(),
                  places ->
                      request.toBuilder()
                          .clearScopes()
                          .addAllScopes(Lists.transform(places, request::getScopes))
                          .build(),
                  there -> {
                    many.note(there.getSessionToken());
                    return there.getListsList();
                  },
                  PostList::hasError),
              (view, place) -> {
                try (CallContext.Part part = context.smallPart();
                    Pace pace = new Pace(part.context())) {
                  var _ =
                      new Reader(request, store, filter, new Cutoff(request), view, part.context())
                          .list(request.getScopes(place), pace);
                }
              },
              (view, place, pace) ->
                  readers
                      .computeIfAbsent(
                          view, _ -> new Reader(request, store, filter, cutoff, view, context))
                      .list(request.getScopes(place), pace),
              failure -> PostList.newBuilder().setError(ErrorMapper.toItemError(failure)).build());
      return ReadPostsResponse.newBuilder()
          .addAllLists(lists)
          .setSessionToken(many.token())
          .build();
    }
  }

  /** The time before which no message is wanted any more. Threading: safe for many threads. */
  private static final class Cutoff {
    private final ReadPostsRequest request;

    /** The newest times so far, up to the request's limit. Guarded by this. */
    private final PriorityQueue<Long> newest = new PriorityQueue<>();

    private volatile long millis;

    Cutoff(ReadPostsRequest request) {
      this.request = request;
      this.millis = request.getSinceMs();
    }

    synchronized void note(long timeMillis) {
      newest.add(timeMillis);
      if (newest.size() > request.getLimit()) {
        newest.remove();
      }
      if (newest.size() == request.getLimit()) {
        raise(newest.element());
      }
    }

    /** A merged page ends at this time at the latest. */
    synchronized void raise(long timeMillis) {
      if (request.getIsMerged()) {
        millis = Math.max(millis, timeMillis);
      }
    }
  }

  /** Threading: confined to one thread. Lifetime: that of the view. */
  private static final class Reader {
    private final ReadPostsRequest request;
    private final StoreDescriptor store;
    private final @Nullable FieldFilter filter;
    private final Cutoff cutoff;
    private final ReadView view;
    private final FieldParser parser;
    private final SmallReservations memory;

    // What it looks at in one conversation. Those of a request share a list's limits for one.
    private final int rowsMax;
    private final long bytesMax;

    // Of the present conversation.
    private long lookedAtBytes;
    private int lookedAtRows;
    private int rowBytesLeft;

    Reader(
        ReadPostsRequest request,
        StoreDescriptor store,
        @Nullable FieldFilter filter,
        Cutoff cutoff,
        ReadView view,
        CallContext context) {
      this.request = request;
      this.store = store;
      this.filter = filter;
      this.cutoff = cutoff;
      int shares = request.getScopesCount();
      this.rowsMax = Math.max(2 * request.getLimit(), Limits.CONVERSATION_ROWS_MAX / shares);
      this.bytesMax =
          Math.max(Limits.PAGE_BYTES_DEFAULT, Limits.CONVERSATION_FILTERED_BYTES_MAX / shares);
      this.view = view;
      this.parser = new FieldParser(context);
      this.memory = new SmallReservations(context);
    }

    PostList list(PostScope scope, Pace pace) throws IOException, InterruptedException {
      byte[] key = scope.getConversation().toByteArray();
      PostList.Builder list = PostList.newBuilder();
      MemberReader reader = MemberReader.open(view, key, request.getMember().toByteArray());
      if (reader.isStranger() || !reader.sight().isMember()) {
        return list.build();
      }
      if (reader.isRestoring()) {
        return list.setError(ErrorMapper.toItemError(RestoreRefusal.failure())).build();
      }
      TimelineHead head = view.head(key).orElse(null);
      if (head == null || head.lastAppendMillis() < cutoff.millis) {
        return list.build();
      }
      lookedAtBytes = 0;
      lookedAtRows = 0;
      rowBytesLeft = scope.getBytesMax();
      var _ =
          reader.walk(
              1,
              end(scope, key, head),
              Direction.BACKWARD,
              0,
              pace,
              row -> row.timestampMillis() >= cutoff.millis && add(reader, row, list, pace));
      return list.build();
    }

    /** The id after the scope's highest. Times rise with the ids. */
    private long end(PostScope scope, byte[] key, TimelineHead head) throws IOException {
      long untilMillis = scope.getUntilMs();
      if (scope.getThroughSequenceId() != Sight.OPEN) {
        return scope.getThroughSequenceId() + 1;
      }
      return head.lastAppendMillis() <= untilMillis
          ? head.lastSequenceId() + 1
          : PageReader.firstAtOrAfter(
              view, key, TimelineFacts.read(view, key, store), untilMillis + 1);
    }

    /** Returns whether older rows are still wanted. */
    private boolean add(MemberReader reader, RowCursor row, PostList.Builder list, Pace pace)
        throws IOException, InterruptedException {
      Post.Builder post =
          Post.newBuilder().setSequenceId(row.sequenceId()).setTimeMs(row.timestampMillis());
      if (lookedAtRows++ == rowsMax || lookedAtBytes > bytesMax) {
        list.addPosts(post.setIsFrontier(true));
        cutoff.raise(row.timestampMillis());
        return false;
      }
      pace.work(row.valueSize());
      parser.makeRoomFor(row.valueSize());
      byte[] value = row.value();
      lookedAtBytes += value.length;
      if (StoredEntry.isRecalled(value, row.sequenceId()) || !matches(value, pace)) {
        return true;
      }
      cutoff.note(row.timestampMillis());
      boolean fits = value.length <= rowBytesLeft;
      memory.take(POST_BYTES + (fits ? value.length : 0));
      if (fits) {
        rowBytesLeft -= value.length;
        post.setRow(UnsafeByteOperations.unsafeWrap(value))
            .addAllOwnKinds(
                reader.ownKinds(row.sequenceId(), WireEntry.of(value).reactions(), pace));
      }
      return list.addPosts(post.setSize(value.length)).getPostsCount() < request.getLimit();
    }

    private boolean matches(byte[] value, Pace pace) throws IOException, InterruptedException {
      return filter == null || filter.matches(WireEntry.messageOf(value), parser, pace);
    }
  }
}
