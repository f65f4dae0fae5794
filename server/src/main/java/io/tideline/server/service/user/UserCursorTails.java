package io.tideline.server.service.user;

import com.google.common.collect.Lists;
import io.tideline.proto.internal.v1.CursorPage;
import io.tideline.proto.internal.v1.CursorQuery;
import io.tideline.proto.internal.v1.ReadCursorsRequest;
import io.tideline.proto.internal.v1.ReadCursorsResponse;
import io.tideline.proto.v1.TailCursorsRequest;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.access.UserPermit;
import io.tideline.server.service.call.CallContext;
import io.tideline.server.service.call.Marshallers.Reply;
import io.tideline.server.service.call.OpenStream;
import io.tideline.server.service.call.Outbound;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.UserErrors;
import io.tideline.server.service.records.CursorPages;
import io.tideline.server.service.tail.CursorTails;
import io.tideline.server.service.validate.CursorValidator;
import java.io.IOException;
import java.util.List;

/** Opens end users' tails of cursors. Each read of such a tail passes the {@link UserGate} anew. */
public final class UserCursorTails {
  private static final FieldPath TIMELINES = FieldPath.of("timelines");
  private static final FieldPath READER = FieldPath.of("reader");

  private final UserGate gate;
  private final CursorPages pages;
  private final CursorTails tails;

  public UserCursorTails(UserGate gate, CursorPages pages, CursorTails tails) {
    this.gate = gate;
    this.pages = pages;
    this.tails = tails;
  }

  public OpenStream open(TailCursorsRequest request, CallContext context, Outbound out)
      throws Exception {
    CursorValidator.validate(request);
    var _ = through(request, request.getTimelinesList(), context, _ -> new Reply(new byte[0], 0));
    return tails.open(request, (read, step) -> read(request, read, step), context, out);
  }

  private Reply read(TailCursorsRequest tail, ReadCursorsRequest request, CallContext context)
      throws Exception {
    List<TimelineId> timelines =
        Lists.transform(request.getQueriesList(), CursorQuery::getTimeline);
    return through(tail, timelines, context, _ -> cut(pages.read(request, context), context));
  }

  /** Reads if the user may have the tail's cursors in these of its timelines. */
  private Reply through(
      TailCursorsRequest tail, List<TimelineId> timelines, CallContext context, UserGate.Read read)
      throws Exception {
    String store = tail.getStore();
    UserPermit permit = context.userPermit();
    boolean isOfAll = tail.getReader().isEmpty();
    if (!isOfAll) {
      UserCursors.requireHis(READER, tail.getReader(), store, context);
    } else if (!permit.ruleOn(store).getReadCursors()) {
      throw permit.deny(
          store,
          "read_cursors",
          "the issuer's policy shows users only their own cursors here; name a reader");
    }
    return gate.read(
        store,
        timelines,
        place -> TIMELINES.index(tail.getTimelinesList().indexOf(timelines.get(place))),
        context,
        sights -> {
          if (isOfAll) {
            sights.forEach(sight -> UserGate.requireMember(sight, store, context));
          }
          return read.with(sights);
        });
  }

  private static Reply cut(Reply whole, CallContext context) throws IOException {
    if (!whole.hasResultWith(CursorPage.ERROR_FIELD_NUMBER)) {
      return whole;
    }
    ReadCursorsResponse.Builder cut =
        UserReplies.parse(whole, ReadCursorsResponse.getDefaultInstance(), context).toBuilder();
    for (CursorPage.Builder page : cut.getPagesBuilderList()) {
      if (page.hasError()) {
        page.setError(UserErrors.cut(page.getError()));
      }
    }
    return Reply.of(cut.build(), context);
  }
}
