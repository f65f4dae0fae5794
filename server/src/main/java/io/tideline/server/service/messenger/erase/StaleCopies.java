package io.tideline.server.service.messenger.erase;

import io.tideline.manager.PartitionDescriptor;
import io.tideline.proto.internal.v1.ConversationState;
import io.tideline.proto.internal.v1.CopyWithdrawal;
import io.tideline.proto.internal.v1.DeliveryOutcome;
import io.tideline.proto.internal.v1.DeliveryWrite;
import io.tideline.proto.internal.v1.InboxSearch;
import io.tideline.proto.v1.Entry;
import io.tideline.server.command.Command;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.routing.DeliveryStores;
import java.util.ArrayList;
import java.util.List;

/** Turns delivered copies into references, where delivery itself would leave them. */
record StaleCopies(ConversationSteps conversation) {

  /** Withdraws the copies of these entries, which ascend. */
  void withdraw(List<Entry> entries) throws Exception {
    if (!entries.isEmpty()) {
      fromAll(
          CopyWithdrawal.newBuilder()
              .addAllSequenceIds(entries.stream().map(Entry::getSequenceId).toList())
              .setFromTimeMs(entries.getFirst().getAppendTimeMs()),
          entries.getFirst().getSequenceId(),
          entries.getLast().getSequenceId());
    }
  }

  void withdrawThrough(long sequenceId) throws Exception {
    if (sequenceId > 0) {
      fromAll(CopyWithdrawal.newBuilder().setThrough(sequenceId), 1, sequenceId);
    }
  }

  private void fromAll(CopyWithdrawal.Builder wanted, long lowest, long highest) throws Exception {
    ConversationState state = conversation.state();
    long lastCopied =
        state.hasLargeAfter()
            ? Math.max(state.getLargeAfter(), state.getAdoptedThrough())
            : highest;
    if (lowest > lastCopied) {
      return;
    }
    Steps steps = conversation.steps();
    CopyWithdrawal withdrawal =
        wanted
            .addAllIdentifierFields(steps.cleanup().stores().rows().identifierFields())
            .setAdoptedThrough(state.getAdoptedThrough())
            .build();
    conversation.forMembers(
        members -> {
          List<InboxSearch> left = new ArrayList<>();
          members.forEach(
              member -> left.add(InboxSearch.newBuilder().setUser(member.getUser()).build()));
          while (!left.isEmpty()) {
            steps.run(context -> inFirstPartition(withdrawal, left, context));
          }
        });
  }

  /** Writes one log entry, and replaces its searches by those that it has not finished. */
  private void inFirstPartition(
      CopyWithdrawal withdrawal, List<InboxSearch> left, CallContext context) throws Exception {
    Steps steps = conversation.steps();
    DeliveryStores all = steps.cleanup().present(context);
    PartitionDescriptor first = all.inboxes().partitionOf(left.getFirst().getUser().toByteArray());
    List<InboxSearch> searches =
        left.stream()
            .takeWhile(
                one ->
                    all.inboxes().partitionOf(one.getUser().toByteArray()).partitionId()
                        == first.partitionId())
            .toList();
    DeliveryWrite write =
        DeliveryWrite.newBuilder()
            .setDeliveryId(all.conversations().options().getDeliveryId())
            .setConversation(conversation.key())
            .setWithdraw(withdrawal.toBuilder().addAllInboxes(searches))
            .build();
    Partition partition = steps.handlers().stores().partition(all.inboxes(), first);
    DeliveryOutcome outcome =
        context
            .awaitApplied(partition.writeAll(List.of(new Command.Deliver(write))))
            .result()
            .getFirst()
            .outcome();
    left.subList(0, searches.size()).clear();
    left.addAll(0, outcome.getUnfinishedList());
  }
}
