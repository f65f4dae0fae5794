package io.tideline.server.simulation;

import static io.tideline.server.access.TestIssuer.pair;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.CONVERSATIONS;
import static io.tideline.server.simulation.SimulatedNode.INBOXES;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.DescribeBacklogRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.PartitionBacklog;
import io.tideline.proto.v1.PartitionDescriptor;
import io.tideline.proto.v1.SplitPartitionRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.Refusals;
import java.util.Arrays;
import java.util.List;

/** What happens to the cluster. Users must notice none of it. */
final class ClusterSteps {

  private ClusterSteps() {}

  static void changeLeader(Simulation run) {
    run.transcript.add("change the leader");
    run.courier.changeLeader();
  }

  static void fillDisk(Simulation run) {
    run.transcript.add("fill the disk");
    run.courier.fillDisk();
  }

  /** Without faults, the courier must finish its work though nobody waits for it. */
  static void rest(Simulation run) {
    run.transcript.add("rest");
    run.courier.drain();
    run.needsRest = false;
    assertThat(backlog(run)).allMatch(partition -> partition.getConversations() == 0);
  }

  static List<PartitionBacklog> backlog(Simulation run) {
    return DeliveryServiceGrpc.newBlockingStub(run.application.channel())
        .describeBacklog(DescribeBacklogRequest.newBuilder().setStore(CONVERSATIONS).build())
        .getPartitionsList();
  }

  static void expireInboxes(Simulation run) {
    run.transcript.add("expire the inboxes");
    run.advance(2 * SimulatedNode.INBOX_TTL_MILLIS);
    moveTimeOfInboxes(run);
  }

  static void moveTimeOfInboxes(Simulation run) {
    for (String user : Simulation.USERS) {
      run.inboxHasLostRows(user);
      // A write moves the partition's time. Otherwise a timer would, at a moment that no seed
      // fixes.
      run.application.append(INBOXES, user, run.newText());
    }
  }

  static void split(Simulation run) {
    String store = run.any(SimulatedNode.STORES);
    // An erasure of a boundary's own name would merge its partitions in the background.
    String conversation = run.anyConversation().name + "~";
    String user = run.anyUser();
    TimelineId point =
        switch (store) {
          case CONVERSATIONS -> timeline(conversation);
          case INBOXES -> timeline(user + "~");
          default -> pair(user.equals(Erasures.SPARED_USER) ? user : user + "~", conversation);
        };
    byte[] key = IdentifierCodec.encode(point.getFieldsList());
    PartitionDescriptor partition =
        run
            .application
            .stores()
            .describeStore(DescribeStoreRequest.newBuilder().setName(store).build())
            .getPartitionsList()
            .stream()
            .filter(it -> Arrays.compareUnsigned(it.getStartKey().toByteArray(), key) <= 0)
            .toList()
            .getLast();
    if (Arrays.equals(partition.getStartKey().toByteArray(), key)) {
      return;
    }
    run.transcript.add(
        "split",
        store,
        point.getFieldsList().stream().map(IdentifierValue::getStringValue).toList());
    run.lease.thaw();
    SplitPartitionRequest request =
        SplitPartitionRequest.newBuilder()
            .setPartitionId(partition.getPartitionId())
            .setSplitPoint(point)
            .build();
    var _ = Refusals.retried(() -> run.application.admin().splitPartition(request));
    run.node.awaitPartitions();
  }
}
