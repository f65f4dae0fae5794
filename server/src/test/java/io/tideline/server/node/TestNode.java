package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.tideline.proto.internal.v1.AlterStore;
import io.tideline.proto.v1.AdminServiceGrpc;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.IdentifierField;
import io.tideline.proto.v1.IdentifierType;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.InitialPartitions;
import io.tideline.proto.v1.ListPartitionsRequest;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.PartitionStatus;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SearchServiceGrpc;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.StoreServiceGrpc;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.proto.v1.Value;
import io.tideline.server.Transient;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.courier.Courier;
import io.tideline.server.replica.WriteOutcome;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.server.tls.CertifiedKey;
import io.tideline.server.tls.TestCertificates;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;

/**
 * A node on free loopback ports with small memory, and stubs that speak to it through real gRPC.
 */
public final class TestNode implements AutoCloseable {

  /** Far above what a slow machine needs, so that it ends only what hangs. */
  private static final long DEADLINE_SECONDS = 60;

  private final TidelineServer server;
  private final ManagedChannel channel;

  /** A node with {@link TestCertificates} is called by their administrator. */
  private TestNode(NodeConfig config, TidelineServer server) {
    this.server = server;
    String address = server.info().address().grpcAddress();
    this.channel =
        config
            .tlsDirectory()
            .map(folder -> folder.resolve(folder.endsWith("shared") ? ".." : "../.."))
            .map(CertificateFolder::adminFolder)
            .map(
                admin ->
                    TestCertificates.channelBuilder(
                        address, admin.resolve(CertifiedKey.CA_FILE), admin))
            .orElseGet(() -> NettyChannelBuilder.forTarget(address).usePlaintext())
            .maxInboundMessageSize(8 << 20)
            .build();
  }

  public static TestNode start(Path data) throws Exception {
    return start(config(data), InstantSource.system());
  }

  public static TestNode start(NodeConfig config, InstantSource clock) throws Exception {
    return new TestNode(config, TidelineServer.start(config, clock));
  }

  static TestNode start(NodeConfig config, TestCluster.Machine machine, Recovery recovery)
      throws Exception {
    return start(config, machine, recovery, UnaryOperator.identity());
  }

  static TestNode start(
      NodeConfig config,
      TestCluster.Machine machine,
      Recovery recovery,
      UnaryOperator<Courier> couriers)
      throws Exception {
    return new TestNode(
        config,
        TidelineServer.start(
            config, machine.clock(), machine.monotonic(), machine.disk(), recovery, couriers));
  }

  /** With what a simulation makes of its courier. */
  public static TestNode start(
      NodeConfig config, TestCluster.Machine machine, UnaryOperator<Courier> couriers)
      throws Exception {
    return start(config, machine, Recovery.NONE, couriers);
  }

  /** Ports chosen by the machine, little memory, small files. */
  public static NodeConfig config(Path data) throws Exception {
    return small(NodeConfig.defaults(), data).with("limits.search_ms_max=10m");
  }

  /** As {@link #config}, with the time limits of {@code base}. */
  public static NodeConfig small(NodeConfig base, Path data) throws Exception {
    return base.with(
        "node.data_directory=" + data,
        "grpc.port=0",
        "raft.port=0",
        "http.port=0",
        "memory.off_heap_bytes=128MiB",
        "engine.memtable_bytes=4MiB",
        "log.segment_bytes=4MiB",
        "disk.reserve_bytes=1MiB",
        "grpc.stop_grace_ms=1s");
  }

  public TidelineServer server() {
    return server;
  }

  /** Leaves a store as {@code AlterStore} could up to release 0.7. */
  public void switchDeliveryOff(String store) {
    AlterStore change = AlterStore.newBuilder().setName(store).addUpdateFields("delivery").build();
    assertThat(server.controller().alterStore(change).join())
        .isInstanceOf(WriteOutcome.Applied.class);
  }

  public ManagedChannel channel() {
    return channel;
  }

  public StoreServiceGrpc.StoreServiceBlockingStub stores() {
    return StoreServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  public TimelineServiceGrpc.TimelineServiceBlockingStub timelines() {
    return TimelineServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  public MetaServiceGrpc.MetaServiceBlockingStub metas() {
    return MetaServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  public SearchServiceGrpc.SearchServiceBlockingStub search() {
    return SearchServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  public AdminServiceGrpc.AdminServiceBlockingStub admin() {
    return AdminServiceGrpc.newBlockingStub(channel)
        .withDeadlineAfter(DEADLINE_SECONDS, TimeUnit.SECONDS);
  }

  /** Creates a store whose identifiers are one string, cut at the given conversations. */
  public void createStore(String name, SequenceMode mode, String... splitPoints) {
    createStore(name, StoreOptions.newBuilder().setSequenceMode(mode).build(), splitPoints);
  }

  public void createStore(String name, StoreOptions options, String... splitPoints) {
    InitialPartitions.Builder partitions = InitialPartitions.newBuilder();
    for (String point : splitPoints) {
      partitions.addSplitPoints(timeline(point));
    }
    CreateStoreRequest request =
        CreateStoreRequest.newBuilder()
            .setName(name)
            .addIdentifierSchema(
                IdentifierField.newBuilder()
                    .setName("conversation")
                    .setType(IdentifierType.IDENTIFIER_TYPE_STRING))
            .setOptions(options)
            .setInitialPartitions(partitions)
            .setRequestId(UUID.randomUUID().toString())
            .build();
    assertThat(patiently(() -> stores().createStore(request), Transient.FAILOVER).hasStore())
        .isTrue();
    await().atMost(Duration.ofSeconds(DEADLINE_SECONDS)).until(() -> hasAllCopies(name));
  }

  /**
   * Whether all nodes that answer have their copies of a store. A majority is enough to create it,
   * and clients try again what the others refuse until then; most tests do not.
   */
  private boolean hasAllCopies(String store) {
    return admin()
        .listPartitions(
            ListPartitionsRequest.newBuilder().setStore(store).setAllNodes(true).build())
        .getPartitionsList()
        .stream()
        .noneMatch(copy -> List.of("STARTING", "CANDIDATE").contains(copy.getRole()));
  }

  /** As any client does: a member that has just started may not have heard of a leader yet. */
  private static <T> T patiently(Callable<T> call, Predicate<Throwable> retried) {
    return await()
        .atMost(Duration.ofSeconds(DEADLINE_SECONDS))
        .pollDelay(Duration.ZERO)
        .ignoreExceptionsMatching(retried)
        .until(call, Objects::nonNull);
  }

  /**
   * Appends a message to a timeline of such a store; its sequence id. It has no key, so it is
   * repeated only if nothing was written. Do not call it inside a wait.
   */
  public long append(String store, String conversation, String text) {
    return patiently(
            () -> timelines().append(appending(store, conversation, text)), Transient.NO_LEADER)
        .getSequenceId();
  }

  /** As {@link #append}, but with a message key, and repeated after the named failures. */
  public long appendDespite(
      Predicate<Throwable> retried, String store, String conversation, String text) {
    AppendRequest request =
        appending(store, conversation, text).toBuilder()
            .setMessageKey(UUID.randomUUID().toString())
            .build();
    return patiently(() -> timelines().append(request), retried).getSequenceId();
  }

  /** A message for a timeline of such a store. */
  public static AppendRequest appending(String store, String conversation, String text) {
    return AppendRequest.newBuilder()
        .setStore(store)
        .setTimeline(timeline(conversation))
        .setMessage(message(text))
        .build();
  }

  /**
   * How many entries a scan of a whole timeline brings in its first page. Asks again, as clients
   * do, if the copy has just moved or has not heard of its leader yet.
   */
  public int scanned(String store, String conversation) {
    return patiently(
            () ->
                timelines()
                    .scan(
                        ScanRequest.newBuilder()
                            .setStore(store)
                            .setTimeline(timeline(conversation))
                            .build()),
            Transient.NO_LEADER)
        .getEntriesCount();
  }

  public List<PartitionStatus> partitions(String store) {
    return admin()
        .listPartitions(ListPartitionsRequest.newBuilder().setStore(store).build())
        .getPartitionsList();
  }

  /** As Prometheus reads them. */
  public String metrics() throws IOException, InterruptedException {
    URI uri = URI.create("http://" + server.info().address().httpAddress() + "/metrics");
    try (HttpClient client = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
      return client
          .send(HttpRequest.newBuilder(uri).build(), HttpResponse.BodyHandlers.ofString())
          .body();
    }
  }

  public static TimelineId timeline(String conversation) {
    return TimelineId.newBuilder()
        .addFields(IdentifierValue.newBuilder().setStringValue(conversation))
        .build();
  }

  public static Message message(String text) {
    return Message.newBuilder()
        .putFields("text", Value.newBuilder().setStringValue(text).build())
        .build();
  }

  @Override
  public void close() {
    channel.shutdownNow();
    server.stop();
  }
}
