package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import com.google.common.base.Splitter;
import com.google.common.collect.Iterables;
import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.tideline.proto.v1.FieldOperation;
import io.tideline.proto.v1.PolicyRule;
import io.tideline.server.cluster.PeerCalls;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.messenger.device.Chat;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Walks every field of the requests with which end users act. Each is listed here as allowed or as
 * refused, and the node agrees. So a new field fails this test until somebody has decided.
 */
final class UserFieldsTest {
  /** By type: the allowed fields, a slash, and the refused ones. */
  private static final String DECIDED =
      """
      AppendRequest: store timeline message_key first_attempt_time_ms send_time_ms route member_message / message expected_last_sequence_id timed_message expiring_message
      MemberMessage: message sender /
      ChangeConversationRequest: store timeline guard update message request_id / join remove with_history members meta message_ttl_ms ending ban unban
      Guard: user / member_filter meta_filter is_new target_filter ignore_rules
      MessageChange: sequence_id only_own operations recall reaction / keep_fields condition keep_earlier delete or_member purge_earlier
      ReactionChange: kind user remove /
      FieldOperation: set remove / set_if_absent increment add_to_set remove_from_set
      UpdateMemberRequest: store timeline user operations request_id /
      ListMembersRequest: store timeline limit page_token /
      QueryMembersRequest: store timeline at_sequence_id unread_only limit page_token without_sender count_only / filter banned shared_filter
      SearchMessagesRequest: store scope query page entries_before entries_after allow_partial user /
      SearchScope: timelines prefix / meta
      SearchPage: sort limit page_token exact_total projection highlight / offset scores
      SortKey: field descending /
      Query: match phrase terms range exists bool search_box / prefix suffix wildcard geo_distance geo_box geo_polygon
      MatchQuery: field text minimum_match prefix each_word inner_words /
      PhraseQuery: field text / slop
      TermsQuery: field values words /
      RangeQuery: field from to exclude_from exclude_to /
      BoolQuery: must filter must_not should minimum_should_match /
      SearchBoxQuery: field text prefix /
      SendSignalRequest: store timeline user name text offset ttl_ms clear /
      TailSignalsRequest: store timelines user heartbeat_interval_ms /
      """;

  /** These say what is meant, and ask for nothing. A route is dropped. */
  private static final Set<String> VALUES =
      Set.of(
          "TimelineId",
          "TimelineList",
          "IdentifierValue",
          "Message",
          "Value",
          "Projection",
          "RouteHint");

  private final Set<String> walked = new TreeSet<>();
  private Channel ana;

  @Test
  void everyFieldOfAnEndUsersRequestIsAllowedOrRefused(@TempDir Path directory) throws Exception {
    InstantSource clock = InstantSource.system();
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(directory.resolve("data"), clock)) {
      Chat chat = new Chat(node, "chat", 10);
      PolicyRule rule =
          TestIssuer.member("chat").toBuilder()
              .setMembershipStore(chat.memberships())
              .addAllActions(TestIssuer.ACTIONS)
              .build();
      ana = callers.bearer(node, TestIssuer.create(node, "app", clock, rule).token("ana"));
      for (MethodDescriptor<?, ?> method : Visitor.served(node)) {
        if (!MethodRule.of(method).userActions().isEmpty()) {
          Message request = Visitor.requestOf(method).build();
          walk(method, request, "", UnaryOperator.identity(), Set.of());
        }
      }
    }
    assertThat(walked)
        .containsExactlyInAnyOrderElementsOf(
            DECIDED.lines().map(line -> line.substring(0, line.indexOf(':'))).toList());
  }

  /**
   * @param inRequest puts a message of this type into a whole request
   * @param above the types on the way here; one that has itself is entered once more
   */
  private void walk(
      MethodDescriptor<?, ?> method,
      Message empty,
      String path,
      UnaryOperator<Message> inRequest,
      Set<String> above) {
    Descriptor type = empty.getDescriptorForType();
    List<List<String>> decided = decided(type.getName());
    walked.add(type.getName());
    assertThat(type.getFields().stream().map(FieldDescriptor::getName))
        .as("the fields of %s; decide each in UserFields, and here", type.getName())
        .containsExactlyInAnyOrderElementsOf(Iterables.concat(decided));
    for (FieldDescriptor field : type.getFields()) {
      String name = path + field.getName();
      boolean isRefused = decided.getLast().contains(field.getName());
      Object sample = sample(empty, field);
      assertThat(refusesByName(method, inRequest.apply(with(empty, field, sample)), name))
          .as("whether %s of %s is refused", name, method.getBareMethodName())
          .isEqualTo(isRefused);
      if (!isRefused && sample instanceof Message inner && !above.contains(type.getName())) {
        String innerName = inner.getDescriptorForType().getName();
        if (!VALUES.contains(innerName)) {
          walk(
              method,
              inner,
              name + (field.isMapField() ? "[\"text\"]." : field.isRepeated() ? "[0]." : "."),
              filled -> inRequest.apply(with(empty, field, filled)),
              Sets.union(above, Set.of(type.getName())));
        }
      }
    }
  }

  private static List<List<String>> decided(String type) {
    String line =
        DECIDED.lines().filter(one -> one.startsWith(type + ":")).findFirst().orElse(type + ": /");
    return Stream.of(line.substring(type.length() + 1).split("/", -1))
        .map(names -> Splitter.on(' ').omitEmptyStrings().splitToList(names))
        .toList();
  }

  private static Object sample(Message empty, FieldDescriptor field) {
    if (field.isMapField()) {
      return FieldOperation.getDefaultInstance();
    }
    return switch (field.getJavaType()) {
      case INT -> 1;
      case LONG -> 1L;
      case FLOAT -> 1f;
      case DOUBLE -> 1d;
      case BOOLEAN -> true;
      case STRING -> "chat";
      case BYTE_STRING -> ByteString.copyFromUtf8("x");
      case ENUM -> field.getEnumType().getValues().getLast();
      case MESSAGE -> empty.newBuilderForType().newBuilderForField(field).build();
    };
  }

  private static Message with(Message empty, FieldDescriptor field, Object value) {
    Message.Builder builder = empty.toBuilder();
    if (field.isMapField()) {
      Descriptor entry = field.getMessageType();
      return builder
          .addRepeatedField(
              field,
              builder
                  .newBuilderForField(field)
                  .setField(entry.findFieldByName("key"), "text")
                  .setField(entry.findFieldByName("value"), value)
                  .build())
          .build();
    }
    return (field.isRepeated()
            ? builder.addRepeatedField(field, value)
            : builder.setField(field, value))
        .build();
  }

  /** Every request fails, for want of a conversation or an index. Only the cause differs. */
  private boolean refusesByName(MethodDescriptor<?, ?> method, Message request, String name) {
    FieldDescriptor store = request.getDescriptorForType().findFieldByName("store");
    byte[] bytes = request.toBuilder().setField(store, "chat").build().toByteArray();
    var raw = method.toBuilder(PeerCalls.BYTES, PeerCalls.BYTES).build();
    StatusRuntimeException thrown =
        catchThrowableOfType(
            StatusRuntimeException.class,
            () ->
                ClientCalls.blockingServerStreamingCall(ana, raw, CallOptions.DEFAULT, bytes)
                    .next());
    return Callers.detail(thrown).getReason() == ERROR_REASON_PERMISSION_DENIED
        && String.valueOf(thrown.getMessage()).contains(": " + name + " is not for end users");
  }
}
