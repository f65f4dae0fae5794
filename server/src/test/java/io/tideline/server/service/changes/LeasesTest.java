package io.tideline.server.service.changes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tideline.manager.ErasureHash;
import io.tideline.proto.internal.v1.ChangePosition;
import io.tideline.proto.internal.v1.ChangeRange;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.v1.ErasedTimelines;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.LeaseSharesRequest;
import io.tideline.proto.v1.LeaseSharesResponse;
import io.tideline.proto.v1.Share;
import io.tideline.server.command.changes.ConsumerErasure;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeSet;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** How the workers of a consumer share a stream. */
final class LeasesTest {

  private final NavigableSet<ByteString> boundaries = new TreeSet<>(Ranges.ORDER);
  private final Map<String, List<Share>> held = new HashMap<>();
  private long now = 1_000;
  private ConsumerState state =
      Leases.initial(
          ChangePosition.newBuilder()
              .addRanges(ChangeRange.newBuilder().setIndex(5).setCompleteTimeMs(1))
              .build(),
          now);

  @Test
  void aPausedWorkerLosesItsSharesAndItsLateCommitIsRefused() {
    splitAt("g", "m", "t");
    calls("a", "b", "c", "a", "b", "c");
    assertThat(held.values()).extracting(List::size).containsExactlyInAnyOrder(2, 1, 1);

    now += Leases.LEASE_MILLIS - 1;
    calls("a", "b");
    assertThat(held.get("b")).hasSize(1);
    now++;
    calls("a", "b");
    assertThat(held.get("b")).hasSize(2);

    Share late = advanced(held.get("c").getFirst());
    LeaseSharesResponse reply = call(request("c").setShares(0, late));
    assertThat(reply.getRefusedLeaseIdsList()).containsExactly(late.getLeaseId());
    assertThat(indexes()).containsOnly(5L);
  }

  @Test
  void aBusyWorkerCommitsAndKeepsItsShares() {
    calls("a", "b");
    splitAt("m");
    Share handled = advanced(held.get("a").getFirst());
    assertThat(call(request("a").setShares(0, handled).setBusy(true)).getSharesList())
        .containsExactly(handled);
    assertThat(call(request("b")).getSharesList()).isEmpty();

    calls("a", "b");
    assertThat(held.values()).extracting(List::size).containsExactly(1, 1);
    assertThat(indexes()).containsExactly(9L, 9L);
  }

  @Test
  void sharesFollowAMergeAndKeepTheirPositions() {
    splitAt("m");
    calls("a", "b", "a", "b");
    boundaries.clear();
    call(request("b").setShares(0, advanced(held.get("b").getFirst())).setLeave(true));
    assertThat(call(request("a")).getSharesList()).hasSize(1);
    assertThat(indexes()).containsExactly(5L, 9L);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void aShareThatAnErasureHasJoinedWaitsForItsFormerWorker(boolean dies) {
    byte[] bound =
        IdentifierCodec.encode(List.of(IdentifierValue.newBuilder().setStringValue("m").build()));
    boundaries.add(ByteString.copyFrom(bound));
    calls("a", "b", "a", "b");
    boundaries.clear();
    ErasedTimelines erased =
        ErasedTimelines.newBuilder().setHash(ErasureHash.of(ByteString.EMPTY, bound)).build();
    state = new ConsumerErasure(List.of(erased)).applyTo(state);

    assertThat(call(request("b").setBusy(true)).getSharesList()).isEmpty();
    assertThat(call(request("a")).getSharesList()).isEmpty();
    if (dies) {
      now += Leases.LEASE_MILLIS;
    } else {
      calls("b");
    }
    assertThat(call(request("a")).getSharesList()).hasSize(1);
  }

  @Test
  void anIdleWorkerSeldomCausesAWrite() {
    calls("a");
    ConsumerState before = state;
    now += 3_000;
    calls("a");
    assertThat(state).isEqualTo(before);
  }

  @Test
  void thePositionOfAnotherShareIsRefused() {
    splitAt("m");
    List<Share> shares = call(request("a")).getSharesList();
    Share mixed = shares.getFirst().toBuilder().setPosition(shares.getLast().getPosition()).build();
    assertThatThrownBy(() -> call(request("a").setShares(0, mixed)))
        .hasMessageContaining("shares[0].position");
  }

  @Test
  void sharesAndWorkersAreLimited() {
    IntStream.range(1, 1_024).forEach(i -> splitAt("k" + i));
    assertThat(call(request("a")).getSharesList()).hasSize(Leases.WORKERS_MAX);
    ConsumerState.Builder full = state.toBuilder();
    IntStream.range(1, Leases.WORKERS_MAX).forEach(i -> full.putWorkers("w" + i, now + 1));
    state = full.build();
    assertThatThrownBy(() -> calls("b")).hasMessageContaining("at most 256 workers");
  }

  private void splitAt(String... keys) {
    Arrays.stream(keys).map(ByteString::copyFromUtf8).forEach(boundaries::add);
  }

  private List<Long> indexes() {
    return state.getSharesList().stream()
        .flatMap(share -> share.getPosition().getRangesList().stream())
        .map(ChangeRange::getIndex)
        .toList();
  }

  private static Share advanced(Share share) {
    ChangePosition.Builder position =
        Positions.decode(Positions.POSITION, share.getPosition()).toBuilder();
    position.getRangesBuilder(0).setIndex(9);
    return share.toBuilder().setPosition(Positions.encode(position.build())).build();
  }

  private LeaseSharesRequest.Builder request(String worker) {
    return LeaseSharesRequest.newBuilder()
        .setWorker(worker)
        .addAllShares(held.getOrDefault(worker, List.of()));
  }

  private void calls(String... workers) {
    Arrays.stream(workers).forEach(worker -> call(request(worker)));
  }

  private LeaseSharesResponse call(LeaseSharesRequest.Builder request) {
    Leases.Outcome outcome = Leases.apply(state, request.build(), boundaries, now);
    state = outcome.state();
    held.put(request.getWorker(), outcome.reply().getSharesList());
    return outcome.reply();
  }
}
