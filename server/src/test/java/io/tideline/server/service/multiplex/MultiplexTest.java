package io.tideline.server.service.multiplex;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DEADLINE_EXCEEDED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_HOT_TIMELINE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_MALFORMED_REQUEST;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_IMPLEMENTED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUTCOME_UNKNOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SHUTTING_DOWN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_MANY;
import static io.tideline.server.service.multiplex.TestStream.append;
import static io.tideline.server.service.multiplex.TestStream.metric;
import static io.tideline.server.service.multiplex.TestStream.patiently;
import static io.tideline.server.service.multiplex.TestStream.scan;
import static io.tideline.server.service.multiplex.TestStream.sync;
import static java.util.Collections.nCopies;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.testing.GatedFileSystem;
import io.tideline.proto.v1.AppendResponse;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.MultiplexCall;
import io.tideline.proto.v1.MultiplexError;
import io.tideline.proto.v1.MultiplexReply;
import io.tideline.proto.v1.MultiplexRequest;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.PutMetaResponse;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.UpdateRequest;
import io.tideline.proto.v1.Value;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.error.Limits;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A call on a stream is answered as it would be alone, whatever becomes of the others. */
final class MultiplexTest {

  private static final Duration LONG = Duration.ofSeconds(60);
  private static final String CALL_BYTES = "tideline_calls_in_flight_bytes ";
  private static final String CALLS = "tideline_multiplex_calls_total ";
  private static final Value ONE = Value.newBuilder().setInt64Value(1).build();
  private static final GatedFileSystem DISK = new GatedFileSystem(new RealFileSystem());

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    cluster =
        TestCluster.start(
            directory,
            1,
            _ -> new TestCluster.Machine(InstantSource.system(), MonotonicClock.SYSTEM, DISK));
    node = cluster.node(0);
    node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE, "m");
    node.createStore("other", SequenceMode.SEQUENCE_MODE_DENSE);
    awaitLeader(node, "im", "a-first");
    awaitLeader(node, "im", "z-first");
    awaitLeader(node, "other", "first");
  }

  /** Then no call to the timeline's partition has to wait for one. */
  private static void awaitLeader(TestNode of, String store, String timeline) {
    assertThat(Refusals.retried(() -> of.append(store, timeline, "m"))).isOne();
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  @AfterEach
  void nothingIsLeft() {
    await()
        .atMost(LONG)
        .pollDelay(Duration.ZERO)
        .until(() -> metric(node, CALL_BYTES) + metric(node, "tideline_multiplex_streams ") == 0);
  }

  @Test
  void readsAreAnsweredAsAlone() {
    node.append("im", "a", "first");
    node.append("im", "z", "last");
    node.append("im", "large", "x".repeat(500_000));
    List<MultiplexCall> reads =
        List.of(
            scan("im", "a"),
            scan("im", "large"),
            scan("other", "nobody"),
            sync("im", List.of("z")),
            sync("im", List.of("a", "large", "z")),
            sync("im", nCopies(200, "z")));
    try (TestStream stream = TestStream.open(node.channel())) {
      List<MultiplexReply> replies = stream.callAll(reads);

      for (int i = 0; i < reads.size(); i++) {
        MultiplexCall read = reads.get(i);
        if (read.hasScan()) {
          assertThat(replies.get(i).getScan().toBuilder().clearSessionToken().build())
              .isEqualTo(
                  node.timelines().scan(read.getScan()).toBuilder().clearSessionToken().build());
        } else {
          assertThat(replies.get(i).getSync().getResultsList())
              .isEqualTo(node.timelines().sync(read.getSync()).getResultsList());
        }
      }
    }
  }

  @Test
  void theAppendsOfAMessageShareALogEntryInEachPartition() throws Exception {
    String timed =
        "tideline_rpc_duration_seconds_count{code=\"OK\",method=\"TimelineService/Append";
    double before = metric(node, timed);
    List<MultiplexCall> appends = new ArrayList<>(nCopies(50, append("im", "b-together", "b")));
    appends.addAll(nCopies(50, append("im", "y-together", "y")));
    try (TestStream stream = TestStream.open(node.channel())) {
      List<AppendResponse> replies =
          stream.callAll(appends).stream().map(MultiplexReply::getAppend).toList();

      for (List<AppendResponse> part : List.of(replies.subList(0, 50), replies.subList(50, 100))) {
        assertThat(part.stream().map(AppendResponse::getSequenceId))
            .containsExactlyInAnyOrderElementsOf(LongStream.rangeClosed(1, 50).boxed().toList());
        assertThat(part.stream().map(AppendResponse::getSessionToken).distinct()).hasSize(1);
      }
    }
    assertThat(metric(node, timed) - before).isEqualTo(100);
  }

  private static MultiplexCall commit(String... timelines) {
    CommitCursorsRequest.Builder request = CommitCursorsRequest.newBuilder().setStore("im");
    for (String name : timelines) {
      request
          .addCursorsBuilder()
          .setTimeline(TestNode.timeline(name))
          .setReader("r")
          .setSequenceId(1);
    }
    return TestStream.of(CursorServiceGrpc.getCommitCursorsMethod(), request.build());
  }

  private static UpdateRequest.Builder updating(String timeline) {
    return UpdateRequest.newBuilder()
        .setStore("im")
        .setTimeline(TestNode.timeline(timeline))
        .setSequenceId(1);
  }

  private static MultiplexCall edit(String timeline, String field) {
    return TestStream.of(
        TimelineServiceGrpc.getUpdateMethod(), updating(timeline).putSetFields(field, ONE).build());
  }

  private static Entry first(String timeline) {
    return node.timelines().scan(scan("im", timeline).getScan()).getEntries(0);
  }

  @Test
  void writesOfDifferentMethodsShareALogEntry() throws Exception {
    PutMetaRequest put =
        PutMetaRequest.newBuilder()
            .setStore("im")
            .setTimeline(TestNode.timeline("c"))
            .setFields(TestNode.message("m"))
            .build();
    try (TestStream stream = TestStream.open(node.channel())) {
      List<MultiplexReply> replies =
          stream.callAll(
              List.of(
                  append("im", "c", "m"),
                  commit("a-first"),
                  TestStream.of(MetaServiceGrpc.getPutMetaMethod(), put)));

      CommitCursorsResponse moved = CommitCursorsResponse.parseFrom(replies.get(1).getResponse());
      assertThat(moved.getResults(0).getCursor().getSequenceId()).isOne();
      assertThat(replies.getFirst().getAppend().getSessionToken())
          .isEqualTo(moved.getSessionToken())
          .isEqualTo(PutMetaResponse.parseFrom(replies.getLast().getResponse()).getSessionToken());
    }
  }

  @Test
  void everyCarriedMethodRefusesAnEmptyRequestAsAlone() {
    try (TestStream stream = TestStream.open(node.channel())) {
      assertThat(stream.methods())
          .contains(
              "tideline.v1.InboxService/SyncInbox", "tideline.v1.SearchService/SearchMessages");
      for (String name : stream.methods()) {
        var plain =
            MethodDescriptor.newBuilder(PeerCalls.BYTES, PeerCalls.BYTES)
                .setType(MethodDescriptor.MethodType.UNARY)
                .setFullMethodName(name)
                .build();
        assertSame(
            stream.call(empty(name)).getError(),
            catchThrowableOfType(
                StatusRuntimeException.class,
                () ->
                    ClientCalls.blockingUnaryCall(
                        node.channel(), plain, CallOptions.DEFAULT, new byte[0])));
      }
      for (String name :
          List.of("", "tideline.v1.TimelineService/Tail", "tideline.v1.StoreService/ListStores")) {
        assertThat(reason(stream.call(empty(name)))).isEqualTo(ERROR_REASON_NOT_IMPLEMENTED);
      }
    }
  }

  private static MultiplexCall empty(String method) {
    return MultiplexCall.newBuilder().setMethod(method).setRequest(ByteString.EMPTY).build();
  }

  @Test
  void editsOfOneEntryLoseNothingThoughSomeNeedASecondRound() {
    node.append("im", "edited", "x".repeat(20_000)); // More than an operation's first room.
    List<MultiplexCall> edits = new ArrayList<>();
    FieldOperation set = FieldOperation.newBuilder().setSet(ONE).build();
    for (int i = 0; i < 5; i++) {
      edits.add(
          TestStream.of(
              TimelineServiceGrpc.getUpdateMethod(),
              updating("edited").putOperations("operated" + i, set).build()));
      edits.add(edit("edited", "set" + i));
    }
    try (TestStream stream = TestStream.open(node.channel())) {
      assertThat(stream.callAll(edits)).allMatch(MultiplexReply::hasResponse);
    }
    assertThat(first("edited").getMessage().getFieldsCount()).isEqualTo(11);
  }

  @Test
  void writesThatAreGivenUpSaySoAndKeepNoLock() throws Exception {
    node.append("im", "locked", "m");
    try (TestStream stream = TestStream.open(node.channel())) {
      try (GatedFileSystem.Gate gate = DISK.holdNextForce(_ -> isLogWriter());
          TestStream leaving = TestStream.open(node.channel())) {
        var _ = leaving.send(List.of(edit("locked", "left")));
        await().atMost(LONG).pollDelay(Duration.ZERO).until(gate::isHolding);

        MultiplexReply late =
            stream.call(commit("a-first", "z-first").toBuilder().setTimeoutMs(400).build());

        // On a busy machine, the deadline may pass before it is proposed.
        if (reason(late) != ERROR_REASON_DEADLINE_EXCEEDED) {
          assertThat(CommitCursorsResponse.parseFrom(late.getResponse()).getResultsList())
              .hasSize(2)
              .allMatch(
                  one -> one.getError().getDetail().getReason() == ERROR_REASON_OUTCOME_UNKNOWN);
        }
      }
      assertThat(stream.call(edit("locked", "next")).hasResponse()).isTrue();
    }
  }

  @Test
  void aCallThatIsCancelledInTheQueueDoesNothing() {
    try (TestStream stream = TestStream.open(node.channel())) {
      MultiplexCall.Builder call = append("im", "cancelled", "m").toBuilder();
      stream.sendRaw(
          MultiplexRequest.newBuilder()
              .addCalls(call.setId(1))
              .addCalls(call.setId(2))
              .addCancelledIds(1)
              .addCancelledIds(9)
              .build()
              .toByteArray());

      assertThat(reason(patiently(stream.replyTo(1)))).isEqualTo(ERROR_REASON_DEADLINE_EXCEEDED);
      assertThat(patiently(stream.replyTo(2)).getAppend().getSequenceId()).isOne();
    }
  }

  @Test
  void aKeyCountsOnTheStreamAndOffIt() {
    for (String text : List.of("small", "large".repeat(10_000))) {
      MultiplexCall.Builder keyed = append("im", "keyed", text).toBuilder();
      keyed.getAppendBuilder().setMessageKey("key " + text.length());
      try (TestStream stream = TestStream.open(node.channel())) {
        List<MultiplexReply> twice = stream.callAll(nCopies(2, keyed.build()));
        AppendResponse plain = node.timelines().append(keyed.getAppend());

        assertThat(plain.getDuplicate()).isTrue();
        assertThat(twice)
            .allMatch(reply -> reply.getAppend().getSequenceId() == plain.getSequenceId())
            .extracting(reply -> reply.getAppend().getDuplicate())
            .containsExactlyInAnyOrder(false, true);
      }
    }
  }

  @Test
  void aCallFailsAsAloneAndLeavesTheOthersAlone() {
    MultiplexCall.Builder unexpected = append("im", "wrong", "m").toBuilder();
    unexpected.getAppendBuilder().setExpectedLastSequenceId(7);
    MultiplexCall.Builder stale = append("im", "wrong", "m").toBuilder();
    stale.getAppendBuilder().getRouteBuilder().setPartitionId(999);
    MultiplexCall.Builder noLimit = scan("im", "wrong").toBuilder();
    noLimit.getScanBuilder().setLimit(0);
    List<MultiplexCall> wrong =
        List.of(
            unexpected.build(),
            stale.build(),
            noLimit.build(),
            append("none", "wrong", "m"),
            append("im", "", "m"),
            scan("none", "wrong"),
            sync("im", List.of()));
    List<MultiplexCall> all = new ArrayList<>(wrong);
    all.add(append("im", "x-right", "m"));
    try (TestStream stream = TestStream.open(node.channel())) {
      List<MultiplexReply> replies = stream.callAll(all);

      assertThat(replies.getLast().getAppend().getSequenceId()).isOne();
      assertThat(reason(replies.getFirst())).isEqualTo(ERROR_REASON_CONDITION_FAILED);
      assertThat(replies.getFirst().getError().getDetail().getSessionToken()).isNotEmpty();
      for (int i = 0; i < wrong.size(); i++) {
        assertSame(replies.get(i).getError(), refusalAlone(wrong.get(i)));
      }
    }
  }

  private static StatusRuntimeException refusalAlone(MultiplexCall call) {
    return catchThrowableOfType(
        StatusRuntimeException.class,
        () -> {
          var _ =
              switch (call.getCallCase()) {
                case APPEND -> node.timelines().append(call.getAppend());
                case SCAN -> node.timelines().scan(call.getScan());
                case SYNC, REQUEST, CALL_NOT_SET -> node.timelines().sync(call.getSync());
              };
        });
  }

  private static void assertSame(MultiplexError error, StatusRuntimeException alone) {
    assertThat(error.getCode()).isEqualTo(alone.getStatus().getCode().value());
    assertThat(error.getMessage()).isEqualTo(alone.getStatus().getDescription());
    assertThat(error.getDetail().toBuilder().clearSessionToken().build())
        .isEqualTo(Refusals.detail(alone).toBuilder().clearSessionToken().build());
  }

  @Test
  void aMalformedCallFailsAloneAndAMalformedMessageEndsTheStream() {
    try (TestStream stream = TestStream.open(node.channel())) {
      // Call 101 has a truncated scan, and call 102 a request of a later version.
      stream.sendRaw(HexFormat.of().parseHex("0a06086522020a05" + "0a0408664a00"));

      assertThat(reason(patiently(stream.replyTo(101)))).isEqualTo(ERROR_REASON_MALFORMED_REQUEST);
      assertThat(reason(patiently(stream.replyTo(102)))).isEqualTo(ERROR_REASON_REQUIRED);

      var before = stream.send(List.of(append("im", "before", "m"))).getFirst();
      stream.sendRaw(HexFormat.of().parseHex("0a7f08"));

      assertThat(reason(stream)).isEqualTo(ERROR_REASON_MALFORMED_REQUEST);
      assertThat(before).isCompletedWithValueMatching(MultiplexReply::hasAppend);
    }
  }

  @Test
  void aMessageHasAThousandCallsAtMost() {
    try (TestStream stream = TestStream.open(node.channel())) {
      assertThat(stream.callAll(nCopies(Limits.MULTIPLEX_CALLS_MAX, scan("other", "nobody"))))
          .allMatch(MultiplexReply::hasScan);

      var _ = stream.send(nCopies(Limits.MULTIPLEX_CALLS_MAX + 1, append("other", "many", "m")));

      assertThat(reason(stream)).isEqualTo(ERROR_REASON_TOO_MANY);
      assertThat(node.scanned("other", "many")).isZero();
    }
  }

  @Test
  void compressedStreamsAndTooManyAreRefused() {
    try (TestStream zipped =
        new TestStream(node.channel(), CallOptions.DEFAULT.withCompression("gzip"))) {
      zipped.read();
      assertThat(reason(zipped)).isEqualTo(ERROR_REASON_NOT_IMPLEMENTED);
    }
    List<TestStream> open =
        IntStream.range(0, Limits.MULTIPLEX_STREAMS_MAX)
            .mapToObj(_ -> TestStream.open(node.channel()))
            .toList();
    assertThat(open).allMatch(TestStream::isAccepted);
    try (TestStream more = TestStream.open(node.channel())) {
      assertThat(more.isAccepted()).isFalse();
      assertThat(reason(more)).isEqualTo(ERROR_REASON_TOO_MANY);
    } finally {
      open.forEach(TestStream::close);
    }
  }

  @Test
  void anAppendThatWaitsForTheDiskHoldsUpNoReadAndKeepsItsOwnDeadline() {
    MultiplexCall slow = append("im", "slow", "m");
    try (TestStream stream = TestStream.open(node.channel())) {
      CompletableFuture<MultiplexReply> patient;
      try (GatedFileSystem.Gate gate = DISK.holdNextForce(_ -> isLogWriter());
          TestStream cancelled = TestStream.open(node.channel())) {
        patient = stream.send(List.of(slow)).getFirst();
        await().atMost(LONG).pollDelay(Duration.ZERO).until(gate::isHolding);
        var _ = cancelled.send(List.of(slow));

        assertThat(stream.call(scan("other", "nobody")).hasScan()).isTrue();
        assertThat(reason(stream.call(slow.toBuilder().setTimeoutMs(50).build())))
            .isEqualTo(ERROR_REASON_DEADLINE_EXCEEDED);
        assertThat(patient).isNotDone();
        stream.halfClose();
      }

      assertThat(stream.end().getStatus().getCode()).isEqualTo(Status.Code.OK);
      assertThat(patient).isCompletedWithValueMatching(MultiplexReply::hasAppend);
    }
  }

  @Test
  @Tag("slow")
  void appendsThatMeetASplitAreWrittenOnceOrSaySo() {
    node.createStore("cut", SequenceMode.SEQUENCE_MODE_DENSE);
    awaitLeader(node, "cut", "first");
    SplitPartitionRequest split =
        SplitPartitionRequest.newBuilder()
            .setPartitionId(node.partitions("cut").getFirst().getPartition().getPartitionId())
            .setSplitPoint(TestNode.timeline("m"))
            .build();
    List<MultiplexCall> calls = nCopies(10, append("cut", "z", "m"));
    List<MultiplexReply> replies = new ArrayList<>();
    try (TestStream stream = TestStream.open(node.channel())) {
      replies.addAll(stream.callAll(calls));
      var done = CompletableFuture.supplyAsync(() -> node.admin().splitPartition(split));
      do {
        replies.addAll(stream.callAll(calls));
      } while (!done.isDone());
      assertThat(done).isCompleted();
    }

    List<Long> ids =
        replies.stream()
            .filter(MultiplexReply::hasAppend)
            .map(reply -> reply.getAppend().getSequenceId())
            .toList();
    long unknown = replies.stream().filter(r -> reason(r) == ERROR_REASON_OUTCOME_UNKNOWN).count();
    assertThat(ids).isNotEmpty().doesNotHaveDuplicates();
    assertThat(Refusals.retried(() -> node.append("cut", "z", "last")) - 1)
        .isBetween((long) ids.size(), ids.size() + unknown);
  }

  @Test
  @Tag("slow")
  void aHotTimelineIsRefusedAlone(@TempDir Path data) throws Exception {
    var config = TestNode.config(data).with("partition.timeline_entries_max=20");
    try (TestNode limited = TestNode.start(config, InstantSource.system());
        TestStream stream = TestStream.open(limited.channel())) {
      limited.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      awaitLeader(limited, "im", "first");
      AtomicInteger others = new AtomicInteger();

      await()
          .atMost(LONG)
          .pollInSameThread()
          .until(
              () -> {
                List<MultiplexCall> calls = new ArrayList<>(nCopies(50, append("im", "hot", "m")));
                calls.add(append("im", "other " + others.incrementAndGet(), "m"));
                List<MultiplexReply> replies = stream.callAll(calls);
                assertThat(replies.getLast().getAppend().getSequenceId()).isOne();
                return replies.stream().anyMatch(one -> reason(one) == ERROR_REASON_HOT_TIMELINE);
              });
    }
  }

  private static ManagedChannel narrowChannel() {
    return NettyChannelBuilder.forTarget(cluster.grpcAddress(0))
        .usePlaintext()
        .flowControlWindow(64 << 10)
        .build();
  }

  @Test
  void largePagesThatWaitForTheCallerHoldUpNoAppend() throws Exception {
    int pages = 12;
    try (TestStream writer = TestStream.open(node.channel())) {
      assertThat(writer.callAll(nCopies(10, append("other", "large", "x".repeat(30_000)))))
          .allMatch(MultiplexReply::hasAppend);
    }
    ManagedChannel narrow = narrowChannel();
    try (TestStream stream = new TestStream(narrow, CallOptions.DEFAULT)) {
      String served = "tideline_rpc_duration_seconds_count{";
      double before = metric(node, served);
      List<CompletableFuture<MultiplexReply>> scans =
          stream.send(nCopies(pages, scan("other", "large")));
      await().atMost(LONG).until(() -> metric(node, served) >= before + pages);

      CompletableFuture<Long> pagesBefore =
          stream
              .send(List.of(append("other", "behind", "m")))
              .getFirst()
              .thenApply(_ -> scans.stream().filter(CompletableFuture::isDone).count());
      await().atMost(LONG).until(() -> metric(node, served) > before + pages);

      stream.read();
      assertThat(patiently(pagesBefore)).isLessThan(pages / 2);
      assertThat(scans).allMatch(reply -> patiently(reply).getScan().getEntriesCount() == 10);
    } finally {
      narrow.shutdownNow();
    }
  }

  private static boolean isLogWriter() {
    return Thread.currentThread().getName().startsWith("log-writer");
  }

  @Test
  @Tag("slow")
  void aCallerWhoDoesNotReadHoldsLittleAndLosesNothing() throws Exception {
    int calls = 600;
    node.append("other", "page", "x".repeat(30_000));
    ManagedChannel narrow = narrowChannel();
    try (TestStream stream = new TestStream(narrow, CallOptions.DEFAULT)) {
      double before = metric(node, CALLS);
      List<CompletableFuture<MultiplexReply>> replies = new ArrayList<>();
      for (int i = 0; i < calls; i++) {
        replies.addAll(stream.send(List.of(scan("other", "page"))));
      }
      await().atMost(LONG).until(() -> metric(node, CALL_BYTES) > 1 << 20);

      assertThat(node.scanned("other", "page")).isOne();
      assertThat(metric(node, CALLS) - before).isLessThan(calls / 4.0);
      assertThat(metric(node, CALL_BYTES)).isLessThan(calls * 30_000 / 2.0);

      stream.read();
      assertThat(replies).allMatch(reply -> patiently(reply).getScan().getEntriesCount() == 1);
    } finally {
      narrow.shutdownNow();
    }
  }

  @Test
  @Tag("slow")
  void aStopEndsStreamsInOrderAndDoesNotWaitForItsGrace(@TempDir Path data) throws Exception {
    var config = TestNode.config(data).with("grpc.stop_grace_ms=10m");
    try (TestNode leaving = TestNode.start(config, InstantSource.system());
        TestStream stream = TestStream.open(leaving.channel())) {
      assertThat(stream.isAccepted()).isTrue();

      CompletableFuture<Void> stopped = CompletableFuture.runAsync(leaving.server()::stop);

      assertThat(stream.isGoingAway()).isTrue();
      assertThat(reason(stream)).isEqualTo(ERROR_REASON_SHUTTING_DOWN);
      patiently(stopped);
    }
  }

  private static ErrorReason reason(MultiplexReply reply) {
    return reply.getError().getDetail().getReason();
  }

  private static ErrorReason reason(TestStream ended) {
    return Refusals.detail(ended.end()).getReason();
  }
}
