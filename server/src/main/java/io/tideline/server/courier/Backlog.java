package io.tideline.server.courier;

import io.tideline.lsm.ReadView;
import io.tideline.proto.v1.PartitionBacklog;
import java.io.IOException;

/**
 * Adds up what waits in one partition. What is delivered does not count, even if it is not settled.
 */
final class Backlog {
  private long conversations;
  private long entries;
  private long lagMillis;

  /** Counts a conversation that is in memory. */
  void add(Due due, Conversation.Status status, long nowMillis) {
    Progress progress = status.progress();
    if (!progress.covers(due.goal())) {
      add(
          Math.clamp(due.lastId() - progress.delivered(), 0, due.entries()),
          nowMillis - Math.min(nowMillis, status.waitingSinceMillis()));
    }
  }

  /** Counts one that is not. Its first waiting entry tells the lag. */
  void add(Due due, ReadView view, byte[] conversation, long timeMillis) throws IOException {
    add(
        due.entries(),
        timeMillis
            - Due.timeAfter(view, conversation, due.work().getDeliveredThrough())
                .orElse(timeMillis));
  }

  private void add(long waiting, long millis) {
    conversations++;
    entries += waiting;
    lagMillis = Math.max(lagMillis, millis);
  }

  long conversations() {
    return conversations;
  }

  PartitionBacklog.Builder toProto() {
    return PartitionBacklog.newBuilder()
        .setConversations(conversations)
        .setEntries(entries)
        .setLagMs(lagMillis);
  }
}
