package io.tideline.server.service.user;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_QUOTA_EXCEEDED;

import com.google.common.util.concurrent.Striped;
import io.grpc.Status;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetCursorsResponse;
import io.tideline.proto.v1.ItemError;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.ErrorMapper;
import io.tideline.server.service.error.Failure;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.records.CursorCalls;
import java.util.ArrayList;
import java.util.HashMap;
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

  /**
   * Commits cursors of the user, unless he would have too many devices in a timeline. Where that
   * cannot be found out, the cursors of his devices fail, and no others.
   *
   * @param writer commits or sets them
   */
  Reply commit(
      CommitCursorsRequest request, Handler<CommitCursorsRequest> writer, CallContext context)
      throws Exception {
    Commit commit = new Commit(request, writer, context);
    Map<TimelineId, Set<String>> fresh = commit.newReaders();
    if (fresh.isEmpty()) {
      return commit.write();
    }
    Lock lock = locks.get(context.permit().callerName());
    commit.keepTime();
    context.awaitLock(lock);
    try {
      commit.requireRoom(fresh);
      return commit.write();
    } finally {
      lock.unlock();
    }
  }

  /** One call. */
  private final class Commit {
    private final CommitCursorsRequest request;
    private final Handler<CommitCursorsRequest> writer;
    private final CallContext context;

    /** Why his devices in a timeline are not known. */
    private final Map<TimelineId, ItemError> unknown = new HashMap<>();

    Commit(
        CommitCursorsRequest request, Handler<CommitCursorsRequest> writer, CallContext context) {
      this.writer = writer;
      this.request = request;
      this.context = context;
    }

    /** Before each wait: a partition that hangs must leave time for the others. */
    void keepTime() {
      if (request.getCursorsCount() > 1) {
        context.keepTimeToAnswer();
      }
    }

    /** The devices that have no cursor yet, by timeline. */
    Map<TimelineId, Set<String>> newReaders() throws Exception {
      Map<String, List<TimelineId>> named = new LinkedHashMap<>();
      for (Cursor cursor : request.getCursorsList()) {
        if (isOfADevice(cursor)) {
          named
              .computeIfAbsent(cursor.getReader(), _ -> new ArrayList<>())
              .add(cursor.getTimeline());
        }
      }
      if (named.size() > DEVICES_MAX) {
        throw tooMany(request.getStore(), named.size());
      }
      Map<TimelineId, Set<String>> fresh = new LinkedHashMap<>();
      int reads = 0;
      for (Map.Entry<String, List<TimelineId>> device : named.entrySet()) {
        keepTime();
        try {
          for (TimelineId timeline : withoutCursor(device.getKey(), device.getValue())) {
            fresh.computeIfAbsent(timeline, _ -> new HashSet<>()).add(device.getKey());
          }
        } catch (FailureException e) {
          noteUnknown(device.getValue(), e);
        }
        UserGate.chargeRead(++reads, context);
      }
      return fresh;
    }

    private boolean isOfADevice(Cursor cursor) {
      return !cursor.getReader().equals(context.userPermit().sub());
    }

    private List<TimelineId> withoutCursor(String reader, List<TimelineId> timelines)
        throws Exception {
      GetCursorsRequest ask =
          GetCursorsRequest.newBuilder()
              .setStore(request.getStore())
              .setReader(reader)
              .addAllTimelines(timelines)
              .build();
      GetCursorsResponse known =
          UserReplies.parse(
              cursors.get(ask, context), GetCursorsResponse.getDefaultInstance(), context);
      List<TimelineId> without = new ArrayList<>();
      for (int place = 0; place < timelines.size(); place++) {
        CursorResult result = known.getResults(place);
        if (result.hasError()) {
          unknown.put(timelines.get(place), result.getError());
        } else if (result.getCursor().getUpdateTimeMs() == 0) {
          without.add(timelines.get(place));
        }
      }
      return without;
    }

    void requireRoom(Map<TimelineId, Set<String>> fresh) throws Exception {
      int reads = 0;
      for (Map.Entry<TimelineId, Set<String>> timeline : fresh.entrySet()) {
        keepTime();
        try {
          requireRoomIn(request.getStore(), timeline.getKey(), timeline.getValue(), context);
        } catch (FailureException e) {
          noteUnknown(List.of(timeline.getKey()), e);
        }
        UserGate.chargeRead(++reads, context);
      }
    }

    /** Ends the call, unless a partition is away and the call has other cursors. */
    private void noteUnknown(List<TimelineId> timelines, FailureException e) {
      if (ErrorMapper.code(e.failure().reason()) != Status.Code.UNAVAILABLE) {
        throw e;
      }
      timelines.forEach(timeline -> unknown.put(timeline, ErrorMapper.toItemError(e.failure())));
      if (request.getCursorsList().stream().allMatch(c -> unknown.containsKey(c.getTimeline()))) {
        throw e;
      }
    }

    Reply write() throws Exception {
      if (unknown.isEmpty()) {
        return writer.handle(request, context);
      }
      CommitCursorsRequest.Builder rest = request.toBuilder();
      Map<Integer, ItemError> failed = new HashMap<>();
      for (int place = 0; place < request.getCursorsCount(); place++) {
        ItemError error = unknown.get(request.getCursors(place).getTimeline());
        if (error != null && isOfADevice(request.getCursors(place))) {
          failed.put(place, error);
          // Beyond the last id, so nothing moves, and the others keep their places.
          rest.getCursorsBuilder(place).setSequenceId(Sight.OPEN);
        }
      }
      keepTime();
      Reply reply = writer.handle(rest.build(), context);
      CommitCursorsResponse.Builder told =
          CommitCursorsResponse.newBuilder().mergeFrom(reply.bytes(), 0, reply.size());
      failed.forEach(
          (place, error) -> told.setResults(place, CursorResult.newBuilder().setError(error)));
      return Reply.of(told.build());
    }
  }

  private void requireRoomIn(
      String store, TimelineId timeline, Set<String> fresh, CallContext context) throws Exception {
    String devices = context.userPermit().sub() + "/";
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
                + " devices, and they may have "
                + DEVICES_MAX
                + " in a timeline; nothing was done. Use the name of a device that they no longer have")
        .withStore(store)
        .withField("cursors")
        .withValue(Integer.toString(count))
        .withLimit(DEVICES_MAX + " devices")
        .toException();
  }
}
