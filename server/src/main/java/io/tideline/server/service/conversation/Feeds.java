package io.tideline.server.service.conversation;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;
import io.tideline.proto.internal.v1.OwnIds;
import io.tideline.proto.internal.v1.Post;
import io.tideline.proto.internal.v1.PostList;
import io.tideline.proto.internal.v1.PostScope;
import io.tideline.proto.internal.v1.ReadPostsRequest;
import io.tideline.proto.internal.v1.ReadUserIndexRequest;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadFeedResponse;
import io.tideline.proto.v1.ReadOptions;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.ReusedMemory;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.Forwarding;
import io.tideline.server.service.routing.PageTokens;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * UserService.ReadFeed: merges a user's conversations backward. Their index offers them by the time
 * of their newest message, and the merge stops once no further one can reach the page. Small rows
 * come with that first read, and large ones only once they are known to be on the page.
 *
 * <p>Threading: safe for many threads; blocks the caller's.
 */
public record Feeds(Stores stores, Forwarding forwarding, UserIndexes indexes) {

  /** Names from the index cost little, and large groups take the first places there. */
  private static final int FIRST_CONVERSATIONS_MIN = 128;

  /** Posts of one batch of conversations, of which all but a page are dropped. */
  private static final int BATCH_POSTS_MAX = 16_384;

  /** What a post adds to a reply beside its row and its conversation. */
  private static final int ITEM_BYTES = 64;

  private record Item(FeedPlace place, Post post) {
    int size() {
      return ITEM_BYTES + 2 * place.conversation().key().length + post.getSize();
    }
  }

  /** Answers a valid request that names its user. */
  public Reply read(
      ReadFeedRequest request, DeliveryStores all, List<OwnIds> own, CallContext context)
      throws Exception {
    ByteString user = ByteString.copyFrom(all.user(FieldPath.of("user"), request.getUser()));
    PageTokens tokens = new PageTokens(all.conversations().storeId(), user, "this user's feed");
    Merge merge =
        new Merge(
            request, all, user, FeedPlace.decode(tokens.start(request.getPageToken())), context);
    merge.select(own);
    merge.fetchRows();
    return merge.toReply(tokens);
  }

  /**
   * Fills one page. Invariant: {@code items} are sorted and within the limits of a page, and {@code
   * next} is the first place that is not on it.
   */
  private final class Merge {
    private final ReadFeedRequest request;
    private final DeliveryStores all;
    private final ByteString user;
    private final FeedPlace start;
    private final CallContext context;
    private final ReusedMemory memory;
    private final int limit;
    private final List<Item> items = new ArrayList<>();
    private @Nullable FeedPlace next;

    /** Whether {@code next} is as far as a filter has looked, and not a post. */
    private boolean isAtFrontier;

    Merge(
        ReadFeedRequest request,
        DeliveryStores all,
        ByteString user,
        FeedPlace start,
        CallContext context) {
      this.request = request;
      this.all = all;
      this.user = user;
      this.start = start;
      this.context = context;
      this.memory = new ReusedMemory(context);
      this.limit = request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT;
    }

    void select(List<OwnIds> own) throws Exception {
      Selection selection = selection(own);
      ByteString token = ByteString.EMPTY;
      int examined = 0;
      do {
        try (CallContext.Part work = context.part()) {
          Selection.Part part =
              selection.part(token, ReadOptions.getDefaultInstance(), work.context());
          examined += part.examined();
          MembershipWalks.requireUsable(part, examined);
          for (List<Candidate> batch : Lists.partition(part.candidates(), batchSize())) {
            int bytesMax = Limits.PAGE_BYTES_DEFAULT / batch.size();
            add(
                Lists.transform(
                    batch, one -> start.scopeOf(one.key()).setBytesMax(bytesMax).build()));
          }
          token = part.nextToken();
        }
      } while (!token.isEmpty()
          && (next == null || !selection.hasOfferedAllBefore(next.conversation())));
    }

    private int batchSize() {
      return Math.min(BATCH_POSTS_MAX / (limit + 1), Limits.PAGE_ENTRIES_MAX);
    }

    private Selection selection(List<OwnIds> own) {
      UserMemberships.Builder asked =
          UserMemberships.newBuilder()
              .setStore(all.memberships().name())
              .addPrefix(request.getUser());
      if (request.hasMembershipFilter()) {
        asked.setFilter(request.getMembershipFilter());
      }
      IndexedSelection indexed =
          new IndexedSelection(
              indexes,
              all,
              new MembershipSelection(
                  stores, forwarding, all.conversations(), all.memberships(), asked.build()),
              ReadUserIndexRequest.newBuilder()
                  .setNewest(true)
                  .addAllOwn(own)
                  .setLimit(
                      Math.clamp(limit + 1, FIRST_CONVERSATIONS_MIN, Limits.PAGE_ENTRIES_MAX)));
      return request.hasMembershipFilter()
          ? indexed
          : indexed.withoutRecords(start.conversation(), limit + 1);
    }

    /**
     * A row that has grown meanwhile takes another round, and one that has gone leaves the page.
     */
    void fetchRows() throws Exception {
      while (true) {
        List<Item> lacking = items.stream().filter(item -> item.post().getRow().isEmpty()).toList();
        if (lacking.isEmpty()) {
          return;
        }
        items.removeIf(item -> item.post().getRow().isEmpty());
        List<PostList> lists;
        try (CallContext.Part work = context.part()) {
          lists = read(Lists.transform(lacking, Merge::scopeOf), false, work.context());
        }
        for (int i = 0; i < lacking.size(); i++) {
          FeedPlace place = lacking.get(i).place();
          for (Post post : lists.get(i).getPostsList()) {
            if (post.getSequenceId() == place.sequenceId()) {
              items.add(new Item(place, post));
            }
          }
        }
        cutToLimits();
      }
    }

    private static PostScope scopeOf(Item item) {
      return item.place()
          .scopeOf(item.place().conversation().key())
          .setBytesMax(item.post().getSize())
          .build();
    }

    private void add(List<PostScope> scopes) throws Exception {
      try (CallContext.Part work = context.part()) {
        List<PostList> lists = read(scopes, true, work.context());
        for (int i = 0; i < lists.size(); i++) {
          byte[] key = scopes.get(i).getConversation().toByteArray();
          for (Post post : lists.get(i).getPostsList()) {
            items.add(
                new Item(
                    new FeedPlace(new Position(post.getTimeMs(), key), post.getSequenceId()),
                    post));
          }
        }
        cutToLimits();
      }
    }

    private List<PostList> read(List<PostScope> scopes, boolean isMerged, CallContext work)
        throws Exception {
      context.refuseIfOver();
      ReadPostsRequest.Builder asked =
          ReadPostsRequest.newBuilder()
              .setStore(request.getStore())
              .setMember(user)
              .setLimit(isMerged ? limit + 1 : 1)
              .setIsMerged(isMerged)
              .setSinceMs(next == null ? Long.MIN_VALUE : next.conversation().timeMillis())
              .addAllScopes(scopes);
      if (request.hasFilter()) {
        asked.setFilter(request.getFilter());
      }
      List<PostList> lists =
          new Posts(stores, forwarding)
              .read(asked.build(), all.conversations(), work)
              .getListsList();
      for (PostList list : lists) {
        if (list.hasError()) {
          throw ErrorMapper.fromItemError(list.getError()).toException();
        }
      }
      return lists;
    }

    private void cutToLimits() {
      items.sort(Comparator.comparing(Item::place));
      long bytes = 0;
      for (int index = 0; index < items.size(); index++) {
        Item item = items.get(index);
        boolean isBeyond = next != null && item.place().compareTo(next) >= 0;
        if (isBeyond
            || index == limit
            || item.post().getIsFrontier()
            || (index > 0 && bytes + item.size() > Limits.PAGE_BYTES_DEFAULT)) {
          if (!isBeyond) {
            next = item.place();
            isAtFrontier = item.post().getIsFrontier();
          }
          items.subList(index, items.size()).clear();
        } else {
          bytes += item.size();
        }
      }
      memory.fit(bytes);
    }

    Reply toReply(PageTokens tokens) throws IOException {
      ReadFeedResponse.Builder reply = ReadFeedResponse.newBuilder();
      if (next != null) {
        // An author who is followed meanwhile may have posts between the last one and the next.
        FeedPlace goOn = isAtFrontier || items.isEmpty() ? next : items.getLast().place().behind();
        reply.setNextPageToken(tokens.of(goOn.encode()));
      }
      ReadFeedResponse rest = reply.build();
      int size = rest.getSerializedSize();
      List<EncodedFeedItem> encoded = new ArrayList<>(items.size());
      for (Item item : items) {
        encoded.add(EncodedFeedItem.of(item.place().conversation().key(), item.post()));
        size += encoded.getLast().fieldSize();
      }
      context.reserve(size);
      byte[] bytes = new byte[size];
      CodedOutputStream out = CodedOutputStream.newInstance(bytes);
      for (EncodedFeedItem item : encoded) {
        item.writeTo(out);
      }
      rest.writeTo(out);
      out.checkNoSpaceLeft();
      return new Reply(bytes, size);
    }
  }
}
