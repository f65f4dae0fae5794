package io.tideline.server.simulation;

import com.google.protobuf.ByteString;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import java.util.Set;
import java.util.TreeSet;

/** Names what a page makes a device do again: its position, or a conversation that is rewound. */
final class Setbacks {
  /** It goes back, or begins a listing or a fall-back. */
  private static final String POSITION = "the position";

  private Setbacks() {}

  static Set<String> of(
      Simulation run, ByteString before, ByteString after, SyncInboxResponse page) {
    Set<String> setbacks = new TreeSet<>();
    if (startsOver(Device.parse(before), Device.parse(after))) {
      setbacks.add(POSITION);
    }
    for (DeviceEvent event : page.getEventsList()) {
      if (event.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_REWOUND) {
        setbacks.add(
            event.hasConversation() ? run.conversation(event.getConversation()).name : POSITION);
      }
    }
    return setbacks;
  }

  private static boolean startsOver(DevicePosition before, DevicePosition after) {
    return after.getInboxAfter() < before.getInboxAfter()
        || after.getState().getChangesAfter() < before.getState().getChangesAfter()
        || after.getRemovals().getChangesAfter() < before.getRemovals().getChangesAfter()
        || after.getState().getStamp() != before.getState().getStamp()
        || after.getRemovals().getStamp() != before.getRemovals().getStamp()
        || after.getDoubtedThrough() != before.getDoubtedThrough()
        || after.getInboxEpoch() != before.getInboxEpoch();
  }

  /** Those of the setbacks that a sync from the same position does not meet with a whole lease. */
  static Set<String> withoutCause(
      Simulation run, String user, SyncInboxRequest first, Set<String> setbacks) {
    Set<String> left = new TreeSet<>(setbacks);
    SyncInboxRequest.Builder request = first.toBuilder().clearPositionPatches();
    boolean hasMore = true;
    for (int pages = 0; hasMore && !left.isEmpty() && pages < Device.PAGES_MAX; pages++) {
      SyncInboxResponse page =
          InboxServiceGrpc.newBlockingStub(run.node.as(user)).syncInbox(request.build());
      left.removeAll(of(run, request.getPosition(), page.getPosition(), page));
      request.setPosition(page.getPosition());
      hasMore = page.getHasMore();
    }
    return left;
  }
}
