package io.tideline.it.copy;

import static io.tideline.it.harness.InProcessCli.run;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.SequenceMode;
import io.tideline.client.StorageType;
import io.tideline.client.StoreOptions;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineListSpec;
import io.tideline.client.Value;
import io.tideline.it.harness.OldNode;
import io.tideline.it.harness.Seed;
import io.tideline.it.harness.Wire;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.InitialPartitions;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Locale;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** The way over from version 0.1, with a real node of it. */
@Tag("slow")
class CopyFromVersion01IT {

  @TempDir static Path directory;
  @AutoClose private static OldNode old;
  @AutoClose private static TestNode node;
  @AutoClose private static TidelineClient source;
  @AutoClose private static TidelineClient target;
  private static String nodes;

  @BeforeAll
  static void start() throws Exception {
    old = OldNode.start(directory.resolve("old"));
    node = TestNode.start(directory.resolve("new"));
    String endpoint = node.server().info().address().grpcAddress();
    source = CopyTest.connect(old.endpoint());
    target = CopyTest.connect(endpoint);
    nodes = " --timeout 1m --from " + old.endpoint() + " --endpoint " + endpoint;
  }

  @Test
  void aDenseStoreAnswersTheSame() {
    storeAnswersTheSameAfterEachCopyAndNumberingGoesOn(SequenceMode.DENSE);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DENSE")
  void storeAnswersTheSameAfterEachCopyAndNumberingGoesOn(SequenceMode mode) {
    String store = mode.name().toLowerCase(Locale.ROOT);
    create(store, mode, io.tideline.proto.v1.StoreOptions.newBuilder());
    Traffic traffic = new Traffic(source, store, mode, Seed.random("copy from 0.1"));
    if (mode != SequenceMode.MANUAL) {
      traffic.writeMany();
    }
    // Each copy has the source flush, so the later ones find a timeline in several tables.
    for (int round = 0; round < 3; round++) {
      traffic.write(120);
      run(ExitCode.OK, "store copy " + store + " --delete" + nodes);
      traffic.assertSameIn(target, store, mode != SequenceMode.MANUAL);
    }
    assertThat(run(ExitCode.OK, "store copy " + store + nodes)).contains("of which 0 changed");

    run(ExitCode.OK, "store copy " + store + " --prefix=-1 --as part-" + store + nodes);
    assertThat(target.timelines(TimelineListSpec.of("part-" + store)))
        .isNotEmpty()
        .allMatch(head -> head.timeline().identifier().values().getFirst().equals(Value.of(-1)))
        .hasSameSizeAs(target.timelines(TimelineListSpec.of(store).withPrefix(-1L)));
    traffic.assertNumberingGoesOnIn(target, store);
  }

  @Test
  void optionsKeepTheirMeaning() {
    // On its wire: the storage type HDD, one replica, and a dedup window of seven days.
    create(
        "options",
        SequenceMode.DENSE,
        io.tideline.proto.v1.StoreOptions.newBuilder()
            .setTtlMs(Duration.ofDays(400).toMillis())
            .setRetentionMaxEntries(500)
            .setRetentionMaxBytes(1 << 20)
            .setReplicas(3)
            .setDedupWindowMs(1)
            .setStorageTypeValue(Math.toIntExact(Duration.ofDays(7).toMillis())));

    assertThat(run(ExitCode.FAILED, "store copy options" + nodes)).contains("asks for HDD");
    run(ExitCode.OK, "store copy options --storage-type any" + nodes);

    StoreOptions options = target.stores().describe("options").store().options();
    assertThat(options.ttl()).contains(Duration.ofDays(400));
    assertThat(options.retentionMaxEntries()).hasValue(500);
    assertThat(options.retentionMaxBytes()).hasValue(1 << 20);
    assertThat(options.storageType()).isEqualTo(StorageType.ANY);
    assertThat(options.replicas()).isOne();
    assertThat(options.dedupWindow()).isEqualTo(Duration.ofDays(7));
  }

  @Test
  void absentStoreIsSaidToBeTheSources() {
    assertThat(run(ExitCode.FAILED, "store copy absent" + nodes))
        .contains("the source " + old.endpoint() + " has no store absent");
  }

  @Test
  void refusalOfItsDirectoryNamesTheCopy(@TempDir Path data) throws Exception {
    Files.copy(old.dataDirectory().resolve("IDENTITY"), data.resolve("IDENTITY"));
    assertThatThrownBy(() -> TestNode.start(data))
        .hasMessageContaining("Tideline 0.1")
        .hasMessageContaining("tideline store copy");
  }

  private static void create(
      String store, SequenceMode mode, io.tideline.proto.v1.StoreOptions.Builder options) {
    var _ =
        old.wire()
            .stores()
            .createStore(
                CreateStoreRequest.newBuilder()
                    .setName(store)
                    .addIdentifierSchema(Wire.field("group", IdentifierType.IDENTIFIER_TYPE_INT64))
                    .addIdentifierSchema(Wire.field("name", IdentifierType.IDENTIFIER_TYPE_STRING))
                    .setOptions(
                        options.setSequenceMode(
                            io.tideline.proto.v1.SequenceMode.valueOf("SEQUENCE_MODE_" + mode)))
                    .setInitialPartitions(
                        InitialPartitions.newBuilder().addSplitPoints(Wire.id(0L, "m")))
                    .build());
  }
}
