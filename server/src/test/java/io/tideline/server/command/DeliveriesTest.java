package io.tideline.server.command;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.lsm.WriteBatch;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ChangeLogHead;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.InboxBehind;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.MemberList;
import io.tideline.proto.internal.v1.MemberPeriod;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.MembershipRepair;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.Notices;
import io.tideline.proto.internal.v1.UserIndexPage;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.Value;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.delivery.RepairStamp;
import io.tideline.server.command.delivery.UserIndex;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.command.result.ResultFormat;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.metrics.WrittenEntries;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** What {@link Command.Deliver} does to inboxes and membership records. */
final class DeliveriesTest {

  private static final InboxRows ROWS = new InboxRows(List.of("c"));
  private static final ByteString ANA = id("a");
  private static final ByteString TEAM = id("t");
  private static final ByteString OTHER = id("o");
  private static final DeliveryOutcome DONE = DeliveryOutcome.getDefaultInstance();

  private MachineFixture fixture;

  @BeforeEach
  void open() throws IOException {
    fixture = new MachineFixture();
    fixture.apply(
        1, MachineFixture.options(SequenceMode.SEQUENCE_MODE_DENSE, 0, MachineFixture.DAY));
  }

  @AfterEach
  void close() throws IOException {
    fixture.close();
  }

  @Test
  void repeatedLateAndEarlyCommandsDeliverOnceAndInOrder() throws IOException {
    Random random = new Random(Long.getLong("seed", 41));
    int mark = 0;
    for (int entry = 0; entry < 100; entry++) {
      List<DeliveryWrite.Builder> writes = new ArrayList<>();
      List<DeliveryOutcome> expected = new ArrayList<>();
      for (int left = random.nextInt(1, 4); left > 0; left--) {
        int previous = Math.max(0, mark + random.nextInt(-4, 3));
        int through = previous + random.nextInt(5);
        writes.add(append(TEAM, previous, through));
        expected.add(previous > mark ? behind(mark) : withRows(DONE, Math.max(0, through - mark)));
        mark = previous > mark ? mark : Math.max(mark, through);
      }
      assertThat(apply(writes.toArray(DeliveryWrite.Builder[]::new))).isEqualTo(expected);
    }
    assertThat(inbox())
        .hasSizeGreaterThan(50)
        .isEqualTo(IntStream.rangeClosed(1, mark).mapToObj(id -> "COPY t" + id).toList());
  }

  @Test
  void aMonotonicInboxTakesOneRowOfACommandAndAManualOneNone() throws IOException {
    use(SequenceMode.SEQUENCE_MODE_MANUAL);
    assertThat(apply(append(TEAM, 0, 1))).containsExactly(behind(0));
    use(SequenceMode.SEQUENCE_MODE_MONOTONIC);
    assertThat(apply(append(TEAM, 0, 2), append(TEAM, 1, 2)))
        .containsExactly(withRows(behind(1), 1), withRows(DONE, 1));
    assertThat(inbox()).containsExactly("COPY t1", "COPY t2");
  }

  @Test
  void eachDeliveredRowCountsAsWrittenOnce() throws IOException {
    WrittenEntries written = new WrittenEntries();
    Command three = new Command.Deliver(append(TEAM, 0, 3).build());
    written.add(fixture.apply(1, three, three));
    assertThat(written.total()).isEqualTo(3);
  }

  @Test
  void onlyANoticeWithTheLastRemovalHashIsNoRemoval() throws IOException {
    long[] removalHashes = {0, 0, 7, 7, 7, 9, 9, 0, 9};
    List<Boolean> areRemovals = new ArrayList<>();
    long end = 0;
    for (int i = 0; i < removalHashes.length; i++) {
      apply(notice(i + 1, removalHashes[i]));
      try (ReadView view = fixture.engine.view()) {
        UserIndex index = new UserIndex(ANA.toByteArray());
        assertThat(index.changes(view, end, 1, false).getConversationsList()).containsExactly(TEAM);
        assertThat(index.changes(view, 0, 1, true).getConversationsList()).containsExactly(TEAM);
        UserIndexPage.Builder page = index.changes(view, end, 1, true);
        areRemovals.add(page.getConversationsCount() > 0);
        end = page.getLastNumber();
      }
    }
    assertThat(areRemovals)
        .containsExactly(true, true, true, false, false, true, false, true, true);
  }

  @Test
  void theFieldsThatSetReadMarksApartKeepTheirBytes() {
    HexFormat hex = HexFormat.of();
    assertThat(hex.formatHex(notice(1, 7).getNotify().getNotices(0).toByteArray()))
        .isEqualTo("0a03026100" + "210100000000000000" + "410700000000000000");
    assertThat(hex.formatHex(IndexEntry.newBuilder().setRemovalHash(7).build().toByteArray()))
        .isEqualTo("690700000000000000");
    assertThat(hex.formatHex(ChangeLogHead.newBuilder().setRemovalNumber(7).build().toByteArray()))
        .isEqualTo("1807");
    assertThat(hex.formatHex(Notices.newBuilder().setForCursors(true).build().toByteArray()))
        .isEqualTo("3001");
  }

  @Test
  void aPageOfAnIndexErasureAndItsOutcomeKeepTheirBytes() throws IOException {
    HexFormat hex = HexFormat.of();
    DeliveryWrite.Builder page = DeliveryWrite.newBuilder();
    page.getEraseFromIndexesBuilder().addConversations(TEAM).setFrom(ANA);
    CommandBatch batch = new CommandBatch(1, List.of(new Command.Deliver(page.build())));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(hex.formatHex(bytes, 10, bytes.length - Integer.BYTES))
        .isEqualTo("290c" + "6a0a" + "0a03027400" + "1203026100");
    assertThat(CommandFormat.decode(bytes)).isEqualTo(batch);

    List<CommandResult> results =
        List.of(new CommandResult.Delivered(DONE.toBuilder().setNextFrom(OTHER).build()));
    assertThat(hex.formatHex(ResultFormat.encode(results)))
        .isEqualTo("0101" + "3305" + "3203026f00");
    assertThat(ResultFormat.decode(ResultFormat.encode(results))).isEqualTo(results);
  }

  @Test
  void aGroupIsFollowedOnceInEachEpoch() throws IOException {
    apply(follow(0), follow(0));
    assertThat(inbox()).containsExactly("FOLLOW t0");
    apply(follow(7), follow(0), follow(7));
    assertThat(inbox()).containsExactly("FOLLOW t0", "FOLLOW t0");
  }

  @Test
  void aReturnIsToldOnceAfterARestoreHasUndoneTheGroupsGrowth() throws IOException {
    StoreOptions store =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setDedupWindowMs(MachineFixture.DAY)
            .build();
    fixture.close();
    fixture = new MachineFixture();
    fixture.apply(1, new Command.SetOptions(new PartitionOptions(store, 0, ClusterVersion.V0_6)));
    long ofReturn = Long.MIN_VALUE + 11;
    apply(follow(7), follow(ofReturn));
    assertThat(inbox()).as("before version 0.7").hasSize(1);

    fixture.apply(2, new Command.SetOptions(new PartitionOptions(store, 0, ClusterVersion.V0_7)));
    apply(follow(ofReturn), follow(ofReturn));

    assertThat(inbox()).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource(names = {"SEQUENCE_MODE_DENSE", "SEQUENCE_MODE_MONOTONIC"})
  void aCopyIsFoundByItsTimeWhereverItLies(SequenceMode mode) throws IOException {
    use(mode);
    for (int id = 1; id <= 40; id++) {
      apply(append(OTHER, id - 1, id), append(TEAM, id - 1, id));
    }
    List<String> expected = inbox();
    for (int id = 40; id >= 1; id--) {
      assertThat(apply(withdraw(search().addSequenceIds(id).setFromTimeMs(millis(id)))))
          .containsExactly(DONE);
      expected.set(2 * id - 1, "REFERENCE t" + id);
      assertThat(inbox()).isEqualTo(expected);
    }
  }

  @Test
  void anApplicationsCopiesAreFoundOutOfOrderAndBeforeTheirTime() throws IOException {
    for (int id : List.of(2, 1, 3, 1)) {
      byte[] row = Entry.parseFrom(copy(TEAM, id)).toBuilder().clearOrigin().build().toByteArray();
      fixture.apply(
          1, new Command.Append(ANA.toByteArray(), new byte[0], OptionalLong.empty(), 0, 1, row));
    }
    apply(withdraw(search().addSequenceIds(1).setFromTimeMs(millis(1)).setAdoptedThrough(3)));
    assertThat(inbox())
        .containsExactly("UNSPECIFIED t2", "REFERENCE t1", "UNSPECIFIED t3", "REFERENCE t1");
  }

  @Test
  void aSearchGoesOnWhereTheBudgetOfALogEntryHasEnded() throws IOException {
    apply(append(OTHER, 0, 149), append(TEAM, 0, 1));
    DeliveryWrite.Builder[] writes = new DeliveryWrite.Builder[135];
    Arrays.fill(writes, withdraw(search().addSequenceIds(2)));

    List<DeliveryOutcome> outcomes = apply(writes);

    assertThat(outcomes.subList(0, 133)).containsOnly(DONE);
    InboxSearch rest = outcomes.get(133).getUnfinished(0);
    assertThat(rest.getFromSequenceId()).isEqualTo(20_000 - 133 * 150 + 1);
    assertThat(outcomes.getLast().getUnfinishedList()).isEqualTo(search().getInboxesList());
    assertThat(apply(withdraw(search().setInboxes(0, rest).setThrough(1)))).containsExactly(DONE);
    assertThat(inbox()).endsWith("COPY o149", "REFERENCE t1");
  }

  @Test
  void anErasedConversationStaysAwayAndItsSuccessorStays() throws IOException {
    apply(append(TEAM, 0, 2), follow(0), append(OTHER, 0, 1));
    DeliveryWrite.Builder deleteAll = withdraw(search().setDeleteAll(true).setThrough(3));
    apply(deleteAll, withdraw(search().setThrough(2)), append(TEAM, 2, 3));
    assertThat(inbox()).containsExactly("COPY o1");

    apply(append(TEAM, 3, 4));
    apply(deleteAll, follow(0));
    assertThat(inbox()).containsExactly("COPY o1", "COPY t4", "FOLLOW t0");
  }

  @Test
  void anErasedUserGetsNothingFromBeforeTheErasure() throws IOException {
    apply(append(TEAM, 0, 2));
    fixture.apply(
        millis(9), new Command.Erase(millis(2), new byte[16], List.of(ANA.toByteArray())));

    assertThat(apply(append(TEAM, 2, 3))).containsExactly(behind(0));
    apply(append(TEAM, 0, 3));
    apply(append(OTHER, 0, 3));
    assertThat(inbox()).containsExactly("COPY t3", "COPY o3");
    assertThat(apply(publish(member(1, 0))).getFirst().getErasedUsersList()).containsExactly(ANA);
    assertThat(membership()).isEmpty();
    assertThat(apply(publish(member(2, 0).setJoinTimeMs(millis(3))))).containsExactly(DONE);
    assertThat(membership()).containsEntry("member_version", 2L);
  }

  @Test
  void aMembershipOnlyMovesForwardAndKeepsTheApplicationsFields() throws IOException {
    Message muted =
        Message.newBuilder()
            .putFields("muted", Value.newBuilder().setInt64Value(1).build())
            .build();
    fixture.apply(
        1,
        new Command.PutMeta(
            MembershipRecords.key(ANA, TEAM), Command.PutMeta.ANY_VERSION, muted.toByteArray()));

    apply(publish(member(5, 9)), publish(member(4, 0)));
    assertThat(membership())
        .isEqualTo(
            Map.of(
                "muted", 1L, "after", 0L, "through", 9L, "member_version", 5L, "delivery_id", 1L));
    apply(publish(member(2, 0)).setDeliveryId(2));
    assertThat(membership())
        .isEqualTo(Map.of("muted", 1L, "after", 0L, "member_version", 2L, "delivery_id", 2L));
  }

  @Test
  void aRepairTakesBackOnlyTheVersionThatItHasSeen() throws IOException {
    MembershipRepair.Builder repair = MembershipRepair.newBuilder().setUser(ANA);
    apply(publish(member(5, 9)), write(TEAM).setRepairMembership(repair.setLostVersion(4)));
    assertThat(membership()).containsEntry("through", 9L);
    apply(write(TEAM).setRepairMembership(repair.setLostVersion(5).setState(member(3, 0))));
    assertThat(membership()).containsEntry("member_version", 3L).doesNotContainKey("through");
    apply(write(TEAM).setRepairMembership(repair.setLostVersion(3).clearState()));
    assertThat(membership()).isEmpty();
  }

  @Test
  void aMergeDropsAStampThatOneSideLacks() throws IOException {
    try (ReadView unstamped = fixture.engine.view()) {
      apply(DeliveryWrite.newBuilder().setRepairedStamp(7));
      try (ReadView stamped = fixture.engine.view()) {
        WriteBatch out = new WriteBatch();
        RepairStamp.merge(stamped, stamped, out);
        assertThat(out.size()).isZero();
        RepairStamp.merge(stamped, unstamped, out);
        assertThat(out.type(0)).isEqualTo(WriteBatch.Type.DELETE_RECORD);
      }
    }
  }

  @Test
  void bytesOfTheCommandItsResultAndWhatItStores() throws IOException {
    HexFormat hex = HexFormat.of();
    CommandBatch batch =
        new CommandBatch(1, List.of(new Command.Deliver(append(TEAM, 2, 2).build())));
    byte[] bytes = CommandFormat.encode(batch);
    assertThat(hex.formatHex(bytes, 10, bytes.length - Integer.BYTES))
        .isEqualTo(
            "2919" + "090100000000000000" + "1203027400" + "1a09" + "0a03026100" + "10041804");
    assertThat(CommandFormat.decode(bytes)).isEqualTo(batch);

    List<CommandResult> results = List.of(new CommandResult.Delivered(behind(2)));
    assertThat(hex.formatHex(ResultFormat.encode(results)))
        .isEqualTo("0101" + "3309" + "0a07" + "0a03026100" + "1004");
    assertThat(ResultFormat.decode(ResultFormat.encode(results))).isEqualTo(results);

    StoreOptions options = ConversationFixture.options().clearDelivery().build();
    fixture.apply(1, new Command.SetOptions(new PartitionOptions(options, 0, ClusterVersion.V0_5)));
    apply(append(TEAM, 0, 2), follow(7), DeliveryWrite.newBuilder().setRepairedStamp(258));
    try (ReadView view = fixture.engine.view()) {
      byte[] mark = TaggedKeys.mark(ANA.toByteArray(), TaggedKeys.hash(1, TEAM.toByteArray()));
      assertThat(view.record(RecordTables.TAGGED, mark).map(hex::formatHex))
          .contains("080410011807");
      assertThat(view.record(RecordTables.PARTITION, new byte[] {0x30}).map(hex::formatHex))
          .contains("0000000000000102");
    }
    String names =
        "0a080a016312030a0174" + "0a1e0a18636f6e766572736174696f6e5f73657175656e63655f696412021002";
    assertThat(
            List.of(hex.formatHex(copy(TEAM, 1)), hex.formatHex(ROWS.reference(origin(TEAM, 1)))))
        .containsExactly(
            "18012238" + names + "0a0c0a047465787412040a026869" + "a2010b080112030274001802200a",
            "1801222a" + names + "a2010b080212030274001802200a");
  }

  private void use(SequenceMode mode) throws IOException {
    fixture.close();
    fixture = new MachineFixture();
    fixture.apply(1, MachineFixture.options(mode, 0, MachineFixture.DAY));
  }

  private List<DeliveryOutcome> apply(DeliveryWrite.Builder... writes) throws IOException {
    Command[] commands =
        Arrays.stream(writes)
            .map(write -> new Command.Deliver(write.build()))
            .toArray(Command[]::new);
    return fixture.apply(1, commands).stream()
        .map(result -> ((CommandResult.Delivered) result).outcome())
        .toList();
  }

  /** Kind, conversation and id of each row. Only copies may have the text. */
  private List<String> inbox() throws IOException {
    List<String> found = new ArrayList<>();
    try (ReadView view = fixture.engine.view();
        RowCursor rows = view.scan(ANA.toByteArray(), 0, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        Entry row = Entry.parseFrom(rows.value());
        Origin origin = ROWS.originOf(row).orElseThrow();
        assertThat(row.getMessage().containsFields("text"))
            .isEqualTo(InboxRows.mayHaveContent(origin));
        String conversation = row.getMessage().getFieldsOrThrow("c").getStringValue();
        found.add(
            origin.getKind().name().replace("ORIGIN_KIND_", "")
                + " "
                + conversation
                + origin.getSequenceId());
      }
    }
    return found;
  }

  private Map<String, Long> membership() throws IOException {
    Map<String, Long> fields = new HashMap<>();
    try (ReadView view = fixture.engine.view()) {
      Optional<byte[]> stored = view.record(RecordTables.META, MembershipRecords.key(ANA, TEAM));
      if (stored.isPresent()) {
        Message.parseFrom(MetaRecord.decode(stored.get()).value())
            .getFieldsMap()
            .forEach((name, value) -> fields.put(name, value.getInt64Value()));
      }
    }
    return fields;
  }

  private static DeliveryWrite.Builder write(ByteString conversation) {
    return DeliveryWrite.newBuilder().setDeliveryId(1).setConversation(conversation);
  }

  private static DeliveryWrite.Builder append(
      ByteString conversation, long previous, long through) {
    InboxAppend.Builder append =
        InboxAppend.newBuilder().addUsers(ANA).setPrevious(previous).setThrough(through);
    for (long id = previous + 1; id <= through; id++) {
      append
          .addItemsBuilder()
          .setSequenceId(id)
          .setTimeMs(millis(id))
          .setEntry(ByteString.copyFrom(copy(conversation, id)));
    }
    return write(conversation).setAppend(append);
  }

  private static DeliveryWrite.Builder follow(long epoch) {
    Origin origin = origin(TEAM, 0).toBuilder().setKind(OriginKind.ORIGIN_KIND_FOLLOW).build();
    DeliveryWrite.Builder write = append(TEAM, 0, 0);
    write
        .getAppendBuilder()
        .setFollowEpoch(epoch)
        .getFollowBuilder()
        .setEntry(ByteString.copyFrom(ROWS.withoutContent(origin)));
    return write;
  }

  /** Each version has another state. */
  private static DeliveryWrite.Builder notice(long version, long removalHash) {
    DeliveryWrite.Builder write = write(TEAM);
    write
        .getNotifyBuilder()
        .setVersion(version)
        .addNoticesBuilder()
        .setUser(ANA)
        .setStateHash(version)
        .setRemovalHash(removalHash);
    return write;
  }

  private static CopyWithdrawal.Builder search() {
    return CopyWithdrawal.newBuilder()
        .addIdentifierFields("c")
        .addInboxes(InboxSearch.newBuilder().setUser(ANA));
  }

  private static DeliveryWrite.Builder withdraw(CopyWithdrawal.Builder withdrawal) {
    return write(TEAM).setWithdraw(withdrawal);
  }

  private static DeliveryWrite.Builder publish(MemberState.Builder member) {
    return write(TEAM)
        .setPublish(
            MemberList.newBuilder()
                .addMembers(NamedMember.newBuilder().setUser(ANA).setState(member)));
  }

  /** A present member if {@code through} is 0. */
  private static MemberState.Builder member(long version, long through) {
    MemberPeriod.Builder period = MemberPeriod.newBuilder();
    return MemberState.newBuilder()
        .setVersion(version)
        .addPeriods(through == 0 ? period : period.setThrough(through));
  }

  private static DeliveryOutcome withRows(DeliveryOutcome outcome, int count) {
    return outcome.toBuilder().setAppendedCount(count).build();
  }

  private static DeliveryOutcome behind(long mark) {
    return DeliveryOutcome.newBuilder()
        .addBehind(InboxBehind.newBuilder().setUser(ANA).setThrough(mark))
        .build();
  }

  private static byte[] copy(ByteString conversation, long id) {
    Entry.Builder entry = Entry.newBuilder().setKind(EntryKind.ENTRY_KIND_MESSAGE);
    entry.getMessageBuilder().putFields("text", Value.newBuilder().setStringValue("hi").build());
    return ROWS.ofMessage(entry.build(), origin(conversation, id));
  }

  private static Origin origin(ByteString conversation, long id) {
    return Origin.newBuilder()
        .setConversation(conversation)
        .setSequenceId(id)
        .setAppendTimeMs(millis(id))
        .build();
  }

  private static long millis(long id) {
    return 10 * id;
  }

  private static ByteString id(String name) {
    return ByteString.copyFrom(
        IdentifierCodec.encode(List.of(IdentifierValue.newBuilder().setStringValue(name).build())));
  }
}
