package io.tideline.server.service.repair;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.ClusterVersion;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.MemberState;
import io.tideline.server.command.Command;
import io.tideline.server.command.IdFloor;
import io.tideline.server.command.MessageRows;
import io.tideline.server.command.PartitionOptions;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.delivery.DeliveryWrites;
import io.tideline.server.command.delivery.MemberNotices;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.erasure.Progress;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.routing.DeliveryStores;
import io.tideline.server.service.routing.PartitionReads;
import io.tideline.server.service.routing.Stores;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Writes the membership records that applications have deleted, and the users' indexes. Unlike a
 * {@link ConversationWalk} it bypasses the courier, so it holds up no delivery. That walk follows
 * if writes were lost too.
 */
final class RosterWalk implements Walk {

  private final Stores stores;
  private boolean hasLostWrites;
  private byte[] from = TaggedKeys.consumersEnd();
  private @Nullable Walk following;
  private long createdCount;

  RosterWalk(Stores stores, boolean hasLostWrites) {
    this.stores = stores;
    this.hasLostWrites = hasLostWrites;
  }

  @Override
  public Progress step(Partition partition, StoreDescriptor conversations, CallContext context)
      throws Exception {
    if (following != null) {
      return following.step(partition, conversations, context);
    }
    List<DeliveryWrite.Builder> page = new ArrayList<>();
    List<DeliveryWrite.Builder> notices;
    byte[] next;
    try (ReadView view = PartitionReads.view(partition, context)) {
      if (!PartitionOptions.isActiveIn(view, ClusterVersion.V0_6)) {
        return Progress.WAITING; // Until then, a later change would give no notice.
      }
      hasLostWrites |= IdFloor.read(view).timeMillis() != 0;
      next = read(view, page);
      notices = notices(view, page, conversations);
    }
    DeliveryStores all = stores.requireDelivery(conversations.name(), context);
    for (DeliveryOutcome outcome :
        write(
            page,
            all.memberships(),
            it -> it.getPublish().getMembers(0).getUser().concat(it.getConversation()),
            conversations,
            context)) {
      createdCount += outcome.getCreatedCount();
    }
    var _ =
        write(
            notices,
            all.inboxes(),
            it -> it.getNotify().getNotices(0).getUser(),
            conversations,
            context);
    if (next != null) {
      from = next;
    } else if (hasLostWrites) {
      following = new ConversationWalk();
    } else {
      return Progress.DONE;
    }
    return Progress.MOVED;
  }

  @Override
  public String report() {
    return createdCount == 0
        ? ""
        : "wrote %d membership records that were deleted or overwritten".formatted(createdCount);
  }

  /** Fills a page, and returns where the next begins; null after the last. */
  private byte @Nullable [] read(ReadView view, List<DeliveryWrite.Builder> page)
      throws IOException {
    int count = 0;
    long bytes = 0;
    try (RecordCursor records = view.records(RecordTables.TAGGED, from, null)) {
      while (records.next()) {
        byte[] key = records.key();
        if (++count > Inspections.PROBES_MAX
            || bytes > PAGE_BYTES_MAX / DeliveryWrites.NOTICE_RECORDS) {
          return key;
        }
        byte[] conversation = TaggedKeys.timeline(key);
        if (TaggedKeys.isMember(conversation, key) && hasRecords(view, conversation)) {
          MemberState member = MemberState.parseFrom(records.value());
          bytes += key.length + member.getSerializedSize();
          // The record of an unsettled change may be missing without any damage.
          boolean isSettled = view.record(RecordTables.DUE, key).isEmpty();
          page.add(
              DeliveryWrite.newBuilder()
                  .setCountsCreated(isSettled)
                  .setConversation(ByteString.copyFrom(conversation)));
          page.getLast()
              .getPublishBuilder()
              .addMembersBuilder()
              .setUser(ByteString.copyFrom(TaggedKeys.user(conversation, key)))
              .setState(member);
        }
      }
    }
    return null;
  }

  /** Those of a closed conversation are being erased. */
  private static boolean hasRecords(ReadView view, byte[] conversation) throws IOException {
    return ConversationRecords.state(view, conversation)
        .filter(ConversationState::getClosed)
        .isEmpty();
  }

  /** Each bears the time of its join, so the inbox of an erased user skips it. */
  private static List<DeliveryWrite.Builder> notices(
      ReadView view, List<DeliveryWrite.Builder> page, StoreDescriptor conversations)
      throws IOException {
    List<DeliveryWrite.Builder> writes = new ArrayList<>();
    long version = IdFloor.versionOf(view);
    MemberNotices notices = null;
    for (DeliveryWrite.Builder member : page) {
      ByteString name = member.getConversation();
      if (notices == null || !writes.getLast().getConversation().equals(name)) {
        notices =
            new MemberNotices(
                view,
                MessageRows::scan,
                name.toByteArray(),
                conversations.options().getDelivery().getSenderField(),
                OptionalLong.empty(),
                false);
      }
      writes.add(
          DeliveryWrite.newBuilder()
              .setConversation(name)
              .setNotify(notices.of(member.getPublish().getMembersList(), 0).setVersion(version)));
    }
    return writes;
  }

  private List<DeliveryOutcome> write(
      List<DeliveryWrite.Builder> page,
      StoreDescriptor store,
      Function<DeliveryWrite.Builder, ByteString> timeline,
      StoreDescriptor conversations,
      CallContext context)
      throws Exception {
    Map<Long, List<Command.Deliver>> byPartition = new TreeMap<>();
    for (DeliveryWrite.Builder write : page) {
      write.setDeliveryId(conversations.options().getDeliveryId());
      byPartition
          .computeIfAbsent(
              store.partitionOf(timeline.apply(write).toByteArray()).partitionId(),
              _ -> new ArrayList<>())
          .add(new Command.Deliver(write.build()));
    }
    List<DeliveryOutcome> outcomes = new ArrayList<>();
    for (Map.Entry<Long, List<Command.Deliver>> batch : byPartition.entrySet()) {
      Partition target = stores.partition(store, store.partition(batch.getKey()).orElseThrow());
      context
          .awaitApplied(target.writeAll(batch.getValue()))
          .result()
          .forEach(result -> outcomes.add(result.outcome()));
    }
    return outcomes;
  }
}
