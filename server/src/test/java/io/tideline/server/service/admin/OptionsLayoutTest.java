package io.tideline.server.service.admin;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.ManagedChannel;
import io.grpc.ManagedChannelBuilder;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.ListStoresRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.StoreServiceGrpc.StoreServiceBlockingStub;
import io.tideline.server.node.TestCluster;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Store options from clients of 0.1, on three nodes with SSDs. Fields 5, 6 and 7 are storage type,
 * replicas and dedup window there, and replicas, dedup window and storage type here.
 */
@Tag("slow")
final class OptionsLayoutTest {

  private static final String JAVA_0_1 = "shop/4 tideline-java/0.1.0-SNAPSHOT";
  private static final int HOUR = 3_600_000;
  private static final int DAY = 24 * HOUR;

  private static final List<ManagedChannel> CHANNELS = new ArrayList<>();
  private static TestCluster cluster;

  private record Fields(int five, long six, int seven) {
    static Fields of(StoreOptions options) {
      return new Fields(
          options.getReplicas(), options.getDedupWindowMs(), options.getStorageTypeValue());
    }

    StoreOptions options() {
      return StoreOptions.newBuilder()
          .setReplicas(five)
          .setDedupWindowMs(six)
          .setStorageTypeValue(seven)
          .build();
    }
  }

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = TestCluster.start(directory, 3);
  }

  @AfterAll
  static void stop() {
    CHANNELS.forEach(ManagedChannel::shutdownNow);
    cluster.close();
  }

  @Test
  void theJavaClientOf01IsTranslatedBothWays() {
    StoreServiceBlockingStub old = client(JAVA_0_1);

    assertThat(create(old, "any", "", new Fields(1, 0, 0))).isEqualTo(new Fields(1, 3, DAY));
    assertThat(kept("any")).isEqualTo(new Fields(3, DAY, 0));

    Fields ssd = new Fields(2, 1, HOUR);
    assertThat(alter(old, "any", ssd, "storage_type", "replicas", "dedup_window_ms"))
        .isEqualTo(ssd);
    assertThat(kept("any")).isEqualTo(new Fields(1, HOUR, 1));
    assertThat(described(old, "any")).isEqualTo(ssd);
    assertThat(old.listStores(ListStoresRequest.getDefaultInstance()).getStoresList())
        .filteredOn(store -> store.getName().equals("any"))
        .map(store -> Fields.of(store.getOptions()))
        .containsExactly(ssd);
    assertThat(alter(old, "any", new Fields(0, 0, 0), "ttl_ms")).isEqualTo(ssd);

    assertThatThrownBy(() -> create(old, "hdd", "", new Fields(3, 0, 0)))
        .hasMessageContaining("options.storage_type asks for");
  }

  @Test
  void itsRequestsAreTranslatedUnderTheVersionOfAnApplicationToo() {
    StoreServiceBlockingStub merged = client("tideline-java/7.3");

    create(merged, "merged", "", new Fields(1, 0, 0));
    assertThat(kept("merged")).isEqualTo(new Fields(3, DAY, 0));
    alter(merged, "merged", new Fields(2, 0, 0), "storage_type");
    alter(merged, "merged", new Fields(0, 0, HOUR), "dedup_window_ms");
    alter(merged, "merged", new Fields(0, 1, 0), "replicas");
    assertThat(kept("merged")).isEqualTo(new Fields(1, HOUR, 1));
  }

  @Test
  void aLaterJavaClientInAnApplicationOfThatVersionIsNotTranslated() {
    StoreServiceBlockingStub later = client(JAVA_0_1);

    assertThat(create(later, "later", "id", new Fields(1, 0, 0))).isEqualTo(new Fields(1, DAY, 0));
    alter(later, "later", new Fields(0, 0, 1), "storage_type");
    alter(later, "later", new Fields(0, HOUR, 0), "dedup_window_ms");
    alter(later, "later", new Fields(3, 0, 0), "replicas");
    assertThat(kept("later")).isEqualTo(new Fields(3, HOUR, 1));
  }

  @Test
  void anotherClientIsRefusedWhereItsValuesFitOnly01() {
    StoreServiceBlockingStub stock = client("grpc-python/1.70");
    Fields before = new Fields(1, HOUR, 1);
    assertThat(create(stock, "stock", "", before)).isEqualTo(before);

    for (Fields sent : List.of(new Fields(2, 0, 0), new Fields(1, 3, 0), new Fields(1, 0, HOUR))) {
      assertThatThrownBy(() -> create(stock, "refused", "", sent))
          .hasMessageStartingWith("INVALID_ARGUMENT");
    }
    requireRefusal(stock, new Fields(2, 0, 0), "storage_type");
    requireRefusal(stock, new Fields(3, 0, 0), "storage_type");
    requireRefusal(stock, new Fields(0, 1, 0), "replicas");
    requireRefusal(stock, new Fields(0, 0, DAY), "dedup_window_ms");
    assertThat(kept("stock")).isEqualTo(before);

    Fields whole = new Fields(3, DAY, 0);
    assertThat(alter(stock, "stock", whole, "storage_type")).isEqualTo(new Fields(1, HOUR, 0));
  }

  private static void requireRefusal(StoreServiceBlockingStub client, Fields sent, String option) {
    assertThatThrownBy(() -> alter(client, "stock", sent, option))
        .hasMessageContainingAll("INVALID_ARGUMENT", "options." + option, "Tideline 0.1");
  }

  private static StoreServiceBlockingStub client(String userAgent) {
    ManagedChannel channel =
        ManagedChannelBuilder.forTarget(cluster.grpcAddress(0))
            .usePlaintext()
            .userAgent(userAgent)
            .build();
    CHANNELS.add(channel);
    return StoreServiceGrpc.newBlockingStub(channel);
  }

  private static Fields create(
      StoreServiceBlockingStub client, String name, String requestId, Fields sent) {
    CreateStoreRequest request =
        CreateStoreRequest.newBuilder()
            .setName(name)
            .setRequestId(requestId)
            .addIdentifierSchema(
                IdentifierField.newBuilder()
                    .setName("user")
                    .setType(IdentifierType.IDENTIFIER_TYPE_STRING))
            .setOptions(sent.options())
            .build();
    return Fields.of(client.createStore(request).getStore().getOptions());
  }

  private static Fields alter(
      StoreServiceBlockingStub client, String name, Fields sent, String... named) {
    AlterStoreRequest request =
        AlterStoreRequest.newBuilder()
            .setName(name)
            .setOptions(sent.options())
            .addAllUpdateFields(List.of(named))
            .build();
    return Fields.of(client.alterStore(request).getStore().getOptions());
  }

  private static Fields kept(String name) {
    return described(cluster.node(0).stores(), name);
  }

  private static Fields described(StoreServiceBlockingStub client, String name) {
    return Fields.of(
        client
            .describeStore(DescribeStoreRequest.newBuilder().setName(name).build())
            .getStore()
            .getOptions());
  }
}
