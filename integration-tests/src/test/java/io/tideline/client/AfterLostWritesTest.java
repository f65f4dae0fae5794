package io.tideline.client;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ReplicaServiceGrpc;
import io.tideline.proto.internal.v1.WriteRequest;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.server.command.Command;
import io.tideline.server.command.CommandBatch;
import io.tideline.server.command.CommandFormat;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What readers and devices see of a store whose ids have skipped ahead, as after a restore. */
@Tag("slow")
final class AfterLostWritesTest {

  private static final TimelineKey ROOM = TimelineKey.of("conversations", "room");

  @TempDir private Path directory;
  private TestNode node;
  private TidelineClient client;

  private void start(SequenceMode mode) throws Exception {
    node = TestNode.start(directory);
    client = TidelineClient.connect(node.server().info().address().grpcAddress());
    StoreSpec.Builder spec = StoreSpec.builder(ROOM.store()).sequenceMode(mode);
    spec.identifierField("id", IdentifierType.STRING).ttl(Duration.ofDays(1));
    var _ = client.stores().create(spec.build());
  }

  @AfterEach
  void stop() {
    client.close();
    node.close();
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC"})
  void aDeviceWithLostEntriesIsToldAndReadsAgain(SequenceMode mode) throws Exception {
    start(mode);
    send("a", "b");
    long room = client.head(ROOM).lastSequenceId();
    loseWrites(ROOM);
    send("c", "d", "e", "f");

    assertThat(pull(room)).containsExactly("c", "d", "e", "f");
    assertThat(pull(room + 20)).containsExactly("rewound", "a", "b", "c", "d", "e", "f");
    assertThat(pull(0)).containsExactly("a", "b", "c", "d", "e", "f");
  }

  @Test
  void skippedIdsAreNeitherUnreadNorMissed() throws Exception {
    start(SequenceMode.DENSE);
    AppendItem item = AppendItem.of(ROOM, Message.of("text", "x"));
    for (int i = 0; i < 2; i++) {
      client.appendAll(Collections.nCopies(600, item)).forEach(AppendOutcome::orThrow);
    }
    long epoch = client.head(ROOM).epoch();
    loseWrites(ROOM);
    assertThat(client.head(ROOM).epoch()).isGreaterThan(epoch);
    client.appendAll(Collections.nCopies(20, item)).forEach(AppendOutcome::orThrow);

    assertThat(unread()).isEqualTo(1_220);
    var _ = client.cursors().commit(ROOM, "ana", 1_200);
    assertThat(unread()).isEqualTo(20);
    CountUnreadRequest ids =
        CountUnreadRequest.newBuilder()
            .setStore(ROOM.store())
            .setReader("ana")
            .addTimelines(TestNode.timeline("room"))
            .setCountIds(true)
            .build();
    var counted = CursorServiceGrpc.newBlockingStub(node.channel()).countUnread(ids);
    assertThat(counted.getResults(0).getUnread().getCount()).isEqualTo(20);

    TimelineKey young = TimelineKey.of(ROOM.store(), "young");
    assertThat(client.append(young, item.message()).sequenceId()).isGreaterThan(1_000_000);
    Coverage coverage = client.scanPage(ScanSpec.builder(young).from(1).build()).coverage();
    assertThat(coverage.status()).isEqualTo(CoverageStatus.COMPLETE);
    assertThat(coverage.rewound()).isFalse();
  }

  private long unread() {
    List<Identifier> rooms = List.of(ROOM.identifier());
    return client.cursors().unread(ROOM.store(), "ana", rooms).getFirst().orThrow().count();
  }

  private void loseWrites(TimelineKey in) {
    Command raise = new Command.RaiseIdFloor(System.currentTimeMillis());
    WriteRequest request =
        WriteRequest.newBuilder()
            .setPartitionId(
                client.stores().describe(in.store()).partitions().getFirst().partitionId())
            .setCommands(
                ByteString.copyFrom(CommandFormat.encode(new CommandBatch(0, List.of(raise)))))
            .setInternal(true)
            .build();
    assertThat(ReplicaServiceGrpc.newBlockingStub(node.channel()).write(request).hasApplied())
        .isTrue();
  }

  private void send(String... texts) {
    for (String text : texts) {
      var _ = client.append(ROOM, Message.of("text", text));
    }
  }

  /** What a device is told that has all through this id. */
  private List<String> pull(long position) {
    SyncResult result =
        client
            .sync(SyncSpec.builder(ROOM.store()).after(ROOM.identifier(), position).build())
            .getFirst()
            .orThrow();
    List<String> told = new ArrayList<>();
    if (result.coverage().rewound()) {
      told.add("rewound");
      told.addAll(pull(0));
    } else {
      result.entries().forEach(entry -> told.add(entry.message().getString("text").orElseThrow()));
    }
    return told;
  }
}
