package io.tideline.server.service.repair;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.lsm.RecordCursor;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.internal.v1.ConversationOutcome;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.ConversationRecords;
import io.tideline.server.command.format.RecordTables;
import io.tideline.server.command.format.TaggedKeys;
import io.tideline.server.erasure.Progress;
import io.tideline.server.identifier.IdentifierCodec;
import io.tideline.server.replica.Partition;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.routing.PartitionReads;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Has the courier check all members of each conversation, which fills the inboxes and memberships
 * that were cut too early. It is done when the courier is.
 */
final class ConversationWalk implements Walk {

  private static final int PAGE_CONVERSATIONS = 200;

  private boolean hasAskedAll;

  /** Null at the beginning of each of the two passes. */
  private byte @Nullable [] from;

  @Override
  public Progress step(Partition partition, StoreDescriptor conversations, CallContext context)
      throws Exception {
    return hasAskedAll ? awaitCourier(partition, context) : ask(partition, context);
  }

  private Progress ask(Partition partition, CallContext context) throws Exception {
    List<Command.WriteConversation> rechecks = new ArrayList<>();
    List<byte[]> page;
    try (ReadView view = PartitionReads.view(partition, context)) {
      page = page(view, RecordTables.TAGGED);
      for (byte[] conversation : page) {
        if (ConversationRecords.state(view, conversation).isPresent()) {
          rechecks.add(
              new Command.WriteConversation(
                  ConversationWrite.newBuilder()
                      .setConversation(ByteString.copyFrom(conversation))
                      .setRecheck(true)
                      .build()));
        }
      }
    }
    if (!rechecks.isEmpty()
        && context
                .awaitApplied(partition.writeAll(rechecks))
                .result()
                .getFirst()
                .outcome()
                .getStatus()
            == ConversationOutcome.Status.NO_DELIVERY) {
      return Progress.WAITING; // The option is on its way to the partition.
    }
    hasAskedAll = page.isEmpty();
    from = hasAskedAll ? null : after(page.getLast());
    return Progress.MOVED;
  }

  private Progress awaitCourier(Partition partition, CallContext context) throws Exception {
    try (ReadView view = PartitionReads.view(partition, context)) {
      List<byte[]> page = page(view, RecordTables.DUE);
      for (byte[] conversation : page) {
        if (ConversationRecords.due(view, conversation)
            .filter(due -> due.getRecheckVersion() != 0)
            .isPresent()) {
          return Progress.WAITING;
        }
        from = after(conversation);
      }
      return page.isEmpty() ? Progress.DONE : Progress.MOVED;
    }
  }

  /** The next timelines that have records in a table. */
  private List<byte[]> page(ReadView view, int table) throws IOException {
    List<byte[]> page = new ArrayList<>();
    byte[] start = from == null ? TaggedKeys.consumersEnd() : from;
    while (page.size() < PAGE_CONVERSATIONS) {
      try (RecordCursor records = view.records(table, start, null)) {
        if (!records.next()) {
          break;
        }
        page.add(TaggedKeys.timeline(records.key()));
        start = after(page.getLast());
      }
    }
    return page;
  }

  private static byte[] after(byte[] timeline) {
    return Objects.requireNonNull(IdentifierCodec.prefixEnd(timeline));
  }
}
