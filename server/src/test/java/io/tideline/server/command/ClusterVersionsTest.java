package io.tideline.server.command;

import static io.tideline.server.command.MachineFixture.append;
import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.FormatException;
import io.tideline.server.command.format.InsertCount;
import io.tideline.server.command.format.RecordTables;
import java.util.HexFormat;
import java.util.List;
import org.junit.jupiter.api.Test;

/** A partition writes the records of a cluster version from the entry on that activates it. */
final class ClusterVersionsTest {

  private static final HexFormat HEX = HexFormat.of();
  private static final SequenceMode DENSE = SequenceMode.SEQUENCE_MODE_DENSE;
  private static final SequenceMode MANUAL = SequenceMode.SEQUENCE_MODE_MANUAL;

  private static Command.SetOptions options(SequenceMode mode, ClusterVersion version) {
    StoreOptions store =
        StoreOptions.newBuilder().setSequenceMode(mode).setDedupWindowMs(20).build();
    return new Command.SetOptions(new PartitionOptions(store, version.number(), version));
  }

  @Test
  void versionedOptionsHaveTheBytesOfTheirFormats() throws Exception {
    Command.SetOptions set = options(DENSE, ClusterVersion.V0_3);
    String options = "01" + "0100000000000000" + "04" + "08013014";

    byte[] entry = CommandFormat.encode(new CommandBatch(1, List.of(set)));
    assertThat(HEX.formatHex(entry, 0, entry.length - Integer.BYTES))
        .isEqualTo("01" + "0100000000000000" + "01" + "12" + options);
    assertThat(CommandFormat.decode(entry).commands()).containsExactly(set);

    PartitionState state = PartitionState.initial(set.options(), 1);
    byte[] record = state.encode();
    assertThat(HEX.formatHex(record))
        .isEqualTo("02" + options + "1400000000000000" + "00".repeat(4 * Long.BYTES));
    assertThat(PartitionState.decode(record)).isEqualTo(state);

    record[1] = (byte) (ClusterVersion.NEWEST.number() + 1);
    assertThatThrownBy(() -> PartitionState.decode(record))
        .isInstanceOf(FormatException.class)
        .hasMessageContaining("start the program that wrote it");
  }

  @Test
  void optionsOfAStoreThatCoolsKeepTheirBytes() throws Exception {
    StoreOptions store =
        StoreOptions.newBuilder()
            .setSequenceMode(DENSE)
            .setDedupWindowMs(20)
            .setColdAfterMs(1_000)
            .build();
    Command set = new Command.SetOptions(new PartitionOptions(store, 1, ClusterVersion.V0_5));

    byte[] entry = CommandFormat.encode(new CommandBatch(1, List.of(set)));
    assertThat(HEX.formatHex(entry, 0, entry.length - Integer.BYTES))
        .endsWith("03" + "0100000000000000" + "08" + "08013014" + "b801e807");
    assertThat(CommandFormat.decode(entry).commands()).containsExactly(set);
  }

  @Test
  void optionsOfAStoreWithOwnedConsumersKeepTheirBytes() throws Exception {
    StoreOptions store =
        StoreOptions.newBuilder()
            .setSequenceMode(DENSE)
            .setDedupWindowMs(20)
            .setOwnedConsumers(true)
            .build();
    Command set = new Command.SetOptions(new PartitionOptions(store, 1, ClusterVersion.V0_7));

    byte[] entry = CommandFormat.encode(new CommandBatch(1, List.of(set)));
    assertThat(HEX.formatHex(entry, 0, entry.length - Integer.BYTES))
        .endsWith("05" + "0100000000000000" + "07" + "08013014" + "c80101");
    assertThat(CommandFormat.decode(entry).commands()).containsExactly(set);
  }

  @Test
  void trimsNoteTheirTimeOnlyAfterTheActivation() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, options(DENSE, ClusterVersion.V0_2));
      fixture.apply(2, append("a", "", "x"), append("b", "", "x"), append("c", "", "x"));
      fixture.apply(
          3,
          new Command.Trim(bytes("a"), 1),
          new Command.DeleteTimeline(bytes("b")),
          options(DENSE, ClusterVersion.V0_3),
          // As from a node that has not heard of the activation.
          options(DENSE, ClusterVersion.V0_2),
          new Command.Trim(bytes("c"), 1));

      try (ReadView view = fixture.engine.view()) {
        assertThat(view.record(RecordTables.TRIM_TIME, bytes("a"))).isEmpty();
        assertThat(view.record(RecordTables.TRIM_TIME, bytes("b"))).isEmpty();
        assertThat(view.record(RecordTables.TRIM_TIME, bytes("c"))).isPresent();
      }
    }
  }

  @Test
  void insertsAreCountedOnlyAfterTheActivation() throws Exception {
    try (MachineFixture fixture = new MachineFixture()) {
      fixture.apply(1, options(MANUAL, ClusterVersion.V0_2), put(9), put(8), put(7));
      fixture.apply(2, options(MANUAL, ClusterVersion.V0_3), put(6));

      try (ReadView view = fixture.engine.view()) {
        assertThat(InsertCount.read(view, bytes("a")).entries()).isEqualTo(1);
      }
    }
  }

  private static Command put(long sequenceId) {
    return new Command.Put(bytes("a"), sequenceId, false, 1, bytes("xx"));
  }
}
