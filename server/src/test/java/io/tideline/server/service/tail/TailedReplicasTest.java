package io.tideline.server.service.tail;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.server.service.error.Failure;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** Which tails end because of a replica, and when. */
final class TailedReplicasTest {

  private static final PartitionDescriptor PARTITION =
      new PartitionDescriptor(7, 1, new byte[0], new byte[0], List.of(), 1, 1);

  private boolean isHere = true;
  private boolean isElsewhere = true;
  private boolean isFresh = true;
  private boolean isServedElsewhere = true;
  private boolean isInMajority = true;
  private long appliedIndex;

  private final List<Failure> ended = new ArrayList<>();
  private final ScheduledExecutorService timer = Executors.newSingleThreadScheduledExecutor();
  private final TailedReplicas replicas =
      new TailedReplicas(
          new TailedReplicas.Questions() {
            @Override
            public boolean isHere(PartitionDescriptor partition) {
              return isHere;
            }

            @Override
            public boolean isElsewhere(PartitionDescriptor partition) {
              return isElsewhere;
            }

            @Override
            public CompletableFuture<Boolean> isFresh(PartitionDescriptor partition) {
              assertThat(isElsewhere).as("an only copy is left at rest").isTrue();
              return CompletableFuture.completedFuture(isFresh);
            }

            @Override
            public long appliedIndex(PartitionDescriptor partition) {
              return appliedIndex;
            }

            @Override
            public CompletableFuture<Boolean> isServedElsewhere(
                PartitionDescriptor partition, HeadsRequest read) {
              return CompletableFuture.completedFuture(isServedElsewhere);
            }

            @Override
            public CompletableFuture<Boolean> isInMajority() {
              return CompletableFuture.completedFuture(isInMajority);
            }
          },
          new Tails.Threads(timer, Runnable::run, InstantSource.system()));
  private final Runnable tailEnded =
      replicas.watch(PARTITION, HeadsRequest.getDefaultInstance(), ended::add);

  @AfterEach
  void stop() {
    timer.shutdownNow();
  }

  private void look(int times) {
    for (int i = 0; i < times; i++) {
      replicas.look();
    }
  }

  @Test
  void aReplicaThatWasMovedAwayEndsItsTailsAtOnce() {
    isHere = false;
    look(1);
    assertThat(ended)
        .singleElement()
        .satisfies(failure -> assertThat(failure.message()).contains("moved away"));
  }

  @Test
  void anOnlyCopyEndsNoneUntilItIsMovedAway() {
    isElsewhere = false;
    isFresh = false;
    look(100);
    assertThat(ended).isEmpty();
    isHere = false;
    look(1);
    assertThat(ended).hasSize(1);
  }

  @Test
  void aReplicaThatStandsStillEndsTailsThatOthersCanServe() {
    look(100);
    isFresh = false;
    look(TailedReplicas.STALE_LOOKS_MAX);
    assertThat(ended).isEmpty();
    look(1);
    assertThat(ended)
        .singleElement()
        .extracting(Failure::reason)
        .isEqualTo(ErrorReason.ERROR_REASON_PARTITION_UNAVAILABLE);
    tailEnded.run();
    look(100);
    assertThat(ended).hasSize(1);
  }

  @Test
  void aReplicaThatIsLateButGoesOnEndsNone() {
    isFresh = false;
    for (int i = 0; i < 100; i++) {
      appliedIndex++;
      look(TailedReplicas.STALE_LOOKS_MAX);
    }
    assertThat(ended).isEmpty();
  }

  @Test
  void aPartitionThatNobodyServesEndsNone() {
    isFresh = false;
    isServedElsewhere = false;
    look(60 * TailedReplicas.STALE_LOOKS_MAX);
    assertThat(ended).isEmpty();
    isServedElsewhere = true;
    look(1);
    assertThat(ended).hasSize(1);
  }

  @Test
  void aNodeThatIsCutOffLetsItsReadersTryTheOthers() {
    isFresh = false;
    isServedElsewhere = false;
    isInMajority = false;
    look(TailedReplicas.EARLY_LOOK - 1);
    assertThat(ended).isEmpty();
    look(1);
    assertThat(ended).hasSize(1);
    look(1);
    assertThat(ended).as("a reader who comes back is sent on at once").hasSize(2);
    isInMajority = true;
    look(10 * TailedReplicas.STALE_LOOKS_MAX);
    assertThat(ended).hasSize(2);
  }
}
