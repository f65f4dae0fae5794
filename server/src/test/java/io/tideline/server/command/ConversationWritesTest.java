package io.tideline.server.command;

import static io.tideline.server.command.ConversationFixture.TEAM;
import static io.tideline.server.command.ConversationFixture.change;
import static io.tideline.server.command.ConversationFixture.join;
import static io.tideline.server.command.ConversationFixture.leave;
import static io.tideline.server.command.ConversationFixture.name;
import static io.tideline.server.command.ConversationFixture.options;
import static io.tideline.server.command.ConversationFixture.row;
import static io.tideline.server.command.ConversationFixture.send;
import static io.tideline.server.command.ConversationFixture.write;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.primitives.Bytes;
import com.google.protobuf.ByteString;
import com.google.protobuf.TextFormat;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.lsm.testing.Golden;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.FieldUpdate;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.RestoreConversationRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.delivery.MemberIds;
import io.tideline.server.command.delivery.UnexpiredView;
import io.tideline.server.command.format.BinaryWriter;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.command.result.AppendResult;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.EditResult;
import io.tideline.server.command.result.ResultFormat;
import java.io.IOException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class ConversationWritesTest {
  private static final byte[] NO_ID = {};
  private static final String LIKE =
      "operations { key: 'likes' value { add_to_set { values: 'ana' } } }";

  private ConversationFixture team = new ConversationFixture();

  ConversationWritesTest() throws IOException {
    team.apply(join("ana"));
  }

  @AfterEach
  void close() throws IOException {
    team.close();
  }

  private void beginAt(ClusterVersion version) throws IOException {
    team.close();
    team = new ConversationFixture(version);
    team.apply(join("ana"));
  }

  private void sendEachSecond(int count) throws IOException {
    for (int i = 0; i < count; i++) {
      assertThat(team.apply(send("ana", ""))).isInstanceOf(AppendResult.Appended.class);
      team.nowMillis += 1_000;
    }
  }

  private static Command update(long id, String update) throws IOException {
    return new Command.UpdateFields(
        TEAM,
        OptionalLong.of(id),
        1_000,
        TextFormat.parse(update + " bytes_max: 1000", FieldUpdate.class).toByteArray());
  }

  private static Command replace(long id, byte[] value, boolean isRecall) {
    return new Command.ReplaceEntry(
        TEAM, id, Command.ReplaceEntry.NOT_RECALLED, 1, value, null, isRecall, NO_ID);
  }

  @Test
  void aRepeatedSendIsAnsweredAfterItsSenderHasLeft() throws IOException {
    team.apply(send("ana", "first"), leave("ana"));

    assertThat(team.apply(send("ana", "first"))).isInstanceOf(AppendResult.Appended.class);
    assertThat(team.apply(send("ana", "second"))).isEqualTo(new AppendResult.NotAMember());
    assertThat(team.ids()).containsExactly(1L);
  }

  @Test
  void aRepeatedJoinUndoesNoLaterLeave() throws IOException {
    Command join =
        change(
            c ->
                c.addJoin(name("bob"))
                    .setRequestId(name("id"))
                    .setEntry(ByteString.copyFrom(row("joined"))));
    ConversationOutcome first = team.outcome(join);
    team.apply(leave("bob"));

    assertThat(team.outcome(join))
        .isEqualTo(first.toBuilder().setMembersVersion(team.state().getMembersVersion()).build());
    assertThat(
            team.outcome(change(c -> c.addJoin(name("eve")).setRequestId(name("id")))).getStatus())
        .isEqualTo(ConversationOutcome.Status.REQUEST_ID_REUSED);
    assertThat(team.state().getMemberCount()).isOne();
  }

  @Test
  void theBacklogCountsEntriesNotSkippedIdsAndRefusesOnlySends() throws IOException {
    team.alter(options().setDelivery(DeliveryOptions.newBuilder().setBacklogEntriesMax(3)));
    sendEachSecond(2);
    team.apply(new Command.RaiseIdFloor(team.nowMillis));
    sendEachSecond(1);
    assertThat(team.apply(send("ana", ""))).isEqualTo(new AppendResult.Backlogged(3, 3));

    team.apply(team.settlement(1));
    sendEachSecond(1);
    assertThat(team.apply(replace(1, row("edited"), false))).isInstanceOf(EditResult.Done.class);
    assertThat(team.apply(send("ana", ""))).isEqualTo(new AppendResult.Backlogged(4, 3));
    team.apply(team.settlement(1_000));
    assertThat(team.apply(send("ana", ""))).isEqualTo(new AppendResult.Backlogged(3, 3));
  }

  @Test
  void everyEditIsAnnouncedAndNamesItsAnnouncement() throws IOException {
    sendEachSecond(5);
    team.apply(replace(1, row("edited"), false), update(1, LIKE), update(2, LIKE));
    team.apply(
        update(3, "operations { key: 'more' value { set { bool_value: true } } }"),
        update(3, "recall_except: 'more'"));
    byte[] recalled = Entry.newBuilder().setKindValue(1).setRecalled(true).build().toByteArray();
    team.apply(
        replace(4, row("edited"), false),
        replace(4, recalled, true),
        new Command.DeleteEntry(TEAM, 5, null, NO_ID));

    List<Entry> entries = team.entries();
    assertThat(entries.subList(0, 4)).map(Entry::getEditSequenceId).containsExactly(6L, 0L, 9L, 0L);
    assertThat(entries.subList(4, entries.size()))
        .map(e -> e.getChangeType().name().replace("CHANGE_TYPE_", e.getTargetSequenceId() + " "))
        .containsExactly(
            "1 UPDATED",
            "1 UPDATED",
            "2 UPDATED",
            "3 UPDATED",
            "3 RECALLED",
            "4 UPDATED",
            "4 RECALLED",
            "5 DELETED");
    team.apply(update(3, "recall_except: 'more'"), new Command.DeleteEntry(TEAM, 6, null, NO_ID));
    assertThat(team.entries()).isEqualTo(entries);
  }

  @Test
  void aRepeatedReactionIsKnownThoughItAskedForNoAnnouncement() throws IOException {
    sendEachSecond(1);
    Command like = update(1, LIKE + " request_id: 'like'");

    assertThat(
            ((CommandResult.FieldsUpdated) team.apply(like, like))
                .outcome()
                .getDone()
                .getDuplicate())
        .isTrue();
    assertThat(team.ids()).hasSize(2);
  }

  @Test
  void aCapSparesUndeliveredEntriesAndALaterTrimFindsTheirCopies() throws IOException {
    beginAt(ClusterVersion.V0_7);
    team.alter(options().setRetentionMaxEntries(1));
    sendEachSecond(3);
    assertThat(team.ids()).containsExactly(1L, 2L, 3L);

    team.apply(team.settlement(2), send("ana", ""));
    assertThat(team.ids()).containsExactly(3L, 4L);
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(0L);

    team.apply(new Command.DeleteTimeline(TEAM));
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(4L);
    assertThat(team.due().map(DueWork::getWithdrawFromTimeMs)).contains(0L);
    assertThat(team.state().getMemberCount()).isOne();
  }

  @Test
  void theFirstCapAfterAnUpgradeWithdrawsWhatEarlierOnesHaveLeft() throws IOException {
    beginAt(ClusterVersion.V0_7);
    team.alter(options().setRetentionMaxEntries(1));
    sendEachSecond(2);
    team.apply(team.settlement(2), send("ana", ""));
    StoreOptions capped = options().setRetentionMaxEntries(1).build();
    team.apply(new Command.SetOptions(new PartitionOptions(capped, 1)));

    team.apply(team.settlement(3), send("ana", ""));
    assertThat(team.due().orElseThrow())
        .extracting(
            DueWork::getWithdrawAfter, DueWork::getWithdrawThrough, DueWork::getWithdrawFromTimeMs)
        .containsExactly(0L, 3L, 0L);

    team.apply(team.settlement(4), send("ana", ""));
    assertThat(team.due().orElseThrow())
        .extracting(
            DueWork::getWithdrawAfter, DueWork::getWithdrawThrough, DueWork::getWithdrawFromTimeMs)
        .containsExactly(3L, 4L, team.nowMillis);
  }

  @Test
  void supersededChangesStayUntilTheyAreDelivered() throws IOException {
    sendEachSecond(1);
    Command[] edits = new Command[SupersededChanges.KEPT];
    Arrays.fill(edits, replace(1, row("edited"), false));
    team.apply(edits);
    team.apply(edits);
    assertThat(team.ids()).hasSize(1_001);

    team.apply(team.settlement(1_001), edits[0]);
    assertThat(team.ids()).hasSizeLessThan(600);
  }

  @Test
  void aTtlOfVersion05GetsItsDueTimeAtTheNextSettlement() throws IOException {
    beginAt(ClusterVersion.V0_5);
    sendEachSecond(1);
    team.apply(write(w -> w.setSetTtlMs(60_000)));
    team.apply(
        new Command.SetOptions(new PartitionOptions(options().build(), 1)), team.settlement(1));

    assertThat(team.due()).isEmpty();
    try (ReadView view = team.machine.engine.view()) {
      assertThat(new UnexpiredView(view, 60_999, true).firstRetainedSequenceId(TEAM)).contains(1L);
      assertThat(new UnexpiredView(view, 61_000, true).firstRetainedSequenceId(TEAM)).contains(2L);
    }
  }

  @Test
  void aTtlStaysDueUntilItHasEndedTheLastEntry() throws IOException {
    beginAt(ClusterVersion.V0_5);
    sendEachSecond(3);
    team.apply(write(w -> w.setSetTtlMs(2_000)));
    assertThat(team.ids()).containsExactly(3L);
    Command earlier = team.settlement(3);
    team.apply(earlier);
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(0L);

    team.nowMillis += 1_000;
    team.apply(write(w -> w.setExpire(true)), earlier);
    assertThat(team.ids()).isEmpty();
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(3L);
    assertThat(team.due().map(DueWork::getWithdrawFromTimeMs)).contains(2_000L);
    team.apply(team.settlement(3));
    assertThat(team.due()).isEmpty();
  }

  @Test
  void aCapWithdrawsTheCopiesFromBeforeATtl() throws IOException {
    beginAt(ClusterVersion.V0_7);
    team.alter(options().setRetentionMaxEntries(1));
    sendEachSecond(1);
    team.apply(team.settlement(1), send("ana", ""));
    team.apply(write(w -> w.setSetTtlMs(MachineFixture.DAY)));
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(1L);

    team.apply(team.settlement(2), send("ana", ""));
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(2L);
    team.apply(team.settlement(3), send("ana", ""));
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(0L);
  }

  @Test
  void aLeavePassesTheDiskReserve() {
    assertThat(List.of(leave("ana"), join("bob")))
        .map(command -> CommandTraits.of(command).contains(CommandTraits.Trait.REMOVES))
        .containsExactly(true, false);
  }

  @Test
  void removingATtlBringsNothingBack() throws IOException {
    team.apply(write(w -> w.setSetTtlMs(2_000)));
    sendEachSecond(2);
    team.apply(write(w -> w.setSetTtlMs(0)));

    assertThat(team.ids()).containsExactly(2L);
  }

  @Test
  void aGroupThatGetsTooManyMembersStaysLarge() throws IOException {
    team.apply(join("b"), join("c"), join("d"), send("ana", ""));
    assertThat(team.state().hasLargeAfter()).isFalse();

    team.apply(join("e"), send("e", ""), leave("e"), join("f"), leave("f"));
    assertThat(team.state().getLargeAfter()).isOne();
    assertThat(team.due().orElseThrow().getRecheckVersion()).isPositive();
  }

  @Test
  void aUserWhoHasChangedSinceIsNotForgotten() throws IOException {
    Command late = forget("ana");
    team.apply(leave("ana"), join("ana"), late);
    assertThat(team.member("ana")).isPresent();

    assertThat(team.outcome(forget("ana")).getMemberCount()).isZero();
    assertThat(team.member("ana")).isEmpty();
    assertThat(team.unpublished()).isEmpty();
  }

  private Command forget(String user) throws IOException {
    NamedMember.Builder member =
        NamedMember.newBuilder().setUser(name(user)).setState(team.member(user).orElseThrow());
    return write(w -> w.setForget(MemberList.newBuilder().addMembers(member)));
  }

  @Test
  void aClosedConversationTakesNothingUntilItIsErased() throws IOException {
    team.apply(send("ana", ""), new Command.DeleteTimeline(TEAM));
    Command earlier = team.settlement(1);
    team.apply(write(w -> w.setClose(true)), earlier);
    assertThat(team.due()).isPresent();
    assertThat(team.apply(send("ana", ""))).isEqualTo(new AppendResult.NotAMember());
    assertThat(team.outcome(join("bob")).getStatus()).isEqualTo(ConversationOutcome.Status.CLOSED);

    team.apply(new Command.Erase(team.nowMillis, MachineFixture.bytes("salt"), List.of(TEAM)));
    team.apply(earlier, write(w -> w.setRecheck(true)), write(w -> w.setExpire(true)));
    assertThat(team.due()).isEmpty();
    assertThat(team.member("ana")).isEmpty();
    team.apply(join("bob"), send("bob", ""), send("bob", ""));
    team.apply(team.settlement(team.ids().getFirst()));
    assertThat(team.due().map(DueWork::getDeliveredCount)).contains(1L);
  }

  @Test
  void whatHappensWhileDeliveryIsSwitchedOffStaysDue() throws IOException {
    sendEachSecond(2);
    team.apply(team.settlement(2));
    team.alter(options().clearDelivery().setDeliveryId(7));
    team.apply(replace(2, row("edited"), false), new Command.Trim(TEAM, 1));

    assertThat(team.entries()).map(Entry::getEditSequenceId).containsExactly(3L, 0L);
    assertThat(team.due().map(DueWork::getDeliveredThrough)).contains(2L);
    assertThat(team.due().map(DueWork::getWithdrawThrough)).contains(1L);
  }

  @ParameterizedTest
  @ValueSource(longs = {7, 0})
  void aRestoredOrLoadedCopyShowsNothingThatHasExpired(long deliveryId) throws IOException {
    sendEachSecond(2);
    team.alter(options().clearDelivery().setDeliveryId(deliveryId));
    team.apply(write(w -> w.setSetTtlMs(60_000)));

    InstantSource later = InstantSource.fixed(Instant.ofEpochMilli(61_000));
    TimelineStateMachine reopened = TimelineStateMachine.open(team.machine.engine);
    for (TimelineStateMachine machine : List.of(team.machine.machine, reopened)) {
      try (ReadView view = machine.forReader(team.machine.engine.view(), later)) {
        assertThat(view.firstRetainedSequenceId(TEAM)).contains(2L);
      }
    }
  }

  @Test
  void withoutDeliveryAnEditIsAnnouncedButNotMarked() throws IOException {
    sendEachSecond(1);
    team.alter(options().clearDelivery());
    team.apply(replace(1, row("edited"), false), send("ana", ""));

    assertThat(team.entries()).map(Entry::getEditSequenceId).containsExactly(0L, 0L);
    assertThat(team.outcome(join("bob")).getStatus())
        .isEqualTo(ConversationOutcome.Status.NO_DELIVERY);
  }

  @Test
  void aFreezeOfVersion06GetsItsRecordFromARefusalAfterFinalize() throws IOException {
    beginAt(ClusterVersion.V0_6);
    team.apply(write(w -> w.setRestore(RestoreConversationRequest.Step.STEP_FREEZE)));
    team.apply(send("ana", ""));
    team.apply(
        new Command.SetOptions(new PartitionOptions(options().build(), 0, ClusterVersion.V0_7)));
    assertThat(restoreStepRecord()).isEmpty();

    team.nowMillis = 0x1234;
    team.apply(leave("ana"));
    team.nowMillis++;
    team.apply(send("ana", ""));
    assertThat(restoreStepRecord()).contains("0000000000001234");

    team.apply(write(w -> w.setRestore(RestoreConversationRequest.Step.STEP_FINISH)));
    assertThat(restoreStepRecord()).isEmpty();
  }

  /** Spells out the key, which is part of the format. */
  private Optional<String> restoreStepRecord() throws IOException {
    try (ReadView view = team.machine.engine.view()) {
      return view.record(RecordTables.DUE, Bytes.concat(TEAM, new byte[] {(byte) 0xFA}))
          .map(HexFormat.of()::formatHex);
    }
  }

  @ParameterizedTest
  @CsvSource({"V0_5, conversation-records-v1", "V0_6, conversation-records-v2"})
  void commandsResultsAndRecordsKeepTheirBytes(ClusterVersion version, String sample)
      throws Exception {
    beginAt(version);
    team.alter(
        options()
            .setDelivery(
                DeliveryOptions.newBuilder().setFanOutMembersMax(1).setBacklogEntriesMax(2)));
    CommandBatch batch =
        new CommandBatch(
            2_000,
            List.of(
                send("ana", ""),
                change(
                    c ->
                        c.addJoin(name("bob"))
                            .addJoin(name("eve"))
                            .addRemove(name("ana"))
                            .setWithHistory(true)
                            .setEntry(ByteString.copyFrom(row("news")))
                            .setRequestId(name("id"))),
                send("ana", ""),
                send("bob", "key"),
                write(w -> w.setSetTtlMs(9_000)),
                new Command.Trim(TEAM, 1),
                team.settlement(0)));
    byte[] logged = CommandFormat.encode(batch);
    List<CommandResult> results = team.machine.apply(CommandFormat.decode(logged));

    Golden.assertSame("conversation-commands-v1", logged);
    Golden.assertSame("conversation-results-v1", ResultFormat.encode(results));
    assertThat(ResultFormat.decode(ResultFormat.encode(results)))
        .isEqualTo(results)
        .contains(new AppendResult.NotAMember(), new AppendResult.Backlogged(2, 2));
    BinaryWriter stored = new BinaryWriter();
    for (int table : List.of(RecordTables.TAGGED, RecordTables.DUE, RecordTables.DEDUP)) {
      try (ReadView view = team.machine.engine.view();
          RecordCursor records = view.records(table, null, null)) {
        while (records.next()) {
          stored.putBytes(records.key()).putBytes(records.value());
        }
      }
    }
    stored
        .putBytes(
            ProtoFormat.encode(
                Message.newBuilder()
                    .putAllFields(MemberIds.fields(team.member("ana").orElseThrow(), 7))
                    .build()))
        .putBytes(TaggedKeys.mark(name("ana").toByteArray(), TaggedKeys.hash(7, TEAM)))
        .putBytes(TaggedKeys.note(TEAM, 8))
        .putBytes(TaggedKeys.consumer("push"));
    Golden.assertSame(sample, stored.toByteArray());
  }
}
