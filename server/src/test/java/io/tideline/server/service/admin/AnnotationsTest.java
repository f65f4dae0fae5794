package io.tideline.server.service.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.Annotations;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.Store;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AnnotationsTest {

  private static final Annotations NONE = Annotations.getDefaultInstance();
  private static final Annotations ANA = owner("ana");
  private static final Annotations BOB = owner("bob");

  private static TestNode node;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = TestNode.start(directory);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void theyStayUntilAnAlterationNamesThemAndAreNotListed() {
    Annotations largest = owner("a".repeat((32 << 10) - "owner".length()));
    node.createStore("kept", StoreOptions.newBuilder().setAnnotations(largest).build());

    Store altered =
        alter(
            AlterStoreRequest.newBuilder()
                .setName("kept")
                .setOptions(StoreOptions.newBuilder().setTtlMs(60_000).setAnnotations(BOB))
                .addUpdateFields("ttl_ms"));

    assertThat(altered.getOptions().getAnnotations()).isEqualTo(largest);
    assertThat(describe("kept")).isEqualTo(altered);
    assertThat(node.stores().listStores(ListStoresRequest.getDefaultInstance()).getStoresList())
        .isNotEmpty()
        .noneMatch(store -> store.getOptions().hasAnnotations());
    assertThat(alter(annotating("kept", NONE)).getOptions().hasAnnotations()).isFalse();
  }

  @Test
  void ofTwoWhoExpectTheSameOnlyTheFirstChangesAnythingAndMayRepeat() {
    node.createStore("raced", StoreOptions.getDefaultInstance());
    AlterStoreRequest.Builder first = annotating("raced", ANA).setExpectedAnnotations(NONE);
    AlterStoreRequest.Builder second = annotating("raced", BOB).setExpectedAnnotations(NONE);
    second.addUpdateFields("ttl_ms").getOptionsBuilder().setTtlMs(60_000);

    Store won = alter(first);

    assertThatThrownBy(() -> alter(second))
        .hasMessageContaining("set of annotations is not the expected one");
    assertThat(describe("raced")).isEqualTo(won).isEqualTo(alter(first));
    assertThat(alter(second.setExpectedAnnotations(ANA)).getOptions().getAnnotations())
        .isEqualTo(BOB);
  }

  @Test
  void anAlterationByIdSparesAnotherStoreOfTheName() {
    node.createStore("named", StoreOptions.getDefaultInstance());
    long id = describe("named").getStoreId();

    assertThatThrownBy(() -> alter(annotating("named", ANA).setStoreId(id + 1)))
        .hasMessageStartingWith("NOT_FOUND");
    assertThat(describe("named").getOptions().hasAnnotations()).isFalse();
    assertThat(alter(annotating("named", ANA).setStoreId(id)).getOptions().getAnnotations())
        .isEqualTo(ANA);
  }

  @Test
  void anIdOrExpectedAnnotationsNeedTheAnnotationsNamed() {
    AlterStoreRequest.Builder ttl =
        AlterStoreRequest.newBuilder().setName("any").addUpdateFields("ttl_ms");

    assertThatThrownBy(() -> alter(ttl.clone().setStoreId(1)))
        .hasMessageContainingAll("INVALID_ARGUMENT", "update_fields", "name annotations");
    assertThatThrownBy(() -> alter(ttl.clone().setExpectedAnnotations(NONE)))
        .hasMessageContainingAll("INVALID_ARGUMENT", "update_fields", "name annotations");
  }

  private static Annotations owner(String name) {
    return Annotations.newBuilder().putValues("owner", ByteString.copyFromUtf8(name)).build();
  }

  private static AlterStoreRequest.Builder annotating(String store, Annotations annotations) {
    return AlterStoreRequest.newBuilder()
        .setName(store)
        .setOptions(StoreOptions.newBuilder().setAnnotations(annotations))
        .addUpdateFields("annotations");
  }

  private static Store alter(AlterStoreRequest.Builder request) {
    return node.stores().alterStore(request.build()).getStore();
  }

  private static Store describe(String store) {
    return node.stores()
        .describeStore(DescribeStoreRequest.newBuilder().setName(store).build())
        .getStore();
  }
}
