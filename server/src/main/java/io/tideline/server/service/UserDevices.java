package io.tideline.server.service;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;

import com.google.common.util.concurrent.Striped;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetCursorsResponse;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.service.Marshallers.Reply;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.locks.Lock;

/**
 * Keeps a user to a few readers "SUB/DEVICE" in a timeline. They stay for as long as it does, so he
 * could fill the disks with them.
 *
 * <p>Threading: safe for many threads. Commits of a user that make readers take turns on each node;
 * through several nodes at once he can get as many on each.
 */
final class UserDevices {
  /** More than a person goes through. */
  static final int DEVICES_MAX = 32;

  /** A lock is held while partitions answer, so users should seldom share one. */
  private static final int LOCKS = 1 << 16;

  private final CursorCalls cursors;
  private final Striped<Lock> locks = Striped.lazyWeakLock(LOCKS);

  UserDevices(CursorCalls cursors) {
    this.cursors = cursors;
  }

  /** Commits cursors of the user, unless he would have too many devices in a timeline. */
  Reply commit(CommitCursorsRequest request, CallContext context) throws Exception {
    Map<TimelineId, Set<String>> fresh = newReaders(request, context);
    if (fresh.isEmpty()) {
      return cursors.commit(request, context);
    }
    Lock lock = locks.get(context.permit().callerName());
    context.awaitLock(lock);
    try {
      int reads = 0;
      for (Map.Entry<TimelineId, Set<String>> timeline : fresh.entrySet()) {
        requireRoom(request.getStore(), timeline.getKey(), timeline.getValue(), context);
        UserGate.chargeRead(++reads, context);
      }
      return cursors.commit(request, context);
    } finally {
      lock.unlock();
    }
  }

  /** The devices that may have no cursor yet, by timeline. */
  private Map<TimelineId, Set<String>> newReaders(CommitCursorsRequest request, CallContext context)
      throws Exception {
    Map<String, List<TimelineId>> named = new LinkedHashMap<>();
    for (Cursor cursor : request.getCursorsList()) {
      if (!cursor.getReader().equals(UserGate.permit(context).sub())) {
        named.computeIfAbsent(cursor.getReader(), _ -> new ArrayList<>()).add(cursor.getTimeline());
      }
    }
    if (named.size() > DEVICES_MAX) {
      throw tooMany(request.getStore(), named.size());
    }
    Map<TimelineId, Set<String>> fresh = new LinkedHashMap<>();
    int reads = 0;
    for (Map.Entry<String, List<TimelineId>> device : named.entrySet()) {
      GetCursorsRequest ask =
          GetCursorsRequest.newBuilder()
              .setStore(request.getStore())
              .setReader(device.getKey())
              .addAllTimelines(device.getValue())
              .build();
      GetCursorsResponse known =
          UserReplies.parse(
              cursors.get(ask, context), GetCursorsResponse.getDefaultInstance(), context);
      UserGate.chargeRead(++reads, context);
      for (int place = 0; place < ask.getTimelinesCount(); place++) {
        if (known.getResults(place).getCursor().getUpdateTimeMs() == 0) {
          fresh.computeIfAbsent(ask.getTimelines(place), _ -> new HashSet<>()).add(device.getKey());
        }
      }
    }
    return fresh;
  }

  private void requireRoom(
      String store, TimelineId timeline, Set<String> fresh, CallContext context) throws Exception {
    String devices = UserGate.permit(context).sub() + "/";
    ListCursorsRequest ask =
        ListCursorsRequest.newBuilder()
            .setStore(store)
            .setTimeline(timeline)
            .setPageToken(CursorCalls.token(devices))
            .setLimit(DEVICES_MAX)
            .build();
    Set<String> all = new HashSet<>(fresh);
    for (Cursor cursor :
        UserReplies.parse(
                cursors.list(ask, context), ListCursorsResponse.getDefaultInstance(), context)
            .getCursorsList()) {
      if (cursor.getReader().startsWith(devices)) {
        all.add(cursor.getReader());
      }
    }
    if (all.size() > DEVICES_MAX) {
      throw tooMany(store, all.size());
    }
  }

  private static FailureException tooMany(String store, int count) {
    return Failure.of(
            ERROR_REASON_QUOTA_EXCEEDED,
            "cursors would give the user "
                + count
                + " devices, and he may have "
                + DEVICES_MAX
                + " in a timeline; nothing was done. Use the name of a device that he has no more")
        .withStore(store)
        .withField("cursors")
        .withValue(Integer.toString(count))
        .withLimit(DEVICES_MAX + " devices")
        .toException();
  }
}
