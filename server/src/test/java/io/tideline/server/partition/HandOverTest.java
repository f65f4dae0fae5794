package io.tideline.server.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.FitToLeadRequest;
import io.tideline.proto.internal.v1.FitToLeadResponse;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.server.FreePorts;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.Peers;
import io.tideline.server.replica.PartitionReplica;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** When a leadership goes back to the node that should have it. */
class HandOverTest {

  @TempDir Path directory;

  @Test
  void aNodeLeadsOnceItHasAnsweredForAWhileOrAtOnceIfItIsChosenAnew() throws Exception {
    AtomicBoolean answers = new AtomicBoolean(true);
    AtomicLong nowMillis = new AtomicLong();
    InetSocketAddress address = FreePorts.takeAddress();
    Member first = new Member("n2", "127.0.0.1:3", "127.0.0.1:" + address.getPort());
    Members members =
        new Members("cluster", PartitionFixture.SELF, List.of(PartitionFixture.SELF, first));
    Server server =
        NettyServerBuilder.forAddress(address).addService(new Answering(answers)).build().start();
    try (PartitionFixture fixture = new PartitionFixture(directory);
        Peers peers = new Peers(members)) {
      fixture.partitions.open(PartitionFixture.partition(), PartitionFixture.OPTIONS, true);
      PartitionReplica replica = fixture.partitions.find(PartitionFixture.PARTITION).orElseThrow();
      Objects.requireNonNull(fixture.groups.state).leaderStarted(1);
      HandOver handOver = new HandOver(peers, Runnable::run, nowMillis::get);
      List<String> transfers = fixture.groups.opened.transfers;

      int asks = Math.toIntExact(HandOver.SETTLED_MILLIS / HandOver.ASK_MILLIS);
      for (int ask = 0; ask < 3 * asks - 1; ask++) {
        answers.set(ask / asks != 1);
        handOver.toFirst(replica, Optional.of(first), false);
        assertThat(transfers).isEmpty();
        nowMillis.addAndGet(HandOver.ASK_MILLIS);
      }
      handOver.toFirst(replica, Optional.of(first), false);
      assertThat(transfers).containsExactly("n2");

      handOver.toFirst(replica, Optional.empty(), false);
      answers.set(false);
      handOver.toFirst(replica, Optional.of(first), false);
      nowMillis.addAndGet(HandOver.ASK_MILLIS);
      answers.set(true);
      handOver.toFirst(replica, Optional.of(first), false);
      assertThat(transfers).containsExactly("n2", "n2");

      // A part of a split partition, which the other member has a moment later.
      HandOver ofPart = new HandOver(peers, Runnable::run, nowMillis::get);
      answers.set(false);
      ofPart.toFirst(replica, Optional.of(first), true);
      nowMillis.addAndGet(HandOver.YOUNG_ASK_MILLIS);
      answers.set(true);
      ofPart.toFirst(replica, Optional.of(first), true);
      assertThat(transfers).hasSize(3);

      // One that comes much later has to answer for a while, as after any restart.
      HandOver ofOldPart = new HandOver(peers, Runnable::run, nowMillis::get);
      for (int ask = 0; ask < 4; ask++) {
        answers.set(ask >= 2);
        ofOldPart.toFirst(replica, Optional.of(first), ask == 0);
        nowMillis.addAndGet(HandOver.ASK_MILLIS);
      }
      assertThat(transfers).hasSize(3);
    } finally {
      server.shutdownNow();
    }
  }

  private static final class Answering extends ReplicaServiceGrpc.ReplicaServiceImplBase {

    private final AtomicBoolean answers;

    Answering(AtomicBoolean answers) {
      this.answers = answers;
    }

    @Override
    public void fitToLead(FitToLeadRequest request, StreamObserver<FitToLeadResponse> reply) {
      if (answers.get()) {
        reply.onNext(FitToLeadResponse.getDefaultInstance());
        reply.onCompleted();
      } else {
        reply.onError(Status.UNAVAILABLE.asRuntimeException());
      }
    }
  }
}
