package io.tideline.server.service.messenger.device;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_INVALID_TOKEN;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_OUT_OF_RANGE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_REQUIRED;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.tideline.proto.internal.v1.DevicePosition;
import io.tideline.proto.v1.AlterStoreRequest;
import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.DeliveryFinding;
import io.tideline.proto.v1.DeviceEvent;
import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.ErrorReason;
import io.tideline.proto.v1.HideMessagesRequest;
import io.tideline.proto.v1.InboxServiceGrpc;
import io.tideline.proto.v1.Message;
import io.tideline.proto.v1.MetaServiceGrpc;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.ReadHistoryRequest;
import io.tideline.proto.v1.ScanRequest;
import io.tideline.proto.v1.SyncInboxRequest;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.TrimRequest;
import io.tideline.proto.v1.UserServiceGrpc;
import io.tideline.server.command.delivery.InboxRows;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import io.tideline.server.service.Samples;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Devices on three nodes, of which one has each partition. */
@Tag("slow")
final class SyncInboxTest {
  private static final int FAN_OUT_MEMBERS_MAX = 3;

  private static TestCluster cluster;
  private static Chat chat;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    cluster = TestCluster.start(directory, 3).manual();
    chat = new Chat(cluster.node(0), "chat", FAN_OUT_MEMBERS_MAX);
  }

  @AfterAll
  static void stop() {
    cluster.close();
  }

  /** Through a node that depends on the page size. */
  private static List<String> pull(SyncInboxRequest.Builder device) {
    return Chat.pull(cluster.node(device.getLimit() % 3).channel(), device);
  }

  /** Each page size gives these events, in this order within each conversation. */
  private static void assertNext(SyncInboxRequest.Builder device, String... expected) {
    ByteString position = device.getPosition();
    for (int limit = 1; limit <= expected.length + 1; limit++) {
      List<String> events = pull(device.setPosition(position).setLimit(limit));
      events.sort(Comparator.comparing(event -> event.substring(0, event.indexOf(' '))));
      assertThat(events).as("in pages of %d", limit).containsExactly(expected);
      assertThat(pull(device)).isEmpty();
    }
  }

  @Test
  void theFallBackIsExactAtEveryPageSize() {
    chat.send("a", "before");
    chat.join("a", "ana");
    chat.join("x", "ana");
    chat.send("a", "one");
    chat.send("x", "two");
    SyncInboxRequest.Builder device = chat.device("ana");
    assertNext(device, "a 2 MESSAGE one", "x 1 MESSAGE two");

    chat.send("a", "three");
    chat.edit("a", 2, "one!");
    chat.edit("a", 1, "before!");
    chat.delete("x", 1);
    chat.leave("x", "ana");
    chat.send("x", "between");
    chat.join("x", "ana");
    chat.send("x", "four", "five");
    chat.awaitDelivery("a", "x");
    String[] news = {
      "a 3 MESSAGE three", "a 2 CHANGED one!", "x 1 DELETED", "x 4 MESSAGE four", "x 5 MESSAGE five"
    };
    long last = chat.inbox("ana").getLast().getSequenceId();

    assertNext(device.clone(), news);
    chat.trimInbox("ana", last - 1);
    assertNext(device.clone(), news);
    chat.trimInbox("ana", last);
    assertNext(device, news);
    chat.send("a", "six");
    chat.awaitDelivery("a");
    assertNext(device, "a 6 MESSAGE six");
  }

  @Test
  void theFirstScreenTakesOneCallAndALiveMessageWaitsForNoHistory() {
    for (int i = 10; i < 40; i++) {
      chat.join("s" + i, "sue");
      chat.send("s" + i, "old", "new");
      chat.awaitDelivery("s" + i);
    }
    for (int node = 0; node < 3; node++) {
      var inboxes = InboxServiceGrpc.newBlockingStub(cluster.node(node).channel());
      String live = "s1" + node;
      SyncInboxRequest.Builder device =
          chat.device("sue").setWithState(true).setRecent(1).setLimit(30);
      SyncInboxResponse first = inboxes.syncInbox(device.build());
      assertThat(Chat.describe(first))
          .startsWith("0 LIST_STARTED")
          .containsSequence("s39 1 SKIPPED", "s39 2 MESSAGE new", "s39 0 STATE", "s38 1 SKIPPED")
          .noneMatch(it -> it.startsWith(live));

      chat.send(live, "live");
      chat.awaitDelivery(live);
      List<String> rest =
          Chat.pull(cluster.node(node).channel(), device.setPosition(first.getPosition()));
      assertThat(rest.subList(0, 3)).contains(live + " 3 MESSAGE live");
      assertThat(rest).endsWith("0 LIST_ENDED");
    }
  }

  @Test
  void largeGroupsTakeTheirPlaceInTheFirstScreenByTheirLastMessage() {
    for (int i = 10; i < 35; i++) {
      chat.join("silent" + i, "val", "v-a", "v-b", "v-c");
      chat.send("silent" + i, "old");
      chat.awaitDelivery("silent" + i);
    }
    chat.join("pair", "val");
    chat.send("pair", "newer");
    chat.awaitDelivery("pair");
    chat.send("silent33", "newest");

    SyncInboxResponse first =
        InboxServiceGrpc.newBlockingStub(cluster.node(1).channel())
            .syncInbox(chat.device("val").setWithState(true).setRecent(1).setLimit(10).build());

    assertThat(Chat.describe(first))
        .filteredOn(event -> event.endsWith("STATE"))
        .startsWith("silent33 0 STATE", "pair 0 STATE", "silent34 0 STATE");
  }

  @Test
  void aNewDeviceWithStateIsToldOfNoRemovalThatItNeverSaw() {
    chat.join("gone", "wes");
    chat.send("gone", "kept", "deleted");
    chat.delete("gone", 2);
    chat.awaitDelivery("gone");

    assertThat(pull(chat.device("wes").setWithState(true)))
        .filteredOn(event -> event.startsWith("gone") && !event.endsWith("STATE"))
        .containsExactly("gone 1 MESSAGE kept");
  }

  @Test
  @Tag("long")
  void anIdleTailHearsOfTheStoresNewTtl() {
    Chat brief = new Chat(cluster.node(0), "brief", FAN_OUT_MEMBERS_MAX);
    brief.join("team", "xia");
    brief.awaitDelivery("team");
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      Context outer = call.attach();
      // Shorter than the minute after which a tail reads without news.
      Iterator<SyncInboxResponse> tail =
          InboxServiceGrpc.newBlockingStub(cluster.node(1).channel())
              .withDeadlineAfter(55, TimeUnit.SECONDS)
              .tailInbox(brief.device("xia").setWithState(true).build());
      call.detach(outer);
      until(tail, DeviceEvent::hasState);
      for (String store : List.of(brief.inboxes(), "brief")) {
        AlterStoreRequest.Builder ttl =
            AlterStoreRequest.newBuilder().setName(store).addUpdateFields("ttl_ms");
        ttl.getOptionsBuilder().setTtlMs(86_400_000);
        var _ = cluster.node(0).stores().alterStore(ttl.build());
      }

      assertThat(until(tail, it -> it.getState().getTtlMs() == 86_400_000))
          .contains("team 0 STATE");
    }
  }

  @Test
  void aTailOnAnyNodeHearsOfMetaAndOfRecallsInAGroupThatWasLeft() {
    for (int node = 0; node < 3; node++) {
      String user = "tom" + node;
      String small = "d" + node;
      String large = "t" + node;
      chat.join(small, user);
      chat.join(large, user, "t-a", "t-b", "t-c");
      chat.send(large, "secret");
      chat.awaitDelivery(small, large);
      try (Context.CancellableContext call = Context.current().withCancellation()) {
        Context outer = call.attach();
        // Shorter than the minute after which a tail reads without news.
        Iterator<SyncInboxResponse> tail =
            InboxServiceGrpc.newBlockingStub(cluster.node(node).channel())
                .withDeadlineAfter(55, TimeUnit.SECONDS)
                .tailInbox(chat.device(user).setWithState(true).build());
        call.detach(outer);
        until(tail, it -> it.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_LIST_ENDED);
        for (String name : List.of(small, large)) {
          Message title = Message.newBuilder().putFields("title", Samples.text(name)).build();
          var _ =
              MetaServiceGrpc.newBlockingStub(cluster.node(0).channel())
                  .putMeta(
                      PutMetaRequest.newBuilder()
                          .setStore("chat")
                          .setTimeline(TestNode.timeline(name))
                          .setFields(title)
                          .build());
          until(tail, it -> it.getState().getRow().getMeta().equals(title));
        }
        chat.leave(large, user);
        until(tail, it -> it.hasState() && !it.getState().getMember());
        chat.send(large, "later");
        chat.recall(large, 1);
        assertThat(until(tail, DeviceEvent::hasEntry)).contains(large + " 1 CHANGED (recalled)");
        chat.join(large, user);
        chat.send(large, "back");
        assertThat(until(tail, it -> it.getKind() == DeviceEventKind.DEVICE_EVENT_KIND_MESSAGE))
            .contains(large + " 4 MESSAGE back")
            .doesNotContain(large + " 2 MESSAGE later");
      }
    }
  }

  @Test
  void aHiddenMessageReachesNoDeviceAndTheDeliveryCheckSaysWhy() {
    chat.join("hid", "uma");
    SyncInboxRequest.Builder device = chat.device("uma");
    assertNext(device);
    chat.send("hid", "hidden", "kept");
    var _ =
        UserServiceGrpc.newBlockingStub(cluster.node(0).channel())
            .hideMessages(
                HideMessagesRequest.newBuilder()
                    .setStore("chat")
                    .setUser(device.getUser())
                    .setTimeline(TestNode.timeline("hid"))
                    .addSequenceIds(1)
                    .build());
    chat.awaitDelivery("hid");

    assertNext(device, "hid 2 MESSAGE kept");
    CheckDeliveryRequest why =
        CheckDeliveryRequest.newBuilder()
            .setStore("chat")
            .setTimeline(TestNode.timeline("hid"))
            .setSequenceId(1)
            .setUser(TestNode.timeline("uma"))
            .setMembershipStore(chat.memberships())
            .setInboxStore(chat.inboxes())
            .addConversationFields("f0")
            .setSequenceIdField(InboxRows.SEQUENCE_ID_FIELD)
            .build();
    assertThat(cluster.node(0).timelines().checkDelivery(why).getVerdict())
        .isEqualTo(DeliveryFinding.DELIVERY_FINDING_HIDDEN);
  }

  @Test
  void anAccountReadsAHistoryOfManyRanges() {
    chat.join("holes", "yan");
    chat.send("holes", Collections.nCopies(80, "text").toArray(String[]::new));
    var users = UserServiceGrpc.newBlockingStub(cluster.node(0).channel());
    var _ =
        users.hideMessages(
            HideMessagesRequest.newBuilder()
                .setStore("chat")
                .setUser(chat.device("yan").getUser())
                .setTimeline(TestNode.timeline("holes"))
                .addAllSequenceIds(LongStream.rangeClosed(1, 40).mapToObj(i -> 2 * i).toList())
                .build());

    ReadHistoryRequest.Builder history =
        ReadHistoryRequest.newBuilder()
            .setStore("chat")
            .setUser(chat.device("yan").getUser())
            .setTimeline(TestNode.timeline("holes"));
    assertThat(users.readHistory(history.build()).getEntriesList())
        .hasSize(40)
        .allMatch(entry -> entry.getSequenceId() % 2 == 1);
  }

  /** The first reply with such an event. */
  private static List<String> until(
      Iterator<SyncInboxResponse> tail, Predicate<DeviceEvent> isWanted) {
    SyncInboxResponse reply = tail.next();
    while (reply.getEventsList().stream().noneMatch(isWanted)) {
      reply = tail.next();
    }
    return Chat.describe(reply);
  }

  @Test
  void aFormerMemberGetsRecallsButNoLaterTextUntilTheyReturn() {
    chat.join("b", "bob");
    SyncInboxRequest.Builder away = chat.device("bob");
    assertNext(away);
    chat.send("b", "kept", "secret");
    chat.awaitDelivery("b");
    SyncInboxRequest.Builder online = away.clone();
    assertNext(online, "b 1 MESSAGE kept", "b 2 MESSAGE secret");

    chat.leave("b", "bob");
    chat.edit("b", 1, "later");
    chat.recall("b", 2);
    chat.awaitDelivery("b");

    assertThat(chat.inbox("bob").toString()).doesNotContain("secret", "later");
    assertNext(online, "b 1 CHANGED (withheld)", "b 2 CHANGED (recalled)");
    assertNext(away, "b 1 MESSAGE (withheld)", "b 2 MESSAGE (recalled)");

    chat.join("b", "bob");
    chat.awaitDelivery("b");
    assertNext(away, "b 1 CHANGED later", "b 2 CHANGED (recalled)");
    chat.send("b", "back");
    chat.awaitDelivery("b");
    assertNext(away, "b 5 MESSAGE back");
  }

  @Test
  @Tag("long")
  void aFormerMemberGetsAnEditOfTheirOwnTimeAfterItsNoticeIsSwept() {
    chat.join("j", "joe");
    chat.send("j", "first");
    SyncInboxRequest.Builder device = chat.device("joe");
    chat.react("j", 1); // The first of consecutive CHANGE entries is never swept.
    assertThat(pull(device)).contains("j 1 MESSAGE first");
    chat.edit("j", 1, "second");
    chat.leave("j", "joe");
    ScanRequest notice =
        ScanRequest.newBuilder()
            .setStore("chat")
            .setTimeline(TestNode.timeline("j"))
            .setFromSequenceId(3)
            .setToSequenceId(4)
            .build();
    do {
      IntStream.range(0, 1_200).forEach(_ -> chat.react("j", 1));
      chat.awaitDelivery("j");
    } while (cluster.node(0).timelines().scan(notice).getEntriesCount() > 0);

    assertThat(pull(device.clone())).containsExactly("j 1 CHANGED second");
    chat.trimInbox("joe", chat.inbox("joe").getLast().getSequenceId());
    assertThat(pull(device)).containsExactly("j 1 CHANGED second");
    assertNext(device);
  }

  @Test
  void aFormerMemberOfALargeGroupGetsRecalls() {
    chat.join("h", "hal");
    chat.send("h", "copied");
    chat.awaitDelivery("h");
    chat.join("h", "h1", "h2", "h3");
    chat.send("h", "followed", "kept");
    SyncInboxRequest.Builder device = chat.device("hal");
    assertNext(device, "h 1 MESSAGE copied", "h 2 MESSAGE followed", "h 3 MESSAGE kept");

    chat.leave("h", "hal");
    chat.send("h", "not theirs");
    chat.recall("h", 4);
    chat.edit("h", 3, "later");
    chat.recall("h", 1);
    chat.delete("h", 2);
    chat.awaitDelivery("h");
    assertThat(chat.inbox("hal").toString()).doesNotContain("copied");
    assertNext(device, "h 3 CHANGED (withheld)", "h 1 CHANGED (recalled)", "h 2 DELETED");
    assertNext(chat.device("hal"), "h 1 MESSAGE (recalled)", "h 3 MESSAGE (withheld)");
    assertNext(chat.device("hal").setFromNow(true));

    chat.join("h", "hal");
    assertNext(device, "h 3 CHANGED later", "h 1 CHANGED (recalled)", "h 2 DELETED");
  }

  @Test
  void aFormerMemberGetsARecallThatTheInboxHasLost() {
    chat.join("i", "ida");
    chat.send("i", "secret");
    SyncInboxRequest.Builder device = chat.device("ida");
    assertNext(device, "i 1 MESSAGE secret");

    chat.leave("i", "ida");
    chat.recall("i", 1);
    chat.awaitDelivery("i");
    chat.trimInbox("ida", chat.inbox("ida").getLast().getSequenceId());
    assertNext(device, "i 1 CHANGED (recalled)");
  }

  @Test
  void aDeviceFromNowSkipsWhatWasSentAlsoInManyConversations() {
    String[] conversations =
        IntStream.range(100, 203).mapToObj(i -> "c" + i).toArray(String[]::new);
    for (String conversation : conversations) {
      chat.join(conversation, "cat");
    }
    List.of("c100", "c199", "c200", "c202").forEach(conversation -> chat.send(conversation, "old"));
    SyncInboxRequest.Builder device = chat.device("cat").setFromNow(true);
    assertNext(device);
    assertNext(
        chat.device("cat"),
        "c100 1 MESSAGE old",
        "c199 1 MESSAGE old",
        "c200 1 MESSAGE old",
        "c202 1 MESSAGE old");

    chat.send("c202", "new");
    chat.awaitDelivery("c100", "c199", "c200", "c202");
    chat.trimInbox("cat", 5);
    assertNext(device, "c202 2 MESSAGE new");
  }

  @Test
  void aGroupGrowsUnderTrafficWithoutGapOrDuplicate() throws Exception {
    grow("town", 1);
  }

  @Test
  @Tag("long")
  void aGroupGrowsTo20000() throws Exception {
    grow("city", 1_000);
  }

  private static void grow(String group, int joinersPerStep) throws Exception {
    String user = group + "-first";
    chat.join(group, user);
    SyncInboxRequest.Builder device = chat.device(user);
    List<String> sent = new ArrayList<>();
    List<String> pulled = new ArrayList<>();
    try (Context.CancellableContext call = Context.current().withCancellation()) {
      List<Iterator<SyncInboxResponse>> tails = new ArrayList<>();
      for (TestNode node : cluster.nodes()) {
        tails.add(
            call.call(
                () -> InboxServiceGrpc.newBlockingStub(node.channel()).tailInbox(device.build())));
        assertThat(tails.getLast().next().getEventsList()).isEmpty();
      }
      for (int step = 1; step <= 20; step++) {
        chat.send(group, "words");
        sent.add(group + " " + step + " MESSAGE words");
        chat.join(
            group,
            IntStream.range(step * joinersPerStep, (step + 1) * joinersPerStep)
                .mapToObj(i -> group + i)
                .toArray(String[]::new));
        pulled.addAll(pull(device));
        for (Iterator<SyncInboxResponse> tail : tails) {
          assertThat(nextEvents(tail)).containsExactly(sent.getLast());
        }
      }
    }
    chat.awaitDelivery(group);
    pulled.addAll(pull(device));
    assertThat(pulled).isEqualTo(sent);
    assertThat(pull(chat.device(user).setLimit(1))).isEqualTo(sent);
    assertThat(pull(chat.device(group + 19 * joinersPerStep))).containsExactly(sent.getLast());
    assertThat(chat.inbox(user)).hasSizeLessThanOrEqualTo(FAN_OUT_MEMBERS_MAX + 1);
  }

  private static List<String> nextEvents(Iterator<SyncInboxResponse> tail) {
    return Stream.generate(tail::next)
        .map(Chat::describe)
        .filter(events -> !events.isEmpty())
        .findFirst()
        .orElseThrow();
  }

  @Test
  void aDeviceThatIsAheadOfItsConversationIsRewound() throws Exception {
    chat.join("d", "dan");
    chat.send("d", "kept");
    SyncInboxRequest.Builder device = chat.device("dan");
    assertNext(device, "d 1 MESSAGE kept");
    // As after a restore that has lost the ids 2 to 9.
    ByteString position = device.getPosition();
    DevicePosition ahead =
        DevicePosition.parseFrom(position.substring(0, position.size() - Integer.BYTES)).toBuilder()
            .setSequenceIds(0, 9)
            .setStores(2)
            .build();

    assertNext(device.setPosition(Position.seal(ahead)), "d 0 REWOUND", "d 1 MESSAGE kept");
  }

  @Test
  void aRecallArrivesThoughItsNoticeIsTrimmed() {
    chat.join("g", "gil");
    chat.send("g", "secret", "kept");
    SyncInboxRequest.Builder device = chat.device("gil");
    assertNext(device, "g 1 MESSAGE secret", "g 2 MESSAGE kept");
    chat.recall("g", 1);
    chat.edit("g", 2, "edited");
    chat.send("g", "new");
    chat.awaitDelivery("g");
    var _ =
        cluster
            .node(0)
            .timelines()
            .trim(
                TrimRequest.newBuilder()
                    .setStore("chat")
                    .setTimeline(TestNode.timeline("g"))
                    .setThroughSequenceId(4)
                    .build());

    assertNext(device, "g 1 DELETED", "g 2 DELETED", "g 5 MESSAGE new");
  }

  @Test
  void wrongRequestsAreRefusedByName() {
    SyncInboxRequest.Builder device = chat.device("eve");
    assertNext(device);
    ByteString position = device.getPosition();
    Chat other = new Chat(cluster.node(0), "other", FAN_OUT_MEMBERS_MAX);

    assertRefused(ERROR_REASON_INVALID_TOKEN, "position", chat.device("fay").setPosition(position));
    assertRefused(
        ERROR_REASON_INVALID_TOKEN, "position", other.device("eve").setPosition(position));
    assertRefused(
        ERROR_REASON_INVALID_TOKEN,
        "position",
        chat.device("eve").setPosition(position.substring(0, 18)));
    assertRefused(ERROR_REASON_OUT_OF_RANGE, "limit", chat.device("eve").setLimit(0));
    assertRefused(ERROR_REASON_REQUIRED, "user", chat.device("eve").clearUser());
  }

  private static void assertRefused(
      ErrorReason reason, String field, SyncInboxRequest.Builder request) {
    var stub = InboxServiceGrpc.newBlockingStub(cluster.node(0).channel());
    assertThat(Refusals.assertRefused(reason, () -> stub.syncInbox(request.build())).getField())
        .isEqualTo(field);
    assertThat(
            Refusals.assertRefused(reason, () -> stub.tailInbox(request.build()).next()).getField())
        .isEqualTo(field);
  }
}
