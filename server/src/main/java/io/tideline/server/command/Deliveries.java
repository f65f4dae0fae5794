package io.tideline.server.command;

import com.google.common.hash.HashCode;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.tideline.manager.ClusterVersion;
import io.tideline.proto.internal.v1.CopyPlaces;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxAppend;
import io.tideline.proto.internal.v1.InboxItem;
import io.tideline.proto.internal.v1.InboxMark;
import io.tideline.proto.internal.v1.InboxMarkOrBuilder;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.internal.v1.IndexEntry;
import io.tideline.proto.internal.v1.IndexErasurePage;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.proto.internal.v1.MembershipRepair;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.internal.v1.Notice;
import io.tideline.proto.internal.v1.Notices;
import io.tideline.proto.v1.EntryKind;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.command.delivery.IndexEntries;
import io.tideline.server.command.delivery.IndexErasure;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.command.delivery.PendingMarks;
import io.tideline.server.command.delivery.RepairStamp;
import io.tideline.server.command.format.MetaRecord;
import io.tideline.server.command.format.ProtoFormat;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.command.result.CommandResult;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * Applies the {@link Command.Deliver} commands of one log entry.
 *
 * <p>An inbox gets each entry once and in order, however many couriers send it: rows and mark are
 * one atomic write, a repeated or late item is not above the mark, and a gap is refused.
 */
final class Deliveries {

  /** Inboxes whose memory is fetched together. */
  private static final int PREFETCH_INBOXES = 32;

  /** For fewer, the hint costs more than it saves. */
  private static final int PREFETCH_INBOXES_MIN = 4;

  /**
   * A copy that comes later than this after its original is found by its place, not by its time.
   * Part of the format.
   */
  private static final long PROMPT_MILLIS_MAX = 5_000;

  private final ApplyContext context;
  private final Withdrawals withdrawals;

  private final PendingMarks marks;

  /** Rows of the present command. */
  private int appendedCount;

  Deliveries(ApplyContext context) {
    this.context = context;
    this.marks = new PendingMarks(context.view, context.out);
    this.withdrawals = new Withdrawals(context, marks);
  }

  CommandResult apply(DeliveryWrite write) throws IOException {
    DeliveryOutcome.Builder outcome = DeliveryOutcome.newBuilder();
    appendedCount = 0;
    switch (write.getKindCase()) {
      case APPEND -> append(write, outcome);
      case WITHDRAW -> {
        if (write.getWithdraw().getDeleteAll()) {
          closeMarks(write);
        }
        outcome.addAllUnfinished(
            withdrawals.search(write.getConversation(), hash(write), write.getWithdraw()));
      }
      case NOTIFY -> takeNotices(write);
      case ERASE_FROM_INDEXES -> outcome.setNextFrom(eraseFromIndexes(write.getEraseFromIndexes()));
      case FIELDS_CHANGED -> noteFields(write);
      case FIELDS_SETTLED -> settleFields(write);
      case PUBLISH -> publish(write, outcome);
      case REPAIR_ROW -> withdrawals.repair(write.getRepairRow());
      case REPAIR_MEMBERSHIP -> repairMembership(write);
      case REPAIRED_STAMP -> RepairStamp.put(context.out, write.getRepairedStamp());
      case KIND_NOT_SET -> throw new IllegalStateException("a delivery of no kind");
    }
    return new CommandResult.Delivered(outcome.setAppendedCount(appendedCount).build());
  }

  private void append(DeliveryWrite write, DeliveryOutcome.Builder outcome) throws IOException {
    InboxAppend append = write.getAppend();
    HashCode conversation = hash(write);
    List<byte[]> values = new ArrayList<>(append.getItemsCount());
    append.getItemsList().forEach(item -> values.add(item.getEntry().toByteArray()));
    List<byte[]> inboxes = new ArrayList<>(append.getUsersCount());
    List<byte[]> keys = new ArrayList<>(append.getUsersCount());
    for (ByteString user : append.getUsersList()) {
      inboxes.add(user.toByteArray());
      keys.add(TaggedKeys.mark(inboxes.getLast(), conversation));
    }
    for (int i = 0; i < inboxes.size(); i++) {
      int end = Math.min(i + PREFETCH_INBOXES, inboxes.size());
      if (i % PREFETCH_INBOXES == 0 && end - i >= PREFETCH_INBOXES_MIN) {
        context.view.prefetchHeads(inboxes.subList(i, end));
        context.view.prefetchRecords(RecordTables.TAGGED, keys.subList(i, end));
      }
      InboxMark before = marks.mark(keys.get(i));
      InboxMark.Builder mark = before.toBuilder();
      if (before.getThrough() < append.getPrevious()
          || !fill(inboxes.get(i), append, values, mark)) {
        outcome.addBehindBuilder().setUser(append.getUsers(i)).setThrough(mark.getThrough());
      }
      marks.put(inboxes.get(i), keys.get(i), before, mark.build());
    }
  }

  /** Appends what an inbox lacks, and moves its mark. False if it could not take everything. */
  private boolean fill(byte[] user, InboxAppend append, List<byte[]> values, InboxMark.Builder mark)
      throws IOException {
    ApplyContext.Timeline inbox = context.timeline(user);
    // An inbox that was written again after an erasure has its time in its epoch.
    boolean mayBeErased = !inbox.head().exists() || inbox.head().epoch() != 0;
    long erasedAtMillis = mayBeErased ? erasedAtMillis(user) : 0;
    for (int i = 0; i < values.size(); i++) {
      InboxItem item = append.getItems(i);
      boolean isErased = erasedAtMillis != 0 && item.getTimeMs() <= erasedAtMillis;
      if (item.getSequenceId() > mark.getThrough() && !isErased) {
        if (!add(inbox, item, values.get(i))) {
          return false;
        }
        if (item.getOnlyChanges()) {
          IndexEntries.addChanges(mark, item);
        } else {
          long row = context.isActive(ClusterVersion.V0_7) ? inbox.head().lastSequenceId() : 0;
          IndexEntries.addMessage(mark, UnsafeByteOperations.unsafeWrap(user), item, row);
          notePlace(user, inbox.head(), item, mark);
        }
        mark.setThrough(item.getSequenceId());
      }
    }
    mark.setThrough(Math.max(mark.getThrough(), append.getThrough()));
    if (append.hasFollow() && takesFollow(mark, append.getFollowEpoch())) {
      if (!add(inbox, append.getFollow(), append.getFollow().getEntry().toByteArray())) {
        return false;
      }
      mark.setFollows(true).setFollowEpoch(append.getFollowEpoch());
    }
    return true;
  }

  /**
   * A negative epoch is that of a return to a small group. If the mark is of a large one, a restore
   * has undone its growth. A late write may look the same, and then only adds a needless row.
   */
  private boolean takesFollow(InboxMark.Builder mark, long epoch) {
    return !mark.getFollows()
        || mark.getFollowEpoch() < epoch
        || (epoch < 0 && mark.getFollowEpoch() >= 0 && context.isActive(ClusterVersion.V0_7));
  }

  /** False if there is no id for the row: a MONOTONIC inbox has one for each command. */
  private boolean add(ApplyContext.Timeline inbox, InboxItem item, byte[] value)
      throws IOException {
    SequenceMode mode = context.state().options().sequenceMode();
    if (mode == SequenceMode.SEQUENCE_MODE_MANUAL
        || (mode != SequenceMode.SEQUENCE_MODE_DENSE && context.hasAppended(inbox))) {
      return false;
    }
    long millis = Math.max(context.appendMillis(inbox), item.getTimeMs());
    var _ = context.append(inbox, millis, EntryKind.ENTRY_KIND_MESSAGE_VALUE, value);
    appendedCount++;
    return true;
  }

  /** Keeps late copies of an erased conversation out, and lets a new one be followed. */
  private void closeMarks(DeliveryWrite write) throws IOException {
    CopyWithdrawal withdrawal = write.getWithdraw();
    HashCode conversation = hash(write);
    for (InboxSearch search : withdrawal.getInboxesList()) {
      byte[] user = search.getUser().toByteArray();
      if (context.head(user).exists() || context.erasedAtMillis(user) == 0) {
        byte[] key = TaggedKeys.mark(user, conversation);
        InboxMark before = marks.mark(key);
        long through = Math.max(before.getThrough(), withdrawal.getThrough());
        marks.put(
            user,
            key,
            before,
            before.toBuilder().clearFollows().clearFollowEpoch().setThrough(through).build());
      }
    }
  }

  /** When the erasure was ordered; 0 for none. A restore applies it again at a later time. */
  private long erasedAtMillis(byte[] timeline) throws IOException {
    return context.erasedAtMillis(timeline) == 0
        ? 0
        : ErasureMarks.orderedAtMillis(context.view, timeline);
  }

  private static HashCode hash(DeliveryWrite write) {
    return TaggedKeys.hash(write.getDeliveryId(), write.getConversation().toByteArray());
  }

  /** Notes where the inbox's last row lies, for {@link Withdrawals}. */
  private void notePlace(
      byte[] user, ApplyContext.Head inbox, InboxItem item, InboxMark.Builder mark)
      throws IOException {
    if (!mark.hasPlaces() && !context.isActive(ClusterVersion.V0_6)) {
      return;
    }
    long row = inbox.lastSequenceId();
    CopyPlaces.Builder places = placesOf(mark, row - 1);
    long delayMillis = inbox.lastMillis() - item.getTimeMs();
    if (delayMillis <= PROMPT_MILLIS_MAX) {
      places.setDelayMs(Math.max(places.getDelayMs(), delayMillis));
    } else {
      if (places.getLateThrough() == 0
          || (places.getLastRow() < row - 1
              && places.getLastRow() < context.view.firstRetainedSequenceId(user).orElse(0L))) {
        places.setLateAfter(mark.getThrough()).setFirstRow(row);
      }
      places.setLateThrough(item.getSequenceId()).setLastRow(row);
    }
    mark.setPlaces(places);
  }

  /** The copies of a mark without places may lie in any row so far. */
  private static CopyPlaces.Builder placesOf(InboxMarkOrBuilder mark, long lastRow) {
    return mark.hasPlaces() || mark.getThrough() == 0
        ? mark.getPlaces().toBuilder()
        : CopyPlaces.newBuilder().setLateThrough(mark.getThrough()).setLastRow(lastRow);
  }

  private void takeNotices(DeliveryWrite write) throws IOException {
    Notices all = write.getNotify();
    HashCode conversation = hash(write);
    for (Notice notice : all.getNoticesList()) {
      byte[] user = notice.getUser().toByteArray();
      byte[] key = TaggedKeys.mark(user, conversation);
      InboxMark before = marks.mark(key);
      // A repair removes the very version that it has found wrong.
      long knownVersion = before.getIndex().getVersion() - (notice.getErased() ? 1 : 0);
      if (all.getVersion() > knownVersion
          && (before.hasIndex() || erasedAtMillis(user) <= all.getTimeMs())) {
        IndexEntry entry =
            IndexEntries.noticed(
                before, write, notice, context.head(user).lastMillis(), context.commandNumber());
        if (entry.getMetaHash() != before.getIndex().getMetaHash()) {
          marks.putMeta(user, conversation, entry.getMetaHash() == 0 ? null : all.getMeta());
        }
        marks.put(
            user,
            key,
            before,
            before.toBuilder()
                .setIndex(entry)
                .setPlaces(placesOf(before, context.head(user).lastSequenceId()))
                .build());
      }
    }
  }

  private ByteString eraseFromIndexes(IndexErasurePage page) throws IOException {
    Set<ByteString> erased = Set.copyOf(page.getConversationsList());
    return new IndexErasure(
            context.view,
            marks,
            prefix -> erased.contains(UnsafeByteOperations.unsafeWrap(prefix)),
            context.commandNumber())
        .erasePage(page.getFrom());
  }

  /** A stranger has no entry, and a new member's first notice is still to come. */
  private void noteFields(DeliveryWrite write) throws IOException {
    byte[] user = write.getFieldsChanged().getUser().toByteArray();
    byte[] key = TaggedKeys.mark(user, hash(write));
    InboxMark before = marks.mark(key);
    if (!before.getIndex().getConversation().isEmpty()) {
      marks.put(
          user,
          key,
          before,
          before.toBuilder()
              .setIndex(before.getIndex().toBuilder().setChangeNumber(context.commandNumber()))
              .build());
    }
  }

  private void settleFields(DeliveryWrite write) throws IOException {
    byte[] key = MembershipRecords.key(write.getFieldsSettled().getUser(), write.getConversation());
    MetaRecord present = context.meta(key);
    if (present == null || present.version() == write.getFieldsSettled().getVersion()) {
      context.out.deleteRecord(RecordTables.DUE, key);
    }
  }

  private void publish(DeliveryWrite write, DeliveryOutcome.Builder outcome) throws IOException {
    for (NamedMember member : write.getPublish().getMembersList()) {
      byte[] key = MembershipRecords.key(member.getUser(), write.getConversation());
      MetaRecord present = context.meta(key);
      if (erasedAtMillis(key) > member.getState().getJoinTimeMs()) {
        outcome.addErasedUsers(member.getUser());
      } else if (version(present, write) < member.getState().getVersion()) {
        putMembership(key, present, member.getState(), write);
        if (write.getCountsCreated()) {
          outcome.setCreatedCount(outcome.getCreatedCount() + 1);
        }
      }
    }
  }

  private void repairMembership(DeliveryWrite write) throws IOException {
    MembershipRepair repair = write.getRepairMembership();
    byte[] key = MembershipRecords.key(repair.getUser(), write.getConversation());
    MetaRecord present = context.meta(key);
    if (present == null || version(present, write) != repair.getLostVersion()) {
      return;
    }
    if (repair.hasState()) {
      putMembership(key, present, repair.getState(), write);
    } else {
      context.deleteMeta(key, present);
    }
  }

  private void putMembership(
      byte[] key, @Nullable MetaRecord present, MemberState member, DeliveryWrite write)
      throws IOException {
    Message record = fields(present);
    if (context.isActive(ClusterVersion.V0_7)
        && record.containsFields(MembershipRecords.EXTRAS_FIELD)
        && MembershipRecords.version(record, write.getDeliveryId()) == MembershipRecords.FOREIGN) {
      record = record.toBuilder().removeFields(MembershipRecords.EXTRAS_FIELD).build();
    }
    Message merged = MembershipRecords.merge(record, member, write.getDeliveryId());
    var _ = context.putNextMeta(key, present, ProtoFormat.encode(merged));
  }

  private static long version(@Nullable MetaRecord record, DeliveryWrite write) throws IOException {
    return MembershipRecords.version(fields(record), write.getDeliveryId());
  }

  private static Message fields(@Nullable MetaRecord record) throws IOException {
    return record == null ? Message.getDefaultInstance() : Message.parseFrom(record.value());
  }
}
