package io.tideline.manager;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.BeginErasure;
import io.tideline.proto.internal.v1.CatalogChange;
import io.tideline.proto.internal.v1.ClusterNodes;
import io.tideline.proto.internal.v1.EndErasures;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.ErasureChange;
import io.tideline.proto.internal.v1.OpenCleanup;
import io.tideline.proto.internal.v1.OpenErasure;
import io.tideline.proto.internal.v1.RestoreRecord;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.internal.v1.StoreState;
import io.tideline.proto.internal.v1.UsedTarget;
import java.util.HexFormat;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

class ErasureChangesTest {

  private static final ByteString KEY = ByteString.fromHex("026100");

  private CatalogImage image =
      CatalogImage.of(
          List.of(
              store(1, "mail", StoreState.LIVE),
              store(2, "gone", StoreState.DROPPED),
              store(3, "copy", StoreState.LIVE, "mail"),
              store(4, "heir", StoreState.LIVE, "gone")),
          5,
          1,
          Set.of(),
          ClusterNodes.getDefaultInstance());

  private static StoreDescriptor store(long id, String name, StoreState state, String... origins) {
    return StoreDescriptor.of(
        StoreRecord.newBuilder()
            .setStoreId(id)
            .setName(name)
            .setState(state)
            .setRestore(RestoreRecord.newBuilder().addAllRestoredFrom(List.of(origins)))
            .build());
  }

  private CatalogTransition apply(ErasureChange.Builder change) {
    CatalogTransition transition =
        image.apply(CatalogChange.newBuilder().setErasure(change).build(), 100);
    image = transition.image();
    return transition;
  }

  private CatalogTransition begin(long storeId, String requestId, String salt) {
    return apply(
        ErasureChange.newBuilder()
            .setBegin(
                BeginErasure.newBuilder()
                    .setStoreId(storeId)
                    .addKeys(KEY)
                    .setRequestId(requestId)
                    .setSalt(ByteString.copyFromUtf8(salt))));
  }

  private static Erasure listed(CatalogTransition begun) {
    return begun.delta().erasures().listed().getFirst();
  }

  @Test
  void theIdentifierIsKeptOnlyUntilThePartitionsHaveTheErasure() {
    long id = begin(1, "a", "salt").outcome().getErasureId();
    assertThat(image.erasures().find(id).orElseThrow().getKeysList()).containsExactly(KEY);

    apply(ErasureChange.newBuilder().setApplied(id));

    assertThat(image.erasures().find(id).orElseThrow().getKeysList()).isEmpty();
    assertThat(apply(ErasureChange.newBuilder().setApplied(id)).delta().isEmpty()).isTrue();
  }

  @Test
  void aRepeatedRequestFindsItsErasureAlsoAfterTheEnd() {
    long id = begin(1, "a", "salt").outcome().getErasureId();
    assertThat(begin(1, "a", "other").outcome().getErasureId()).isEqualTo(id);

    apply(ErasureChange.newBuilder().setEnd(EndErasures.newBuilder().addErasureIds(id)));

    assertThat(begin(1, "a", "other").outcome().getErasureId()).isEqualTo(id);
    assertThat(image.erasures().open()).isEmpty();
    Erasure next = listed(begin(1, "b", "other"));
    assertThat(next.getTimeMs()).isEqualTo(id + 1);
    assertThat(next.getSalt().toStringUtf8()).isEqualTo("salt");
  }

  @Test
  void anErasureInACopyHoldsForItsOriginOnlyIfThatIsGone() {
    assertThat(listed(begin(3, "", "salt")).getStoresList()).containsExactly("copy");
    assertThat(listed(begin(4, "", "salt")).getStoresList()).containsExactly("heir", "gone");
    assertThat(begin(2, "", "salt").outcome().hasStoreNotFound()).isTrue();
  }

  /** Catalogs and backup targets have these bytes. */
  @Test
  void bytesOfAListedErasure() {
    assertThat(HexFormat.of().formatHex(listed(begin(1, "", "salt")).toByteArray()))
        .isEqualTo(
            "0864" + "12046d61696c" + "1a0473616c74" + "2210" + "85394cb5a36f3533e26a76216997ea1f");
  }

  @Test
  void theTargetsUsedLastAreListedOnceAndForgettingOneIsNoted() {
    for (int i = 0; i < ErasureChanges.TARGETS_MAX; i++) {
      use("/" + i);
    }
    use("/0");
    assertThat(image.erasures().unlistedUntilMillis(image.nodes())).isZero();

    use("/new");

    assertThat(image.erasures().settings().getUsedTargetsList())
        .extracting(UsedTarget::getLocation)
        .startsWith("/2")
        .endsWith("/0", "/new");
    assertThat(image.erasures().unlistedUntilMillis(image.nodes())).isPositive();
  }

  @Test
  void backupsFromBeforeTheListAreUnlisted() {
    ClusterNodes nodes = ClusterNodes.newBuilder().setLastBackupMs(7).build();
    image = CatalogImage.of(List.of(), 1, 1, Set.of(), nodes);
    assertThat(image.erasures().unlistedUntilMillis(nodes)).isEqualTo(7);

    use("/b");

    // Catalogs have these bytes.
    assertThat(HexFormat.of().formatHex(image.erasures().settings().toByteArray()))
        .isEqualTo("2a07" + "0a022f62" + "12016e" + "3007");
  }

  @Test
  void anErasureReachesCopiesOnlyFromVersion08() {
    var _ = begin(1, "", "salt");
    assertThat(image.erasures().open()).map(OpenErasure::getStoreId).containsExactly(1L);
    ClusterNodes nodes =
        ClusterNodes.newBuilder().setActiveVersion(ClusterVersion.V0_8.number()).build();
    image = CatalogImage.of(image.stores(), 5, 1, Set.of(), nodes);

    assertThat(begin(1, "", "salt").delta().erasures().listed()).hasSize(1);
    var _ = begin(3, "", "salt");
    var _ = begin(4, "", "salt");

    assertThat(image.erasures().open())
        .map(OpenErasure::getStoreId)
        .containsExactly(1L, 3L, 3L, 4L, 2L);
    // Catalogs have these bytes.
    assertThat(HexFormat.of().formatHex(image.erasures().find(101).orElseThrow().toByteArray()))
        .isEqualTo(
            "0a20"
                + "0865"
                + "1204636f7079"
                + "1a0473616c74"
                + "2210"
                + "85394cb5a36f3533e26a76216997ea1f"
                + "1003"
                + "2203026100"
                + "3064");
  }

  @Test
  void anErasureSparesEveryRelativeThatIsNotPlainlyACopy() {
    StoreDescriptor namesake = store(8, "old", StoreState.LIVE);
    image =
        CatalogImage.of(
            List.of(
                store(1, "production", StoreState.LIVE, "lost"),
                store(2, "staging", StoreState.LIVE, "production", "lost"),
                store(3, "sibling", StoreState.LIVE, "lost"),
                store(4, "mail", StoreState.LIVE, "scratch", "mail"),
                store(5, "scratch", StoreState.LIVE, "mail"),
                store(6, "renamed", StoreState.LIVE, "old"),
                store(7, "old_restored", StoreState.LIVE, "old"),
                namesake.with(namesake.facts().toBuilder().clearRestore().setCreateTimeMs(9))),
            9,
            1,
            Set.of(),
            ClusterNodes.newBuilder().setActiveVersion(ClusterVersion.V0_8.number()).build());

    assertThat(copiesOf("production")).containsExactly("staging");
    assertThat(copiesOf("staging")).isEmpty();
    assertThat(copiesOf("sibling")).isEmpty();
    assertThat(copiesOf("mail")).containsExactly("scratch");
    assertThat(copiesOf("scratch")).isEmpty();
    assertThat(copiesOf("old")).containsExactly("old_restored");
    assertThat(listed(begin(2, "", "salt")).getStoresList()).containsExactly("staging");
  }

  @Test
  void theErasureThatEndsACleanupBeginsOnlyIfThatHasSeenAllCopies() {
    ClusterNodes nodes =
        ClusterNodes.newBuilder().setActiveVersion(ClusterVersion.V0_8.number()).build();
    image = CatalogImage.of(image.stores(), 5, 1, Set.of(), nodes);
    apply(
        ErasureChange.newBuilder()
            .setOpenCleanup(
                OpenCleanup.newBuilder()
                    .setConversationStoreId(1)
                    .setStoreId(1)
                    .setRequestId("a")));
    BeginErasure.Builder last =
        BeginErasure.newBuilder().setStoreId(1).addKeys(KEY).setRequestId("a");

    CatalogTransition early =
        apply(ErasureChange.newBuilder().setBegin(last.addCleanedStoreIds(1)));

    assertThat(early.outcome().getInvalid().getField()).isEqualTo("cleaned_store_ids");
    assertThat(early.delta().isEmpty()).isTrue();

    apply(ErasureChange.newBuilder().setBegin(last.addCleanedStoreIds(3)));

    assertThat(image.erasures().open()).map(OpenErasure::getStoreId).containsExactly(1L, 3L);
    assertThat(image.erasures().settings().getCleanupsList()).isEmpty();
    // The catalog's log has these bytes.
    assertThat(HexFormat.of().formatHex(last.build().toByteArray()))
        .isEqualTo("0801" + "1203026100" + "1a0161" + "32020103");
  }

  private List<String> copiesOf(String name) {
    return RestoredCopies.of(image, image.find(name).orElseThrow()).stream()
        .map(StoreDescriptor::name)
        .toList();
  }

  private void use(String location) {
    apply(
        ErasureChange.newBuilder()
            .setUseTarget(UsedTarget.newBuilder().setLocation(location).setNodeId("n")));
  }
}
