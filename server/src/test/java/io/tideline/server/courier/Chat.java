package io.tideline.server.courier;

import static io.tideline.server.courier.FakeCluster.CONVERSATIONS;
import static io.tideline.server.courier.FakeCluster.INBOXES;
import static io.tideline.server.courier.FakeCluster.MEMBERSHIPS;
import static io.tideline.server.courier.FakeCluster.SOURCE;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.MembersChange;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.PartitionBacklog;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.Command;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.health.FailingWork;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.read.StoredEntry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** A messenger on a {@link FakeCluster}. Inboxes and memberships are divided at the user "m". */
final class Chat implements AutoCloseable {
  static final long INBOX_TTL_MILLIS = 3_600_000;
  static final int BACKLOG_MAX = 2_000;

  final FakeCluster cluster;
  final SteeredNetwork network;
  final FailingWork failing;
  final Courier courier;

  /** Partitions whose writes fail. */
  final Set<Long> down = new HashSet<>();

  /** Partitions whose writes stay in flight. */
  final Set<Long> hung = new HashSet<>();

  private final StoreOptions inboxOptions;

  Chat() throws IOException {
    this(SequenceMode.SEQUENCE_MODE_DENSE, 1_000, Residents.WEIGHT_MAX);
  }

  Chat(SequenceMode inboxMode, int fanOutMax, int weightMax) throws IOException {
    this(
        inboxMode, fanOutMax, weightMax, ClusterVersion.V0_7, /* quietWrites= */ Integer.MAX_VALUE);
  }

  /** Only this one's node gets busy, and then waits for windows. */
  Chat(ClusterVersion version) throws IOException {
    this(
        SequenceMode.SEQUENCE_MODE_DENSE,
        1_000,
        Residents.WEIGHT_MAX,
        version,
        Intake.QUIET_WRITES);
  }

  private Chat(
      SequenceMode inboxMode, int fanOutMax, int weightMax, ClusterVersion version, int quietWrites)
      throws IOException {
    this.cluster = new FakeCluster(version);
    this.network = new SteeredNetwork(cluster);
    this.failing = new FailingWork(cluster.scheduler::millis);
    this.inboxOptions = StoreOptions.newBuilder().setSequenceMode(inboxMode).build();
    StoreOptions.Builder options =
        StoreOptions.newBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE);
    StoreOptions.Builder delivered = options.clone().setDeliveryId(7);
    delivered
        .getDeliveryBuilder()
        .setInboxStore("inboxes")
        .setMembershipStore("memberships")
        .setSenderField("sender")
        .setFanOutMembersMax(fanOutMax)
        .setBacklogEntriesMax(BACKLOG_MAX);
    cluster.create(CONVERSATIONS, "chat", delivered, "conversation");
    cluster.create(MEMBERSHIPS, "memberships", options, "user", "conversation");
    cluster.divide(MEMBERSHIPS, List.of(name("m")));
    createInboxes();
    courier = new Courier(network, failing, cluster.scheduler, weightMax, quietWrites);
    cluster.listener = courier.listener();
  }

  void createInboxes() throws IOException {
    cluster.create(INBOXES, "inboxes", inboxOptions.toBuilder().setTtlMs(INBOX_TTL_MILLIS), "user");
    cluster.divide(INBOXES, List.of(name("m")));
  }

  static ByteString name(String name) {
    return ByteString.copyFrom(
        IdentifierCodec.encode(List.of(IdentifierValue.newBuilder().setStringValue(name).build())));
  }

  static byte[] key(String name) {
    return name(name).toByteArray();
  }

  long partitionOf(long storeId, String user) {
    return cluster.store(storeId).partitionOf(key(user)).partitionId();
  }

  CommandResult apply(Command command) {
    return cluster.apply(CONVERSATIONS, List.of(command)).getFirst();
  }

  void write(String conversation, UnaryOperator<ConversationWrite.Builder> kind) {
    apply(
        new Command.WriteConversation(
            kind.apply(ConversationWrite.newBuilder().setConversation(name(conversation)))
                .build()));
  }

  void join(String conversation, String... users) {
    write(
        conversation,
        it ->
            it.setChange(
                MembersChange.newBuilder().addAllJoin(Stream.of(users).map(Chat::name).toList())));
  }

  void leave(String conversation, String user) {
    write(conversation, it -> it.setChange(MembersChange.newBuilder().addRemove(name(user))));
  }

  long send(String conversation, String text) {
    return append(conversation, "text", text);
  }

  long sendAs(String conversation, String sender) {
    return append(conversation, "sender", sender);
  }

  private long append(String conversation, String field, String value) {
    byte[] row =
        StoredEntry.ofMessage(
            Message.newBuilder()
                .putFields(field, Value.newBuilder().setStringValue(value).build())
                .build());
    Command append =
        new Command.Append(
            key(conversation), new byte[0], OptionalLong.empty(), 0, StoredEntry.KIND_MESSAGE, row);
    return ((AppendResult.Appended) apply(append)).sequenceId();
  }

  void markRead(String conversation, String user, long id) {
    byte[] reader = user.getBytes(StandardCharsets.UTF_8);
    apply(
        new Command.CommitCursors(List.of(new Command.CursorMove(key(conversation), reader, id))));
  }

  void edit(String conversation, long id, String text) {
    update(
        conversation,
        id,
        "text",
        FieldOperation.newBuilder().setSet(Value.newBuilder().setStringValue(text)));
  }

  void react(String conversation, long id) {
    update(
        conversation,
        id,
        "likes",
        FieldOperation.newBuilder().setIncrement(Value.newBuilder().setInt64Value(1)));
  }

  private void update(
      String conversation, long id, String field, FieldOperation.Builder operation) {
    FieldUpdate update =
        FieldUpdate.newBuilder()
            .putOperations(field, operation.build())
            .setBytesMax(1 << 20)
            .build();
    apply(
        new Command.UpdateFields(
            key(conversation), OptionalLong.of(id), 1 << 16, update.toByteArray()));
  }

  void recall(String conversation, long id) {
    byte[] row =
        StoredEntry.encode(
            Entry.newBuilder().setKind(EntryKind.ENTRY_KIND_MESSAGE).setRecalled(true).build());
    apply(
        new Command.ReplaceEntry(
            key(conversation),
            id,
            Command.ReplaceEntry.NOT_RECALLED,
            StoredEntry.KIND_MESSAGE,
            row,
            null,
            true,
            new byte[0]));
  }

  CompletableFuture<Boolean> await(String conversation, boolean isForMembers) throws IOException {
    try (ReadView view = cluster.read(CONVERSATIONS)) {
      return courier.await(
          SOURCE, name(conversation), Courier.goal(view, key(conversation)), isForMembers);
    }
  }

  /**
   * One step of the courier, and one trip of its writes. Returns whether more can be done at once.
   */
  boolean step() {
    boolean hasMore = courier.dispatcher().step() == 0;
    for (SteeredNetwork.Flight flight : List.copyOf(network.flights)) {
      if (!hung.contains(flight.partitionId())) {
        network.flights.remove(flight);
        (down.contains(flight.partitionId()) ? flight.fail() : flight.apply()).run();
        hasMore = true;
      }
    }
    return hasMore;
  }

  /** Does all that needs no time. */
  void run() {
    for (int steps = 0; step(); steps++) {
      assertThat(steps).as("steps without rest").isLessThan(10_000);
    }
  }

  void runFor(long millis) {
    run();
    for (long passed = 0; passed < millis; passed += 100) {
      cluster.scheduler.advance(100);
      run();
    }
  }

  /** Runs for longer than any pause, and checks that no work is left. */
  void settle() throws IOException {
    runFor(15_000);
    try (ReadView view = cluster.read(CONVERSATIONS);
        RecordCursor due = view.records(RecordTables.DUE, null, null)) {
      assertThat(due.next()).as("due work: %s", backlog()).isFalse();
    }
  }

  PartitionBacklog backlog() throws IOException {
    try (ReadView view = cluster.read(CONVERSATIONS)) {
      return courier.backlog(SOURCE, view).build();
    }
  }

  List<Origin> origins(String user) throws IOException {
    List<Origin> origins = new ArrayList<>();
    try (ReadView view = cluster.read(INBOXES);
        RowCursor rows = view.scan(key(user), 1, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        origins.add(Entry.parseFrom(rows.value()).getOrigin());
      }
    }
    return origins;
  }

  /** Such as "COPY 3". */
  List<String> inbox(String user) throws IOException {
    return origins(user).stream().map(Chat::describe).toList();
  }

  static String describe(Origin origin) {
    return origin.getKind().name().replace("ORIGIN_KIND_", "") + " " + origin.getSequenceId();
  }

  Optional<Message> membership(String user, String conversation) throws IOException {
    try (ReadView view = cluster.read(MEMBERSHIPS)) {
      Optional<byte[]> meta =
          view.record(RecordTables.META, name(user).concat(name(conversation)).toByteArray());
      return meta.isPresent()
          ? Optional.of(Message.parseFrom(MetaRecord.decode(meta.get()).value()))
          : Optional.empty();
    }
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}
