package io.tideline.server.access;

import static io.grpc.Status.Code.OK;
import static io.grpc.Status.Code.UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.tail;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.access.TestIssuer.member;
import static io.tideline.server.access.TestIssuer.own;
import static io.tideline.server.node.TestNode.timeline;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.collect.Iterators;
import io.grpc.Channel;
import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.tideline.lsm.testing.Seeds;
import io.tideline.proto.v1.BatchGetMetaRequest;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TailCursorsResponse;
import io.tideline.proto.v1.TailResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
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

/** End users on three nodes. Each partition has one copy, so most reads are passed on. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
final class UserClusterTest {
  private static final String INBOXES = "inboxes";
  private static final String ROOMS = "rooms";
  private static final StoreOptions ONE_COPY = StoreOptions.newBuilder().setReplicas(1).build();

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestCluster cluster;
  private static TestIssuer app;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    cluster =
        TestCluster.startSecure(directory, 3, callers.certificates(), Callers.LONG_WAITS).manual();
    TestNode node = cluster.node(0);
    node.createStore(INBOXES, ONE_COPY, "bound", "next-bound");
    TestIssuer.createPairs(node, TestIssuer.MEMBERSHIPS, ONE_COPY);
    app =
        TestIssuer.create(
            node,
            "app",
            InstantSource.system(),
            own(INBOXES),
            member(ROOMS),
            member("dense"),
            member("manual"));
  }

  @AfterAll
  static void stop() {
    callers.close();
    cluster.close();
  }

  private static List<Channel> everywhere(String user) {
    String token = app.token(user);
    return cluster.nodes().stream().map(node -> callers.bearer(node, token)).toList();
  }

  @Test
  void everyReadOfADenseStoreIsCutToTheUsersRanges() {
    everyReadOfAUserIsTheAdministratorsCutToHisRanges("dense", SequenceMode.SEQUENCE_MODE_DENSE);
  }

  @Tag("long")
  @ParameterizedTest
  @CsvSource("manual, SEQUENCE_MODE_MANUAL")
  void everyReadOfAUserIsTheAdministratorsCutToHisRanges(String store, SequenceMode mode) {
    long seed = Seeds.seedOr(18);
    cluster
        .node(0)
        .createStore(
            store, ONE_COPY.toBuilder().setSequenceMode(mode).build(), store + "3", store + "6");
    UserModel model = new UserModel(cluster.node(0), store, mode, new SplittableRandom(seed));
    List<Channel> users = everywhere(UserModel.USER);

    for (int round = 0;
        round < Integer.getInteger("rounds", Seeds.isFullScale() ? 1_000 : 20);
        round++) {
      try {
        model.check(users.get(round % users.size()));
      } catch (AssertionError | RuntimeException e) {
        throw new AssertionError(Seeds.describe(seed) + ", round " + round + ": " + e, e);
      }
    }
  }

  @Test
  void s9RevokedUserIsRefusedOnAllNodesWhenThatIsAnsweredAndHisTailsEnd() {
    List<Channel> lost = everywhere("c");
    List<Iterator<TailResponse>> tails = lost.stream().map(to -> tail(to, INBOXES, "c")).toList();

    var admin = access(cluster.node(1).channel());
    assertThat(admin.revokeUser(app.revoking("c")).getSilentNodeIdsList()).isEmpty();

    lost.forEach(
        to -> assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> Callers.scan(to, INBOXES)));
    tails.forEach(tail -> assertRefused(ERROR_REASON_UNAUTHENTICATED, tail::next));
    var _ = tail(everywhere("d").getFirst(), INBOXES, "d");
  }

  @Test
  void cursorThatIsPassedOnTellsHimNoRoute() {
    CommitCursorsRequest commit =
        CommitCursorsRequest.newBuilder()
            .setStore(INBOXES)
            .addCursors(Cursor.newBuilder().setTimeline(timeline("e")).setReader("e"))
            .build();
    cluster.node(0).append(INBOXES, "e", "hello");

    assertThat(cluster.nodes())
        .anyMatch(node -> trailers(node.channel(), commit).contains("tideline-route-bin"));
    assertThat(everywhere("e")).allMatch(user -> trailers(user, commit).isEmpty());
  }

  @Test
  void everyNodeServesAUserTheirTailOfCursorsAndBatchOfMeta() throws Exception {
    cluster.node(0).append(INBOXES, "g", "hello");
    TestIssuer.putMeta(cluster.node(0), INBOXES, timeline("g"), TestNode.message("title"));
    var _ =
        CursorServiceGrpc.newBlockingStub(cluster.node(0).channel())
            .commitCursors(
                CommitCursorsRequest.newBuilder()
                    .setStore(INBOXES)
                    .addCursors(
                        Cursor.newBuilder()
                            .setTimeline(timeline("g"))
                            .setReader("g")
                            .setSequenceId(1))
                    .build());
    var tail =
        TailCursorsRequest.newBuilder()
            .setStore(INBOXES)
            .addTimelines(timeline("g"))
            .setReader("g")
            .build();
    var get =
        BatchGetMetaRequest.newBuilder().setStore(INBOXES).addTimelines(timeline("g")).build();

    for (Channel user : everywhere("g")) {
      assertThat(MetaServiceGrpc.newBlockingStub(user).batchGetMeta(get).getResults(0).hasMeta())
          .isTrue();
      try (Context.CancellableContext call = Context.current().withCancellation()) {
        Iterator<TailCursorsResponse> events =
            call.call(() -> CursorServiceGrpc.newBlockingStub(user).tailCursors(tail));
        TailCursorsResponse first = Iterators.find(events, TailCursorsResponse::hasMoved);
        assertThat(first.getMoved().getCursorsList())
            .extracting(Cursor::getSequenceId)
            .containsExactly(1L);
      }
    }
  }

  private static Set<String> trailers(Channel channel, CommitCursorsRequest commit) {
    AtomicReference<Metadata> trailers = new AtomicReference<>();
    var _ =
        CursorServiceGrpc.newBlockingStub(channel)
            .withInterceptors(
                MetadataUtils.newCaptureMetadataInterceptor(new AtomicReference<>(), trailers))
            .commitCursors(commit);
    return trailers.get().keys().stream()
        .filter(key -> key.startsWith("tideline"))
        .collect(Collectors.toSet());
  }

  @Test
  @Order(Order.DEFAULT + 1)
  void partitionThatIsAwayFailsOnlyItsOwnCursorsAndErrorsTellHimNothingOfIt() {
    List<String> rooms = List.of("a", "b", "c");
    cluster.node(0).createStore(ROOMS, ONE_COPY, "b", "c");
    for (String room : rooms) {
      cluster.node(0).append(ROOMS, room, "hello");
      TestIssuer.join(cluster.node(0), "f", room, 0, null);
    }
    List<String> holders = holders(ROOMS);
    String staying = holders(TestIssuer.MEMBERSHIPS).getFirst();
    String holder = holders.stream().filter(id -> !id.equals(staying)).findFirst().orElseThrow();
    assertThat(holders).anyMatch(id -> !id.equals(holder));
    int stopped = Integer.parseInt(holder.substring(1)) - 1;
    TestNode node = cluster.node((stopped + 1) % 3);
    Channel user = callers.bearer(node, app.token("f"));
    cluster.stop(stopped);
    cluster.awaitSettled();

    List<UnaryOperator<String>> devices = List.of(_ -> "f/phone", room -> "f/" + room);
    for (UnaryOperator<String> device : devices) {
      CommitCursorsRequest.Builder commit = CommitCursorsRequest.newBuilder().setStore(ROOMS);
      for (String room : rooms) {
        commit
            .addCursorsBuilder()
            .setTimeline(timeline(room))
            .setReader(device.apply(room))
            .setSequenceId(1);
      }
      List<CursorResult> results =
          CursorServiceGrpc.newBlockingStub(user).commitCursors(commit.build()).getResultsList();
      for (int place = 0; place < rooms.size(); place++) {
        boolean isAway = holders.get(place).equals(holder);
        CursorResult result = results.get(place);
        assertThat(result.getError().getCode()).isEqualTo((isAway ? UNAVAILABLE : OK).value());
        assertThat(result.getError().toString()).doesNotContain(holder, "partition");
        assertThat(result.getCursor().getSequenceId()).isEqualTo(isAway ? 0 : 1);
      }
    }
    TimelineId away = timeline(rooms.get(holders.indexOf(holder)));
    HeadsRequest heads = HeadsRequest.newBuilder().setStore(ROOMS).addTimelines(away).build();
    assertThatThrownBy(() -> timelines(node.channel()).heads(heads)).hasMessageContaining(holder);
    assertThatThrownBy(() -> timelines(user).heads(heads))
        .hasMessageStartingWith("UNAVAILABLE")
        .hasMessageNotContainingAny(holder, "partition");
  }

  /** The node of each partition. */
  private static List<String> holders(String store) {
    return cluster
        .node(0)
        .stores()
        .describeStore(DescribeStoreRequest.newBuilder().setName(store).build())
        .getPartitionsList()
        .stream()
        .map(partition -> partition.getReplicas(0).getNodeId())
        .toList();
  }
}
