package io.tideline.server.service.messenger.device;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.StatePosition;
import io.tideline.proto.internal.v1.StateRead;
import io.tideline.proto.v1.Filter;
import java.util.LinkedHashSet;
import java.util.OptionalInt;
import java.util.SequencedSet;
import org.jspecify.annotations.Nullable;

/**
 * The part of a {@link Position} that a device with state has in addition.
 *
 * <p>Invariant: a conversation whose row on the device may be wrong is in the queue, or the user's
 * log of changes, the backlog or the fall-back will bring it there.
 */
final class DeviceState {
  /** From this length on, the queue gets only what the events of a reply demand. */
  static final int QUEUE_MAX = 100;

  /** A device that is up to date gets a burst of so many ids whole. */
  private static final int LIVE_IDS_MAX = 100;

  /** All but the queue. */
  final StatePosition.Builder stored;

  final SequencedSet<ByteString> queue;
  final OptionalInt recent;

  /** What the rows count; null for all messages. */
  final @Nullable Filter messageFilter;

  DeviceState(StatePosition given, OptionalInt recent, @Nullable Filter messageFilter) {
    this.messageFilter = messageFilter;
    this.stored = given.toBuilder();
    this.queue = new LinkedHashSet<>(given.getQueueList());
    this.recent = recent;
  }

  /** Has a conversation's STATE sent before those of a listing. */
  void outdate(ByteString conversation) {
    if (!queue.contains(conversation)) {
      queue.addFirst(conversation);
    }
  }

  /**
   * Whether the queue has taken a conversation that cannot be read, so that the others can go on.
   */
  boolean defers(ByteString conversation) {
    return queue.contains(conversation) || (queue.size() < QUEUE_MAX && queue.add(conversation));
  }

  /** True until the conversations of its last rows are sent too. */
  boolean hasBacklog() {
    return stored.getBacklogThrough() != 0;
  }

  StateRead read(boolean withView, boolean catchesUp) {
    StateRead.Builder read =
        StateRead.newBuilder().setWithView(withView).setSkipAbove(catchesUp ? 0 : LIVE_IDS_MAX);
    recent.ifPresent(read::setRecent);
    if (withView && messageFilter != null) {
      read.setMessageFilter(messageFilter);
    }
    return read.build();
  }

  StatePosition encode() {
    return stored.clearQueue().addAllQueue(queue).build();
  }
}
