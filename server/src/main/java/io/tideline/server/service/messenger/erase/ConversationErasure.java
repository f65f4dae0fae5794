package io.tideline.server.service.messenger.erase;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.ConversationWrite;
import io.tideline.proto.internal.v1.ListRostersRequest;
import io.tideline.proto.internal.v1.NamedMember;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.command.Command;
import io.tideline.server.command.delivery.MembershipRecords;
import io.tideline.server.service.admin.ErasureCalls;
import io.tideline.server.service.validate.Identifiers;
import java.util.ArrayList;
import java.util.List;

/**
 * Takes conversations out of inboxes and memberships, before they are erased. Lifetime: one job.
 */
final class ConversationErasure {
  private final Steps steps;

  /** Encoded identifiers and prefixes. */
  private final List<byte[]> keys;

  private final StoreFiles memberships;
  private final List<Long> erasureIds = new ArrayList<>();

  /** The membership records for the next erasure. */
  private final List<TimelineId> records = new ArrayList<>();

  private int recordBytes;
  private long closedCount;
  private boolean hasMetMembers;

  ConversationErasure(Steps steps, List<byte[]> keys) {
    this.steps = steps;
    this.keys = keys;
    this.memberships = new StoreFiles(steps, steps.cleanup().stores().memberships());
  }

  void run() throws Exception {
    forEach(this::close);
    long cleanedCount;
    do {
      cleanedCount = closedCount;
      removeCopies();
      forEach(this::close); // Some may have got their first members meanwhile.
    } while (closedCount > cleanedCount);
  }

  private void forEach(ConversationSteps.Visitor<ConversationSteps> visitor) throws Exception {
    for (byte[] key : keys) {
      ConversationSteps.forEach(
          steps, ListRostersRequest.newBuilder().setPrefix(ByteString.copyFrom(key)), visitor);
    }
  }

  private void close(ConversationSteps conversation) throws Exception {
    if (!conversation.state().getClosed()) {
      steps.report("closing conversations");
      conversation.write(ConversationWrite.newBuilder().setClose(true));
      closedCount++;
    }
  }

  private void removeCopies() throws Exception {
    steps.report("deleting the copies in inboxes");
    forEach(
        conversation -> {
          conversation.awaitDelivery();
          hasMetMembers |= conversation.state().getMembersVersion() != 0;
          conversation.forMembers(members -> addRecords(conversation.key(), members));
        });
    eraseRecords();
    while (!erasureIds.isEmpty()) {
      memberships.awaitErasure(erasureIds.removeLast());
    }
    if (hasMetMembers) {
      new StoreFiles(steps, steps.cleanup().stores().inboxes()).compact();
    }
  }

  private void addRecords(ByteString conversation, List<NamedMember> members) throws Exception {
    for (NamedMember member : members) {
      byte[] key = MembershipRecords.key(member.getUser(), conversation);
      if (records.size() == Command.Erase.PREFIXES_MAX
          || recordBytes + key.length > ErasureCalls.KEYS_BYTES_MAX) {
        eraseRecords();
      }
      records.add(Identifiers.decode(key));
      recordBytes += key.length;
    }
  }

  private void eraseRecords() throws Exception {
    if (!records.isEmpty()) {
      erasureIds.add(memberships.beginErasure(records));
      records.clear();
      recordBytes = 0;
    }
  }
}
