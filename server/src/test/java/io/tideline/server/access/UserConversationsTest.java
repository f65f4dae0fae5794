package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_PERMISSION_DENIED;
import static io.tideline.server.access.TestIssuer.MEMBERSHIPS;
import static io.tideline.server.access.TestIssuer.join;
import static io.tideline.server.access.TestIssuer.member;
import static io.tideline.server.access.TestIssuer.own;
import static io.tideline.server.node.TestNode.timeline;
import static io.tideline.server.service.Refusals.assertRefused;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.tideline.proto.v1.Conversation;
import io.tideline.proto.v1.ListConversationsRequest;
import io.tideline.proto.v1.Projection;
import io.tideline.proto.v1.Right;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Who may list which conversations. */
final class UserConversationsTest {
  private static final String INBOXES = "inboxes";
  private static final String TALKS = "talks";
  private static final String WISHES = "wishes";

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;
  private static TestIssuer app;
  private static Channel ana;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), InstantSource.system());
    node.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE);
    node.createStore(TALKS, SequenceMode.SEQUENCE_MODE_DENSE);
    TestIssuer.createPairs(node, MEMBERSHIPS, StoreOptions.getDefaultInstance());
    TestIssuer.createPairs(node, WISHES, StoreOptions.getDefaultInstance());
    app =
        TestIssuer.create(
            node,
            "app",
            InstantSource.system(),
            own(INBOXES),
            own(MEMBERSHIPS),
            own(WISHES),
            member(TALKS));
    ana = callers.bearer(node, app.token("ana"));
    for (String talk : List.of("left", "back", "late", "bobs")) {
      TestIssuer.putMeta(node, TALKS, timeline(talk), TestNode.message("title"));
      for (int i = 1; i <= 6; i++) {
        node.append(TALKS, talk, "words");
      }
    }
    join(node, "ana", "left", 1, 3L);
    join(node, "ana", "back", 5, null, "0-2");
    join(node, "ana", "late", 6, null);
    join(node, "bob", "bobs", 0, null);
  }

  @AfterAll
  static void stop() {
    callers.close();
    node.close();
  }

  private static ListConversationsRequest.Builder request(String store) {
    return ListConversationsRequest.newBuilder()
        .setStore(store)
        .setReader("ana/phone")
        .setMeta(Projection.getDefaultInstance());
  }

  private static ListConversationsRequest.Builder named(String... talks) {
    ListConversationsRequest.Builder request = request(TALKS);
    List.of(talks).forEach(talk -> request.getNamedBuilder().addTimelines(timeline(talk)));
    return request;
  }

  private static ListConversationsRequest.Builder prefix(String store, String... fields) {
    ListConversationsRequest.Builder request = request(store);
    var prefix = request.getPrefixBuilder();
    List.of(fields).forEach(field -> prefix.addFieldsBuilder().setStringValue(field));
    return request;
  }

  private static ListConversationsRequest.Builder memberships(String records, String... user) {
    ListConversationsRequest.Builder request = request(TALKS);
    var memberships = request.getMembershipsBuilder().setStore(records);
    List.of(user).forEach(field -> memberships.addPrefixBuilder().setStringValue(field));
    return request;
  }

  private static List<Conversation> list(Channel caller, ListConversationsRequest.Builder request) {
    return Callers.timelines(caller).listConversations(request.build()).getConversationsList();
  }

  private static String describe(Conversation one) {
    return "%s: message %d of %d, %d unread, %s"
        .formatted(
            one.getTimeline().getFields(0).getStringValue(),
            one.getLastMessage().getSequenceId(),
            one.getCoverage().getLastSequenceId(),
            one.getUnreadCount(),
            one.hasMeta() ? "meta" : "no meta");
  }

  private static void assertDenied(Channel caller, ListConversationsRequest.Builder request) {
    assertRefused(ERROR_REASON_PERMISSION_DENIED, () -> list(caller, request));
  }

  @Test
  void everySelectionKeepsToTheUsersRanges() {
    List<Conversation> hers = list(ana, memberships(MEMBERSHIPS));

    assertThat(hers)
        .extracting(UserConversationsTest::describe)
        .containsExactlyInAnyOrder(
            "back: message 6 of 6, 3 unread, meta",
            "left: message 3 of 3, 2 unread, no meta",
            "late: message 0 of 6, 0 unread, meta");
    assertThat(list(ana, named("late", "left", "back"))).isEqualTo(hers);
    assertThat(list(node.channel(), memberships(MEMBERSHIPS, "ana"))).isEqualTo(hers);
    assertThat(list(ana, prefix(TALKS, "back"))).hasSize(1).isSubsetOf(hers);
    assertThat(list(ana, prefix(TALKS, "late"))).isEmpty();
  }

  @Test
  void emptyPrefixIsTheUsersOwnTimelines() {
    node.append(INBOXES, "ana", "hers");
    node.append(INBOXES, "bob", "his");

    assertThat(list(ana, prefix(INBOXES)))
        .extracting(UserConversationsTest::describe)
        .containsExactly("ana: message 1 of 1, 1 unread, no meta");
  }

  @Test
  void whatIsNotTheUsersRefusesTheCall() {
    assertDenied(ana, named("back", "bobs"));
    assertDenied(ana, named("back").setReader("bob"));
    assertDenied(ana, prefix(TALKS));
    assertDenied(ana, prefix(TALKS, "bobs"));
    assertDenied(ana, prefix(INBOXES, "bob"));
    assertDenied(ana, memberships(MEMBERSHIPS, "bob"));
  }

  @Test
  void onlyThePolicysMembershipStoreAllowsAnything() {
    TestIssuer.putMeta(node, WISHES, TestIssuer.pair("ana", "bobs"), TestNode.message("please"));

    assertDenied(ana, memberships(WISHES));
    assertDenied(ana, memberships(MEMBERSHIPS).setStore(INBOXES));
  }

  @Test
  void callerNeedsTheMembershipStoreToo() {
    String narrow = app.sign(app.header(), app.claims("ana", 0, 900, ",'only':['talks']"));
    Channel account =
        callers.bearer(node, Callers.service(node, "reader", Callers.on(TALKS, Right.RIGHT_READ)));

    for (Channel caller : List.of(callers.bearer(node, narrow), account)) {
      assertThat(list(caller, named("back"))).hasSize(1);
      assertDenied(caller, memberships(MEMBERSHIPS, "ana"));
    }
  }
}
