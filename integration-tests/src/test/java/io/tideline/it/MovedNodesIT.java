package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.tideline.client.IdentifierType;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import io.tideline.it.harness.Wire;
import io.tideline.proto.internal.v1.HashRequest;
import io.tideline.proto.internal.v1.HashResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.Transient;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Three nodes that come back with all ports other: they are the members they were. */
@Tag("long")
class MovedNodesIT {

  private static final String STORE = "chats";
  private static final TimelineId TIMELINE = Wire.id("room");
  private static final long PARTITION = 1;
  private static final int SIZE = 3;
  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final NodeConfig CONFIG = NodeConfig.shortLived();

  @RegisterExtension final Nodes nodes = new Nodes();

  private final List<ServerProcess> cluster = new ArrayList<>();
  private final List<String> acknowledged = new ArrayList<>();

  /**
   * Whoever returns is told of its own new address alone; the others run on with what they have.
   */
  @Test
  void oneAfterTheOtherMovesAndTheyFindEachOtherAfterAPowerCut() {
    List<String> first = Nodes.members(SIZE);
    start(first);
    for (int i = 0; i < SIZE; i++) {
      cluster.get(i).kill9();
      write((i + 1) % SIZE);
      List<String> moved = new ArrayList<>(first);
      moved.set(i, Nodes.members(SIZE).get(i));
      cluster.set(i, launch(i, moved).awaitReady());
      write(i);
      assertWhole();
    }
    cluster.forEach(ServerProcess::kill9);
    cluster.forEach(ServerProcess::relaunch);
    cluster.forEach(ServerProcess::awaitReady);
    write(0);
    assertWhole();
  }

  @Test
  void allMoveAtOnce() {
    start(Nodes.members(SIZE));
    cluster.forEach(ServerProcess::kill9);
    launchAll(Nodes.members(SIZE));
    write(0);
    assertWhole();
  }

  private void start(List<String> members) {
    launchAll(members);
    // The client repeats its request if the catalog elects a leader just now.
    try (TidelineClient client =
        TidelineClient.builder()
            .addresses(cluster.getFirst().endpoint())
            .deadline(Duration.ofMinutes(1))
            .build()) {
      client
          .stores()
          .create(StoreSpec.builder(STORE).identifierField("name", IdentifierType.STRING).build());
    }
    write(0);
  }

  private void launchAll(List<String> members) {
    cluster.clear();
    for (int i = 0; i < SIZE; i++) {
      cluster.add(launch(i, members));
    }
    cluster.forEach(ServerProcess::awaitReady);
  }

  private ServerProcess launch(int i, List<String> members) {
    Path data = nodes.directory().resolve("data-of-node-" + (i + 1));
    return nodes.launchMember(i, members, CONFIG, data);
  }

  /** Appends through one node, which may have to wait for a leader to be elected. */
  private void write(int node) {
    for (int i = 0; i < 20; i++) {
      String text = "message " + acknowledged.size();
      await("a write through " + cluster.get(node).name())
          .atMost(PATIENCE)
          .until(
              () -> {
                try {
                  cluster.get(node).wire().append(STORE, TIMELINE, Wire.text(text));
                  return true;
                } catch (StatusRuntimeException notYet) {
                  return false;
                }
              });
      acknowledged.add(text);
    }
  }

  /** Every node reads every message, all replicas vote, and all hold the same. */
  private void assertWhole() {
    for (ServerProcess node : cluster) {
      await("every message on " + node.name())
          .atMost(PATIENCE)
          .ignoreExceptionsMatching(Transient.REOPENING.or(Transient.NOT_CONNECTED))
          .untilAsserted(
              () ->
                  assertThat(node.wire().scanAll(STORE, TIMELINE).stream().map(Wire::textOf))
                      .containsAll(acknowledged));
    }
    await("three equal replicas that vote")
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(
            Transient.FAILOVER.or(
                Transient.withoutReason(Status.Code.UNAVAILABLE, Status.Code.NOT_FOUND)))
        .until(
            () ->
                hashes().size() == 1 && roles().equals(List.of("FOLLOWER", "FOLLOWER", "LEADER")));
  }

  private Set<HashResponse> hashes() {
    Set<HashResponse> hashes = new HashSet<>();
    for (ServerProcess node : cluster) {
      hashes.add(
          ReplicaServiceGrpc.newBlockingStub(node.wire().channel())
              .hash(HashRequest.newBuilder().setPartitionId(PARTITION).build()));
    }
    return hashes;
  }

  /** As one node tells of all, which takes that it can call the others. */
  private List<String> roles() {
    return cluster
        .getFirst()
        .wire()
        .admin()
        .listPartitions(
            ListPartitionsRequest.newBuilder().setStore(STORE).setAllNodes(true).build())
        .getPartitionsList()
        .stream()
        .map(replica -> replica.getRole())
        .sorted()
        .toList();
  }
}
