package io.tideline.server.service.delivery;

import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_EXPIRED;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_JOINED_LATER;
import static io.tideline.proto.v1.DeliveryFinding.DELIVERY_FINDING_SEARCH_INCOMPLETE;
import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_IDENTIFIER_TYPE;
import static io.tideline.proto.v1.IdentifierType.IDENTIFIER_TYPE_INT64;
import static io.tideline.proto.v1.IdentifierType.IDENTIFIER_TYPE_STRING;
import static io.tideline.server.service.delivery.Messenger.INBOXES;
import static io.tideline.server.service.delivery.Messenger.JOINED;
import static io.tideline.server.service.delivery.Messenger.ROOMS;
import static io.tideline.server.service.delivery.Messenger.fields;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.DynamicTest.dynamicTest;

import io.tideline.proto.v1.CheckDeliveryRequest;
import io.tideline.proto.v1.CheckDeliveryResponse;
import io.tideline.proto.v1.CommitCursorsRequest;
import io.tideline.proto.v1.CursorServiceGrpc;
import io.tideline.proto.v1.DeliveryCursor;
import io.tideline.proto.v1.DescribeStoreRequest;
import io.tideline.proto.v1.PutMetaRequest;
import io.tideline.proto.v1.PutRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.server.node.TestCluster;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.Refusals;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Each verdict, on one node. */
final class CheckDeliveryTest {

  private static final long HOUR = Duration.ofHours(1).toMillis();
  private static final long SENT = System.currentTimeMillis() - 24 * HOUR;

  @TempDir private static Path directory;
  private static TestNode node;

  @BeforeAll
  static void start() throws Exception {
    node =
        TestNode.start(
            TestNode.config(directory).with("partition.timeline_entries_max=0"),
            InstantSource.system());
    node.createStore(ROOMS, SequenceMode.SEQUENCE_MODE_DENSE);
    node.createStore(INBOXES, SequenceMode.SEQUENCE_MODE_DENSE);
    node.createStore("brief", dense().setTtlMs(HOUR).build());
    Messenger.createStore(node, JOINED, dense(), IDENTIFIER_TYPE_STRING, IDENTIFIER_TYPE_STRING);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  private static StoreOptions.Builder dense() {
    return StoreOptions.newBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE);
  }

  /** A conversation of three messages. */
  private static Messenger talk(String name) {
    Messenger chat = new Messenger(node, name);
    for (int id = 1; id <= 3; id++) {
      chat.append(ROOMS, SENT + id, fields("text", "secret " + id));
    }
    return chat;
  }

  private static Messenger member(Messenger chat) {
    return chat.membership("after", 0);
  }

  private static Messenger delivered(Messenger chat) {
    return member(chat)
        .inbox(SENT, "room", "other", "n", 2)
        .inbox(SENT + 2, "room", chat.name(), "n", 2, "text", "secret 2");
  }

  private static CheckDeliveryResponse check(CheckDeliveryRequest.Builder request) {
    return node.timelines().checkDelivery(request.build());
  }

  /** The verdict, and the findings of the four steps. */
  private static String findings(CheckDeliveryResponse report) {
    return "%s: %s %s %s %s"
        .formatted(
            report.getVerdict(),
            report.getMessage().getFinding(),
            report.getMembership().getFinding(),
            report.getInbox().getFinding(),
            report.getReading().getFinding())
        .replace("DELIVERY_FINDING_", "");
  }

  private static DynamicTest row(String name, UnaryOperator<Messenger> story, String expected) {
    return dynamicTest(
        name,
        () -> {
          CheckDeliveryResponse report = check(story.apply(talk(name)).question().setSequenceId(2));
          assertThat(findings(report)).isEqualTo(expected);
          assertThat(report.toString()).doesNotContain("secret");
        });
  }

  @TestFactory
  Stream<DynamicTest> verdictsAboutTheSecondMessage() {
    return Stream.of(
        row("unread", c -> delivered(c).cursor(ROOMS, "", 1), "UNREAD: WRITTEN MEMBER COPY UNREAD"),
        row("read", c -> delivered(c).cursor(ROOMS, "", 2), "READ: WRITTEN MEMBER COPY READ"),
        row(
            "pulled",
            c -> delivered(c).cursor(INBOXES, "/phone", 2).cursor(ROOMS, "/phone", 1),
            "RECEIVED: WRITTEN MEMBER COPY RECEIVED"),
        row(
            "one device behind",
            c -> delivered(c).cursor(ROOMS, "", 3).cursor(INBOXES, "/phone", 1),
            "DEVICE_BEHIND: WRITTEN MEMBER COPY DEVICE_BEHIND"),
        row(
            "readers with similar names",
            c -> delivered(c).cursor(ROOMS, "!", 3).cursor(ROOMS, "2/phone", 3),
            "UNREAD: WRITTEN MEMBER COPY UNREAD"),
        row(
            "notice",
            c -> member(c).inbox(SENT, "room", c.name(), "n", 2),
            "UNREAD: WRITTEN MEMBER NOTICE UNREAD"),
        row(
            "id as a string",
            c -> member(c).inbox(SENT, "room", c.name(), "n", "2"),
            "UNREAD: WRITTEN MEMBER NOTICE UNREAD"),
        row(
            "late fan-out",
            c -> member(c).crowd(SENT + HOUR, 2).inbox(SENT + 9 * HOUR, "room", c.name(), "n", 2),
            "UNREAD: WRITTEN MEMBER NOTICE UNREAD"),
        row(
            "copy with an earlier time",
            c -> member(c).inbox(SENT - 9 * HOUR, "room", c.name(), "n", 2).crowd(SENT - HOUR, 2),
            "UNREAD: WRITTEN MEMBER NOTICE UNREAD"),
        row(
            "copy without an id",
            c -> member(c).inbox(SENT, "room", c.name(), "text", "secret 2"),
            "UNRECOGNIZABLE: WRITTEN MEMBER UNRECOGNIZABLE UNREAD"),
        row(
            "other field names",
            c -> member(c).inbox(SENT, "chat", c.name(), "n", 2),
            "UNRECOGNIZABLE: WRITTEN MEMBER UNRECOGNIZABLE UNREAD"),
        row(
            "same text, other id",
            c -> member(c).inbox(SENT, "room", c.name(), "n", 1, "text", "secret 2"),
            "NOT_IN_INBOX: WRITTEN MEMBER NOT_IN_INBOX UNREAD"),
        row(
            "no inbox yet",
            c -> member(c).cursor(ROOMS, "", 3),
            "NOT_IN_INBOX: WRITTEN MEMBER NOT_IN_INBOX READ"),
        row(
            "inbox trimmed",
            c -> delivered(c).trim(INBOXES, 2),
            "INBOX_EXPIRED: WRITTEN MEMBER INBOX_EXPIRED UNREAD"),
        row(
            "inbox trimmed after reading",
            c -> delivered(c).trim(INBOXES, 2).cursor(ROOMS, "", 2),
            "READ: WRITTEN MEMBER INBOX_EXPIRED READ"),
        row(
            "inbox trimmed long before",
            c ->
                member(c)
                    .inbox(SENT - HOUR, "room", "x", "n", 1)
                    .inbox(SENT, "room", "x", "n", 2)
                    .trim(INBOXES, 1),
            "NOT_IN_INBOX: WRITTEN MEMBER NOT_IN_INBOX UNREAD"),
        row("stranger", c -> c, "NEVER_MEMBER: WRITTEN NEVER_MEMBER NOT_IN_INBOX UNREAD"),
        row(
            "joined later",
            c -> c.membership("after", 2),
            "JOINED_LATER: WRITTEN JOINED_LATER NOT_IN_INBOX UNREAD"),
        row(
            "left before",
            c -> c.membership("after", 0, "through", 1),
            "LEFT_BEFORE: WRITTEN LEFT_BEFORE NOT_IN_INBOX UNREAD"),
        row(
            "left with it",
            c -> delivered(c).membership("after", 1, "through", 2),
            "UNREAD: WRITTEN MEMBER COPY UNREAD"),
        row(
            "away",
            c -> c.membership("after", 2, "earlier", List.of("0-1")),
            "REJOINED_LATER: WRITTEN REJOINED_LATER NOT_IN_INBOX UNREAD"),
        row(
            "in an earlier range",
            c -> delivered(c).membership("after", 3, "earlier", List.of("0-2")),
            "UNREAD: WRITTEN MEMBER COPY UNREAD"),
        row(
            "malformed",
            c -> delivered(c).membership("after", "0"),
            "MALFORMED_MEMBERSHIP: WRITTEN MALFORMED_MEMBERSHIP COPY UNREAD"),
        row("recalled", c -> delivered(c).recall(2), "RECALLED: RECALLED MEMBER COPY UNREAD"),
        row("deleted", c -> delivered(c).delete(ROOMS, 2), "DELETED: DELETED MEMBER COPY UNREAD"),
        row("trimmed", c -> delivered(c).trim(ROOMS, 2), "TRIMMED: TRIMMED MEMBER COPY UNREAD"));
  }

  @Test
  void idsAboveTheLastAndUnknownConversationsAreNotWritten() {
    assertThat(findings(check(member(talk("ahead")).question().setSequenceId(4))))
        .isEqualTo("NOT_WRITTEN: NOT_WRITTEN MEMBER SKIPPED UNREAD");
    assertThat(findings(check(new Messenger(node, "nowhere").question())))
        .isEqualTo("NOT_WRITTEN: NOT_WRITTEN SKIPPED SKIPPED SKIPPED");
  }

  @Test
  void withoutAnIdItIsTheNewestMessageAndStepsNameTheirEntries() {
    Messenger chat = talk("newest").edit(1).membership("after", 1);
    chat.inbox(SENT + 7, "room", "newest", "n", 3).cursor(INBOXES, "/phone", 1);

    CheckDeliveryResponse report = check(chat.question());

    assertThat(List.of(report.getMessage(), report.getMembership(), report.getInbox()))
        .extracting(step -> step.getSequenceId() + " at " + (step.getAppendTimeMs() - SENT))
        .containsExactly("3 at 3", "2 at 2", "1 at 7");
    assertThat(report.getCursorsList())
        .extracting(DeliveryCursor::getReader)
        .containsExactly("newest/phone");
    // The change of a message from before the user joined is hidden too.
    assertThat(check(chat.question().setSequenceId(4)).getVerdict())
        .isEqualTo(DELIVERY_FINDING_JOINED_LATER);
  }

  @Test
  void ttlExplainsAConversationAndAnInbox() {
    Messenger chat = member(talk("old"));
    assertThat(findings(check(chat.question().setInboxStore("brief"))))
        .isEqualTo("INBOX_EXPIRED: WRITTEN MEMBER INBOX_EXPIRED UNREAD");

    chat.append("brief", SENT, fields("text", "old"));
    CheckDeliveryRequest.Builder readFanOut =
        chat.question().setStore("brief").clearInboxStore().clearMembershipStore();
    await()
        .untilAsserted(
            () ->
                assertThat(findings(check(readFanOut)))
                    .isEqualTo("EXPIRED: EXPIRED SKIPPED SKIPPED UNREAD"));
  }

  @Test
  void ttlOfAManualInboxDoesNotExplainAFreshMessage(@TempDir Path data) throws Exception {
    AtomicLong ahead = new AtomicLong();
    InstantSource clock = () -> InstantSource.system().instant().plusMillis(ahead.get());
    try (TestNode aged = TestNode.start(TestNode.config(data), clock)) {
      aged.createStore(ROOMS, SequenceMode.SEQUENCE_MODE_DENSE);
      aged.createStore(
          INBOXES,
          dense().setSequenceMode(SequenceMode.SEQUENCE_MODE_MANUAL).setTtlMs(HOUR).build());
      ahead.set(2 * HOUR);
      Messenger chat = new Messenger(aged, "fresh");
      chat.append(ROOMS, clock.millis(), fields("text", "hi"));
      chat.put(INBOXES, 1, fields("room", "other", "n", 1));
      CheckDeliveryRequest question = chat.question().clearMembershipStore().build();
      assertThat(findings(aged.timelines().checkDelivery(question))).startsWith("NOT_IN_INBOX:");

      chat.put(INBOXES, 2, fields("room", "fresh", "n", 1));
      chat.trim(INBOXES, 2);
      assertThat(findings(aged.timelines().checkDelivery(question))).startsWith("INBOX_EXPIRED:");
    }
  }

  @Test
  void deletionInAStoreWithATtlIsNotBlamedOnTheTtlAlone() {
    node.createStore("daily", dense().setTtlMs(48 * HOUR).build());
    Messenger chat = new Messenger(node, "regret");
    chat.append("daily", SENT, fields("text", "oops"));
    chat.append("daily", SENT, fields("text", "sorry"));
    chat.delete("daily", 1);

    await()
        .untilAsserted(
            () -> {
              CheckDeliveryResponse report =
                  check(chat.question().setStore("daily").setSequenceId(1));
              assertThat(report.getVerdict()).isEqualTo(DELIVERY_FINDING_EXPIRED);
              assertThat(List.of(report.getSummary(), report.getMessage().getSummary()))
                  .allMatch(words -> words.contains("or was deleted"));
            });
  }

  @ParameterizedTest
  @EnumSource(names = {"SEQUENCE_MODE_DENSE", "SEQUENCE_MODE_MONOTONIC"})
  void idThatARestoreMayHaveLostIsLostBeforeAndAfterTheNextAppend(SequenceMode mode) {
    String store = "restored" + mode.getNumber();
    node.createStore(store, mode);
    Messenger kept = new Messenger(node, "kept");
    long lost = kept.append(store, SENT, fields("text", "in the backup")) + 1;
    Messenger.loseWrites(node, store);

    for (Messenger chat : List.of(kept, new Messenger(node, "begun after the backup"))) {
      CheckDeliveryRequest.Builder question = member(chat).question().setStore(store);
      assertThat(findings(check(question.setSequenceId(lost))))
          .isEqualTo("LOST: LOST MEMBER NOT_IN_INBOX UNREAD");

      long next = chat.append(store, SENT, fields("text", "after the restore"));
      assertThat(findings(check(question))).isEqualTo("LOST: LOST MEMBER NOT_IN_INBOX UNREAD");
      assertThat(findings(check(question.setSequenceId(next + 1)))).startsWith("NOT_WRITTEN:");
    }
  }

  @Test
  @Tag("long")
  void largeInboxIsSearchedFromTheMessagesTimeAndNeverSaidToLackIt() {
    Messenger chat = member(talk("busy")).inbox(SENT - HOUR, "room", "busy", "n", 1);
    chat.inbox(SENT, "room", "busy", "n", 2)
        .crowd(SENT + HOUR, 101)
        .inbox(SENT + 2 * HOUR, "room", "busy", "n", 3);

    assertThat(check(chat.question().setSequenceId(1)).getInbox().getSequenceId()).isEqualTo(1);
    assertThat(check(chat.question().setSequenceId(2)).getInbox().getSequenceId()).isEqualTo(2);
    CheckDeliveryResponse tooLate = check(chat.question().setSequenceId(3));
    assertThat(tooLate.getVerdict()).isEqualTo(DELIVERY_FINDING_SEARCH_INCOMPLETE);
    assertThat(tooLate.getInbox().getSummary())
        .contains("not among ids 1 to 100001; the inbox has ids 1 to 101003");
  }

  private static TimelineId numbers(long... values) {
    TimelineId.Builder id = TimelineId.newBuilder();
    for (long value : values) {
      id.addFieldsBuilder().setInt64Value(value);
    }
    return id.build();
  }

  @Test
  void identifiersMayBeSeveralIntegersAndStoresManual() {
    StoreOptions.Builder manual =
        StoreOptions.newBuilder().setSequenceMode(SequenceMode.SEQUENCE_MODE_MANUAL);
    Messenger.createStore(node, "threads", manual, IDENTIFIER_TYPE_INT64, IDENTIFIER_TYPE_INT64);
    Messenger.createStore(node, "feeds", manual, IDENTIFIER_TYPE_INT64);
    Messenger.createStore(
        node,
        "follows",
        dense(),
        IDENTIFIER_TYPE_INT64,
        IDENTIFIER_TYPE_INT64,
        IDENTIFIER_TYPE_INT64);
    var _ =
        node.timelines()
            .put(
                PutRequest.newBuilder()
                    .setStore("threads")
                    .setTimeline(numbers(4, 5))
                    .setSequenceId(-9)
                    .setMessage(fields("text", "hi"))
                    .build());
    var _ =
        node.timelines()
            .put(
                PutRequest.newBuilder()
                    .setStore("feeds")
                    .setTimeline(numbers(7))
                    .setSequenceId(0)
                    .setMessage(fields("g", 4, "t", 5, "n", -9))
                    .build());
    var _ =
        node.metas()
            .putMeta(
                PutMetaRequest.newBuilder()
                    .setStore("follows")
                    .setTimeline(numbers(7, 4, 5))
                    .setFields(fields("after", -10))
                    .build());
    CommitCursorsRequest.Builder commit = CommitCursorsRequest.newBuilder().setStore("feeds");
    commit.addCursorsBuilder().setTimeline(numbers(7)).setReader("7/phone").setSequenceId(0);
    var _ = CursorServiceGrpc.newBlockingStub(node.channel()).commitCursors(commit.build());

    CheckDeliveryResponse report =
        check(
            CheckDeliveryRequest.newBuilder()
                .setStore("threads")
                .setTimeline(numbers(4, 5))
                .setUser(numbers(7))
                .setMembershipStore("follows")
                .setInboxStore("feeds")
                .addAllConversationFields(List.of("g", "t"))
                .setSequenceIdField("n"));

    assertThat(findings(report)).isEqualTo("RECEIVED: WRITTEN MEMBER NOTICE RECEIVED");
  }

  @Test
  void membershipIdentifierMustBeginWithTheUser() {
    CheckDeliveryRequest.Builder request =
        new Messenger(node, "bad").question().clearInboxStore().setUser(numbers(1));
    assertThat(
            Refusals.assertRefused(ERROR_REASON_IDENTIFIER_TYPE, () -> check(request)).getField())
        .isEqualTo("user.fields[0]");
  }

  @Test
  void userWhoseNameNoReaderCanHaveStillGetsAVerdict() {
    assertThat(findings(check(delivered(talk("u".repeat(129))).question().setSequenceId(2))))
        .isEqualTo("SKIPPED: WRITTEN MEMBER COPY SKIPPED");
    assertThat(
            findings(
                check(
                    delivered(talk("u".repeat(128)))
                        .cursor(ROOMS, "", 2)
                        .question()
                        .setSequenceId(2))))
        .isEqualTo("READ: WRITTEN MEMBER COPY READ");
  }

  @Test
  @Tag("slow")
  void anyNodeAnswersAndAPartitionThatIsAwayLeavesItsStepUnknown(@TempDir Path nodes)
      throws Exception {
    try (TestCluster cluster = TestCluster.start(nodes, 3)) {
      TestNode first = cluster.node(0);
      Messenger.createStore(first, INBOXES, dense().setReplicas(1), IDENTIFIER_TYPE_STRING);
      Messenger.createStore(first, ROOMS, dense().setReplicas(3), IDENTIFIER_TYPE_STRING);
      Messenger.createStore(
          first, JOINED, dense().setReplicas(3), IDENTIFIER_TYPE_STRING, IDENTIFIER_TYPE_STRING);
      Messenger chat = new Messenger(first, "spread");
      chat.append(ROOMS, SENT, fields("text", "one"));
      chat.append(ROOMS, SENT, fields("text", "two"));
      CheckDeliveryRequest question = delivered(chat).question().build();
      for (TestNode asked : cluster.nodes()) {
        awaitFindings(asked, question, "UNREAD: WRITTEN MEMBER COPY UNREAD");
      }

      String holder =
          first
              .stores()
              .describeStore(DescribeStoreRequest.newBuilder().setName(INBOXES).build())
              .getPartitions(0)
              .getReplicas(0)
              .getNodeId();
      int away = List.of("n1", "n2", "n3").indexOf(holder);
      assertThat(away).isNotNegative();
      cluster.stop(away);

      awaitFindings(
          cluster.node((away + 1) % 3), question, "UNKNOWN: WRITTEN MEMBER UNKNOWN UNKNOWN");
    }
  }

  private static void awaitFindings(
      TestNode asked, CheckDeliveryRequest question, String expected) {
    await()
        .atMost(Duration.ofMinutes(1))
        .untilAsserted(
            () ->
                assertThat(
                        findings(Refusals.paced(() -> asked.timelines().checkDelivery(question))))
                    .isEqualTo(expected));
  }
}
