package io.tideline.server.courier;

import com.google.protobuf.ByteString;
import io.tideline.lsm.ReadView;
import io.tideline.server.command.delivery.InboxRows;
import java.io.IOException;
import java.util.HashSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/**
 * What a conversation has got since the courier last looked, as far as it decides the {@link
 * Urgency} of its legs.
 *
 * @param least that of every leg
 * @param senders of the new messages; empty bytes for a message without one
 */
record Increment(Urgency least, Set<ByteString> senders) {
  /** More new messages are a backlog, and fill an entry by themselves. */
  private static final Stretch.Limits READ = new Stretch.Limits(16, 64 << 10, Long.MIN_VALUE);

  static final Increment URGENT = new Increment(Urgency.HIGH, Set.of());

  /**
   * @param known the work that has been looked at before
   */
  static Increment read(Conversation conversation, Progress known, Due next, ReadView view)
      throws IOException {
    Progress goal = next.goal();
    if (known.withdrawn() < goal.withdrawn()
        || known.recheckVersion() < goal.recheckVersion()
        || (next.work().getHasUnpublished() && known.membersVersion() < goal.membersVersion())) {
      return URGENT;
    }
    Urgency least =
        known.noticeVersion() < next.work().getNoticeVersion() ? Urgency.ORDINARY : Urgency.LOW;
    if (known.delivered() >= next.lastId()) {
      return new Increment(least, Set.of());
    }
    Stretch stretch = Stretch.read(view, conversation.key, next, known.delivered(), READ);
    if (stretch.through() < next.lastId() || !stretch.withdrawn().isEmpty()) {
      return URGENT;
    }
    Set<ByteString> senders = new HashSet<>();
    for (Stretch.Row row : stretch.rows()) {
      senders.add(
          row instanceof Stretch.Message message && message.value() != null
              ? InboxRows.senderOf(message.value(), conversation.source.route.senderField())
              : ByteString.EMPTY);
    }
    return new Increment(least, senders);
  }

  /**
   * @param onlyUser the one member of a leg; null if it has several
   */
  Urgency of(@Nullable ByteString onlyUser) {
    boolean isOwn =
        senders.isEmpty()
            || (senders.size() == 1 && onlyUser != null && senders.contains(onlyUser));
    return isOwn ? least : least.max(Urgency.ORDINARY);
  }
}
