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
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * Store options from clients of 0.1, on three nodes with SSDs. Fields 5, 6 and 7 are storage type,
 * replicas and dedup window there, and replicas, dedup window and storage type here.
 */
@Tag("slow")
final class Version01GuardTest {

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

  @ParameterizedTest
  @ValueSource(strings = {JAVA_0_1, "tideline-java/7.3"})
  void theJavaClientOf01CreatesNoStoreAlsoUnderTheVersionOfAnApplication(String agent) {
    assertThatThrownBy(() -> create(client(agent), "old", "", new Fields(1, 0, 0)))
        .hasMessageContainingAll("INVALID_ARGUMENT", "Tideline 0.1", "Update the client");
    assertThatThrownBy(() -> kept("old")).hasMessageStartingWith("NOT_FOUND");
  }

  @Test
  void itsStorageTypeDoesNotBecomeACountOfReplicas() {
    Fields before = create(client("other"), "kept", "", new Fields(3, DAY, 0));

    assertThatThrownBy(
            () -> alter(client(JAVA_0_1), "kept", new Fields(1, 0, 0), "storage_type", "replicas"))
        .hasMessageContainingAll("INVALID_ARGUMENT", "Tideline 0.1");
    assertThat(kept("kept")).isEqualTo(before);
  }

  @Test
  void aLaterJavaClientIsServed() {
    StoreServiceBlockingStub later = client("tideline-java/0.7.0");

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
        .hasMessageContainingAll("INVALID_ARGUMENT", "options", "Tideline 0.1");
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
    return Fields.of(
        cluster
            .node(0)
            .stores()
            .describeStore(DescribeStoreRequest.newBuilder().setName(name).build())
            .getStore()
            .getOptions());
  }
}
