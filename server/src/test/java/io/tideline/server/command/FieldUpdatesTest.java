package io.tideline.server.command;

import static io.tideline.server.command.MachineFixture.bytes;
import static io.tideline.server.command.MachineFixture.options;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Operations on the fields of entries and meta, as a partition applies them. */
final class FieldUpdatesTest {

  private static final HexFormat HEX = HexFormat.of();
  private static final long WINDOW = 1_000;
  private static final int ROOM = 200;
  private static final byte[] TIMELINE = bytes("a");
  private static final OptionalLong ENTRY = OptionalLong.of(1);
  private static final OptionalLong META = OptionalLong.empty();
  private static final String ADD_ONE =
      "operations { key: 'n' value { increment { int64_value: 1 } } } ";
  private static final String DELETE_ANY =
      "mode { effect: EFFECT_DELETE existence: EXISTENCE_OPTIONAL } ";

  private MachineFixture fixture;

  @BeforeEach
  void start() throws IOException {
    fixture = new MachineFixture();
    fixture.apply(
        1,
        options(SequenceMode.SEQUENCE_MODE_DENSE, 0, WINDOW),
        append(
            "kind: ENTRY_KIND_MESSAGE message { fields { key: 'n' value { int64_value: 0 } } }"));
  }

  @AfterEach
  void stop() throws IOException {
    fixture.close();
  }

  @Test
  void commandsOfOneLogEntrySeeEachOtherAndTheirRepetitions() throws IOException {
    for (OptionalLong subject : List.of(ENTRY, META)) {
      String create = subject.isEmpty() ? "create_if_absent: true " : "";
      Command first = update(subject, ADD_ONE + create + "request_id: 'x'");
      Command second = update(subject, ADD_ONE + create + "request_id: 'y'");

      List<FieldUpdateOutcome> outcomes = apply(2, first, second, first);

      assertThat(outcomes).extracting(FieldUpdatesTest::sum).containsExactly(1L, 2L, 1L);
      assertThat(outcomes).extracting(o -> o.getDone().getRevision()).containsExactly(1L, 2L, 1L);
      assertThat(outcomes)
          .extracting(o -> o.getDone().getDuplicate())
          .containsExactly(false, false, true);
    }
  }

  @Test
  void aRequestIsRememberedForExactlyTheWindow() throws IOException {
    Command update = update(ENTRY, ADD_ONE + "request_id: 'x'");

    assertThat(sum(apply(10, update).getFirst())).isEqualTo(1);
    assertThat(sum(apply(10 + WINDOW, update).getFirst())).isEqualTo(1);
    assertThat(sum(apply(11 + WINDOW, update).getFirst())).isEqualTo(2);
  }

  @Test
  void aRepetitionDoesNotBringDeletedMetaBack() throws IOException {
    Command update = update(META, ADD_ONE + "create_if_absent: true request_id: 'x'");
    fixture.apply(2, update, new Command.DeleteTimeline(TIMELINE));

    assertThat(apply(3, update).getFirst().getDone().getDuplicate()).isTrue();
    assertThat(apply(3, update(META, ADD_ONE)).getFirst().hasConflict()).isTrue();
  }

  @Test
  void whatIsNotDoneWritesNothing() throws IOException {
    fixture.apply(
        2,
        append("kind: ENTRY_KIND_MESSAGE recalled: true"),
        append("kind: ENTRY_KIND_CHANGE target_sequence_id: 2"),
        MachineFixture.append("a", "", "no protobuf"),
        update(ENTRY, ADD_ONE + "request_id: 'used'"));
    List<String> before = StateDigest.of(fixture.engine);
    String large = "operations { key: 't' value { set { string_value: '%s' } } }";

    List<FieldUpdateOutcome> outcomes =
        apply(
            2,
            update(OptionalLong.of(2), ADD_ONE),
            update(OptionalLong.of(3), ADD_ONE),
            update(OptionalLong.of(4), ADD_ONE),
            update(OptionalLong.of(5), ADD_ONE),
            update(ENTRY, ADD_ONE + "expected_state: 7"),
            update(ENTRY, large.formatted("x".repeat(ROOM)) + "request_id: 'x' announcement: 'c'"),
            update(ENTRY, ADD_ONE + large.formatted("x".repeat(1_000)) + "announcement: 'c'"),
            update(ENTRY, large.formatted("x") + "request_id: 'used'"));

    assertThat(outcomes.subList(0, 5)).allMatch(FieldUpdateOutcome::hasConflict);
    assertThat(outcomes.get(5).getRoomBytes()).isGreaterThan(ROOM);
    assertThat(outcomes.subList(6, 8))
        .extracting(outcome -> outcome.getRefusal().getReason())
        .containsExactly(
            ErrorReason.ERROR_REASON_TOO_LARGE, ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED);
    assertThat(StateDigest.of(fixture.engine)).isEqualTo(before);
  }

  @Test
  void itsRoomCountsForAdmission() throws IOException {
    assertThat(CommandFormat.sizeBound(update(ENTRY, ADD_ONE))).isGreaterThan(ROOM);
  }

  /** Begins again, by the rules of a version. */
  private void restartAt(ClusterVersion version) throws IOException {
    fixture.close();
    fixture = new MachineFixture();
    Command.SetOptions newest =
        (Command.SetOptions) options(SequenceMode.SEQUENCE_MODE_DENSE, 0, WINDOW);
    fixture.apply(
        1,
        new Command.SetOptions(new PartitionOptions(newest.options().store(), 0, version)),
        append(
            "kind: ENTRY_KIND_MESSAGE message { fields { key: 'n' value { int64_value: 0 } } }"));
  }

  @ParameterizedTest
  @CsvSource({"V0_7, 0f 0a0d 0801", "V0_8, 11 0a0f 0801 1004"})
  void bytesOfTheCommandAndItsResult(ClusterVersion version, String done) throws IOException {
    restartAt(version);
    CommandBatch batch = new CommandBatch(2, List.of(update(ENTRY, ADD_ONE), update(META, "")));
    byte[] entry = CommandFormat.encode(batch);
    List<CommandResult> results = fixture.apply(batch);

    assertThat(HEX.formatHex(entry, 10, entry.length - Integer.BYTES))
        .isEqualTo(
            hex("18 0161 01 0100000000000000 c801 0e 0a09 0a016e 1204 22021002 38e807")
                + hex("18 0161 00 c801 03 38e807"));
    assertThat(CommandFormat.decode(entry)).usingRecursiveComparison().isEqualTo(batch);
    assertThat(HEX.formatHex(ResultFormat.encode(results)))
        .isEqualTo(hex("0102 21" + done + "1a09 0a07 0a016e 12021002 21 02 1801"));
    assertThat(ResultFormat.decode(ResultFormat.encode(results))).isEqualTo(results);
  }

  /** Later commands compare fingerprints of the row, so all replicas must write the same bytes. */
  @ParameterizedTest
  @CsvSource({"V0_7, 1801", "V0_8, 1801 2004"})
  void bytesOfTheRowAndOfTheRememberedUpdate(ClusterVersion version, String revisionAndChange)
      throws IOException {
    restartAt(version);
    String set = "operations { key: '%s' value { set { bool_value: true } } } ";
    fixture.apply(
        2, update(ENTRY, set.formatted("～") + set.formatted("👍") + ADD_ONE + "request_id: 'x'"));

    try (ReadView view = fixture.engine.view();
        RowCursor row = view.scan(TIMELINE, 1, 2, Direction.FORWARD)) {
      assertThat(row.next()).isTrue();
      assertThat(row.timestampMillis()).isEqualTo(1);
      assertThat(HEX.formatHex(row.value()))
          .isEqualTo(
              hex("1801 2220 0a07 0a016e 12021002 0a0a 0a04f09f918d 12022001")
                  + hex("0a09 0a03efbd9e 12022001 2801"));
      byte[] key = HEX.parseHex(hex("61 fe 03 0000000000000001 78 000b"));
      assertThat(HEX.formatHex(view.record(RecordTables.DEDUP, key).orElseThrow()))
          .isEqualTo(
              hex("08eb07 11 2a70000144f7b8b4" + revisionAndChange + "2a07 0a016e 12021002"));
    }
  }

  @Test
  void aModeCreatesReplacesAndDeletesOnce() throws IOException {
    fixture.close();
    fixture = new MachineFixture();
    fixture.apply(1, options(SequenceMode.SEQUENCE_MODE_MANUAL, 0, WINDOW));
    for (OptionalLong subject : List.of(ENTRY, META)) {
      String absent = "mode { existence: EXISTENCE_FORBIDDEN } ";
      Command deleteNothing = update(subject, DELETE_ANY + "request_id: 'a'");
      Command create = update(subject, ADD_ONE + absent + "request_id: 'b'");
      Command replace =
          update(subject, ADD_ONE + "mode { effect: EFFECT_REPLACE } request_id: 'c'");
      Command delete = update(subject, DELETE_ANY + "request_id: 'd'");
      Command add = update(subject, ADD_ONE + "mode { existence: EXISTENCE_OPTIONAL }");

      List<FieldUpdateOutcome> first = apply(2, deleteNothing, create, add, replace, delete, add);
      List<FieldUpdateOutcome> again = apply(3, add, deleteNothing, create, replace, delete, add);

      assertThat(List.of(first.get(1), first.get(2), first.get(3), first.get(5), again.get(5)))
          .extracting(FieldUpdatesTest::sum)
          .containsExactly(1L, 2L, 1L, 1L, 3L);
      long base = first.get(1).getDone().getRevision();
      assertThat(first)
          .extracting(outcome -> outcome.getDone().getRevision())
          .containsExactly(0L, base, base + 1, base + 2, 0L, base + 3);
      assertThat(again.subList(1, 5)).allMatch(outcome -> outcome.getDone().getDuplicate());
      assertThat(
              apply(
                  3,
                  update(subject, ADD_ONE + absent),
                  update(subject, ADD_ONE + "request_id: 'c'")))
          .extracting(outcome -> outcome.getRefusal().getReason())
          .containsExactly(
              subject.isPresent()
                  ? ErrorReason.ERROR_REASON_SEQUENCE_ID_EXISTS
                  : ErrorReason.ERROR_REASON_META_ALREADY_EXISTS,
              ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED);
    }
  }

  @Test
  void aModeKeepsTheIdsAndTimesThatAStoreGives() throws IOException {
    List<FieldUpdateOutcome> outcomes =
        apply(
            5,
            update(OptionalLong.of(2), ADD_ONE + "mode { existence: EXISTENCE_OPTIONAL }"),
            update(ENTRY, ADD_ONE + "mode { effect: EFFECT_REPLACE }"),
            update(ENTRY, DELETE_ANY + "announcement: 'c'"),
            update(ENTRY, DELETE_ANY + "announcement: 'c'"));

    assertThat(outcomes.get(0).hasConflict()).isTrue();
    assertThat(outcomes.get(1).getDone().getTimeMs()).isEqualTo(1);
    assertThat(outcomes.subList(2, 4))
        .extracting(outcome -> outcome.getDone().getChangeSequenceId())
        .containsExactly(3L, 0L);
  }

  @Test
  void bytesOfACommandWithAModeAndOfWhatItRemembers() throws IOException {
    String mode = "mode { effect: EFFECT_REPLACE existence: EXISTENCE_OPTIONAL } ";
    CommandBatch batch =
        new CommandBatch(2, List.of(update(META, ADD_ONE + mode + "request_id: 'x'")));
    byte[] entry = CommandFormat.encode(batch);
    List<CommandResult> results = fixture.apply(batch);

    assertThat(HEX.formatHex(entry, 10, entry.length - Integer.BYTES))
        .isEqualTo(
            hex("18 0161 00 c801 17 0a09 0a016e 1204 22021002 120178 38e807 4204 0802 1002"));
    assertThat(HEX.formatHex(ResultFormat.encode(results)))
        .isEqualTo(hex("0101 21 11 0a0f 0801 1a09 0a07 0a016e 12021002 2802"));
    try (ReadView view = fixture.engine.view()) {
      byte[] key = HEX.parseHex(hex("61 fe 04 0000000000000000 78 000b"));
      assertThat(HEX.formatHex(view.record(RecordTables.DEDUP, key).orElseThrow()))
          .isEqualTo(hex("08eb07 11 9f78641c6814651d 1801 2a07 0a016e 12021002 3002"));
    }
  }

  @Test
  void bytesOfACommandThatFollowsPathsAndOfItsResult() throws IOException {
    String path = "operations { key: 'j.n' value { increment { int64_value: 1 } } } ";
    fixture.apply(
        2,
        update(
            META,
            "create_if_absent: true operations { key: 'j' value { set { string_value: '{\"n\":4}' is_json: true } } }"));
    CommandBatch batch = new CommandBatch(2, List.of(update(META, path + "follows_paths: true")));
    byte[] entry = CommandFormat.encode(batch);

    assertThat(HEX.formatHex(entry, 10, entry.length - Integer.BYTES))
        .isEqualTo(hex("18 0161 00 c801 12 0a0b 0a036a2e6e 1204 22021002 38e807 5001"));
    assertThat(HEX.formatHex(ResultFormat.encode(fixture.apply(batch))))
        .isEqualTo(hex("0101 21 11 0a0f 0802 1a0b 0a09 0a036a2e6e 1202100a"));
    assertThat(HEX.formatHex(ResultFormat.encode(fixture.apply(2, update(META, path)))))
        .as("an older command begins a flat counter")
        .isEqualTo(hex("0101 21 11 0a0f 0803 1a0b 0a09 0a036a2e6e 12021002"));
  }

  @Test
  void aRecallThatKeepsAFieldIsARemovalWithTheseBytes() throws IOException {
    var recall = (Command.UpdateFields) update(ENTRY, "recall_except: 'n'");
    assertThat(HEX.formatHex(recall.update())).isEqualTo(hex("38e807 4a016e"));
    assertThat(CommandTraits.of(recall)).contains(CommandTraits.Trait.REMOVES);
    assertThat(CommandTraits.of(update(ENTRY, ADD_ONE)))
        .doesNotContain(CommandTraits.Trait.REMOVES);

    assertThat(apply(2, recall, recall))
        .extracting(o -> o.getDone().getChanged())
        .containsExactly(true, false);

    try (ReadView view = fixture.engine.view();
        RowCursor row = view.scan(TIMELINE, 1, 2, Direction.FORWARD)) {
      assertThat(row.next()).isTrue();
      assertThat(HEX.formatHex(row.value()))
          .isEqualTo(hex("1801 2209 0a07 0a016e 12021000 2801 3001"));
    }
  }

  @Test
  void aModeDoesNotTakeKeptFieldsForAbsent() throws IOException {
    String remove =
        "mode { existence: EXISTENCE_OPTIONAL } operations { key: 'n' value { remove: true } }";
    assertThat(
            apply(
                2,
                update(ENTRY, "recall_except: 'n'"),
                update(ENTRY, remove),
                update(ENTRY, DELETE_ANY),
                update(ENTRY, ADD_ONE)))
        .extracting(FieldUpdateOutcome::hasDone)
        .containsExactly(true, false, true, false);
  }

  @Test
  void anUpdateIsRefusedAfterALaterOneUnlessItIsRepeated() throws IOException {
    var first =
        (Command.UpdateFields)
            update(ENTRY, ADD_ONE + "request_id: 'x' later_request_ids: ['y', 'z']");
    Command second = update(ENTRY, ADD_ONE + "request_id: 'y' later_request_ids: 'z'");
    Command third = update(ENTRY, ADD_ONE + "request_id: 'z'");

    List<FieldUpdateOutcome> outcomes =
        apply(2, first, third, first, second, update(ENTRY, ADD_ONE));

    assertThat(HEX.formatHex(first.update())).endsWith(hex("5a0179 5a017a"));
    assertThat(outcomes.get(2).getDone().getDuplicate()).isTrue();
    assertThat(outcomes.get(3).getRefusal().getReason())
        .isEqualTo(ErrorReason.ERROR_REASON_CONDITION_FAILED);
    assertThat(sum(outcomes.getLast())).isEqualTo(3);
  }

  @Test
  void stampedFieldsKeepTheirTimesWithTheseBytes() throws IOException {
    String stamps = "stamps_fields: true ";
    var add = (Command.UpdateFields) update(ENTRY, stamps + ADD_ONE + "request_id: 'x'");
    fixture.apply(2, add);
    fixture.apply(3, update(ENTRY, stamps + ADD_ONE.replace("'n'", "'m'")));
    fixture.apply(4, update(ENTRY, stamps + "operations { key: 'm' value { remove: true } }"));

    assertThat(HEX.formatHex(add.update())).endsWith("6001");
    assertThat(apply(5, add).getFirst().getDone().getFieldTimeMs()).isEqualTo(2);
    try (ReadView view = fixture.engine.view();
        RowCursor row = view.scan(TIMELINE, 1, 2, Direction.FORWARD)) {
      assertThat(row.next()).isTrue();
      assertThat(row.timestampMillis()).isEqualTo(1);
      assertThat(HEX.formatHex(row.value()))
          .isEqualTo(hex("1801 2209 0a07 0a016e 12021002 2803 ba0105 0a016e 1002"));
    }
  }

  private static String hex(String spaced) {
    return spaced.replace(" ", "");
  }

  private List<FieldUpdateOutcome> apply(long timeMillis, Command... commands) throws IOException {
    return fixture.apply(timeMillis, commands).stream()
        .map(result -> ((CommandResult.FieldsUpdated) result).outcome())
        .toList();
  }

  private static long sum(FieldUpdateOutcome outcome) throws IOException {
    return Message.parseFrom(outcome.getDone().getValues()).getFieldsOrThrow("n").getInt64Value();
  }

  private static Command append(String entry) throws IOException {
    Entry parsed = TextFormat.parse(entry, Entry.class);
    return new Command.Append(
        TIMELINE,
        new byte[0],
        OptionalLong.empty(),
        0,
        parsed.getKindValue(),
        parsed.toByteArray());
  }

  private static Command update(OptionalLong subject, String update) throws IOException {
    FieldUpdate parsed = TextFormat.parse(update + " bytes_max: 1000", FieldUpdate.class);
    return new Command.UpdateFields(TIMELINE, subject, ROOM, ProtoFormat.encode(parsed));
  }
}
