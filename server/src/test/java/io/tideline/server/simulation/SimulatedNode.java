package io.tideline.server.simulation;

import io.grpc.Channel;
import io.tideline.lsm.fs.FileSystem;
import io.tideline.lsm.fs.RealFileSystem;
import io.tideline.lsm.fs.StorageFile;
import io.tideline.lsm.testing.DelegatingFileSystem;
import io.tideline.proto.v1.DescribeIndexesRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.IndexFieldType;
import io.tideline.proto.v1.IndexState;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.SetBalanceRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.access.Callers;
import io.tideline.server.access.TestIssuer;
import io.tideline.server.courier.SimulatedCourier;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.random.RandomGenerator;
import org.awaitility.Awaitility;

/** A real secured node with a messenger's stores. Its clock and its courier move only when told. */
final class SimulatedNode implements AutoCloseable {

  static final String PREFIX = "chat";
  static final String CONVERSATIONS = PREFIX + "_conversations";
  static final String INBOXES = PREFIX + "_inboxes";
  static final String MEMBERSHIPS = PREFIX + "_memberships";
  static final List<String> STORES = List.of(CONVERSATIONS, INBOXES, MEMBERSHIPS);

  static final long INBOX_TTL_MILLIS = 3_600_000;
  static final long START_MILLIS = 1_700_000_000_000L;

  final int fanOutMembersMax;

  private final AtomicLong millis = new AtomicLong(START_MILLIS);
  private final InstantSource clock = () -> Instant.ofEpochMilli(millis.get());
  private final CompletableFuture<SimulatedCourier> courier = new CompletableFuture<>();
  private final Map<String, Channel> userChannels = new HashMap<>();
  private final Callers callers;
  private final TestNode node;
  private final SimulatedLease lease;
  private final TestIssuer issuer;

  SimulatedNode(Path directory, SplittableRandom random, Transcript transcript) throws Exception {
    fanOutMembersMax = random.nextInt(3, 5);
    callers = new Callers(directory);
    node =
        TestNode.start(
            TestNode.config(directory.resolve("data"))
                .with(
                    "tls.directory=" + callers.certificates().node("node-1"),
                    "grpc.wait_ms_max=2m"),
            new TestCluster.Machine(clock, millis::get, new UnsyncedDisk()),
            real -> {
              courier.complete(new SimulatedCourier(real, random.split(), transcript));
              return courier();
            });
    lease = new SimulatedLease(node);
    try {
      var _ = node.admin().setBalance(SetBalanceRequest.getDefaultInstance());
      createStores(random);
      issuer =
          TestIssuer.create(
              node,
              "app",
              clock,
              TestIssuer.member(CONVERSATIONS).toBuilder()
                  .setMembershipStore(MEMBERSHIPS)
                  .addAllActions(TestIssuer.ACTIONS)
                  .setWritesPerMinute(1_000_000)
                  .build(),
              TestIssuer.own(INBOXES),
              TestIssuer.own(MEMBERSHIPS));
    } catch (RuntimeException | AssertionError e) {
      close();
      throw e;
    }
  }

  private void createStores(RandomGenerator random) {
    StoreOptions dense =
        StoreOptions.newBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE).build();
    StoreOptions.Builder inboxes = dense.toBuilder().setTtlMs(INBOX_TTL_MILLIS);
    if (random.nextBoolean()) {
      inboxes
          .setSequenceMode(SequenceMode.SEQUENCE_MODE_MONOTONIC)
          .setTimeIds(random.nextBoolean());
    }
    node.createStore(INBOXES, inboxes.build());
    TestIssuer.createPairs(node, MEMBERSHIPS, dense);

    StoreOptions.Builder conversations = dense.toBuilder();
    conversations
        .getDeliveryBuilder()
        .setInboxStore(INBOXES)
        .setMembershipStore(MEMBERSHIPS)
        .setFanOutMembersMax(fanOutMembersMax);
    conversations.getChangesBuilder().setRetentionMs(Duration.ofDays(7).toMillis());
    conversations
        .getMessageIndexBuilder()
        .addFieldsBuilder()
        .setName(Content.TEXT)
        .setType(IndexFieldType.INDEX_FIELD_TYPE_TEXT);
    node.createStore(CONVERSATIONS, conversations.build());
    awaitPartitions();
  }

  /** Elections and new indexes take real time, which must not change what a seed does. */
  void awaitPartitions() {
    await("leaders", courier()::leadsAll);
    DescribeIndexesRequest indexes =
        DescribeIndexesRequest.newBuilder().setStore(CONVERSATIONS).build();
    await(
        "indexes",
        () ->
            node.search().describeIndexes(indexes).getReplicasList().stream()
                .allMatch(index -> index.getState() == IndexState.INDEX_STATE_READY));
  }

  static void await(String what, BooleanSupplier condition) {
    Awaitility.await(what)
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .pollInterval(Duration.ofMillis(10))
        .atMost(Duration.ofMinutes(1))
        .until(condition::getAsBoolean);
  }

  SimulatedCourier courier() {
    return courier.join();
  }

  SimulatedLease lease() {
    return lease;
  }

  /** Calls with all permissions. */
  TestNode application() {
    return node;
  }

  /** The certificates with which a program calls as the administrator. */
  Path adminFolder() {
    return callers.certificates().account("admin");
  }

  /** Calls with an end user's token. */
  Channel as(String user) {
    return userChannels.computeIfAbsent(user, _ -> callers.bearer(node, issuer.token(user)));
  }

  long millis() {
    return millis.get();
  }

  void advance(long byMillis) {
    long minute = millis.get() / 60_000;
    if (millis.addAndGet(byMillis) / 60_000 != minute) {
      userChannels.clear(); // Their tokens will expire.
    }
  }

  static IdentifierValue userId(String user) {
    return IdentifierValue.newBuilder().setStringValue(user).build();
  }

  @Override
  public void close() {
    lease.close();
    callers.close();
    node.close();
  }

  /** The simulation has no power cuts, so it need not wait for the disk. */
  private static final class UnsyncedDisk extends DelegatingFileSystem {
    private final FileSystem real = new RealFileSystem();

    @Override
    protected FileSystem delegate() {
      return real;
    }

    @Override
    public StorageFile open(Path path, Mode mode) throws IOException {
      return new DelegatingFile(real.open(path, mode)) {
        @Override
        public void force() {}
      };
    }

    @Override
    public void syncDirectory(Path directory) {}
  }
}
