package io.tideline.lab.bench.messenger;

import io.tideline.client.DeliverySettings;
import io.tideline.client.Feed;
import io.tideline.client.FeedSpec;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Leaders;
import java.util.Arrays;
import java.util.List;
import java.util.OptionalInt;
import java.util.function.IntConsumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Through {@link Feed}, in stores of its own without an index. */
record TidelineFeed(TidelineClient client, Feed feed, Partitioning split) implements FeedSystem {
  private static final String PREFIX = "feed";
  private static final int POPULAR_LOADERS = 16;

  TidelineFeed(TidelineClient client, Partitioning split) {
    this(client, client.feed(PREFIX), split);
  }

  @Override
  public String name() {
    return TidelineServer.NAME;
  }

  @Override
  public void load(FollowGraph graph, int fanOutMax, Callers loaders) throws InterruptedException {
    DeliverySettings delivery =
        DeliverySettings.of(PREFIX + "_inboxes", PREFIX + "_memberships")
            .withFanOutMembersMax(fanOutMax);
    client
        .stores()
        .create(
            split
                .store(delivery.inboxStore(), Partitioning.USER)
                .ttl(Conversations.INBOX_TTL)
                .build());
    client
        .stores()
        .create(
            split
                .store(delivery.membershipStore(), Partitioning.USER, Partitioning.CONVERSATION)
                .build());
    client
        .stores()
        .create(
            split.store(messenger().store(), Partitioning.CONVERSATION).delivery(delivery).build());
    feed.createStores();
    Leaders.spread(client);

    // As Feed.follow does, but for many followers at once. Popular authors need fewer callers.
    IntConsumer join =
        author ->
            messenger()
                .changeMembers(
                    name(author),
                    MemberChange.builder()
                        .join(
                            Stream.concat(Stream.of(author), graph.followers(author).stream())
                                .map(TidelineFeed::name)
                                .toList())
                        .withHistory()
                        .build());
    int[] ordinary =
        IntStream.range(0, graph.authors())
            .filter(author -> graph.followers(author).size() < fanOutMax / 10)
            .toArray();
    loaders.forEach(ordinary.length, i -> join.accept(ordinary[i]));
    int[] popular =
        IntStream.range(0, graph.authors())
            .filter(author -> Arrays.binarySearch(ordinary, author) < 0)
            .toArray();
    var _ =
        loaders.run(
            OptionalInt.of(POPULAR_LOADERS),
            popular.length,
            Callers.UNTIL_DONE,
            i -> join.accept(popular[(int) i]));
  }

  @Override
  public void post(int author, String text) {
    feed.post(name(author), Message.of(Conversations.TEXT, text));
  }

  @Override
  public List<String> home(int user) {
    return feed.home(name(user), FeedSpec.newest().withLimit(PAGE)).items().stream()
        .map(item -> Conversations.text(item.entry()))
        .toList();
  }

  @Override
  public void settle() throws InterruptedException {
    OneCallBackend.awaitDelivery(messenger(), OneCallBackend.DRAIN_POLL);
  }

  private Messenger messenger() {
    return client.messenger(PREFIX);
  }

  private static String name(int user) {
    return CostStage.name("u", user);
  }
}
