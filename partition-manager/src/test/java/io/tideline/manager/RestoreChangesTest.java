package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.internal.v1.BeginErasure;
import io.tideline.proto.internal.v1.BeginRestore;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.CatalogOutcome;
import io.tideline.proto.internal.v1.CreateStore;
import io.tideline.proto.internal.v1.DropStore;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.RestoreRecord;
import io.tideline.proto.internal.v1.RestoredStores;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.v1.StoreOptions;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class RestoreChangesTest {

  private CatalogImage image = CatalogImage.EMPTY;
  private long timeMillis = 1_000;

  @Test
  void storesOfARestoreBecomeLiveTogether() {
    long a = begin("a", "r1").getDone().getStoreId();
    long b = begin("b", "r1").getDone().getStoreId();
    assertThat(states()).containsExactly(StoreState.RESTORING, StoreState.RESTORING);
    assertThat(end(a, b).hasDone()).isTrue();
    assertThat(states()).containsExactly(StoreState.LIVE, StoreState.LIVE);
    assertThat(image.find(a).orElseThrow().oldestEntryTimeMillis()).isEqualTo(7);
  }

  @Test
  void noStoreBecomesLiveIfOneWasGivenUp() {
    long a = begin("a", "r1").getDone().getStoreId();
    long b = begin("b", "r1").getDone().getStoreId();
    apply(CatalogChange.newBuilder().setPurgeStore(b));
    assertThat(end(a, b).hasStoreNotFound()).isTrue();
    assertThat(states()).containsExactly(StoreState.RESTORING, StoreState.PURGING);
  }

  @Test
  void aStoreThatIsBeingRestoredHoldsItsNameAgainstOtherRestoresOnly() {
    long a = begin("a", "r1").getDone().getStoreId();
    assertThat(begin("a", "r1").getDone().getStoreId()).isEqualTo(a);
    assertThat(begin("a", "r2").getStoreExists().getState()).isEqualTo(StoreState.RESTORING);
  }

  @Test
  void aLateEndDoesNotBringBackAStoreThatWasDroppedSince() {
    long a = begin("a", "r1").getDone().getStoreId();
    end(a);
    apply(CatalogChange.newBuilder().setDropStore(DropStore.newBuilder().setName("a")));
    assertThat(end(a).hasDone()).isTrue();
    assertThat(states()).containsExactly(StoreState.DROPPED);
  }

  @Test
  void aRenewalMovesTheLease() {
    long a = begin("a", "r1").getDone().getStoreId();
    apply(CatalogChange.newBuilder().setRenewRestore(RestoredStores.newBuilder().addStoreIds(a)));
    assertThat(image.find(a).orElseThrow().facts().getRestore().getRenewTimeMs())
        .isEqualTo(timeMillis);
  }

  @Test
  void aReplacedStoreHoldsItsNameUntilTheEndAlsoAfterARestart() {
    long old = begin("a", "r1").getDone().getStoreId();
    end(old);
    long abandoned = begin("a", "r2", old).getDone().getStoreId();
    apply(CatalogChange.newBuilder().setPurgeStore(abandoned));
    long heir = begin("a", "r3", old).getDone().getStoreId();
    assertThat(begin("a", "r3", old).getDone().getStoreId()).isEqualTo(heir);
    image = CatalogImage.of(image.stores(), heir + 1, heir + 1, Set.of(), image.nodes());
    assertThat(image.find("a").orElseThrow().storeId()).isEqualTo(old);
    assertThat(states()).containsExactly(StoreState.LIVE, StoreState.PURGING, StoreState.RESTORING);

    assertThat(end(heir).hasDone()).isTrue();

    assertThat(image.find("a").orElseThrow().storeId()).isEqualTo(heir);
    assertThat(states()).containsExactly(StoreState.PURGING, StoreState.PURGING, StoreState.LIVE);
  }

  @Test
  void ofTwoRestoresThatReplaceOneStoreOnlyTheFirstEnds() {
    long old = begin("a", "r1").getDone().getStoreId();
    end(old);
    long first = begin("a", "r2", old).getDone().getStoreId();
    long second = begin("a", "r3", old).getDone().getStoreId();
    end(first);

    assertThat(end(second).hasStoreExists()).isTrue();
    assertThat(image.find("a").orElseThrow().storeId()).isEqualTo(first);
  }

  @Test
  void aRestoreDoesNotEndPastAnErasureThatItHasNotSeen() {
    long live = begin("a", "r1").getDone().getStoreId();
    end(live);
    RestoredStores.Builder copy =
        RestoredStores.newBuilder().addStoreIds(begin("b", "r2").getDone().getStoreId());
    long erasure =
        apply(
                CatalogChange.newBuilder()
                    .setErasure(
                        ErasureChange.newBuilder()
                            .setBegin(BeginErasure.newBuilder().setStoreId(live))))
            .getErasureId();

    assertThat(
            apply(CatalogChange.newBuilder().setEndRestore(copy.setLastErasureMs(0))).hasInvalid())
        .isTrue();
    assertThat(states()).containsExactly(StoreState.LIVE, StoreState.RESTORING);
    apply(CatalogChange.newBuilder().setEndRestore(copy.setLastErasureMs(erasure)));
    assertThat(states()).containsExactly(StoreState.LIVE, StoreState.LIVE);
  }

  private CatalogOutcome begin(String name, String restoreId) {
    return begin(name, restoreId, 0);
  }

  private CatalogOutcome begin(String name, String restoreId, long replacedId) {
    return apply(
        CatalogChange.newBuilder()
            .setBeginRestore(
                BeginRestore.newBuilder()
                    .setStore(
                        CreateStore.newBuilder()
                            .setName(name)
                            .setOptions(StoreOptions.newBuilder().setReplicas(1))
                            .addNodes("n1")
                            .setRequestId(restoreId))
                    .setRestore(
                        RestoreRecord.newBuilder()
                            .setNodeId("n1")
                            .setOldestEntryTimeMs(7)
                            .setReplacesStoreId(replacedId))));
  }

  private CatalogOutcome end(Long... storeIds) {
    return apply(
        CatalogChange.newBuilder()
            .setEndRestore(RestoredStores.newBuilder().addAllStoreIds(List.of(storeIds))));
  }

  private CatalogOutcome apply(CatalogChange.Builder change) {
    CatalogTransition transition = image.apply(change.build(), ++timeMillis);
    image = transition.image();
    return transition.outcome();
  }

  private List<StoreState> states() {
    return image.stores().stream().map(StoreDescriptor::state).toList();
  }
}
