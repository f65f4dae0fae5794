package io.tideline.server.service.monitor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.Server;
import io.grpc.netty.NettyServerBuilder;
import io.tideline.proto.v1.GetTrafficRequest;
import io.tideline.proto.v1.GetTrafficResponse;
import io.tideline.proto.v1.ListEventsRequest;
import io.tideline.proto.v1.ListEventsResponse;
import io.tideline.server.FreePorts;
import io.tideline.server.clock.MonotonicClock;
import io.tideline.server.cluster.Member;
import io.tideline.server.cluster.Members;
import io.tideline.server.cluster.Peers;
import io.tideline.server.event.EventLog;
import io.tideline.server.metrics.ProcessResources;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.CallMemory;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;

final class TrafficCallsTest {

  @AutoClose("shutdownNow")
  private final Server withoutMethods =
      NettyServerBuilder.forAddress(new InetSocketAddress("127.0.0.1", 0)).build();

  @Test
  void aNodeThatLacksTheCallIsTooOldAndOneThatIsDownIsNot() throws Exception {
    Member self = new Member("self", "", "");
    Member old = new Member("old", "", "127.0.0.1:" + withoutMethods.start().getPort());
    Member down = new Member("down", "", "127.0.0.1:" + FreePorts.take());
    Members members = new Members("cluster", self, List.of(self, old, down));
    try (Peers peers = new Peers(members)) {
      TrafficCalls calls =
          new TrafficCalls(
              members,
              peers.admin(),
              new TrafficHistory(
                  InstantSource.system(), List.of(), List::of, () -> 0, ProcessResources::read));

      // Until it is connected, the old node is only silent.
      GetTrafficResponse reply =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> ask(calls), told -> told.getTooOldNodeIdsCount() > 0);

      assertThat(reply.getTooOldNodeIdsList()).containsExactly("old");
      assertThat(reply.getSilentNodeIdsList()).containsExactly("down", "old");

      EventCalls events =
          new EventCalls(new EventLog("self", InstantSource.system()), members, peers.calls());
      ListEventsResponse listed =
          await()
              .atMost(Duration.ofMinutes(1))
              .until(() -> ask(events), told -> told.getTooOldNodeIdsCount() > 0);
      assertThat(listed.getTooOldNodeIdsList()).containsExactly("old");
      assertThat(listed.getSilentNodeIdsList()).containsExactly("down", "old");
    }
  }

  private static CallContext context() {
    return new CallContext(null, 30_000, new CallMemory(1 << 20, MonotonicClock.SYSTEM));
  }

  private static ListEventsResponse ask(EventCalls calls) throws Exception {
    return ListEventsResponse.parseFrom(
        calls.list(ListEventsRequest.getDefaultInstance(), context()).bytes());
  }

  private static GetTrafficResponse ask(TrafficCalls calls) throws Exception {
    return GetTrafficResponse.parseFrom(
        calls.get(GetTrafficRequest.getDefaultInstance(), context()).bytes());
  }
}
