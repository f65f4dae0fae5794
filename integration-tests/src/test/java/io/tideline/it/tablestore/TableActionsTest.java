package io.tideline.it.tablestore;

import static com.alicloud.openservices.tablestore.model.PrimaryKeyType.BINARY;
import static com.alicloud.openservices.tablestore.model.PrimaryKeyType.INTEGER;
import static com.alicloud.openservices.tablestore.model.PrimaryKeyType.STRING;
import static io.tideline.it.tablestore.GatewayNodes.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import com.alicloud.openservices.tablestore.InternalClient;
import com.alicloud.openservices.tablestore.SyncClient;
import com.alicloud.openservices.tablestore.TableStoreException;
import com.alicloud.openservices.tablestore.model.CapacityUnit;
import com.alicloud.openservices.tablestore.model.ComputeSplitsBySizeRequest;
import com.alicloud.openservices.tablestore.model.CreateTableRequest;
import com.alicloud.openservices.tablestore.model.CreateTableRequestEx;
import com.alicloud.openservices.tablestore.model.DefinedColumnType;
import com.alicloud.openservices.tablestore.model.DeleteTableRequest;
import com.alicloud.openservices.tablestore.model.DescribeTableRequest;
import com.alicloud.openservices.tablestore.model.DescribeTableResponse;
import com.alicloud.openservices.tablestore.model.PrimaryKeyOption;
import com.alicloud.openservices.tablestore.model.PrimaryKeySchema;
import com.alicloud.openservices.tablestore.model.PrimaryKeyType;
import com.alicloud.openservices.tablestore.model.PrimaryKeyValue;
import com.alicloud.openservices.tablestore.model.ReservedThroughput;
import com.alicloud.openservices.tablestore.model.SSEKeyType;
import com.alicloud.openservices.tablestore.model.SSESpecification;
import com.alicloud.openservices.tablestore.model.StreamSpecification;
import com.alicloud.openservices.tablestore.model.TableMeta;
import com.alicloud.openservices.tablestore.model.TableOptions;
import com.alicloud.openservices.tablestore.model.UpdateTableRequest;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreOptions;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tables are created, described, listed, changed and deleted through the SDK. */
@Tag("slow")
class TableActionsTest {

  private static final String INVALID = "OTSParameterInvalid";
  private static final String MISSING = "OTSObjectNotExist";
  private static final String EXISTS = "OTSObjectAlreadyExist";

  private static GatewayNodes nodes;
  private static SyncClient sdk;
  private static TidelineClient tideline;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    nodes = GatewayNodes.start(directory, 1);
    sdk = nodes.client();
    tideline = TidelineClient.connect(nodes.node().server().info().address().grpcAddress());
  }

  @AfterAll
  static void stop() {
    tideline.close();
    nodes.close();
  }

  @Test
  void aTableIsDescribedAsItWasCreated() {
    CreateTableRequest request = queue("Described");
    request.getTableMeta().addDefinedColumn("body", DefinedColumnType.BINARY);
    request.getTableOptions().setTimeToLive(604_800);
    request.getTableOptions().setAllowUpdate(false);
    sdk.createTable(request);

    DescribeTableResponse described = describe("Described");

    assertThat(described.getTableMeta().getTableName()).isEqualTo("Described");
    assertThat(described.getTableMeta().getPrimaryKeyList())
        .isEqualTo(request.getTableMeta().getPrimaryKeyList());
    assertThat(described.getTableMeta().getDefinedColumnMap())
        .isEqualTo(Map.of("body", DefinedColumnType.BINARY));
    assertThat(described.getTableOptions())
        .returns(604_800, TableOptions::getTimeToLive)
        .returns(1, TableOptions::getMaxVersions)
        .returns(false, TableOptions::getAllowUpdate);
    assertThat(described.getCreationTime() / 1_000)
        .isEqualTo(
            tideline.stores().describe("test-described").store().createTime().toEpochMilli());
    assertThat(options("test-described"))
        .returns(SequenceMode.MONOTONIC, StoreOptions::sequenceMode)
        .returns(Duration.ofDays(7), options -> options.ttl().orElseThrow())
        .returns(Duration.ofMinutes(10), StoreOptions::dedupWindow);
  }

  @Test
  void theDeviationOfTheTimelineLibraryMakesAnIntegerKeyASequenceId() {
    CreateTableRequest manual = table("manual", key("a", STRING), key("b", INTEGER));
    manual.getTableOptions().setMaxTimeDeviation(3_153_600_000L);
    sdk.createTable(manual);
    sdk.createTable(table("rows", key("a", STRING), key("b", INTEGER)));

    assertThat(options("test-manual").sequenceMode()).isEqualTo(SequenceMode.MANUAL);
    assertThat(tideline.stores().describe("test-manual").store().identifierSchema()).hasSize(1);
    assertThat(tideline.stores().describe("test-rows").store().identifierSchema()).hasSize(2);
    assertRefused(() -> update("rows", new TableOptions(86_400)), INVALID, "a time to live");
    assertThat(update("rows", new TableOptions(Integer.MAX_VALUE)).getTimeToLive()).isEqualTo(-1);
  }

  @Test
  void manualIdsExpireWithoutTheDeviation() {
    CreateTableRequest expiring = table("expiring", key("a", STRING), key("b", INTEGER));
    expiring.getTableOptions().setTimeToLive(86_400);
    sdk.createTable(expiring);
    sdk.createTable(table("later", key("a", STRING), key("sequence_id", INTEGER)));
    update("later", new TableOptions(86_400));

    for (String store : List.of("test-expiring", "test-later")) {
      assertThat(options(store).sequenceMode()).isEqualTo(SequenceMode.MANUAL);
      assertThat(options(store).ttl()).contains(Duration.ofDays(1));
    }
  }

  @Test
  void reservedCapacityIsGivenBack() {
    CreateTableRequest request = queue("reserved");
    request.setReservedThroughput(new ReservedThroughput(1, 2));
    sdk.createTable(request);
    CapacityUnit onlyRead = new CapacityUnit();
    onlyRead.setReadCapacityUnit(5);
    UpdateTableRequest update = new UpdateTableRequest("reserved");
    update.setReservedThroughputForUpdate(new ReservedThroughput(onlyRead));
    sdk.updateTable(update);

    assertThat(describe("reserved").getReservedThroughputDetails().getCapacityUnit())
        .returns(5, CapacityUnit::getReadCapacityUnit)
        .returns(2, CapacityUnit::getWriteCapacityUnit);
  }

  @Test
  void whatIsNotServedIsRefusedByNameAndLeavesNoTable() {
    refuse("max_versions 2", r -> r.getTableOptions().setMaxVersions(2));
    refuse("update_full_row", r -> r.getTableOptions().setUpdateFullRow(true));
    refuse("local transactions", r -> r.setLocalTxnEnabled(true));
    refuse("streams", r -> r.setStreamSpecification(new StreamSpecification(true, 24)));
    refuse(
        "server-side encryption",
        r -> r.setSseSpecification(new SSESpecification(true, SSEKeyType.SSE_KMS_SERVICE)));
    refuse("not the last column", r -> r.getTableMeta().addPrimaryKeyColumn("more", STRING));
    refuse(
        "two columns named user",
        r -> r.getTableMeta().addDefinedColumn("user", DefinedColumnType.STRING));
    refuse("Invalid table name: 'a-b'", r -> r.getTableMeta().setTableName("a-b"));
    refuse("Invalid table name", r -> r.getTableMeta().setTableName("a".repeat(256)));
    refuse(table("refused", key("1st", STRING)), "Invalid column name: '1st'");
    refuse(
        table("refused", key("a", STRING), key("a", STRING)), "Duplicated primary key name: 'a'.");
    refuse(table("refused", auto()), "not the first");
    refuse(
        table(
            "refused",
            key("a", STRING),
            key("b", STRING),
            key("c", BINARY),
            key("d", INTEGER),
            auto()),
        "has 5 columns; it must have 1 to 4");
    CreateTableRequest expiring = table("refused", key("a", STRING));
    expiring.getTableOptions().setTimeToLive(86_400);
    refuse(expiring, "a time to live");

    assertRefused(() -> describe("refused"), MISSING, "does not exist");
  }

  @Test
  void namesAreCaseSensitiveAndCannotDifferOnlyInCase() {
    sdk.createTable(queue("Cased"));

    assertRefused(() -> sdk.createTable(queue("Cased")), EXISTS, "already exists");
    assertRefused(() -> sdk.createTable(queue("cased")), INVALID, "only in case", "Cased exists");
    assertRefused(() -> describe("cased"), MISSING);
    assertRefused(() -> sdk.deleteTable(new DeleteTableRequest("cased")), MISSING);
    assertThat(sdk.listTable().getTableNames()).contains("Cased").doesNotContain("cased");
  }

  @Test
  void anInstanceListsItsOwnTablesByTheirWholeNames() {
    SyncClient outer = nodes.newClient(0, "eu");
    SyncClient inner = nodes.newClient(0, "eu-1");
    String longest = "L".repeat(255);
    outer.createTable(queue(longest));
    inner.createTable(queue("_Inner"));

    assertThat(outer.listTable().getTableNames()).containsExactly(longest);
    assertThat(inner.listTable().getTableNames()).containsExactly("_Inner");
  }

  @Test
  void aDeletedTableIsRecoverableUntilItsNameIsUsedAgain() {
    TimelineKey timeline = TimelineKey.of("test-again", "ana");
    sdk.createTable(queue("Again"));
    long id = tideline.append(timeline, Message.of("text", "hello")).sequenceId();

    sdk.deleteTable(new DeleteTableRequest("Again"));
    assertRefused(() -> sdk.deleteTable(new DeleteTableRequest("Again")), MISSING);
    assertThat(sdk.listTable().getTableNames()).doesNotContain("Again");
    var _ = tideline.stores().recover("test-again");
    assertThat(describe("Again").getTableMeta().getPrimaryKeyList()).hasSize(2);
    assertThat(tideline.get(timeline, id)).isPresent();

    sdk.deleteTable(new DeleteTableRequest("Again"));
    sdk.createTable(table("AGAIN", key("name", STRING)));
    assertThat(describe("AGAIN").getTableMeta().getPrimaryKeyList()).hasSize(1);
    assertThat(tideline.get(timeline, id)).isEmpty();
  }

  @Test
  void ofManyWhoCreateADeletedTableOneSucceeds() throws Exception {
    sdk.createTable(queue("raced"));
    sdk.deleteTable(new DeleteTableRequest("raced"));
    Callable<String> creation =
        () -> {
          try {
            sdk.createTable(queue("raced"));
            return "created";
          } catch (TableStoreException refused) {
            return refused.getErrorCode();
          }
        };

    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      assertThat(threads.invokeAll(Collections.nCopies(4, creation)))
          .map(Future::get)
          .containsExactlyInAnyOrder("created", EXISTS, EXISTS, EXISTS);
    }
  }

  @Test
  void updatesAtOnceKeepEachOtherAndOtherAnnotations() throws Exception {
    sdk.createTable(queue("updated"));
    Map<String, byte[]> annotations = tideline.stores().definition("test-updated").annotations();
    annotations.put("owner", new byte[] {1});
    annotate("test-updated", annotations);
    TableOptions frozen = new TableOptions();
    frozen.setAllowUpdate(false);
    TableOptions deviating = new TableOptions();
    deviating.setMaxTimeDeviation(7);

    try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
      for (Future<TableOptions> done :
          List.of(frozen, deviating, new TableOptions(3_600)).stream()
              .map(change -> threads.submit(() -> update("updated", change)))
              .toList()) {
        assertThat(done.get().getMaxVersions()).isOne();
      }
    }

    assertThat(describe("updated").getTableOptions())
        .returns(false, TableOptions::getAllowUpdate)
        .returns(7L, TableOptions::getMaxTimeDeviation)
        .returns(3_600, TableOptions::getTimeToLive);
    assertThat(options("test-updated").ttl()).contains(Duration.ofHours(1));
    assertThat(tideline.stores().definition("test-updated").annotations()).containsKey("owner");
    assertRefused(() -> update("absent", frozen), MISSING);
  }

  @Test
  void splitsAreThePartitions() throws Exception {
    CreateTableRequest plain = table("split", key("a", STRING), key("b", STRING), auto());
    CreateTableRequestEx request =
        new CreateTableRequestEx(plain.getTableMeta(), plain.getTableOptions());
    request.setSplitPoints(
        List.of("g", "n", "t").stream().map(PrimaryKeyValue::fromString).toList());
    InternalClient internal =
        new InternalClient(
            nodes.endpoint(),
            GatewayNodes.KEY,
            GatewayNodes.KEY,
            GatewayNodes.INSTANCE,
            GatewayNodes.configuration());
    try {
      var _ = internal.createTableEx(request, null).get();
    } finally {
      internal.shutdown();
    }
    ComputeSplitsBySizeRequest compute = new ComputeSplitsBySizeRequest("split", 1);

    assertThat(describe("split").getShardSplits())
        .map(point -> point.getPrimaryKeyColumn("a").getValue().asString())
        .containsExactly("g", "n", "t");
    assertThat(sdk.computeSplitsBySize(compute).getSplits()).hasSize(4);
    compute.setSplitPointLimit(1);
    assertThat(sdk.computeSplitsBySize(compute).getSplits())
        .map(split -> split.getUpperBound().getPrimaryKeyColumn("a").getValue())
        .containsExactly(PrimaryKeyValue.fromString("n"), PrimaryKeyValue.INF_MAX);
  }

  @Test
  void aDamagedOrForeignDefinitionIsToldAndHidesNoTable() {
    sdk.createTable(table("model", key("other", INTEGER), auto()));
    var _ =
        tideline
            .stores()
            .create(
                StoreSpec.builder("test-spoilt")
                    .identifierField("sequence_id", IdentifierType.STRING)
                    .annotations(Map.of("tablestore", new byte[] {8, 1, 18, 99}))
                    .build());
    assertRefused(() -> describe("spoilt"), INVALID, "test-spoilt", "'tablestore' is damaged");
    assertThat(sdk.listTable().getTableNames()).contains("model", "spoilt");

    annotate("test-spoilt", tideline.stores().definition("test-model").annotations());
    assertRefused(() -> describe("spoilt"), INVALID, "does not fit the store");

    annotate("test-spoilt", Map.of());
    assertThat(describe("spoilt").getTableMeta().getPrimaryKeyList())
        .map(PrimaryKeySchema::getName)
        .containsExactly("sequence_id", "sequence_id_");
  }

  private static void refuse(String text, Consumer<CreateTableRequest> spoil) {
    CreateTableRequest request = queue("refused");
    spoil.accept(request);
    refuse(request, text);
  }

  private static void refuse(CreateTableRequest request, String text) {
    assertRefused(() -> sdk.createTable(request), INVALID, text);
  }

  private static CreateTableRequest queue(String name) {
    return table(name, key("user", STRING), auto());
  }

  private static CreateTableRequest table(String name, PrimaryKeySchema... key) {
    TableMeta meta = new TableMeta(name);
    meta.addPrimaryKeyColumns(key);
    return new CreateTableRequest(meta, new TableOptions(-1, 1));
  }

  private static PrimaryKeySchema key(String name, PrimaryKeyType type) {
    return new PrimaryKeySchema(name, type);
  }

  private static PrimaryKeySchema auto() {
    return new PrimaryKeySchema("id", INTEGER, PrimaryKeyOption.AUTO_INCREMENT);
  }

  private static DescribeTableResponse describe(String table) {
    return sdk.describeTable(new DescribeTableRequest(table));
  }

  private static TableOptions update(String table, TableOptions change) {
    UpdateTableRequest request = new UpdateTableRequest(table);
    request.setTableOptionsForUpdate(change);
    return sdk.updateTable(request).getTableOptions();
  }

  private static StoreOptions options(String store) {
    return tideline.stores().describe(store).store().options();
  }

  private static void annotate(String store, Map<String, byte[]> annotations) {
    var _ =
        tideline.stores().alter(store, StoreAlteration.builder().annotations(annotations).build());
  }
}
