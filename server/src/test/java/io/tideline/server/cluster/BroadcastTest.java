package io.tideline.server.cluster;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.entry;

import io.grpc.Status;
import io.tideline.proto.internal.v1.TellTimeResponse;
import java.nio.channels.ClosedChannelException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class BroadcastTest {

  private static final Member N1 = new Member("n1", "", "");
  private static final Member N2 = new Member("n2", "", "");
  private static final Member N3 = new Member("n3", "", "");

  @Test
  void allAreAskedAtOnceAndKeepTheirOrder() throws Exception {
    List<CompletableFuture<String>> calls = new ArrayList<>();
    Broadcast<String> asked =
        Broadcast.ask(
            List.of(N3, N2, N1),
            _ -> {
              calls.add(new CompletableFuture<>());
              return calls.getLast();
            });

    calls.get(2).complete("early");
    calls.get(1).completeExceptionally(Status.UNAVAILABLE.asException());
    assertThat(asked.whenDone()).isNotDone();
    calls.get(0).complete("late");

    assertThat(asked.await().answers()).containsExactly(entry("n3", "late"), entry("n1", "early"));
    assertThat(asked.await().failedIds()).containsExactly("n2");
  }

  @ParameterizedTest
  @CsvSource({
    "UNAVAILABLE, Silent, it does not answer",
    "DEADLINE_EXCEEDED, Silent, it does not answer",
    "CANCELLED, Silent, it does not answer",
    "UNIMPLEMENTED, TooOld, its version is too old; upgrade it",
    "PERMISSION_DENIED, Refused, its own words",
    "UNKNOWN, Refused, its own words"
  })
  void theStatusDecidesTheOutcome(Status.Code code, String kind, String why) throws Exception {
    Status status = code.toStatus().withDescription("its own words");
    Exception error = new PeerCalls.PeerCallException(status.asRuntimeException(), true);

    Broadcast.Failed<?> failed =
        Broadcast.ask(List.of(N1), _ -> failedFuture(error)).await().failures().getFirst();

    assertThat(failed.getClass().getSimpleName()).isEqualTo(kind);
    assertThat(failed.why()).isEqualTo(why);
  }

  @Test
  void troubleOnThisSideIsNoRefusal() {
    assertThat(Broadcast.failure(N1, new TimeoutException())).isInstanceOf(Broadcast.Silent.class);
    assertThat(Broadcast.failure(N1, new ClosedChannelException()))
        .isInstanceOf(Broadcast.Silent.class);
  }

  @Test
  void anAnswerThatCannotBeParsedFailsOnlyItsNode() throws Exception {
    TellTimeResponse time = TellTimeResponse.newBuilder().setTimeMs(7).build();
    Map<Member, CompletableFuture<byte[]>> replies =
        Map.of(
            N1, completedFuture(time.toByteArray()),
            N2, completedFuture(new byte[] {-1}),
            N3, failedFuture(Status.UNIMPLEMENTED.asException()));

    Broadcast.Outcomes<TellTimeResponse> told =
        Broadcast.ask(List.of(N1, N2, N3), replies::get).await().parse(TellTimeResponse::parseFrom);

    assertThat(told.answers()).containsExactly(entry("n1", time));
    assertThat(told.failedIds()).containsExactly("n2", "n3");
    assertThat(told.tooOldIds()).containsExactly("n3");
    assertThat(told.failures().getFirst().why()).isEqualTo("its answer cannot be parsed");
  }
}
