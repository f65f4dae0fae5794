package io.tideline.server.simulation;

import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.simulation.SimulatedNode.INBOXES;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.Entry;
import io.tideline.proto.v1.Origin;
import io.tideline.proto.v1.OriginKind;
import io.tideline.server.identifier.IdentifierCodec;
import java.util.ArrayList;
import java.util.List;

/**
 * A user's scan of their inbox. A device would hide the courier's faults, because it reads the
 * conversation for what the inbox lacks.
 */
final class InboxCheck {

  private InboxCheck() {}

  static void check(Simulation run, String user) {
    List<Entry> inbox = MessageChecks.scanAll(run.node.as(user), INBOXES, user, 1_000);
    for (ConversationModel conversation : run.conversations.values()) {
      ByteString key =
          ByteString.copyFrom(IdentifierCodec.encode(timeline(conversation.name).getFieldsList()));
      List<Long> delivered = new ArrayList<>();
      for (Entry row : inbox) {
        Origin origin = row.getOrigin();
        // The application's own rows have no time, also once they are withdrawn.
        if (!origin.getConversation().equals(key) || origin.getAppendTimeMs() == 0) {
          continue;
        }
        run.transcript.reached(Rare.LARGE_GROUP, origin.getKind() == OriginKind.ORIGIN_KIND_FOLLOW);
        if (origin.getKind() == OriginKind.ORIGIN_KIND_COPY
            || origin.getKind() == OriginKind.ORIGIN_KIND_REFERENCE) {
          checkRow(run, conversation, user, row);
          delivered.add(origin.getSequenceId());
        } else if (origin.getKind() == OriginKind.ORIGIN_KIND_CHANGES
            && origin.getForgottenThrough() == 0) {
          // The row of a forget has an id that is not the user's. It outlives a restore.
          assertThat(conversation.messages.keySet())
              .as("the messages of %s, beside a CHANGES row", conversation)
              .doesNotContain(origin.getSequenceId());
        }
      }
      List<Long> owed =
          conversation.readableBy(user).stream()
              .filter(message -> message.inboxes.contains(user))
              .map(message -> message.id)
              .toList();
      assertThat(delivered).as("the ids of %s", conversation).isSorted().doesNotHaveDuplicates();
      assertThat(owed).as("the owed ids of %s", conversation).isSubsetOf(delivered);
    }
  }

  private static void checkRow(
      Simulation run, ConversationModel conversation, String user, Entry row) {
    MessageModel message = conversation.message(row.getOrigin().getSequenceId());
    assertThat(message.receivers.contains(user) || message.formerReaders.contains(user))
        .as("%s %d was sent to the user", conversation, message.id)
        .isTrue();
    if (message.mayKeepCopies || (message.isExpired && run.needsRest)) {
      return;
    }
    boolean hasText =
        row.getOrigin().getKind() == OriginKind.ORIGIN_KIND_COPY
            && conversation.readableBy(user).contains(message);
    assertThat(Content.of(row).text())
        .as("the copy of %s %d", conversation, message.id)
        .isEqualTo(hasText ? message.shownTo(user).text() : "");
    assertThat(Content.of(row).likes())
        .as("the set in the copy of %s %d", conversation, message.id)
        .isSubsetOf(message.content().likes());
  }
}
