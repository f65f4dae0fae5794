package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_EDIT;
import static io.tideline.proto.v1.Right.RIGHT_MANAGE;
import static io.tideline.proto.v1.Right.RIGHT_MONITOR;
import static io.tideline.proto.v1.Right.RIGHT_OPERATE;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.proto.v1.Right.RIGHT_SECURE;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.assertRefused;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.service;
import static io.tideline.server.access.Callers.tail;
import static io.tideline.server.access.Callers.timelines;
import static io.tideline.server.access.Callers.with;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.grpc.Channel;
import io.tideline.proto.internal.v1.ReadSnapshotRequest;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.SnapshotServiceGrpc;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.v1.AlterAccountRequest;
import io.tideline.proto.v1.CheckAccessRequest;
import io.tideline.proto.v1.CreateTokenRequest;
import io.tideline.proto.v1.EnforceAccessRequest;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Offence;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TailResponse;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.io.TempDir;

/** Three nodes that are configured to observe, and told by the catalog to enforce. */
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
@Tag("slow")
final class ClosedClusterTest {
  @TempDir private static Path directory;
  private static Callers callers;
  private static TestCluster cluster;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    cluster =
        TestCluster.startSecure(
                directory, 3, callers.certificates(), "security.mode=observe", Callers.LONG_WAITS)
            .manual();
    // Its leader stays where it is, and two nodes have to pass reads on.
    cluster.node(0).createStore("im", StoreOptions.newBuilder().setReplicas(1).build());
    cluster.node(0).append("im", "c", "hello");
  }

  @BeforeEach
  void close() {
    enforce(true);
  }

  @AfterAll
  static void stop() {
    callers.close();
    cluster.close();
  }

  @Test
  void s5WhatNodesCallIsClosedToAdministratorsAlsoWhileTheClusterObserves() {
    TestNode node = cluster.node(1);
    String root =
        service(
            node,
            "root",
            on("", RIGHT_MONITOR, RIGHT_OPERATE, RIGHT_SECURE),
            on("*", RIGHT_READ, RIGHT_APPEND, RIGHT_EDIT, RIGHT_MANAGE));

    for (boolean isEnforced : List.of(true, false)) {
      enforce(isEnforced);
      assertNoInternals(ERROR_REASON_PERMISSION_DENIED, callers.bearer(node, root));
      assertNoInternals(ERROR_REASON_PERMISSION_DENIED, node.channel());
      assertNoInternals(ERROR_REASON_UNAUTHENTICATED, callers.plainText(node));
    }
  }

  private static void assertNoInternals(ErrorReason reason, Channel channel) {
    assertRefused(
        reason,
        () -> ReplicaServiceGrpc.newBlockingStub(channel).write(WriteRequest.getDefaultInstance()));
    assertRefused(
        reason,
        () ->
            SnapshotServiceGrpc.newBlockingStub(channel)
                .readSnapshot(ReadSnapshotRequest.getDefaultInstance()));
  }

  @Test
  void s5HeaderOfACallThatWasPassedOnCountsFromNodesOnly() {
    TestNode without =
        cluster.nodes().stream().filter(node -> node.partitions("im").isEmpty()).findAny().get();
    Channel client = callers.bearer(without, service(without, "poser", on("im", RIGHT_READ)));
    Channel peer = callers.certified(without, callers.certificates().node("n1"));

    assertThat(scan(with(client, "tideline-forwarded-by", "n1"), "im")).isOne();
    assertRefused(
        ERROR_REASON_PARTITION_UNAVAILABLE,
        () -> scan(with(peer, "tideline-forwarded-by", "n1"), "im"));
  }

  @Test
  void s9ChangesHoldOnAllNodesWhenTheyAreAnsweredAndEndIdleTails() {
    String token = service(cluster.node(0), "moody");
    List<Channel> all = cluster.nodes().stream().map(node -> callers.bearer(node, token)).toList();
    AlterAccountRequest nothing = AlterAccountRequest.newBuilder().setName("moody").build();
    AlterAccountRequest grant = nothing.toBuilder().addGrant(on("im", RIGHT_READ)).build();

    for (TestNode changer : cluster.nodes()) {
      alterOnAllNodes(changer, grant);
      List<Iterator<TailResponse>> tails = all.stream().map(to -> tail(to, "im", "idle")).toList();

      alterOnAllNodes(changer, nothing.toBuilder().addRevoke(on("im", RIGHT_READ)).build());

      all.forEach(to -> assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(to, "im")));
      tails.forEach(tail -> assertRefused(ERROR_REASON_PERMISSION_DENIED, tail::next));
    }

    var admin = access(cluster.node(2).channel());
    alterOnAllNodes(cluster.node(2), grant);
    List<Iterator<TailResponse>> tails = all.stream().map(to -> tail(to, "im", "busy")).toList();
    var _ = admin.revokeToken(RevokeTokenRequest.newBuilder().setTokenId(Tokens.id(token)).build());
    cluster.node(0).append("im", "busy", "not for him");

    all.forEach(to -> assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(to, "im")));
    tails.forEach(tail -> assertRefused(ERROR_REASON_UNAUTHENTICATED, tail::next));
  }

  @Test
  void s19ObservingServesAndNamesAllOffendersAndEnforcingDisturbsNobodyElse() throws Exception {
    enforce(false);
    TestNode first = cluster.node(0);
    Channel ready = callers.bearer(first, service(first, "ready", on("im", RIGHT_APPEND)));
    Channel old = callers.plainText(first);
    Channel anonymous = callers.stranger(cluster.node(1));
    Channel lacking = callers.bearer(cluster.node(2), service(first, "lacking"));
    AtomicBoolean isOver = new AtomicBoolean();
    AtomicInteger appended = new AtomicInteger();

    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      Future<?> load =
          threads.submit(
              () -> {
                while (!isOver.get()) {
                  var _ = timelines(ready).append(TestNode.appending("im", "load", "m"));
                  appended.incrementAndGet();
                }
              });
      try {
        List.of(old, anonymous, lacking, lacking).forEach(to -> assertThat(scan(to, "im")).isOne());
        assertRefused(
            ERROR_REASON_UNAUTHENTICATED,
            () ->
                access(old)
                    .createToken(CreateTokenRequest.newBuilder().setAccount("ready").build()));
        assertThat(offences())
            .extracting(Offence::getCaller, Offence::getLacks, Offence::getStore, Offence::getCount)
            .containsExactly(
                tuple("anonymous", "TLS", "", 1L),
                tuple("anonymous", "credentials", "", 1L),
                tuple("lacking", "read", "im", 2L));
        Iterator<TailResponse> tail = tail(old, "im", "idle");

        enforce(true);

        assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(old, "im"));
        assertRefused(ERROR_REASON_UNAUTHENTICATED, tail::next);
        assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(anonymous, "im"));
        assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(lacking, "im"));
        int before = appended.get();
        await().until(() -> load.isDone() || appended.get() > before);
      } finally {
        isOver.set(true);
      }
      load.get();
    }
  }

  /** The other nodes are so quick that only one that is away shows whether they are waited for. */
  @Test
  @Order(Integer.MAX_VALUE - 1)
  void s9ANodeThatHasNotHeardOfAChangeIsNamed() throws Exception {
    var _ = service(cluster.node(0), "late");
    AlterAccountRequest grant =
        AlterAccountRequest.newBuilder().setName("late").addGrant(on("im", RIGHT_READ)).build();
    cluster.stop(2);
    try {
      cluster.awaitSettled();
      assertThat(access(cluster.node(0).channel()).alterAccount(grant).getSilentNodeIdsList())
          .containsExactly("n3");
    } finally {
      cluster.start(2);
      cluster.awaitSettled();
    }
  }

  /** A node without a majority cannot answer what it has to ask others for. */
  @Test
  @Order(Integer.MAX_VALUE)
  void s10UnknownStoresAreDeniedWithoutAskingOtherNodes() {
    TestNode node = cluster.node(0);
    Channel reader = callers.bearer(node, service(node, "curious", on("mine_*", RIGHT_READ)));
    assertRefused(ERROR_REASON_STORE_NOT_FOUND, () -> scan(reader, "mine_unknown"));

    cluster.stop(1, 2);

    assertRefused(ERROR_REASON_PARTITION_UNAVAILABLE, () -> scan(reader, "mine_unknown"));
    assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(reader, "unknown"));
    assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> scan(reader, "im"));
    assertRefused(ERROR_REASON_UNAUTHENTICATED, () -> scan(callers.stranger(node), "unknown"));
  }

  private static void enforce(boolean enforce) {
    EnforceAccessRequest request = EnforceAccessRequest.newBuilder().setEnforce(enforce).build();
    assertThat(access(cluster.node(0).channel()).enforceAccess(request).getSilentNodeIdsList())
        .isEmpty();
  }

  /** By node. */
  private static List<Offence> offences() {
    return access(cluster.node(1).channel())
        .checkAccess(CheckAccessRequest.getDefaultInstance())
        .getNodesList()
        .stream()
        .flatMap(node -> node.getOffencesList().stream())
        .toList();
  }

  private static void alterOnAllNodes(TestNode changer, AlterAccountRequest change) {
    assertThat(access(changer.channel()).alterAccount(change).getSilentNodeIdsList()).isEmpty();
  }
}
