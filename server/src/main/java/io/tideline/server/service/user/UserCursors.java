package io.tideline.server.service.user;

import com.google.common.base.Utf8;
import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.tideline.manager.StoreDescriptor;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CommitCursorsResponse;
import io.tideline.proto.v1.CountUnreadRequest;
import io.tideline.proto.v1.CountUnreadResponse;
import io.tideline.proto.v1.Cursor;
import io.tideline.proto.v1.CursorResult;
import io.tideline.proto.v1.GetCursorsRequest;
import io.tideline.proto.v1.GetCursorsResponse;
import io.tideline.proto.v1.ListCursorsRequest;
import io.tideline.proto.v1.ListCursorsResponse;
import io.tideline.proto.v1.SetCursorsRequest;
import io.tideline.proto.v1.UnreadResult;
import io.tideline.server.access.UserPermit;
import io.tideline.server.messenger.Sight;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Handler;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.error.FailureException;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.service.read.TimelineReads;
import io.tideline.server.service.records.CursorCalls;
import io.tideline.server.service.records.CursorWrites;
import io.tideline.server.service.validate.CursorValidator;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/**
 * CursorService for end users. The readers of the user "ana" are "ana" and "ana/ANYTHING". The
 * cursors of others are for members whose rule has {@code read_cursors}. See {@link UserGate}.
 */
public final class UserCursors {
  private static final FieldPath CURSORS = FieldPath.of("cursors");
  private static final FieldPath TIMELINE = FieldPath.of("timeline");
  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final FieldPath READER = FieldPath.of("reader");

  private final UserGate gate;
  private final CursorCalls cursors;
  private final TimelineReads reads;
  private final UserDevices devices;
  private final CursorWrites writes;

  public UserCursors(UserGate gate, CursorCalls cursors, CursorWrites writes, TimelineReads reads) {
    this.reads = reads;
    this.gate = gate;
    this.cursors = cursors;
    this.writes = writes;
    this.devices = new UserDevices(cursors);
  }

  private static boolean isHis(String reader, CallContext context) {
    String sub = context.userPermit().sub();
    return reader.equals(sub) || reader.startsWith(sub + "/");
  }

  static void requireHis(FieldPath path, String reader, String store, CallContext context) {
    if (!isHis(reader, context)) {
      UserPermit permit = context.userPermit();
      throw permit.deny(
          store,
          "the reader",
          path
              + " must be of the reader \""
              + permit.sub()
              + "\" or \""
              + permit.sub()
              + "/DEVICE\"");
    }
  }

  public Reply commit(CommitCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    return move(request, writes::commit, context);
  }

  public Reply set(SetCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    return move(
        CommitCursorsRequest.newBuilder()
            .setStore(request.getStore())
            .addAllCursors(request.getCursorsList())
            .build(),
        (allowed, call) ->
            writes.set(
                request.toBuilder().clearCursors().addAllCursors(allowed.getCursorsList()).build(),
                call),
        context);
  }

  /** Has {@code write} make the moves that the user may make. */
  private Reply move(
      CommitCursorsRequest request, Handler<CommitCursorsRequest> write, CallContext context)
      throws Exception {
    for (int place = 0; place < request.getCursorsCount(); place++) {
      requireHis(
          CURSORS.index(place), request.getCursors(place).getReader(), request.getStore(), context);
    }
    return gate.read(
        request.getStore(),
        Lists.transform(request.getCursorsList(), Cursor::getTimeline),
        place -> CURSORS.index(place).field("timeline"),
        context,
        sights -> move(request, write, sights, context));
  }

  /** Whether an id beyond his ranges is beyond the last one, too, must not show. */
  private Reply move(
      CommitCursorsRequest request,
      Handler<CommitCursorsRequest> write,
      List<Sight> sights,
      CallContext context)
      throws Exception {
    CommitCursorsRequest.Builder within = request.toBuilder();
    for (int place = 0; place < sights.size(); place++) {
      if (request.getCursors(place).getSequenceId() > sights.get(place).top()) {
        // Beyond the last id, so nothing moves, and the others keep their places.
        within.getCursorsBuilder(place).setSequenceId(Sight.OPEN);
      }
    }
    Reply reply = devices.commit(within.build(), write, context);
    // Not by UserReplies: no want of memory may hide what was written.
    CommitCursorsResponse.Builder told =
        CommitCursorsResponse.newBuilder().mergeFrom(reply.bytes(), 0, reply.size());
    for (int place = 0; place < sights.size(); place++) {
      Cursor asked = request.getCursors(place);
      long top = sights.get(place).top();
      if (asked.getSequenceId() > top) {
        told.setResults(place, CursorWrites.beyond(top, place, asked, request.getStore()));
      } else {
        told.setResults(place, cut(told.getResults(place)));
      }
    }
    return Reply.of(told.build());
  }

  private static CursorResult cut(CursorResult result) {
    return result.hasError()
        ? result.toBuilder().setError(UserErrors.cut(result.getError())).build()
        : result;
  }

  public Reply get(GetCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    requireHis(READER, request.getReader(), request.getStore(), context);
    return gate.read(
        request.getStore(),
        request.getTimelinesList(),
        TIMELINES::index,
        context,
        _ -> {
          GetCursorsResponse whole =
              UserReplies.parse(
                  cursors.get(request, context), GetCursorsResponse.getDefaultInstance(), context);
          List<CursorResult> results = Lists.transform(whole.getResultsList(), UserCursors::cut);
          return Reply.of(whole.toBuilder().clearResults().addAllResults(results).build(), context);
        });
  }

  public Reply countUnread(CountUnreadRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    requireHis(READER, request.getReader(), request.getStore(), context);
    return gate.read(
        request.getStore(),
        request.getTimelinesList(),
        TIMELINES::index,
        context,
        sights -> countUnread(request, sights, context));
  }

  private Reply countUnread(CountUnreadRequest request, List<Sight> sights, CallContext context)
      throws Exception {
    CountUnreadResponse whole =
        UserReplies.parse(
            cursors.countUnread(request, context),
            CountUnreadResponse.getDefaultInstance(),
            context);
    StoreDescriptor store = gate.store(request.getStore(), context);
    SightedPages pages = SightedPages.after(reads, store, whole.getSessionToken(), context);
    SightedUnread counts =
        new SightedUnread(
            pages, store.options().getSequenceMode(), sights.size(), CursorCalls.wantsIds(request));
    CountUnreadResponse.Builder cut = CountUnreadResponse.newBuilder();
    for (int place = 0; place < sights.size(); place++) {
      UnreadResult result = whole.getResults(place);
      UnreadResult.Builder told = cut.addResultsBuilder();
      try {
        if (result.hasError()) {
          told.setError(UserErrors.cut(result.getError()));
        } else {
          told.setUnread(
              counts.cut(
                  result.getUnread(), request.getTimelines(place), sights.get(place).unread()));
        }
      } catch (FailureException | IOException e) {
        told.setError(UserErrors.toItemError(e));
      }
    }
    return Reply.of(cut.setSessionToken(pages.token()).build(), context);
  }

  public Reply list(ListCursorsRequest request, CallContext context) throws Exception {
    CursorValidator.validate(request);
    return gate.read(
        request.getStore(),
        List.of(request.getTimeline()),
        _ -> TIMELINE,
        context,
        sights ->
            sights.getFirst().isMember()
                    && context.userPermit().ruleOn(request.getStore()).getReadCursors()
                ? cursors.list(request, context)
                : Reply.of(own(request, context), context));
  }

  /** Between "ana" and "ana/" lie other users' readers, so these are two listings. */
  private ListCursorsResponse own(ListCursorsRequest request, CallContext context)
      throws Exception {
    String sub = context.userPermit().sub();
    List<Cursor> found = new ArrayList<>();
    ByteString from = request.getPageToken();
    ByteString seen = ByteString.EMPTY;
    if (from.isEmpty()) {
      ListCursorsResponse first =
          page(request.toBuilder().setPageToken(CursorCalls.token(sub)).setLimit(1), context);
      seen = first.getSessionToken();
      first.getCursorsList().stream()
          .filter(cursor -> cursor.getReader().equals(sub))
          .forEach(found::add);
      from = CursorCalls.token(sub + "/");
    }
    ByteString devices = CursorCalls.token(sub + "/");
    if (!from.startsWith(devices)) {
      throw CursorCalls.invalidToken();
    }
    ByteString next = ByteString.EMPTY;
    // A user with the longest name has no devices.
    if (Utf8.encodedLength(sub) < Limits.READER_BYTES_MAX) {
      ListCursorsResponse page = page(request.toBuilder().setPageToken(from), context);
      seen = page.getSessionToken();
      page.getCursorsList().stream()
          .filter(cursor -> isHis(cursor.getReader(), context))
          .forEach(found::add);
      next = page.getNextPageToken().startsWith(devices) ? page.getNextPageToken() : next;
    }
    if (found.size() > (request.hasLimit() ? request.getLimit() : Limits.PAGE_ENTRIES_DEFAULT)) {
      next = CursorCalls.token(found.removeLast().getReader());
    }
    return ListCursorsResponse.newBuilder()
        .addAllCursors(found)
        .setNextPageToken(next)
        .setSessionToken(seen)
        .build();
  }

  private ListCursorsResponse page(ListCursorsRequest.Builder ask, CallContext context)
      throws Exception {
    return UserReplies.parse(
        cursors.list(ask.build(), context), ListCursorsResponse.getDefaultInstance(), context);
  }
}
