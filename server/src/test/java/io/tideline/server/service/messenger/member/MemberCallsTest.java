package io.tideline.server.service.messenger.member;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_CONDITION_FAILED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_DELIVERY_BACKLOG;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_FEATURE_NOT_ACTIVE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_NOT_A_MEMBER;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_SEQUENCE_MODE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_STORE_NOT_FOUND;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_TOO_LARGE;
import static io.tideline.server.service.Refusals.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Message;
import com.google.protobuf.TextFormat;
import io.tideline.proto.v1.AdoptMembersRequest;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.AppendRequest;
import io.tideline.proto.v1.AwaitDeliveryRequest;
import io.tideline.proto.v1.ChangeMembersRequest;
import io.tideline.proto.v1.ChangeMembersResponse;
import io.tideline.proto.v1.ChangeStreamOptions;
import io.tideline.proto.v1.CreateStoreRequest;
import io.tideline.proto.v1.DeleteRequest;
import io.tideline.proto.v1.DeliveryServiceGrpc;
import io.tideline.proto.v1.DropStoreRequest;
import io.tideline.proto.v1.EraseRequest;
import io.tideline.proto.v1.ErasureServiceGrpc;
import io.tideline.proto.v1.GetMetaRequest;
import io.tideline.proto.v1.GetRequest;
import io.tideline.proto.v1.ListMembersRequest;
import io.tideline.proto.v1.ListMembersResponse;
import io.tideline.proto.v1.MemberServiceGrpc;
import io.tideline.proto.v1.PurgeStoreRequest;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.RecallRequest;
import io.tideline.proto.v1.RecoverStoreRequest;
import io.tideline.proto.v1.SetConversationTtlRequest;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The options of delivery, and MemberService, on a real node. Each test has stores of its own. */
@Tag("slow")
final class MemberCallsTest {
  private static final String FIELD =
      "identifier_schema { name: '%s' type: IDENTIFIER_TYPE_STRING }";
  private static final String TEAM = "store: '$' timeline { fields { string_value: 'team' } } ";
  private static final String TEXT =
      "message { fields { key: 'text' value { string_value: 'hi' } } }";
  private static final String DELIVERY =
      "delivery { inbox_store: '$_in' membership_store: '$_of' } ";

  @TempDir private static Path directory;
  private static TestNode node;
  private static MemberServiceGrpc.MemberServiceBlockingStub members;
  private static int tests;

  /** What $ stands for in requests. */
  private final String store = "chat" + tests++;

  @BeforeAll
  static void start() throws Exception {
    node = TestNode.start(directory);
    members = MemberServiceGrpc.newBlockingStub(node.channel());
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @BeforeEach
  void createTargets() {
    create("name: '$_in'" + FIELD.formatted("user"));
    create("name: '$_of'" + FIELD.formatted("user") + FIELD.formatted("conversation"));
  }

  @Test
  void onlyAMemberSendsAndTheMessageNamesThem() {
    createConversations(DELIVERY);
    assertThat(change(users("join", "eve", "ana", "bob", "kim") + TEXT).getSequenceId()).isOne();
    assertThat(change(users("remove", "bob", "stranger")).getChangedCount()).isOne();

    assertRefused(ERROR_REASON_NOT_A_MEMBER, () -> send("bob"));
    assertThat(send("ana")).isEqualTo(2);
    assertThat(
            node.timelines()
                .get(parse(GetRequest.class, TEAM + "sequence_id: 2"))
                .getEntry()
                .getMessage()
                .getFieldsOrThrow("sender")
                .getStringValue())
        .isEqualTo("ana");
    assertThat(listed()).containsExactly("ana", "eve", "kim");
    assertRefused(
        ERROR_REASON_INVALID_TOKEN,
        () -> members.listMembers(parse(ListMembersRequest.class, TEAM + "page_token: 'foreign'")));
    assertRefused(ERROR_REASON_IDENTIFIER_TYPE, () -> change("join { int64_value: 7 }"));
    assertRefused(ERROR_REASON_TOO_LARGE, () -> change(users("join", "n".repeat(4_090))));
    assertRefused(ERROR_REASON_TOO_LARGE, () -> send("n".repeat(4_090)));
    assertThat(
            node.timelines()
                .recall(parse(RecallRequest.class, TEAM + "sequence_id: 2"))
                .getChangeSequenceId())
        .isEqualTo(3);
    assertRefused(
        ERROR_REASON_CONDITION_FAILED,
        () -> node.timelines().delete(parse(DeleteRequest.class, TEAM + "sequence_id: 3")));
  }

  @Test
  void withoutItsInboxStoreAConversationTakesABoundedBacklogAndLosesNothing() {
    createConversations(DELIVERY.replace("}", "backlog_entries_max: 2 }"));
    change(users("join", "ana"));
    node.stores().dropStore(parse(DropStoreRequest.class, "name: '$_in'"));

    assertThat(List.of(send("ana"), send("ana"))).containsExactly(1L, 2L);
    assertThat(assertRefused(ERROR_REASON_DELIVERY_BACKLOG, () -> send("ana")).getRetryAfterMs())
        .isPositive();
    assertThat(
            assertRefused(ERROR_REASON_STORE_NOT_FOUND, () -> change(users("join", "bob")))
                .getStore())
        .isEqualTo(store + "_in");

    assertThat(change(users("remove", "ana", "stranger")).getChangedCount()).isOne();
    String record = "store: '$_of' timeline {" + users("fields", "ana", "team") + "}";
    assertThat(
            node.metas()
                .getMeta(parse(GetMetaRequest.class, record))
                .getMeta()
                .getFields()
                .getFieldsOrThrow("through")
                .getInt64Value())
        .isEqualTo(2);

    node.stores().recoverStore(parse(RecoverStoreRequest.class, "name: '$_in'"));
    awaitDelivery();
    assertThat(node.scanned(store + "_in", "ana")).isEqualTo(2);
  }

  @Test
  void adoptedMembersGetOnlyWhatFollows() {
    createConversations("");
    node.append(store, "team", "old");
    record("ana", "key: 'after' value { int64_value: 0 }");
    record("bob", "key: 'through' value { string_value: 'one' }");
    assertRefused(ERROR_REASON_FEATURE_NOT_ACTIVE, this::adopt);
    alter("$", "delivery", DELIVERY);
    assertThat(
            assertRefused(ERROR_REASON_CONDITION_FAILED, this::adopt)
                .getTimeline()
                .getFields(0)
                .getStringValue())
        .isEqualTo("bob");
    record("bob", "key: 'through' value { int64_value: 99 }");

    assertThat(List.of(adopt(), adopt())).containsExactly(2, 0);
    assertThat(listed()).containsExactly("ana");
    send("ana");
    awaitDelivery();
    assertThat(node.scanned(store + "_in", "ana")).isOne();
    assertThat(node.scanned(store + "_in", "bob")).isZero();
  }

  @Test
  void aTtlEndsHistoryOnlyIfTheRequestSaysSo() {
    createConversations(DELIVERY);
    node.timelines()
        .append(
            parse(AppendRequest.class, TEAM + "timed_message { append_time_ms: 5 " + TEXT + "}"));
    node.append(store, "team", "new");
    SetConversationTtlRequest day =
        parse(SetConversationTtlRequest.class, TEAM + "ttl_ms: 86400000");

    assertRefused(ERROR_REASON_CONDITION_FAILED, () -> members.setConversationTtl(day));
    assertThat(node.scanned(store, "team")).isEqualTo(2);
    members.setConversationTtl(day.toBuilder().setRemoveOlder(true).build());
    assertThat(node.scanned(store, "team")).isOne();
  }

  @Test
  void deliveryCannotBeSwitchedOff() {
    createConversations(DELIVERY);

    assertThat(assertRefused(ERROR_REASON_REQUIRED, () -> alter("$", "delivery", "")).getField())
        .isEqualTo("options.delivery");
    assertThat(alter("$", "ttl_ms", "").hasDelivery()).isTrue();
  }

  @Test
  void theClusterGivesTheIdsAndKeepsThem() {
    String options = DELIVERY + "delivery_id: 7 changes { retention_ms: 5000 stream_id: 7 }";
    StoreOptions first = createConversations(options);
    long streamId = first.getChanges().getStreamId();
    assertThat(List.of(first.getDeliveryId(), streamId)).doesNotContain(0L, 7L);
    assertThat(createConversations(options)).as("a retry").isEqualTo(first);

    node.switchDeliveryOff(store);
    assertThat(alter("$", "delivery", options)).isEqualTo(first);
    assertThat(alter("$", "changes", options)).isEqualTo(first);
    alter("$", "changes", "changes { retention_ms: 7000 }");
    ChangeStreamOptions longer =
        alter("$", "changes", "changes { retention_ms: 9000 }").getChanges();
    assertThat(longer.getStreamId()).isEqualTo(streamId);
    assertThat(longer.getEarlierRetentionMs()).isEqualTo(5_000);
    alter("$", "changes", "");
    assertThat(alter("$", "changes", options).getChanges().getStreamId()).isNotIn(0L, streamId);
  }

  @Test
  void whatDeliveryHasWrittenIsNeitherOverlookedNorInherited() {
    createConversations(DELIVERY);
    change(users("join", "ana"));
    node.switchDeliveryOff(store);
    EraseRequest erase = parse(EraseRequest.class, TEAM.replace("timeline", "timelines"));
    assertRefused(
        ERROR_REASON_CONDITION_FAILED,
        () -> ErasureServiceGrpc.newBlockingStub(node.channel()).erase(erase));
    create("name: '$_other'" + FIELD.formatted("user"));
    assertThat(
            assertRefused(
                    ERROR_REASON_CONDITION_FAILED,
                    () -> alter("$", "delivery", DELIVERY.replace("$_in", "$_other")))
                .getLimit())
        .isEqualTo(store + "_in");

    node.stores().dropStore(parse(DropStoreRequest.class, "name: '$'"));
    node.stores().purgeStore(parse(PurgeStoreRequest.class, "name: '$'"));
    assertThat(
            assertRefused(ERROR_REASON_CONDITION_FAILED, () -> createConversations(DELIVERY))
                .getValue())
        .isEqualTo(store + "_of");
    createConversations("");
    assertRefused(ERROR_REASON_CONDITION_FAILED, () -> alter("$", "delivery", DELIVERY));
  }

  @Test
  void storesThatDoNotFitAreRefused() {
    assertRefused(
        ERROR_REASON_STORE_NOT_FOUND,
        () -> createConversations(DELIVERY.replace("$_in", "absent")));
    assertRefused(
        ERROR_REASON_SEQUENCE_MODE,
        () -> createConversations(DELIVERY + "sequence_mode: SEQUENCE_MODE_MONOTONIC"));
    for (String options :
        List.of(
            DELIVERY.replace("$_in", "$_of"),
            DELIVERY.replace("$_of", "$_in"),
            DELIVERY + "ttl_ms: 5000")) {
      assertRefused(ERROR_REASON_CONDITION_FAILED, () -> createConversations(options));
    }
    alter("$_in", "ttl_ms", "ttl_ms: 5000");
    createConversations(DELIVERY + "ttl_ms: 5000");

    assertRefused(ERROR_REASON_CONDITION_FAILED, () -> alter("$", "ttl_ms", "ttl_ms: 4999"));
    assertRefused(ERROR_REASON_CONDITION_FAILED, () -> alter("$_in", "ttl_ms", ""));
    assertRefused(
        ERROR_REASON_CONDITION_FAILED,
        () -> create("name: '$_2' options {" + DELIVERY + "}" + FIELD.formatted("conversation")));
  }

  private <M extends Message> M parse(Class<M> type, String text) {
    try {
      return TextFormat.parse(text.replace("$", store), type);
    } catch (TextFormat.ParseException e) {
      throw new AssertionError(text, e);
    }
  }

  private StoreOptions create(String request) {
    return node.stores()
        .createStore(parse(CreateStoreRequest.class, request))
        .getStore()
        .getOptions();
  }

  private StoreOptions createConversations(String options) {
    return create(
        "name: '$' request_id: '$' options {" + options + "}" + FIELD.formatted("conversation"));
  }

  private StoreOptions alter(String name, String field, String options) {
    String request =
        "name: '%s' update_fields: '%s' options { %s }".formatted(name, field, options);
    return node.stores()
        .alterStore(parse(AlterStoreRequest.class, request))
        .getStore()
        .getOptions();
  }

  private static String users(String field, String... names) {
    return Stream.of(names)
        .map(name -> field + " { string_value: '" + name + "' } ")
        .collect(Collectors.joining());
  }

  private ChangeMembersResponse change(String change) {
    return members.changeMembers(parse(ChangeMembersRequest.class, TEAM + change));
  }

  private long send(String sender) {
    String request = TEAM + "member_message {" + users("sender", sender) + TEXT + "}";
    return node.timelines().append(parse(AppendRequest.class, request)).getSequenceId();
  }

  private void awaitDelivery() {
    DeliveryServiceGrpc.newBlockingStub(node.channel())
        .awaitDelivery(parse(AwaitDeliveryRequest.class, TEAM));
  }

  private void record(String user, String field) {
    String request =
        "store: '$_of' timeline { %s } fields { fields { %s } }"
            .formatted(users("fields", user, "team"), field);
    node.metas().putMeta(parse(PutMetaRequest.class, request));
  }

  private int adopt() {
    return members.adoptMembers(parse(AdoptMembersRequest.class, "store: '$'")).getAdoptedCount();
  }

  private List<String> listed() {
    List<String> users = new ArrayList<>();
    ListMembersRequest.Builder request =
        parse(ListMembersRequest.class, TEAM + "limit: 1").toBuilder();
    do {
      ListMembersResponse page = members.listMembers(request.build());
      assertThat(page.getUsersList()).hasSize(1);
      users.add(page.getUsers(0).getStringValue());
      request.setPageToken(page.getNextPageToken());
    } while (!request.getPageToken().isEmpty());
    return users;
  }
}
