package io.tideline.server.command;

import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_DENSE;
import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_MANUAL;
import static io.tideline.proto.v1.SequenceMode.SEQUENCE_MODE_MONOTONIC;
import static io.tideline.server.command.MachineFixture.DAY;
import static io.tideline.server.command.MachineFixture.bytes;
import static io.tideline.server.command.MachineFixture.options;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.lsm.LogPosition;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.TimelineHead;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ErasureHash;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.PutMetaResult;
import io.tideline.server.command.result.PutResult;
import io.tideline.server.identifier.IdentifierCodec;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class ErasureMarksTest {

  private static final byte[] SALT = bytes("salt");
  private static final byte[] ANA_1 = key("ana", "1");
  private static final byte[] ANA_2 = key("ana", "2");
  private static final byte[] ANABEL = key("anabel", "1");

  private final MachineFixture fixture = new MachineFixture();

  ErasureMarksTest() throws IOException {}

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  private static byte[] key(String... fields) {
    return IdentifierCodec.encode(
        Arrays.stream(fields)
            .map(field -> IdentifierValue.newBuilder().setStringValue(field).build())
            .toList());
  }

  private static Command erase(long timeMillis, byte[] prefix) {
    return new Command.Erase(timeMillis, SALT, List.of(prefix));
  }

  private long append(long timeMillis, byte[] timeline, String messageKey) throws IOException {
    Command append =
        new Command.Append(timeline, bytes(messageKey), OptionalLong.empty(), 0, 1, bytes("text"));
    return ((AppendResult.Appended) fixture.applyOne(timeMillis, append)).sequenceId();
  }

  private Optional<TimelineHead> head(byte[] timeline) throws IOException {
    try (ReadView view = fixture.engine.view()) {
      return view.head(timeline);
    }
  }

  /** The tables that have a record of a timeline. */
  private List<Integer> tablesOf(byte[] timeline) throws IOException {
    List<Integer> tables = new ArrayList<>();
    try (ReadView view = fixture.engine.view()) {
      for (int table = 0; table < WriteBatch.RECORD_TABLES_MAX; table++) {
        try (RecordCursor records =
            view.records(table, timeline, IdentifierCodec.prefixEnd(timeline))) {
          if (records.next()) {
            tables.add(table);
          }
        }
      }
    }
    return tables;
  }

  @Test
  void aPrefixTakesAllOfItsTimelinesAndNothingOfALongerName() throws IOException {
    fixture.apply(1_000, options(SEQUENCE_MODE_DENSE, 0, DAY), new Command.RaiseIdFloor(1_000));
    for (byte[] timeline : List.of(ANA_1, ANA_2, ANABEL)) {
      long id = append(1_000, timeline, "k");
      fixture.apply(
          1_000,
          new Command.PutMeta(timeline, Command.PutMeta.ANY_VERSION, bytes("meta")),
          new Command.CommitCursors(List.of(new Command.CursorMove(timeline, bytes("phone"), id))));
    }
    List<Integer> tables = tablesOf(ANABEL);
    assertThat(tables).hasSizeGreaterThanOrEqualTo(4).isEqualTo(tablesOf(ANA_1));

    fixture.apply(2_000, erase(2_000, key("ana")));

    assertThat(fixture.reopen()).as("durable at once").isEqualTo(8);
    for (byte[] timeline : List.of(ANA_1, ANA_2)) {
      assertThat(head(timeline)).isEmpty();
      assertThat(tablesOf(timeline)).isEmpty();
    }
    assertThat(head(ANABEL)).isPresent();
    assertThat(tablesOf(ANABEL)).isEqualTo(tables);
  }

  @Test
  void aTimelineThatIsWrittenAgainGoesOnAboveItsIdsAndEpochs() throws IOException {
    fixture.apply(1_000, options(SEQUENCE_MODE_DENSE, 0, DAY));
    append(1_000, ANA_1, "k");
    Command putMeta = new Command.PutMeta(ANA_1, Command.PutMeta.ANY_VERSION, bytes("meta"));
    fixture.apply(1_000, putMeta, putMeta);
    fixture.apply(1_000, erase(1_000, ANA_1));

    assertThat(append(1_000, ANA_1, "k")).isEqualTo(1_001_001);
    assertThat(head(ANA_1)).contains(new TimelineHead(1_001_001, 1_001_000, 1, 1_001, 1_000));
    assertThat(((PutMetaResult.Done) fixture.applyOne(1_000, putMeta)).revision()).isEqualTo(3);
    assertThat(append(1_000, ANA_2, "k")).as("a timeline that was never erased").isEqualTo(1);

    fixture.apply(1_000, erase(1_001, key("ana")));

    assertThat(append(1_000, ANA_1, "k")).as("though no time has passed").isEqualTo(1_002_001);
    assertThat(head(ANA_1).orElseThrow().epoch()).isEqualTo(1_002);
  }

  @Test
  void monotonicIdsGoOnRisingUnderANewEpoch() throws IOException {
    fixture.apply(1_000, options(SEQUENCE_MODE_MONOTONIC, 0, DAY));
    long before = append(1_000, ANA_1, "k");
    fixture.apply(2_000, erase(2_000, ANA_1));

    long after = append(3_000, ANA_1, "k");

    assertThat(after).isGreaterThan(before);
    assertThat(head(ANA_1)).contains(new TimelineHead(after, after - 1, 1, 2_001, 3_000));
  }

  @Test
  void manualIdsAreFreeAgainUnderANewEpoch() throws IOException {
    fixture.apply(1_000, options(SEQUENCE_MODE_MANUAL, 0, DAY));
    Command put = new Command.Put(ANA_1, 7, false, 1, bytes("text"));
    fixture.apply(1_000, put, new Command.Trim(ANA_1, 7));
    fixture.apply(2_000, erase(2_000, ANA_1));

    assertThat(fixture.applyOne(3_000, put)).isEqualTo(new PutResult.Done(7, false, 3_000));
    assertThat(head(ANA_1).orElseThrow().epoch()).isEqualTo(2_001);
  }

  @Test
  void anErasureThatComesAgainSparesWhatWasWrittenSince() throws IOException {
    fixture.apply(1_000, options(SEQUENCE_MODE_DENSE, 0, DAY));
    fixture.apply(2_000, erase(2_000, ANA_1));
    append(3_000, ANA_1, "k");

    fixture.apply(4_000, erase(2_000, ANA_1));

    assertThat(head(ANA_1)).isPresent();
  }

  @Test
  void noIdentifierTakesARecordOfThePartitionWithIt() throws IOException {
    fixture.apply(1_000, options(SEQUENCE_MODE_DENSE, 0, DAY), new Command.RaiseIdFloor(1_000));
    fixture.apply(2_000, erase(2_000, ANA_1));

    try (ReadView view = fixture.engine.view();
        RecordCursor records = view.records(RecordTables.PARTITION, null, null)) {
      while (records.next()) {
        byte[] key = records.key();
        boolean beginsAsANumber = key[0] >= 0x0c && key[0] <= 0x1c;
        boolean beginsAsAText = key[0] <= 0x02 && key.length > 1;
        assertThat(beginsAsANumber || beginsAsAText).as(HexFormat.of().formatHex(key)).isFalse();
      }
    }
  }

  @Test
  void aMergedPartitionStillOwesAPrefixThatOnlyOneSideHadErased() throws IOException {
    try (MachineFixture right = new MachineFixture()) {
      fixture.apply(1_000, options(SEQUENCE_MODE_DENSE, 0, DAY));
      right.apply(1_000, options(SEQUENCE_MODE_DENSE, 0, DAY));
      fixture.apply(2_000, erase(2_000, key("ana")));
      right.apply(2_000, erase(2_001, ANA_2));
      right.apply(2_000, erase(2_002, ANABEL));
      WriteBatch merged = new WriteBatch().clear(new LogPosition(9, 1));
      try (ReadView ofLeft = fixture.engine.view();
          ReadView ofRight = right.engine.view()) {
        ErasureMarks.merge(ofLeft, ofRight, ANA_2, merged);
      }
      fixture.engine.apply(merged);
    }

    try (ReadView view = fixture.engine.view()) {
      assertThat(ErasureMarks.isApplied(view, hash(key("ana")), 2_000)).isFalse();
      assertThat(ErasureMarks.isApplied(view, hash(ANA_2), 2_001)).isTrue();
      assertThat(ErasureMarks.isApplied(view, hash(ANABEL), 2_002)).isTrue();
      assertThat(ErasureMarks.erasedAtMillis(view, ErasureMarks.Salt.read(view), ANA_1))
          .isEqualTo(2_001);
    }
  }

  private static ByteString hash(byte[] key) {
    return ErasureHash.of(ByteString.copyFrom(SALT), key);
  }

  @Test
  void bytesOfTheCommandAndOfItsRecords() throws IOException {
    HexFormat hex = HexFormat.of();
    Command erase = erase(0x0102, key("a"));
    byte[] entry = CommandFormat.encode(new CommandBatch(0x0203, List.of(erase)));
    assertThat(hex.formatHex(entry, 0, entry.length - Integer.BYTES))
        .isEqualTo(
            "01"
                + "0302000000000000"
                + "01"
                + "14"
                + "0201000000000000"
                + "0473616c74"
                + "01"
                + "03026100");

    fixture.apply(0x0203, options(SEQUENCE_MODE_DENSE, 0, DAY));
    fixture.apply(CommandFormat.decode(entry));

    List<String> records = new ArrayList<>();
    try (ReadView view = fixture.engine.view();
        RecordCursor all = view.records(RecordTables.PARTITION, new byte[] {0x20}, null)) {
      while (all.next()) {
        records.add(hex.formatHex(all.key()) + ":" + hex.formatHex(all.value()));
      }
    }
    assertThat(records)
        .containsExactly(
            "20:" + "01" + "0473616c74" + "0402000000000000",
            "2185394cb5a36f3533e26a76216997ea1f:" + "01" + "0201000000000000" + "0402000000000000");
  }
}
