package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.EntryUpdateResult;
import io.tideline.client.ErrorCode;
import io.tideline.client.Filter;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.Meta;
import io.tideline.client.MetaUpdate;
import io.tideline.client.MetaUpdateResult;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.it.harness.InProcessCli;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetMetaResponse;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.UpdateMetaRequest;
import io.tideline.proto.v1.UpdateMetaResponse;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.server.Transient;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Counters and sets in entries and meta, on three nodes. */
@Tag("slow")
final class OperationsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final int NODES = 3;
  private static final int USERS = 50;

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, NODES).manual();
    client =
        TidelineClient.builder()
            .addresses(cluster.grpcAddress(0), cluster.grpcAddress(1), cluster.grpcAddress(2))
            .deadline(PATIENCE)
            .build();

    IndexSchema index = IndexSchema.builder().keyword("likes").longField("n").build();
    var _ =
        client.stores().create(spec("chat", NODES).messageIndex(index).metaIndex(index).build());
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  @Test
  void fiftyRepeatedReactionsCountOnceThroughAChangeOfLeaderAndASplit() throws Exception {
    long partition =
        client.stores().create(spec("moving", NODES).build()).partitions().getFirst().partitionId();
    TimelineKey room = TimelineKey.of("moving", "room");
    long id = client.append(room, Message.of("text", "hello")).sequenceId();
    IntFunction<CompletableFuture<EntryUpdateResult>> react =
        call -> client.updateAndGetAsync(room, id, reaction(call % USERS).announced().build());
    int leader = await().atMost(PATIENCE).until(() -> leaderOf("moving"), node -> node >= 0);

    List<CompletableFuture<EntryUpdateResult>> sent =
        IntStream.range(0, 2 * USERS).mapToObj(react).toList();
    cluster.stop(leader);
    List<EntryUpdateResult> results = sent.stream().map(CompletableFuture::join).toList();
    cluster.start(leader);
    var _ = client.admin().splitPartition(partition, Identifier.of("m"));
    List<EntryUpdateResult> late = together(USERS, react);

    assertThat(results.subList(0, USERS))
        .extracting(result -> result.values().getLong("n").orElseThrow())
        .containsExactlyInAnyOrderElementsOf(oneTo(USERS));
    for (int user = 0; user < USERS; user++) {
      EntryUpdateResult first = results.get(user);
      assertThat(late.get(user).duplicate()).isTrue();
      for (EntryUpdateResult repeated : List.of(results.get(USERS + user), late.get(user))) {
        assertThat(repeated.revision()).isEqualTo(first.revision());
        assertThat(repeated.changeSequenceId()).isEqualTo(first.changeSequenceId());
        assertThat(repeated.values().get("n")).isEqualTo(first.values().get("n"));
        assertThat(repeated.values().getStringList("likes").orElseThrow()).contains(user(user));
      }
    }
    Message message = client.get(room, id).orElseThrow().message();
    assertThat(message.getLong("n")).hasValue(USERS);
    assertThat(message.getStringList("likes").orElseThrow())
        .containsExactlyInAnyOrderElementsOf(users(0, USERS));
    assertThat(client.head(room).appendedCount()).isEqualTo(1 + USERS);
  }

  @Test
  void fiftyReactionsTakeFiftyCallsAndTheIndexFollows() {
    TimelineKey room = TimelineKey.of("chat", "popular");
    long id = client.append(room, Message.of("text", "hello")).sequenceId();

    List<EntryUpdateResult> results =
        together(USERS, user -> client.updateAndGetAsync(room, id, reaction(user).build()));
    var _ = client.update(room, id, EntryUpdate.builder().removeFromSet("likes", user(7)).build());

    assertThat(results)
        .extracting(result -> (long) result.revision())
        .containsExactlyInAnyOrderElementsOf(oneTo(USERS));
    assertThat(client.search().messages(search(USERS, user(8))).hits()).hasSize(1);
    assertThat(client.search().messages(search(USERS, user(7))).hits()).isEmpty();
  }

  @Test
  void concurrentUpdatesCreateMetaOnce() {
    TimelineKey room = TimelineKey.of("chat", "new");
    IntFunction<MetaUpdate.Builder> join =
        user ->
            MetaUpdate.builder()
                .setIfAbsent("founder", user(user))
                .increment("n", 1)
                .addToSet("likes", user(user));
    assertRefused(
        ErrorCode.META_NOT_FOUND, "", "", () -> client.meta().update(room, join.apply(0).build()));

    List<MetaUpdateResult> results =
        together(
            USERS,
            user ->
                client.meta().updateAndGetAsync(room, join.apply(user).createIfAbsent().build()));

    Message fields = client.meta().get(room).orElseThrow().fields();
    assertThat(results)
        .extracting(result -> result.values().getString("founder").orElseThrow())
        .containsOnly(fields.getStringList("likes").orElseThrow().getFirst());
    assertThat(fields.getLong("n")).hasValue(USERS);
    assertThat(client.search().meta(search(USERS, user(8))).hits()).hasSize(1);
  }

  @Test
  void aConditionHoldsWhenItsUpdateIsAppliedAndNotForItsRepetition() {
    TimelineKey room = TimelineKey.of("chat", "seats");
    long id = client.append(room, Message.builder().put("n", 0).build()).sequenceId();
    IntFunction<CompletableFuture<Boolean>> book =
        user ->
            client
                .updateAsync(room, id, reaction(user).onlyIf(Filter.less("n", 5L)).build())
                .handle((_, failure) -> isDone(failure));

    List<Boolean> booked = together(20, book);

    assertThat(booked).filteredOn(done -> done).hasSize(5);
    assertThat(together(20, book)).isEqualTo(booked);
    assertThat(client.get(room, id).orElseThrow().message().getLong("n")).hasValue(5);
  }

  @Test
  void aRecallEndsReactionsAndNoRepetitionShowsTheContent() {
    TimelineKey room = TimelineKey.of("chat", "recalled");
    long id = client.append(room, Message.of("text", "oops")).sequenceId();
    EntryUpdate first = reaction(0).setIfAbsent("text", "").build();
    assertThat(client.updateAndGet(room, id, first).values().getString("text")).contains("oops");

    var _ = client.recall(room, id, false);

    assertThat(client.updateAndGet(room, id, first).values().fields()).containsOnlyKeys("n");
    EntryUpdate second = reaction(1).build();
    assertRefused(
        ErrorCode.CONDITION_FAILED,
        "sequence_id",
        "an entry that is not recalled",
        () -> client.update(room, id, second));
    assertRefused(
        ErrorCode.ENTRY_NOT_FOUND, "sequence_id", "", () -> client.update(room, id + 99, second));
  }

  @Test
  void aRecallGetsThroughAStreamOfReactionsOnAllNodes() throws Exception {
    TimelineKey room = TimelineKey.of("chat", "viral");
    long id = client.append(room, Message.of("text", "oops")).sequenceId();
    UpdateRequest reaction =
        UpdateRequest.newBuilder()
            .setStore("chat")
            .setTimeline(TestNode.timeline("viral"))
            .setSequenceId(id)
            .putOperations("n", addOne())
            .build();
    RecallRequest recall =
        RecallRequest.newBuilder()
            .setStore("chat")
            .setTimeline(reaction.getTimeline())
            .setSequenceId(id)
            .setAnnounce(true)
            .build();
    AtomicInteger revision = new AtomicInteger();
    AtomicBoolean isOver = new AtomicBoolean();

    try (ExecutorService users = Executors.newVirtualThreadPerTaskExecutor()) {
      for (int user = 0; user < 4 * NODES; user++) {
        TestNode asked = cluster.node(user % NODES);
        users.execute(() -> reactUntil(isOver, asked, reaction, revision));
      }
      try {
        await().atMost(PATIENCE).until(() -> revision.get() > USERS);
        int follower = (leaderOf("chat") + 1) % NODES;
        await()
            .atMost(PATIENCE)
            .ignoreExceptionsMatching(
                e -> isUnavailable(e) && !String.valueOf(e.getMessage()).contains("by others"))
            .until(() -> cluster.node(follower).timelines().recall(recall), Objects::nonNull);
      } finally {
        isOver.set(true);
      }
    }

    Entry recalled = client.get(room, id).orElseThrow();
    assertThat(recalled.recalled()).isTrue();
    assertThat(recalled.message().fields()).isEmpty();
    assertThat(recalled.revision()).isGreaterThan(revision.get());
    assertThat(client.head(room).appendedCount())
        .as("the message, and a notice of each revision")
        .isEqualTo(1 + recalled.revision());
  }

  private static void reactUntil(
      AtomicBoolean isOver, TestNode asked, UpdateRequest reaction, AtomicInteger revision) {
    while (!isOver.get()) {
      try {
        revision.accumulateAndGet(asked.timelines().update(reaction).getRevision(), Math::max);
      } catch (StatusRuntimeException e) {
        if (String.valueOf(e.getMessage()).contains("was recalled")) {
          return;
        }
        if (!isUnavailable(e)) {
          throw e;
        }
      }
    }
  }

  private static boolean isUnavailable(Throwable failure) {
    Status.Code code = Status.fromThrowable(failure).getCode();
    return code == Status.Code.UNAVAILABLE || code == Status.Code.DEADLINE_EXCEEDED;
  }

  private static FieldOperation addOne() {
    FieldOperation.Builder operation = FieldOperation.newBuilder();
    operation.getIncrementBuilder().setInt64Value(1);
    return operation.build();
  }

  @Test
  void whatOnlyThePartitionCanSeeIsRefusedByFieldAndLimit() {
    TimelineKey room = TimelineKey.of("chat", "limits");
    var _ =
        client
            .meta()
            .put(
                room,
                Message.builder()
                    .put("max", Long.MAX_VALUE)
                    .put("text", "x".repeat(800_000))
                    .build());
    for (int from = 0; from < 10_000; from += 1_000) {
      var _ =
          client
              .meta()
              .update(
                  room,
                  MetaUpdate.builder()
                      .addToSet("set", users(from, from + 1_000))
                      .key("from " + from)
                      .build());
    }
    Optional<Meta> before = client.meta().get(room);
    MetaUpdate.Builder wide = MetaUpdate.builder();
    users(0, 1_022).forEach(name -> wide.increment(name, 1));

    assertRefused(
        room,
        MetaUpdate.builder().increment("max", 1).set("also", true),
        ErrorCode.OUT_OF_RANGE,
        "operations[\"max\"].increment",
        Long.MIN_VALUE + ".." + Long.MAX_VALUE);
    assertRefused(
        room,
        MetaUpdate.builder().addToSet("max", "a"),
        ErrorCode.FIELD_TYPE,
        "operations[\"max\"].add_to_set",
        "string list");
    assertRefused(
        room,
        MetaUpdate.builder().addToSet("set", "one more"),
        ErrorCode.TOO_MANY,
        "operations[\"set\"].add_to_set",
        "10000");
    assertRefused(room, wide, ErrorCode.TOO_MANY, "operations", "1024");
    assertRefused(
        room,
        MetaUpdate.builder().setIfAbsent("more", "x".repeat(200_000)),
        ErrorCode.TOO_LARGE,
        "operations",
        "1048576 bytes");
    assertRefused(
        room,
        MetaUpdate.builder().remove("max").remove("text").remove("set").createIfAbsent(),
        ErrorCode.REQUIRED,
        "operations",
        "required");
    assertRefused(
        room,
        MetaUpdate.builder().increment("n", 1).key("from 0"),
        ErrorCode.MESSAGE_KEY_REUSED,
        "request_id",
        "");
    assertThat(client.meta().get(room)).isEqualTo(before);
  }

  @Test
  void jsonIsSetInItsStoredForm() {
    TimelineKey room = TimelineKey.of("chat", "json");
    String call = "{\"tool\":null}";
    MetaUpdate update =
        MetaUpdate.builder().setJson("a", call).setJsonIfAbsent("b", call).createIfAbsent().build();

    assertThat(client.meta().updateAndGet(room, update).values().getJson("b")).hasValue(call);

    GetMetaRequest get =
        GetMetaRequest.newBuilder().setStore("chat").setTimeline(TestNode.timeline("json")).build();
    Map<String, io.tideline.proto.v1.Value> stored =
        await()
            .atMost(PATIENCE)
            .ignoreExceptionsMatching(Transient.FAILOVER)
            .until(() -> cluster.node(0).metas().getMeta(get), GetMetaResponse::hasMeta)
            .getMeta()
            .getFields()
            .getFieldsMap();
    assertThat(stored.values())
        .hasSize(2)
        .allMatch(value -> value.hasStringValue() && value.getIsJson());
  }

  @Test
  void nodesWithoutAReplicaPassOperationsOn() {
    var _ = client.stores().create(spec("single", 1).build());

    for (int node = 0; node < NODES; node++) {
      TestNode asked = cluster.node(node);
      UpdateMetaRequest request =
          UpdateMetaRequest.newBuilder()
              .setStore("single")
              .setTimeline(TestNode.timeline("room"))
              .putOperations("n", addOne())
              .setCreateIfAbsent(true)
              .setRequestId("node " + node)
              .build();
      UpdateMetaResponse reply =
          await()
              .atMost(PATIENCE)
              .ignoreExceptionsMatching(Transient.FAILOVER)
              .until(() -> asked.metas().updateMeta(request), UpdateMetaResponse::hasValues);
      assertThat(reply.getValues().getFieldsOrThrow("n").getInt64Value()).isEqualTo(node + 1);
    }
  }

  @Test
  void theCommandLineHasEachOperation() {
    String update = "meta update chat typed ";
    String first =
        update
            + "--create-if-absent --increment n=2 --increment share=0.5 --add-to-set likes=ana"
            + " --add-to-set likes=bob --field-if-absent since:int64=7 --request-id first";

    assertThat(run(ExitCode.OK, first))
        .contains("\"n\":2", "\"share\":0.5", "\"likes\":[\"ana\",\"bob\"]", "\"since\":7");
    assertThat(run(ExitCode.OK, first + " --output json"))
        .contains("\"duplicate\":true", "\"n\":2");
    assertThat(run(ExitCode.OK, update + "--increment n=-3 --remove-from-set likes=ana"))
        .contains("\"n\":-1", "\"likes\":[\"bob\"]");
    assertThat(run(ExitCode.USAGE, update + "--increment n=1 --remove n"))
        .contains("changed twice");
    assertThat(run(ExitCode.USAGE, update + "--increment n=9223372036854775808"))
        .contains("--increment needs an int64");
    var _ = client.append(TimelineKey.of("chat", "typed"), Message.of("text", "hello"));
    assertThat(run(ExitCode.OK, "timeline update chat typed 1 --increment views=1"))
        .contains("Updated entry 1, revision 1; announced as entry 2.", "{\"views\":1}");
  }

  private static EntryUpdate.Builder reaction(int user) {
    return EntryUpdate.builder().addToSet("likes", user(user)).increment("n", 1).key(user(user));
  }

  private static boolean isDone(@Nullable Throwable failure) {
    if (failure != null) {
      assertThat(failure).hasMessageContaining("does not match the condition");
    }
    return failure == null;
  }

  private static <T> List<T> together(int count, IntFunction<CompletableFuture<T>> call) {
    List<CompletableFuture<T>> sent = IntStream.range(0, count).mapToObj(call).toList();
    return sent.stream().map(CompletableFuture::join).toList();
  }

  private static void assertRefused(
      TimelineKey room, MetaUpdate.Builder update, ErrorCode code, String field, String limit) {
    assertRefused(code, field, limit, () -> client.meta().update(room, update.build()));
  }

  private static void assertRefused(
      ErrorCode code, String field, String limit, ThrowingCallable call) {
    assertThatThrownBy(call)
        .isInstanceOfSatisfying(
            TidelineException.class,
            e ->
                assertThat(List.of(e.code(), e.field(), e.limit()))
                    .isEqualTo(List.of(code, field, limit)));
  }

  /** The node's number; -1 during an election. */
  private static int leaderOf(String store) {
    return client.admin().partitions(store).stream()
        .filter(replica -> replica.role().equals("LEADER"))
        .mapToInt(replica -> Integer.parseInt(replica.nodeId().substring(1)) - 1)
        .findFirst()
        .orElse(-1);
  }

  private static SearchSpec search(long count, String user) {
    return SearchSpec.builder("chat", Query.and(Query.term("n", count), Query.term("likes", user)))
        .build();
  }

  private static List<Long> oneTo(int last) {
    return LongStream.rangeClosed(1, last).boxed().toList();
  }

  private static List<String> users(int from, int to) {
    return IntStream.range(from, to).mapToObj(OperationsTest::user).toList();
  }

  private static String user(int number) {
    return "user-" + number;
  }

  private static StoreSpec.Builder spec(String name, int replicas) {
    return StoreSpec.builder(name)
        .identifierField("name", IdentifierType.STRING)
        .replicas(replicas);
  }

  private static String run(int exitCode, String command) {
    return InProcessCli.run(
        exitCode, command + " --timeout 60s --endpoint " + cluster.grpcAddress(0));
  }
}
