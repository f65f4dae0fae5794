package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ConversationChange;
import io.tideline.client.Entry;
import io.tideline.client.Feed;
import io.tideline.client.FeedItem;
import io.tideline.client.FeedPage;
import io.tideline.client.FeedSpec;
import io.tideline.client.Filter;
import io.tideline.client.HistorySpec;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.MetaUpdate;
import io.tideline.client.ReactionCount;
import io.tideline.client.ReactionPage;
import io.tideline.client.ReactionSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.Value;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Feeds and reactions through the Java client. With one replica, most reads ask another node. */
@Tag("slow")
final class FeedTest {
  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TidelineClient client;
  private static Feed feed;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
    cluster.awaitNewestVersion();
    client = TidelineClient.connect(cluster.grpcAddress(0)).withDeadline(Duration.ofMinutes(2));

    client
        .stores()
        .create(
            StoreSpec.builder("social_conversations")
                .identifierField("conversation", IdentifierType.STRING)
                .replicas(1)
                .splitPoint(Identifier.of("author3"))
                .splitPoint(Identifier.of("author6"))
                .build());
    feed = client.feed("social").createStores(MessengerSettings.defaults().withFanOutMembersMax(2));
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void pagesHaveEachPostOfManyAuthorsOnceAndNewestFirst() {
    // More authors than the first read of the user's index names, and one celebrity in ten.
    List<String> authors = IntStream.range(0, 90).mapToObj(i -> "author" + i).toList();
    authors.parallelStream().forEach(author -> feed.follow("bob", author));
    authors.stream()
        .filter(author -> author.endsWith("0"))
        .forEach(star -> feed.follow("cy", star));

    Random random = new Random(78);
    List<Integer> posted = IntStream.range(0, 200).boxed().toList();
    for (int number : posted) {
      String text = number % 50 == 0 ? "x".repeat(600_000) : "hello";
      feed.post(
          authors.get(random.nextInt(authors.size())),
          Message.builder().put("number", number).put("text", text).build());
    }
    authors.forEach(feed.messenger()::awaitDelivery);

    List<FeedItem> all = readAll("bob", FeedSpec.newest().withLimit(7));
    assertThat(all).map(FeedTest::numberOf).containsExactlyInAnyOrderElementsOf(posted);
    assertThat(all)
        .isSortedAccordingTo(
            Comparator.comparing((FeedItem item) -> item.entry().appendTime()).reversed());
    assertThat(readAll("bob", FeedSpec.newest().withLimit(1_000)))
        .map(FeedTest::numberOf)
        .isEqualTo(all.stream().map(FeedTest::numberOf).toList());
    assertThat(
            readAll("bob", FeedSpec.newest().withLimit(2).whereMessage(Filter.less("number", 5))))
        .map(FeedTest::numberOf)
        .containsExactlyInAnyOrder(0, 1, 2, 3, 4);
  }

  @Test
  void aFollowBackfillsAndAnUnfollowOrAMuteTakesPostsOut() {
    feed.post("ana", Message.of("text", "early"));
    feed.follow("dora", "ana");
    assertThat(feed.home("dora", FeedSpec.newest()).items())
        .map(FeedItem::conversation)
        .containsExactly("ana");

    feed.messenger().updateMember("ana", "dora", Message.builder().put("muted", true).build());
    assertThat(
            feed.home("dora", FeedSpec.newest().whereMember(Filter.not(Filter.exists("muted"))))
                .items())
        .isEmpty();

    feed.unfollow("dora", "ana");
    assertThat(feed.home("dora", FeedSpec.newest()).items()).isEmpty();
    assertThat(feed.messenger().conversations("dora")).isEmpty();
  }

  @Test
  void aVisitorReadsAnAuthorsPageAndAnErasedAuthorLeavesNoFollowers() {
    long id = feed.post("ida", Message.of("text", "public")).sequenceId();
    client.meta().put(feed.messenger().conversation("ida"), Message.of("name", "Ida"));
    feed.follow("jon", "ida");
    feed.addReaction("ida", id, "kim", "like");

    assertThat(List.of("kim", "lou"))
        .map(
            user ->
                feed.posts(user, "ida", HistorySpec.newest())
                    .entries()
                    .getFirst()
                    .reactions()
                    .get("like")
                    .isMine())
        .containsExactly(true, false);

    feed.eraseUser("ida");
    feed.post("ida", Message.of("text", "of the next Ida"));
    feed.messenger().awaitDelivery("ida");
    assertThat(feed.messenger().conversations("jon")).isEmpty();
    assertThat(feed.messenger().members("ida")).containsExactly("ida");
  }

  @Test
  void onlyTheAuthorPostsToTheirPage() {
    feed.post("max", Message.of("text", "mine"));
    feed.follow("nia", "max");
    Message forged = Message.of("text", "forged");

    assertRefused("feed", () -> feed.messenger().send("max", "nia", forged));
    assertRefused(
        "feed",
        () -> feed.messenger().change("max", ConversationChange.by("nia").message(forged).build()));
    feed.messenger().send("max", "max", Message.of("text", "mine too"));
    assertThat(feed.posts("nia", "max", HistorySpec.newest()).entries()).hasSize(2);
  }

  @Test
  void theMessengersErasureOfAnAuthorTakesTheirProfileAndFollowers() {
    feed.post("ola", Message.of("text", "public"));
    client.meta().put(feed.messenger().conversation("ola"), Message.of("name", "Ola"));
    feed.follow("pia", "ola");

    feed.messenger().eraseUser("ola", false);

    assertThat(client.meta().get(feed.messenger().conversation("ola"))).isEmpty();
    feed.post("ola", Message.of("text", "of the next Ola"));
    assertThat(feed.messenger().members("ola")).containsExactly("ola");
    assertThat(feed.posts("pia", "ola", HistorySpec.newest()).entries()).hasSize(1);
  }

  @Test
  void anUnmarkedStoreBecomesAFeedOnlyIfItHoldsAuthorsPages() {
    MessengerSettings settings = MessengerSettings.defaults().withoutIndex();
    Messenger old = client.messenger("old").createStores(settings);
    Message hello = Message.of("text", "hello");
    old.join("team", "ana");
    old.send("team", "ana", hello);
    Feed asFeed = client.feed("old");

    assertRefused("store", () -> asFeed.follow("eve", "team"));
    assertRefused("store", () -> asFeed.unfollow("ana", "team"));
    assertRefused("store", () -> asFeed.post("team", hello));
    assertRefused("store", () -> asFeed.posts("eve", "team", HistorySpec.newest()));
    assertRefused("store", () -> asFeed.addReaction("team", 1, "eve", "like"));
    assertRefused("store", () -> asFeed.eraseUser("team"));
    assertRefused("options.annotations", () -> asFeed.createStores(settings));
    assertThat(old.members("team")).containsExactly("ana");

    // Pages as release 0.7 has written them, with a follower's message.
    for (String author : List.of("ana", "bob")) {
      old.join(author, author, "cy");
      old.send(author, "cy", hello);
    }
    asFeed.createStores(settings).follow("dora", "ana");
    Map<String, byte[]> own = Map.of("schema", new byte[] {2});
    client.stores().alter(old.store(), StoreAlteration.builder().annotations(own).build());
    assertThat(client.stores().definition(old.store()).annotations())
        .containsOnlyKeys("schema", "tideline.feed");
    assertThat(old.isFeed()).isTrue();
    assertRefused("feed", () -> old.send("ana", "cy", hello));
  }

  private static void assertRefused(String field, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            TidelineException.class,
            refused ->
                assertThat(refused.code() + " " + refused.field())
                    .isEqualTo("CONDITION_FAILED " + field));
  }

  @Test
  void aPageTokenOfAnotherListIsRefused() {
    List.of("one", "two").forEach(text -> feed.post("eve", Message.of("text", text)));
    List.of("ana", "bob").forEach(fan -> feed.addReaction("eve", 1, fan, "like"));
    feed.messenger().awaitDelivery("eve");
    byte[] ofFeed = feed.home("eve", FeedSpec.newest().withLimit(1)).nextPageToken();
    byte[] ofLikes =
        feed.messenger().reactions("eve", ReactionSpec.to(1).withLimit(1)).nextPageToken();

    assertThatThrownBy(() -> feed.home("bob", FeedSpec.newest().withPageToken(ofFeed)))
        .hasMessageContaining("INVALID_TOKEN");
    assertThatThrownBy(
            () -> feed.messenger().reactions("eve", ReactionSpec.to(2).withPageToken(ofLikes)))
        .hasMessageContaining("INVALID_TOKEN");
    assertThatThrownBy(() -> feed.messenger().reactions("eve", ReactionSpec.to(1).seenBy("bob")))
        .hasMessageContaining("NOT_A_MEMBER");
  }

  @Test
  void aPostTakesMoreLikesThanASetAndStaysSmall() {
    int likes = 10_050;
    long id = feed.post("author1-star", Message.of("text", "news")).sequenceId();
    feed.follow("fan0", "author1-star");
    feed.follow("idle", "author1-star");
    for (int first = 0; first < likes; first += 50) {
      IntStream.range(first, first + 50)
          .mapToObj(
              fan ->
                  feed.messenger()
                      .changeAsync(
                          "author1-star",
                          ConversationChange.builder()
                              .addReaction(id, "fan" + fan, "like")
                              .build()))
          .toList()
          .forEach(CompletableFuture::join);
    }

    ReactionCount ofFan =
        feed.home("fan0", FeedSpec.newest()).items().getFirst().entry().reactions().get("like");
    assertThat(List.of(ofFan.count(), ofFan.latest().size(), ofFan.isMine()))
        .isEqualTo(List.of((long) likes, 3, true));
    assertThat(feed.messenger().history("fan0", "author1-star").entries().getFirst().reactions())
        .containsValue(ofFan);
    assertThat(
            feed.messenger()
                .history("idle", "author1-star")
                .entries()
                .getFirst()
                .reactions()
                .get("like")
                .isMine())
        .isFalse();

    Set<String> fans = new HashSet<>();
    ReactionSpec spec = ReactionSpec.to(id).withKind("like").withLimit(1_000).seenBy("idle");
    ReactionPage page;
    do {
      page = feed.messenger().reactions("author1-star", spec);
      page.reactions().forEach(like -> assertThat(fans.add(like.user())).isTrue());
      spec = spec.withPageToken(page.nextPageToken());
    } while (page.hasMore());
    assertThat(fans).hasSize(likes);

    // The courier sweeps them, in several parts.
    client.trim(feed.messenger().conversation("author1-star"), id);
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(
                        client
                            .history()
                            .conversations(feed.messenger().store())
                            .withReactions(List.of(Value.of("author1-star"))))
                    .isEmpty());
  }

  @Test
  void aStreamOfLikesLetsAnEditThrough() throws Exception {
    long id = feed.post("edited", Message.of("text", "first")).sequenceId();
    int likes =
        amidAStream(
            fan -> feed.addReaction("edited", id, "fan" + fan, "like"),
            () -> feed.messenger().edit("edited", id, Message.of("text", "second")));

    Entry post = feed.messenger().history("edited", "edited").entries().getFirst();
    assertThat(post.message().getString("text")).hasValue("second");
    assertThat(post.reactions().get("like").count()).isEqualTo(likes);
  }

  @Test
  void aStreamOfCountedPostsLetsAnUpdateOfTheMetaThrough() throws Exception {
    feed.post("counted", Message.of("text", "first"));
    TimelineKey author = feed.messenger().conversation("counted");
    MetaUpdate count = MetaUpdate.builder().increment("posts", 1).build();
    MetaUpdate rename = MetaUpdate.builder().set("name", "Ana").build();
    int posts =
        amidAStream(
            _ ->
                feed.messenger()
                    .change(
                        "counted",
                        ConversationChange.by("counted")
                            .message(Message.of("text", "more"))
                            .meta(count)
                            .build()),
            () -> client.meta().update(author, rename));

    Message meta = client.meta().get(author).orElseThrow().fields();
    assertThat(meta.getString("name")).hasValue("Ana");
    assertThat(meta.getLong("posts")).hasValue(posts);
  }

  /** Runs an action while many threads repeat a call. Returns the number of calls. */
  private static int amidAStream(IntConsumer call, Runnable action) throws Exception {
    AtomicInteger calls = new AtomicInteger();
    AtomicBoolean isDone = new AtomicBoolean();
    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Callable<?> repeat =
          () -> {
            while (!isDone.get()) {
              call.accept(calls.incrementAndGet());
            }
            return null;
          };
      List<? extends Future<?>> callers =
          Stream.generate(() -> threads.submit(repeat)).limit(16).toList();
      try {
        await().atMost(Duration.ofMinutes(1)).until(() -> calls.get() > 100);
        action.run();
      } finally {
        isDone.set(true);
      }
      for (Future<?> one : callers) {
        one.get();
      }
    }
    return calls.get();
  }

  private static List<FeedItem> readAll(String user, FeedSpec first) {
    List<FeedItem> all = new ArrayList<>();
    FeedSpec spec = first;
    FeedPage page;
    do {
      page = feed.home(user, spec);
      all.addAll(page.items());
      spec = spec.withPageToken(page.nextPageToken());
    } while (page.hasMore());
    return all;
  }

  private static int numberOf(FeedItem item) {
    return (int) item.entry().message().getLong("number").orElseThrow();
  }
}
