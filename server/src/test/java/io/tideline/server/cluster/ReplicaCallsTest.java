package io.tideline.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.tideline.proto.internal.v1.TellTimeRequest;
import io.tideline.proto.internal.v1.TellTimeResponse;
import io.tideline.server.clock.MonotonicClock;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class ReplicaCallsTest {

  private static final Member SELF = new Member("n1", "127.0.0.1:1", "127.0.0.1:2");
  private static final Member OTHER = new Member("n2", "127.0.0.1:3", "127.0.0.1:4");

  private final Members members = new Members("cluster", SELF, List.of(SELF, OTHER));
  private final ReplicaCalls calls =
      new ReplicaCalls(
          partition -> Optional.empty(),
          new ReplicaWrites(
              partition -> Optional.empty(),
              SplitWatch.NONE::whenLed,
              partition -> Optional.empty()),
          members,
          new ClusterClock(InstantSource.system(), MonotonicClock.SYSTEM, () -> false),
          request -> {
            throw new AssertionError("nobody joins");
          },
          report -> Optional.empty(),
          partition -> {
            throw new AssertionError("nothing is merged");
          });

  /** As of a disk that was not mounted for one start. */
  @Test
  void dataIsOldOnceItsMemberHasTakenPartWithOther() {
    assertThat(isOld("first", true)).isFalse();
    assertThat(isOld("second", false)).as("begins").isFalse();
    assertThat(isOld("first", false)).as("nothing was promised without it").isFalse();
    assertThat(isOld("first", true)).isFalse();

    assertThat(isOld("second", true)).isFalse();
    assertThat(isOld("first", false)).isTrue();
    assertThat(isOld("first", true)).isTrue();
    assertThat(isOld("second", false)).isFalse();
  }

  @Test
  void aMemberIsWhereItSaysUnlessThatIsNoAddress() {
    TellTimeRequest moved =
        TellTimeRequest.newBuilder()
            .setNodeId(OTHER.nodeId())
            .setRaftAddress("host-2:7")
            .setGrpcAddress("[::1]:8")
            .build();
    tellTime(moved);
    Member now = members.byId(OTHER.nodeId()).orElseThrow();
    assertThat(now.raftAddress()).isEqualTo("host-2:7");
    assertThat(now.grpcAddress()).isEqualTo("[::1]:8");
    for (String bad : List.of("", "host", "host:70000", "a,b:1", "a\n:1", "x".repeat(300) + ":1")) {
      tellTime(moved.toBuilder().setRaftAddress(bad).build());
    }
    tellTime(moved.toBuilder().setNodeId(SELF.nodeId()).build());
    assertThat(members.byId(OTHER.nodeId()).orElseThrow().isWhere(now)).isTrue();
    assertThat(members.byId(SELF.nodeId()).orElseThrow().isWhere(SELF)).isTrue();
  }

  /** It may have joined while this node was away, and is no member because it says so. */
  @Test
  void aStrangerIsNotedOnce() {
    tellTime(
        TellTimeRequest.newBuilder()
            .setNodeId("n9")
            .setRaftAddress("host-9:7")
            .setGrpcAddress("host-9:8")
            .build());
    assertThat(members.ids()).containsExactly("n1", "n2");
    assertThat(members.takeStranger().map(Member::grpcAddress)).contains("host-9:8");
    assertThat(members.takeStranger()).isEmpty();
  }

  private boolean isOld(String dataId, boolean takesPart) {
    return tellTime(
            TellTimeRequest.newBuilder()
                .setNodeId(OTHER.nodeId())
                .setDataId(dataId)
                .setTakesPart(takesPart)
                .build())
        .getOldData();
  }

  private TellTimeResponse tellTime(TellTimeRequest request) {
    List<TellTimeResponse> answers = new ArrayList<>();
    calls.tellTime(
        request,
        new StreamObserver<>() {
          @Override
          public void onNext(TellTimeResponse answer) {
            answers.add(answer);
          }

          @Override
          public void onError(Throwable error) {
            throw new AssertionError(error);
          }

          @Override
          public void onCompleted() {}
        });
    return answers.getFirst();
  }
}
