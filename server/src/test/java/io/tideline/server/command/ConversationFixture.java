package io.tideline.server.command;

import com.google.protobuf.ByteString;
import io.tideline.lsm.Direction;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RowCursor;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.DueWork;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.MembersChange;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.Settlement;
import io.tideline.proto.v1.DeliveryOptions;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.result.CommandResult;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.service.Samples;
import io.tideline.server.service.read.StoredEntry;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.UnaryOperator;

/** One conversation in a partition of a store with delivery, without a courier. */
final class ConversationFixture implements AutoCloseable {
  static final byte[] TEAM = name("team").toByteArray();

  final MachineFixture machine = new MachineFixture();
  long nowMillis = 1_000;

  private final ClusterVersion version;

  ConversationFixture() throws IOException {
    this(ClusterVersion.NEWEST);
  }

  ConversationFixture(ClusterVersion version) throws IOException {
    this.version = version;
    alter(options());
  }

  static StoreOptions.Builder options() {
    return StoreOptions.newBuilder()
        .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
        .setDedupWindowMs(MachineFixture.DAY)
        .setDelivery(DeliveryOptions.newBuilder().setFanOutMembersMax(4));
  }

  void alter(StoreOptions.Builder options) throws IOException {
    apply(new Command.SetOptions(new PartitionOptions(options.build(), 0, version)));
  }

  /** Applies one log entry, and returns its last result. */
  CommandResult apply(Command... commands) throws IOException {
    return machine.apply(nowMillis, commands).getLast();
  }

  ConversationOutcome outcome(Command write) throws IOException {
    return ((CommandResult.ConversationWritten) apply(write)).outcome();
  }

  static ByteString name(String name) {
    return ByteString.copyFrom(
        IdentifierCodec.encode(List.of(IdentifierValue.newBuilder().setStringValue(name).build())));
  }

  static byte[] row(String text) {
    return StoredEntry.ofMessage(Samples.message(text));
  }

  static Command write(UnaryOperator<ConversationWrite.Builder> kind) {
    return new Command.WriteConversation(
        kind.apply(ConversationWrite.newBuilder().setConversation(name("team"))).build());
  }

  static Command change(UnaryOperator<MembersChange.Builder> change) {
    return write(write -> write.setChange(change.apply(MembersChange.newBuilder())));
  }

  static Command join(String user) {
    return change(change -> change.addJoin(name(user)));
  }

  static Command leave(String user) {
    return change(change -> change.addRemove(name(user)));
  }

  static Command send(String sender, String key) {
    return new Command.Append(
            TEAM,
            MachineFixture.bytes(key),
            OptionalLong.empty(),
            0,
            StoredEntry.KIND_MESSAGE,
            row("hi"))
        .withSender(name(sender).toByteArray());
  }

  /** The settlement of a courier that has done all that is due now, but later entries. */
  Command settlement(long through) throws IOException {
    DueWork due = due().orElse(DueWork.getDefaultInstance());
    Settlement.Builder done =
        Settlement.newBuilder()
            .setDeliveredThrough(through)
            .setWithdrawnThrough(due.getWithdrawThrough())
            .setRecheckVersion(due.getRecheckVersion())
            .setNoticeVersion(due.getNoticeVersion())
            .setMembersVersion(state().getMembersVersion());
    return write(write -> write.setSettle(done));
  }

  Optional<DueWork> due() throws IOException {
    try (ReadView view = machine.engine.view()) {
      return ConversationRecords.due(view, TEAM);
    }
  }

  ConversationState state() throws IOException {
    try (ReadView view = machine.engine.view()) {
      return ConversationRecords.state(view, TEAM).orElse(ConversationState.getDefaultInstance());
    }
  }

  Optional<MemberState> member(String user) throws IOException {
    try (ReadView view = machine.engine.view()) {
      return ConversationRecords.member(view, TEAM, name(user).toByteArray());
    }
  }

  List<ByteString> unpublished() throws IOException {
    try (ReadView view = machine.engine.view()) {
      return ConversationRecords.unpublished(view, TEAM, new byte[0], 100).stream()
          .map(NamedMember::getUser)
          .toList();
    }
  }

  List<Entry> entries() throws IOException {
    List<Entry> entries = new ArrayList<>();
    try (ReadView view = machine.engine.view();
        RowCursor rows = view.scan(TEAM, 1, Long.MAX_VALUE, Direction.FORWARD)) {
      while (rows.next()) {
        entries.add(
            Entry.parseFrom(rows.value()).toBuilder().setSequenceId(rows.sequenceId()).build());
      }
    }
    return entries;
  }

  List<Long> ids() throws IOException {
    return entries().stream().map(Entry::getSequenceId).toList();
  }

  @Override
  public void close() throws IOException {
    machine.close();
  }
}
