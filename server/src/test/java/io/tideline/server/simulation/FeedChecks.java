package io.tideline.server.simulation;

import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.FeedItem;
import io.tideline.proto.v1.OwnWrite;
import io.tideline.proto.v1.ReadFeedRequest;
import io.tideline.proto.v1.ReadFeedResponse;
import io.tideline.proto.v1.UserServiceGrpc;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;

/** A user's home feed. */
final class FeedChecks {
  private static final Comparator<Post> NEWEST_FIRST =
      Comparator.comparingLong((Post post) -> -post.timeMillis)
          .thenComparing(Post::conversation)
          .thenComparingLong(post -> -post.id);

  record Post(long timeMillis, String conversation, long id, Content content) {}

  private FeedChecks() {}

  static void check(Simulation run, String user) {
    check(run, user, List.of());
  }

  static void check(Simulation run, String user, List<OwnWrite> own) {
    assertThat(read(run, user, own)).containsExactlyElementsOf(expected(run, user));
  }

  static List<Post> read(Simulation run, String user, List<OwnWrite> own) {
    return rest(run, user, ByteString.EMPTY, own);
  }

  /**
   * Whatever happens after a page, the later ones have exactly what is then behind its last post.
   */
  static void pageDuringChanges(Simulation run) {
    String user = run.anyUser();
    run.conversations.values().forEach(run::awaitDelivery);
    ReadFeedResponse first = page(run, user, ByteString.EMPTY, run.random.nextInt(1, 6), List.of());
    run.transcript.add("read the first page of", user);
    if (first.getNextPageToken().isEmpty()) {
      return;
    }
    Post last = posts(run, user, first).getLast();

    MemberSteps.join(run, run.anyConversation(), user, true);
    MemberSteps.leave(run, run.anyConversation(), user);
    List.of(Step.SEND, Step.RECALL, Step.STAR, Step.SEND).forEach(run::take);
    run.conversations.values().forEach(run::awaitDelivery);

    assertThat(rest(run, user, first.getNextPageToken(), List.of()))
        .as("the feed of %s behind %s", user, last)
        .containsExactlyElementsOf(
            expected(run, user).stream()
                .filter(post -> NEWEST_FIRST.compare(post, last) > 0)
                .toList());
  }

  private static List<Post> rest(
      Simulation run, String user, ByteString start, List<OwnWrite> own) {
    int limit = run.pageSize() + 2;
    List<Post> posts = new ArrayList<>();
    ByteString token = start;
    do {
      ReadFeedResponse page = page(run, user, token, limit, own);
      posts.addAll(posts(run, user, page));
      token = page.getNextPageToken();
    } while (!token.isEmpty());

    return posts;
  }

  private static ReadFeedResponse page(
      Simulation run, String user, ByteString token, int limit, List<OwnWrite> own) {
    return UserServiceGrpc.newBlockingStub(run.node.as(user))
        .readFeed(
            ReadFeedRequest.newBuilder()
                .setStore(CONVERSATIONS)
                .setLimit(limit)
                .setPageToken(token)
                .addAllOwnWrites(own)
                .build());
  }

  private static List<Post> posts(Simulation run, String user, ReadFeedResponse page) {
    List<Post> posts = new ArrayList<>();
    for (FeedItem item : page.getItemsList()) {
      ConversationModel conversation = run.conversation(item.getConversation());
      Entry entry = item.getEntry();
      ReactionSteps.checkOwn(run, conversation, entry, user);
      posts.add(
          new Post(
              entry.getAppendTimeMs(),
              conversation.name,
              entry.getSequenceId(),
              Content.of(entry)));
    }

    return posts;
  }

  static List<Post> expected(Simulation run, String user) {
    return run.conversations.values().stream()
        .filter(conversation -> conversation.members.contains(user))
        .flatMap(
            conversation ->
                conversation.readableBy(user).stream()
                    .filter(message -> !message.isRecalled())
                    .map(
                        message ->
                            new Post(
                                message.timeMillis,
                                conversation.name,
                                message.id,
                                message.content())))
        .sorted(NEWEST_FIRST)
        .toList();
  }
}
