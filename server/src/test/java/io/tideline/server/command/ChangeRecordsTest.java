package io.tideline.server.command;

import static io.tideline.server.command.MachineFixture.append;
import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.ErasureHash;
import io.tideline.proto.internal.v1.ConsumerShare;
import io.tideline.proto.internal.v1.ConsumerState;
import io.tideline.proto.internal.v1.ConsumerWrite;
import io.tideline.proto.internal.v1.Erasure;
import io.tideline.proto.internal.v1.SnapshotPlace;
import io.tideline.proto.internal.v1.StoreRecord;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.changes.ConsumerRecords;
import io.tideline.server.command.changes.RecentChanges;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.erasure.Erasures;
import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** What apply stores for the change stream. */
final class ChangeRecordsTest {

  private static final Command STREAM_ON =
      new Command.SetOptions(
          new PartitionOptions(
              StoreOptions.newBuilder()
                  .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
                  .setDedupWindowMs(1_000)
                  .setChanges(ChangeStreamOptions.newBuilder().setRetentionMs(1_000))
                  .build(),
              1,
              ClusterVersion.V0_5));
  private static final HexFormat HEX = HexFormat.of();

  @Test
  void bytesOfANote() throws IOException {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, STREAM_ON);
      byte[] key = bytes("t");
      fixture.apply(
          5,
          append("t", "a", "v"),
          new Command.DeleteTimeline(key),
          append("t", "b", "v"),
          append("t", "b", "v"),
          append("t", "c", "v"),
          new Command.DeleteEntry(key, 3, null, bytes("")),
          new Command.Trim(key, 2),
          new Command.PutMeta(key, Command.PutMeta.ANY_VERSION, bytes("m")),
          new Command.CommitCursors(List.of(new Command.CursorMove(key, bytes("r"), 2))));
      try (ReadView view = fixture.engine.view();
          RecordCursor notes = view.records(RecordTables.TAGGED, null, null)) {
        assertThat(notes.next()).isTrue();
        assertThat(HEX.formatHex(notes.key())).isEqualTo("74f00000000000000002");
        assertThat(HEX.formatHex(notes.value()))
            .isEqualTo("0805" + "1002" + "1a020206" + "220106" + "3004" + "3801" + "420172");
        assertThat(notes.expiresAtMillis()).isEqualTo(61_005);
        assertThat(notes.next()).isFalse();
      }
    }
  }

  @Test
  void bytesOfAConsumersWriteAndOfItsResult() throws IOException {
    CommandBatch batch =
        new CommandBatch(1, List.of(write(3, ConsumerState.newBuilder().setLastLeaseId(4))));
    byte[] encoded = CommandFormat.encode(batch);
    assertThat(HEX.formatHex(encoded, 10, encoded.length - Integer.BYTES))
        .isEqualTo("2a09" + "0a0163" + "1003" + "1a021004");
    assertThat(CommandFormat.decode(encoded)).isEqualTo(batch);

    List<CommandResult> results = List.of(new CommandResult.ConsumerWritten(true));
    assertThat(HEX.formatHex(ResultFormat.encode(results))).isEqualTo("0101" + "3401");
    assertThat(ResultFormat.decode(ResultFormat.encode(results))).isEqualTo(results);
  }

  @Test
  void onlyTheFirstWriteOfAVersionCounts() throws IOException {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, STREAM_ON);
      Command create = write(0, ConsumerState.newBuilder());
      CommandResult refused = new CommandResult.ConsumerWritten(false);
      assertThat(fixture.apply(2, create, create))
          .containsExactly(new CommandResult.ConsumerWritten(true), refused);
      assertThat(fixture.apply(3, create)).containsExactly(refused);
    }
  }

  @ParameterizedTest
  @CsvSource({"V0_6, 40", "V0_7, 32"})
  void concurrentCreationsStopAtTheLimitAfterTheActivation(ClusterVersion version, int created)
      throws IOException {
    StoreOptions store =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setDedupWindowMs(1_000)
            .build();
    Command[] creations = new Command[40];
    Arrays.setAll(
        creations,
        i ->
            new Command.WriteConsumer(
                ConsumerWrite.newBuilder()
                    .setName("c" + i)
                    .setState(ConsumerState.getDefaultInstance())
                    .build()));
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, new Command.SetOptions(new PartitionOptions(store, 1, version)));
      fixture.apply(2, Arrays.copyOfRange(creations, 0, 20));

      assertThat(fixture.apply(3, Arrays.copyOfRange(creations, 20, 40)))
          .filteredOn(new CommandResult.ConsumerWritten(true)::equals)
          .hasSize(created - 20);
      try (ReadView view = fixture.engine.view()) {
        assertThat(ConsumerRecords.names(view)).hasSize(created);
      }
    }
  }

  @Test
  void anErasedBoundLeavesARestoredConsumerAtTheEarlierPosition() throws Exception {
    ByteString name = ByteString.copyFromUtf8("\2zoe-forgotten\0");
    ByteString salt = ByteString.copyFromUtf8("salt");
    ConsumerState.Builder state = ConsumerState.newBuilder().setLastLeaseId(2);
    state
        .addSharesBuilder()
        .setLeaseId(1)
        .getPositionBuilder()
        .addRangesBuilder()
        .setEnd(name)
        .setIndex(9);
    state
        .addSharesBuilder()
        .setLeaseId(2)
        .getPositionBuilder()
        .addRangesBuilder()
        .setStart(name)
        .setIndex(4)
        .getSnapshotBuilder()
        .setTimeline(name);
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, STREAM_ON, write(0, state));
      fixture.engine.flush().get();
      assertThat(fixture.filesContain("zoe-forgotten")).isTrue();

      Erasure erasure =
          Erasure.newBuilder()
              .setTimeMs(2)
              .addStores("s")
              .setSalt(salt)
              .addHashes(ErasureHash.of(salt, name.toByteArray()))
              .build();
      Erasures.of(List.of(erasure), StoreRecord.getDefaultInstance(), "s").applyTo(fixture.engine);

      assertThat(fixture.filesContain("zoe-forgotten")).isFalse();
      ConsumerShare.Builder joined = ConsumerShare.newBuilder().setLeaseId(3);
      joined
          .getPositionBuilder()
          .addRangesBuilder()
          .setIndex(4)
          .setSnapshot(SnapshotPlace.getDefaultInstance());
      try (ReadView view = fixture.engine.view()) {
        assertThat(ConsumerRecords.read(view, "c").orElseThrow().getSharesList())
            .containsExactly(joined.build());
      }
    }
  }

  @Test
  void recentChangesTellOnlyOfIndexesThatTheyCover() {
    RecentChanges recent = new RecentChanges();
    CountDownLatch news = new CountDownLatch(1);
    recent.watch(news);
    recent.add(1, 0, List.of(new byte[400_000]));
    recent.add(2, 0, List.of(new byte[400_000]));
    recent.add(3, 0, List.of(bytes("t")));
    recent.wake();
    assertThat(news.getCount()).isZero();
    assertThat(recent.timelines(0, 3)).isEmpty();
    assertThat(recent.timelines(2, 4)).isEmpty();
    assertThat(recent.timelines(2, 3).orElseThrow()).containsExactly(bytes("t"));
  }

  private static Command write(long expectedVersion, ConsumerState.Builder state) {
    return new Command.WriteConsumer(
        ConsumerWrite.newBuilder()
            .setName("c")
            .setExpectedVersion(expectedVersion)
            .setState(state)
            .build());
  }
}
