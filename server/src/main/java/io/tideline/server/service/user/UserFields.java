package io.tideline.server.service.user;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.MapEntry;
import com.google.protobuf.Message;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.BoolQuery;
import io.tideline.proto.v1.ChangeConversationRequest;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.Guard;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.MatchQuery;
import io.tideline.proto.v1.MemberMessage;
import io.tideline.proto.v1.MessageChange;
import io.tideline.proto.v1.PhraseQuery;
import io.tideline.proto.v1.Query;
import io.tideline.proto.v1.QueryMembersRequest;
import io.tideline.proto.v1.RangeQuery;
import io.tideline.proto.v1.ReactionChange;
import io.tideline.proto.v1.SearchBoxQuery;
import io.tideline.proto.v1.SearchMessagesRequest;
import io.tideline.proto.v1.SearchPage;
import io.tideline.proto.v1.SearchScope;
import io.tideline.proto.v1.SortKey;
import io.tideline.proto.v1.TermsQuery;
import io.tideline.proto.v1.UpdateMemberRequest;
import io.tideline.server.access.AccessRefusal;
import io.tideline.server.access.UserPermit;
import io.tideline.server.service.error.FieldPath;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The fields that an end user may set in the requests of their actions. Any other is refused by its
 * name, so a field that a request gains is closed to them until it is listed here.
 */
final class UserFields {
  /** A type without an entry is a value, such as an identifier, a message or a projection. */
  private static final Map<Descriptor, Set<String>> ALLOWED =
      Map.ofEntries(
          allow(
              AppendRequest.getDescriptor(),
              "store timeline member_message message_key first_attempt_time_ms send_time_ms route"),
          allow(MemberMessage.getDescriptor(), "message sender"),
          allow(
              ChangeConversationRequest.getDescriptor(),
              "store timeline guard update message request_id"),
          allow(Guard.getDescriptor(), "user"),
          allow(MessageChange.getDescriptor(), "sequence_id only_own operations recall reaction"),
          allow(ReactionChange.getDescriptor(), "kind user remove"),
          allow(FieldOperation.getDescriptor(), "set remove"),
          allow(UpdateMemberRequest.getDescriptor(), "store timeline user operations request_id"),
          allow(ListMembersRequest.getDescriptor(), "store timeline limit page_token"),
          allow(
              QueryMembersRequest.getDescriptor(),
              "store timeline at_sequence_id unread_only limit page_token without_sender count_only"),
          allow(
              SearchMessagesRequest.getDescriptor(),
              "store scope query page entries_before entries_after allow_partial user"),
          allow(SearchScope.getDescriptor(), "timelines prefix"),
          // Scores, and the limits of patterns and slop, depend on strangers' words.
          allow(
              SearchPage.getDescriptor(), "sort limit page_token exact_total projection highlight"),
          allow(SortKey.getDescriptor(), "field descending"),
          allow(Query.getDescriptor(), "match phrase terms range exists bool search_box"),
          allow(
              MatchQuery.getDescriptor(), "field text minimum_match prefix each_word inner_words"),
          allow(PhraseQuery.getDescriptor(), "field text"),
          allow(TermsQuery.getDescriptor(), "field values words"),
          allow(RangeQuery.getDescriptor(), "field from to exclude_from exclude_to"),
          allow(BoolQuery.getDescriptor(), "must filter must_not should minimum_should_match"),
          allow(SearchBoxQuery.getDescriptor(), "field text prefix"));

  private UserFields() {}

  private static Map.Entry<Descriptor, Set<String>> allow(Descriptor type, String names) {
    Set<String> fields = Set.of(names.split(" ", -1));
    assert fields.stream().allMatch(name -> type.findFieldByName(name) != null) : names;
    return Map.entry(type, fields);
  }

  /** Refuses a request that sets any other field. */
  static void require(Message request, String store, UserPermit permit) {
    require(FieldPath.ROOT, request, store, permit);
  }

  private static void require(FieldPath path, Message message, String store, UserPermit permit) {
    Set<String> allowed = ALLOWED.get(message.getDescriptorForType());
    if (allowed == null) {
      return;
    }
    Set<Integer> unknown = message.getUnknownFields().asMap().keySet();
    if (!unknown.isEmpty()) {
      throw refusal(path.field("field_" + Collections.min(unknown)), store, permit);
    }
    message
        .getAllFields()
        .forEach(
            (field, value) -> {
              if (!allowed.contains(field.getName())) {
                throw refusal(path.field(field.getName()), store, permit);
              }
              requireWithin(path.field(field.getName()), value, store, permit);
            });
  }

  private static void requireWithin(FieldPath path, Object value, String store, UserPermit permit) {
    if (value instanceof Message inner) {
      require(path, inner, store, permit);
    } else if (value instanceof List<?> elements) {
      for (int i = 0; i < elements.size(); i++) {
        if (elements.get(i) instanceof MapEntry<?, ?> entry) {
          requireWithin(path.key(entry.getKey().toString()), entry.getValue(), store, permit);
        } else {
          requireWithin(path.index(i), elements.get(i), store, permit);
        }
      }
    }
  }

  static AccessRefusal refusal(FieldPath path, String store, UserPermit permit) {
    return permit.deny(
        store,
        "an account",
        path + " is not for end users; leave it out, or ask the application's server");
  }
}
