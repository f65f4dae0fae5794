package io.tideline.server.service.validate;

import com.google.common.base.Utf8;
import io.tideline.proto.v1.Filter;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.UserMemberships;
import io.tideline.server.service.error.Check;
import io.tideline.server.service.error.FieldPath;
import io.tideline.server.service.error.Limits;
import java.util.Map;

/** Rules for ListConversations that hold whatever the store. */
public final class ConversationValidator {

  private static final FieldPath READER = FieldPath.of("reader");
  private static final FieldPath MEMBERSHIPS = FieldPath.of("memberships");

  /** Each is checked for each unread message, and adds its name to each row. */
  private static final int COUNTS_MAX = 4;

  private static final int COUNT_NAME_BYTES_MAX = 64;

  private ConversationValidator() {}

  public static void validate(ListConversationsRequest request) {
    switch (request.getSelectionCase()) {
      case NAMED ->
          TimelineValidator.validateTimelineCount(
              FieldPath.of("named").field("timelines"), request.getNamed().getTimelinesCount());
      case PREFIX -> {}
      case MEMBERSHIPS -> validate(request.getMemberships());
      case SELECTION_NOT_SET ->
          Check.required(false, FieldPath.of("selection"), "set named, prefix or memberships");
    }
    validateUnread(request);
    validateCounts(request.getCountsMap());
    FilterValidator.validate(
        FieldPath.of("message_filter"), request.hasMessageFilter(), request.getMessageFilter());
    FilterValidator.validate(FieldPath.of("projection"), request.getProjection());
    FilterValidator.validate(FieldPath.of("meta"), request.getMeta());
    if (request.hasLimit()) {
      Check.range(
          FieldPath.of("limit"),
          request.getLimit(),
          1,
          Limits.PAGE_ENTRIES_MAX,
          "leave it unset for " + Limits.PAGE_ENTRIES_DEFAULT);
    }
    TimelineValidator.validateRead(FieldPath.of("read"), request.getRead());
  }

  private static void validate(UserMemberships memberships) {
    StoreValidator.validateName(MEMBERSHIPS.field("store"), memberships.getStore());
    FilterValidator.validate(
        MEMBERSHIPS.field("filter"), memberships.hasFilter(), memberships.getFilter());
    FilterValidator.validate(MEMBERSHIPS.field("projection"), memberships.getProjection());
  }

  static void validateCounts(Map<String, Filter> counts) {
    FieldPath path = FieldPath.of("counts");
    Check.countAtMost(path, counts.size(), COUNTS_MAX, "make a second call for the others");
    counts.forEach(
        (name, filter) -> {
          Check.fieldName(path, name);
          Check.bytes(
              path.key(name), Utf8.encodedLength(name), COUNT_NAME_BYTES_MAX, "shorten the name");
          FilterValidator.validate(path.key(name), true, filter);
        });
  }

  private static void validateUnread(ListConversationsRequest request) {
    if (request.getReader().isEmpty()) {
      Check.required(
          !request.hasUnreadFilter() && !request.hasUnreadLimit(),
          READER,
          "unread_filter and unread_limit need one");
      Check.required(request.getCountsCount() == 0, READER, "counts need one");
      return;
    }
    CursorValidator.validateNewReader(READER, request.getReader());
    FilterValidator.validate(
        FieldPath.of("unread_filter"), request.hasUnreadFilter(), request.getUnreadFilter());
    if (request.hasUnreadLimit()) {
      Check.range(
          FieldPath.of("unread_limit"),
          request.getUnreadLimit(),
          1,
          Limits.UNREAD_MAX,
          "leave it unset for " + Limits.UNREAD_DEFAULT);
    }
  }
}
