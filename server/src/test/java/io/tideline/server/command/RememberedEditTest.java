package io.tideline.server.command;

import static io.tideline.server.command.MachineFixture.append;
import static io.tideline.server.command.MachineFixture.bytes;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.TextFormat;
import io.tideline.lsm.ReadView;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.FieldUpdateOutcome;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.Effect;
import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.Test;

/** Retries that meet the records of another cluster version, and the bytes of those records. */
final class RememberedEditTest {

  private static final byte[] TIMELINE = bytes("a");

  @Test
  void aRetryAfterFinalizeGetsTheAnswerFromBeforeIt() throws IOException {
    try (MachineFixture fixture = withTwoEntries(ClusterVersion.V0_4)) {
      Command delete = new Command.DeleteEntry(TIMELINE, 2, null, bytes("x"));
      Command put =
          new Command.PutMeta(TIMELINE, Command.PutMeta.ANY_VERSION, bytes("m"), bytes("x"));
      List<CommandResult> first = fixture.apply(2, replace(OptionalLong.empty()), delete, put);
      assertThat(first).startsWith(new EditResult.Done(0), new EditResult.Done(0));

      fixture.apply(3, options(ClusterVersion.V0_5));

      assertThat(fixture.apply(4, replace(OptionalLong.of(7)), delete, put))
          .containsExactly(new EditResult.Conflict(), first.get(1), first.get(2));
    }
  }

  @Test
  void aRetryThroughANodeThatHasNotHeardOfFinalizeIsRecognised() throws IOException {
    try (MachineFixture fixture = withTwoEntries(ClusterVersion.V0_5)) {
      assertThat(fixture.apply(2, replace(OptionalLong.of(7)), replace(OptionalLong.empty())))
          .containsExactly(new EditResult.Done(0, Effect.UNCHANGED), new EditResult.Conflict());
      try (ReadView view = fixture.engine.view()) {
        assertThat(RememberedEdit.find(view, TIMELINE, 1, bytes("x")))
            .hasValue(new RememberedEdit(0, 0, Effect.UNCHANGED, OptionalLong.of(7)));
      }
    }
  }

  @Test
  void bytesOfARememberedDelete() throws IOException {
    try (MachineFixture fixture = withTwoEntries(ClusterVersion.V0_5)) {
      fixture.apply(2, new Command.DeleteEntry(TIMELINE, 2, null, bytes("x")));
      try (ReadView view = fixture.engine.view()) {
        byte[] key = HexFormat.of().parseHex("61fe09" + "0000000000000002" + "78000b");
        assertThat(HexFormat.of().formatHex(view.record(RecordTables.DEDUP, key).orElseThrow()))
            .isEqualTo("08eb07" + "1197c977c22add4bc1" + "3801");
      }
    }
  }

  @Test
  void fromVersion06OperationsGetASecondKeyWhichOutlivesTheFirst() throws IOException {
    byte[] entry = Entry.newBuilder().setKind(EntryKind.ENTRY_KIND_MESSAGE).build().toByteArray();
    long expected = Command.ReplaceEntry.fingerprint(1, bytes("xv"));
    Command replace =
        new Command.ReplaceEntry(
            TIMELINE, 1, expected, 1, entry, null, false, bytes("x"), OptionalLong.of(7));
    try (MachineFixture fixture = withTwoEntries(ClusterVersion.V0_5)) {
      fixture.apply(2, replace);
      assertThat(increment(fixture, 3).getRefusal().getReason())
          .isEqualTo(ErrorReason.ERROR_REASON_MESSAGE_KEY_REUSED);

      fixture.apply(4, options(ClusterVersion.V0_6));

      assertThat(increment(fixture, 500).getDone().getRevision()).isOne();
      try (ReadView view = fixture.engine.view()) {
        byte[] key = HexFormat.of().parseHex("61fe0a" + "0000000000000001" + "78000b");
        assertThat(view.record(RecordTables.DEDUP, key)).isPresent();
        assertThat(RememberedEdit.find(view, TIMELINE, 1, bytes("x")))
            .hasValue(new RememberedEdit(0, 0, Effect.CHANGED, OptionalLong.of(7)));
      }
      assertThat(increment(fixture, 1_200).getDone().getDuplicate()).isTrue();
    }
  }

  private static FieldUpdateOutcome increment(MachineFixture fixture, long millis)
      throws IOException {
    String update =
        "request_id: 'x' operations { key: 'n' value { increment { int64_value: 1 } } } bytes_max: 1000";
    Command command =
        new Command.UpdateFields(
            TIMELINE,
            OptionalLong.of(1),
            1_000,
            TextFormat.parse(update, FieldUpdate.class).toByteArray());
    return ((CommandResult.FieldsUpdated) fixture.apply(millis, command).getFirst()).outcome();
  }

  /** It leaves the content as it is, so only its request id can make it a conflict. */
  private static Command replace(OptionalLong requestFingerprint) {
    long expected = Command.ReplaceEntry.fingerprint(1, bytes("xv"));
    return new Command.ReplaceEntry(
        TIMELINE, 1, expected, 1, bytes("xv"), null, false, bytes("x"), requestFingerprint);
  }

  private static MachineFixture withTwoEntries(ClusterVersion version) throws IOException {
    MachineFixture fixture = new MachineFixture();
    fixture.apply(1, options(version), append("a", "", "xv"), append("a", "", "xv"));
    return fixture;
  }

  private static Command options(ClusterVersion version) {
    StoreOptions store =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setDedupWindowMs(1_000)
            .build();
    return new Command.SetOptions(new PartitionOptions(store, version.number(), version));
  }
}
