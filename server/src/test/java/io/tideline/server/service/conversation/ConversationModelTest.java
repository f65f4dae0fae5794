package io.tideline.server.service.conversation;

import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.CoverageStatus;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FlushPartitionsRequest;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.ListConversationsResponse;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelinePrefix;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The list on three nodes. With one copy of each partition, most reads are passed on. */
@Tag("slow")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
final class ConversationModelTest {

  private static final long DAY_MILLIS = Duration.ofDays(1).toMillis();
  private static final int ROUNDS = 3;

  private static final Comparator<Conversation> NEWEST_FIRST =
      Comparator.comparingLong((Conversation one) -> -one.getLastMessage().getAppendTimeMs())
          .thenComparing(Chat::name);

  @TempDir private static Path directory;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @Test
  void aShortListEqualsTheModel() {
    listEqualsTheModel("monotonic", SequenceMode.SEQUENCE_MODE_MONOTONIC, 3, 20);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource("dense, SEQUENCE_MODE_DENSE, 1, 300")
  void listEqualsTheModel(String store, SequenceMode mode, int replicas, int count) {
    long seed = Seeds.seedOr(53);
    SplittableRandom random = new SplittableRandom(seed);
    List<ModelRoom> rooms =
        IntStream.range(0, count).mapToObj(i -> new ModelRoom("r%03d".formatted(i))).toList();
    List<Chat> chats = create(store, mode, replicas, rooms);
    long now = System.currentTimeMillis();
    for (ModelRoom room : rooms) {
      room.joinOrLeave(any(chats, random));
      for (int old = random.nextInt(3); old > 0; old--) {
        // Few different times, so that many are equal.
        room.send(any(chats, random), random, now - random.nextInt(10, 20) * DAY_MILLIS);
      }
    }
    for (int round = 0; round < ROUNDS; round++) {
      for (int step = Seeds.isFullScale() ? 5_000 : 200; step > 0; step--) {
        // Some rooms are busy.
        int room = random.nextBoolean() ? random.nextInt(count) : random.nextInt(10) * count / 10;
        rooms.get(room).act(any(chats, random), random);
      }
      split(store, rooms.get((2 * round + 1) * count / 7).name());
      if (round == 1) {
        var _ =
            cluster.node(0).admin().flushPartitions(FlushPartitionsRequest.getDefaultInstance());
        expire(chats.getFirst(), rooms, now);
      }
      for (Chat chat : chats) {
        check(chat, rooms, Seeds.describe(seed) + ", round " + round);
      }
    }
  }

  private static Chat any(List<Chat> chats, SplittableRandom random) {
    return chats.get(random.nextInt(chats.size()));
  }

  private static List<Chat> create(
      String store, SequenceMode mode, int replicas, List<ModelRoom> rooms) {
    List<Chat> chats = cluster.nodes().stream().map(node -> new Chat(node, store)).toList();
    StoreOptions options =
        StoreOptions.newBuilder().setSequenceMode(mode).setReplicas(replicas).build();
    String middle = rooms.get(rooms.size() / 2).name();
    cluster.node(0).createStore(store, options, middle);
    Chat.createPairs(
        cluster.node(0), chats.getFirst().memberships(), options, Chat.pair(Chat.READER, middle));
    chats.getFirst().putMembership("amy", "r000", Chat.said("not", "hers"));
    chats.getFirst().putMembership("ana2", "r001", Chat.said("not", "hers"));
    return chats;
  }

  private static List<PartitionDescriptor> partitions(String store) {
    DescribeStoreRequest request = DescribeStoreRequest.newBuilder().setName(store).build();
    return Chat.repeated(() -> cluster.node(0).stores().describeStore(request)).getPartitionsList();
  }

  private static void split(String store, String room) {
    var _ =
        Chat.repeated(
            () -> {
              PartitionDescriptor holder =
                  partitions(store).stream()
                      .filter(partition -> startOf(partition).compareTo(room) <= 0)
                      .max(Comparator.comparing(ConversationModelTest::startOf))
                      .orElseThrow();
              SplitPartitionRequest request =
                  SplitPartitionRequest.newBuilder()
                      .setPartitionId(holder.getPartitionId())
                      .setSplitPoint(timeline(room))
                      .build();
              return startOf(holder).equals(room)
                  ? holder
                  : cluster.node(0).admin().splitPartition(request).getRight();
            });
  }

  private static String startOf(PartitionDescriptor partition) {
    byte[] key = partition.getStartKey().toByteArray();
    return key.length == 0 ? "" : IdentifierCodec.decode(key).getFirst().getStringValue();
  }

  /** What was sent with an old time expires. */
  private static void expire(Chat chat, List<ModelRoom> rooms, long now) {
    AlterStoreRequest request =
        AlterStoreRequest.newBuilder()
            .setName(chat.store())
            .setOptions(StoreOptions.newBuilder().setTtlMs(5 * DAY_MILLIS))
            .addUpdateFields("ttl_ms")
            .build();
    var _ = Chat.repeated(() -> chat.node().stores().alterStore(request));
    rooms.forEach(room -> room.expireBefore(now - 5 * DAY_MILLIS));
    await().atMost(Duration.ofMinutes(2)).untilAsserted(() -> check(chat, rooms, "after expiry"));
  }

  private static void check(Chat chat, List<ModelRoom> rooms, String when) {
    ListConversationsRequest.Builder hers = asked(chat.membershipsOf(Chat.READER));
    hers.getMembershipsBuilder().setProjection(Chat.fields("after"));
    List<Conversation> asMember = expected(rooms, true);
    ListConversationsResponse whole = chat.page(hers.setLimit(1_000));
    assertThat(whole.getNextPageToken()).isEmpty();
    assertListed(whole.getConversationsList(), asMember, when);
    assertListed(chat.all(hers.setLimit(rooms.size() / 4)), asMember, when);

    List<Conversation> all = expected(rooms, false);
    String[] names = rooms.reversed().stream().map(ModelRoom::name).toArray(String[]::new);
    assertListed(chat.all(asked(chat.named(names))), all, when);
    assertListed(
        chat.all(asked(chat.request()).setPrefix(TimelinePrefix.getDefaultInstance())),
        all.stream().filter(Conversation::hasLastMessage).toList(),
        when);
  }

  private static ListConversationsRequest.Builder asked(ListConversationsRequest.Builder request) {
    return request
        .setMessageFilter(Chat.exists("text"))
        .setUnreadFilter(Chat.not(Chat.equal("sender", Chat.READER)))
        .setUnreadLimit(ModelRoom.UNREAD_LIMIT)
        .setMeta(Chat.fields("title"));
  }

  private static List<Conversation> expected(List<ModelRoom> rooms, boolean asMember) {
    return rooms.stream().map(room -> room.expected(asMember)).sorted(NEWEST_FIRST).toList();
  }

  private static void assertListed(List<Conversation> found, List<Conversation> due, String when) {
    assertThat(found)
        .extracting(one -> one.getCoverage().getStatus())
        .isSubsetOf(
            CoverageStatus.COVERAGE_STATUS_COMPLETE, CoverageStatus.COVERAGE_STATUS_TRIMMED);
    assertThat(found.stream().map(one -> one.toBuilder().clearCoverage().build()).toList())
        .as(when)
        .isEqualTo(due);
  }

  @Test
  @Order(Order.DEFAULT + 1)
  void timelinesOfAStoppedNodeEndEveryPageWithTheirError() {
    List<String> rooms = List.of("a", "b", "c", "d", "e", "f");
    StoreOptions oneCopy = StoreOptions.newBuilder().setReplicas(1).build();
    cluster.node(0).createStore("away", oneCopy, "b", "c", "d", "e", "f");
    Chat writer = new Chat(cluster.node(0), "away");
    rooms.forEach(room -> writer.send(timeline(room), Chat.said("bob", "hello"), 1_000));
    List<String> holders =
        partitions("away").stream()
            .sorted(Comparator.comparing(ConversationModelTest::startOf))
            .map(partition -> partition.getReplicas(0).getNodeId())
            .toList();
    String stopped = holders.getFirst();
    List<String> lost =
        rooms.stream().filter(room -> holders.get(rooms.indexOf(room)).equals(stopped)).toList();
    List<String> kept = rooms.stream().filter(room -> !lost.contains(room)).toList();
    assertThat(kept).isNotEmpty();
    int index = Integer.parseInt(stopped.substring(1)) - 1;
    TestNode node = cluster.node((index + 1) % 3);
    cluster.stop(index);

    ListConversationsRequest.Builder request =
        writer.named(rooms.toArray(String[]::new)).setLimit(1);
    for (String room : kept) {
      ListConversationsResponse page =
          await()
              .atMost(Duration.ofMinutes(2))
              .until(
                  () -> Chat.repeated(() -> node.timelines().listConversations(request.build())),
                  reply -> reply.getConversationsCount() == 1 + lost.size());
      assertThat(Chat.name(page.getConversations(0))).isEqualTo(room);
      List<Conversation> failed = page.getConversationsList().subList(1, 1 + lost.size());
      assertThat(failed).extracting(Chat::name).isEqualTo(lost);
      for (Conversation one : failed) {
        assertThat(one.getCoverage().getStatus()).isEqualTo(CoverageStatus.COVERAGE_STATUS_ERROR);
        assertThat(one.getError().getDetail().getReason())
            .isIn(
                ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE,
                ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED);
      }
      request.setPageToken(page.getNextPageToken());
    }
    assertThat(request.getPageToken()).isEmpty();
  }
}
