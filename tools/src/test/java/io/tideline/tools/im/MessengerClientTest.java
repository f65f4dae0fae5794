package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.tuple;

import io.tideline.client.ChangeClient;
import io.tideline.client.ChangeEvent;
import io.tideline.client.ChangePage;
import io.tideline.client.ChangePosition;
import io.tideline.client.ChangeWorker;
import io.tideline.client.ConsumerStatus;
import io.tideline.client.Conversation;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Entry;
import io.tideline.client.ErasureSpec;
import io.tideline.client.Filter;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.ListOptions;
import io.tideline.client.MemberChange;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.MetaUpdate;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.RosterMember;
import io.tideline.client.RosterSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.search.IndexSchema;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The calls of the Java client's messenger and change stream against a real node. */
@Tag("slow")
class MessengerClientTest {

  private static final Message LUNCH = Message.of("text", "lunch?");

  @TempDir static Path directory;
  private static ImNode node;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    node = new ImNode(directory, Duration.ofDays(1));
    client = node.client.withDeadline(Duration.ofMinutes(1));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void aMessageIsFollowedCountedChangedAndErasedWithItsSender() throws InterruptedException {
    Messenger chat =
        client.messenger("chat").createStores(MessengerSettings.defaults().withFanOutMembersMax(2));
    assertThat(chat.join("team", "ana", "bob").memberCount()).isEqualTo(2);
    chat.setTtl("team", Duration.ofDays(1));
    long id;
    DevicePage page;
    try (DeviceTail tail = chat.tail("bob", DevicePosition.NOW)) {
      id = chat.sendAsync("team", "ana", LUNCH).join().sequenceId();
      do {
        page = tail.next(Duration.ofMinutes(1)).orElseThrow();
      } while (page.events().isEmpty());
    }
    DeviceEvent event = page.events().getFirst();
    Entry entry = event.entry().orElseThrow();
    assertThat(entry.message()).isEqualTo(LUNCH.toBuilder().put("sender", "ana").build());
    assertThat(event.expireTime()).hasValue(entry.appendTime().plus(Duration.ofDays(1)));
    assertThat(chat.unread("bob").messages()).isOne();
    ListOptions pinned = ListOptions.defaults().whereMember(Filter.exists("pinned"));
    assertThat(chat.unread("bob", pinned).messages()).isZero();
    assertThat(chat.conversations("bob", pinned)).isEmpty();
    chat.markRead("team", "bob", id);
    assertThat(chat.conversations("bob")).extracting(Conversation::unreadCount).containsExactly(0);

    chat.changeMembers("team", MemberChange.builder().join("cy").withHistory().build());
    chat.addReaction("team", id, "cy", "+1");
    chat.addReaction("team", id, "bob", "+1");
    chat.removeReaction("team", id, "cy", "+1");
    chat.edit("team", id, Message.of("text", "dinner?"));
    chat.awaitDelivery("team");
    assertThat(chat.describe("team").isLarge()).isTrue();
    assertThat(chat.search("cy", "dinner").hits()).hasSize(1);
    DeviceEvent changed = chat.sync("bob", page.position()).events().getLast();
    assertThat(changed.kind()).isEqualTo(DeviceEvent.Kind.CHANGED);
    assertThat(changed.entry().orElseThrow().reactions().get("+1").count()).isOne();
    assertThat(chat.backlog()).extracting(PartitionBacklog::problem).containsExactly("");

    chat.eraseUser("ana", true);
    assertThat(chat.members("team")).containsExactly("bob", "cy");
    assertThat(chat.history("cy", "team").entries())
        .extracting(Entry::recalled)
        .containsExactly(true);
  }

  @Test
  void creatingStoresRefusesExistingOnesThatLackWhatIsAskedFor() {
    MessengerSettings any = MessengerSettings.defaults();
    IndexSchema text = IndexSchema.builder().text("text").build();
    MessengerSettings asked =
        any.withInboxTtl(Duration.ofDays(3))
            .withFanOutMembersMax(5)
            .withMetaIndex(IndexSchema.builder().text("topic").build())
            .withChangeRetention(Duration.ofHours(1));
    Messenger chat = client.messenger("asked").createStores(asked);

    Map.of(
            "ttl_ms", any.withInboxTtl(Duration.ofDays(14)),
            "fan_out_members_max", any.withFanOutMembersMax(6),
            "backlog_entries_max", any.withBacklogEntriesMax(7),
            "retention_ms", any.withChangeRetention(Duration.ofHours(2)),
            "an index", any.withoutIndex(),
            "meta_index", any.withMetaIndex(text),
            "the field title", any.withIndex(IndexSchema.builder().text("title").build()))
        .forEach(
            (named, other) ->
                assertThatThrownBy(() -> chat.createStores(other))
                    .hasMessageContainingAll("STORE_ALREADY_EXISTS", named, "store alter"));
    chat.createStores(asked.withIndex(text));
    chat.createStores();

    var _ = client.stores().drop("asked_inboxes");
    assertThatThrownBy(chat::createStores).hasMessageContaining("store recover");
  }

  @Test
  void creatingStoresSwitchesTheChangeStreamOnAndKeepsItsRetention() {
    MessengerSettings plain = MessengerSettings.defaults().withoutIndex();
    Messenger chat = client.messenger("streamed").createStores(plain);
    assertThat(client.stores().definition(chat.store()).changeRetention()).isEmpty();

    chat.createStores(plain.withChangeRetention(Duration.ofHours(2)));
    chat.createStores(plain.withChangeRetention(Duration.ofHours(1)));
    chat.createStores(plain);

    assertThat(client.stores().definition(chat.store()).changeRetention())
        .hasValue(Duration.ofHours(2));
  }

  @Test
  void theRosterTellsWhomToNotify() {
    Messenger chat =
        client.messenger("push").createStores(MessengerSettings.defaults().withoutIndex());
    Message muted = Message.builder().put("muted", true).build();
    chat.join("team", "ana", "bob", "cy", "di");
    long id = chat.send("team", "ana", LUNCH).sequenceId();
    chat.markRead("team", "ana", id);
    chat.updateMember("team", "bob", muted);
    chat.changeMembers("team", MemberChange.builder().leave("di").join("ed").build());

    assertThat(chat.roster("team"))
        .extracting(
            RosterMember::user, one -> one.fields().fields(), RosterMember::cursorSequenceId)
        .containsExactly(
            tuple("ana", Map.of(), id),
            tuple("bob", muted.fields(), 0L),
            tuple("cy", Map.of(), 0L),
            tuple("ed", Map.of(), 0L));
    Filter audible = Filter.not(Filter.equal("muted", true));
    assertThat(chat.roster("team", RosterSpec.at(id).unreadOnly().whereMember(audible)))
        .extracting(RosterMember::user, RosterMember::isPresent)
        .containsExactly(tuple("cy", true), tuple("di", false));
  }

  @Test
  void anUpdateOfAMemberIsAppliedOnceAndGrantsNothing() {
    Messenger chat =
        client.messenger("push").createStores(MessengerSettings.defaults().withoutIndex());
    chat.join("club", "ana");
    MetaUpdate warning = MetaUpdate.builder().increment("warnings", 1).key("w").build();
    chat.updateMember("club", "ana", warning);
    chat.updateMember("club", "ana", warning);

    assertThatThrownBy(() -> chat.updateMember("club", "eve", warning))
        .hasMessageContaining("NOT_A_MEMBER");
    MetaUpdate opening = MetaUpdate.builder().remove("through").build();
    assertThatThrownBy(() -> chat.updateMember("club", "ana", opening))
        .hasMessageContaining("INVALID_NAME");
    for (MetaUpdate.Builder unfit :
        List.of(
            MetaUpdate.builder().onlyIf(Filter.exists("admin")),
            MetaUpdate.builder().expectedRevision(1),
            MetaUpdate.builder().createIfAbsent(),
            MetaUpdate.builder().remove("muted"))) {
      MetaUpdate update = unfit.set("muted", true).build();
      assertThatThrownBy(() -> chat.updateMember("club", "ana", update))
          .isInstanceOf(IllegalArgumentException.class);
    }
    assertThat(chat.roster("club"))
        .extracting(RosterMember::fields)
        .containsExactly(Message.builder().put("warnings", 1L).build());
  }

  @Test
  void anErasedUserWhoComesBackIsInTheirConversationOfTwoAgain() {
    String chat = node.im.single("ana", "bob");
    node.im.send(chat, "ana", "before", Im.newKey());
    ImStores.messenger(client).eraseUser("bob", false);

    node.im.send(node.im.single("bob", "ana"), "ana", "after", Im.newKey());

    assertThat(node.phone("bob").pull().shown(chat)).containsExactly("* bob joined", "ana: after");
  }

  @Test
  void aConsumerGoesOnWhereItStoppedAndAnErasureMatchesItsTimelines() throws InterruptedException {
    client
        .stores()
        .create(
            StoreSpec.builder("log")
                .identifierField("tenant", IdentifierType.INT64)
                .identifierField("name", IdentifierType.STRING)
                .changes(Duration.ofDays(1))
                .build());
    ChangeClient changes = client.changes("log");
    TimelineKey timeline = TimelineKey.of("log", -300, "a");
    BlockingQueue<ChangeEvent> events = new LinkedBlockingQueue<>();
    ChangeWorker.Handler handler = page -> events.addAll(page.events());
    changes.consume("push", handler).close();
    for (int id = 1; id <= 2; id++) {
      client.append(timeline, LUNCH);
      try (ChangeWorker _ = changes.consume("push", handler)) {
        assertThat(events.poll(1, TimeUnit.MINUTES))
            .extracting(ChangeEvent::sequenceId)
            .isEqualTo((long) id);
      }
    }
    assertThat(changes.consumers()).extracting(ConsumerStatus::workers).containsExactly(0);
    assertThat(changes.deleteConsumer("push")).isTrue();

    Iterable<ChangePage> followed = changes.follow(ChangePosition.NOW);
    client.stores().erase(ErasureSpec.of("log").withPrefix(-300));
    Iterator<ChangePage> pages = followed.iterator();
    ChangeEvent erased =
        Stream.generate(pages::next)
            .flatMap(page -> page.events().stream())
            .filter(event -> event.kind() == ChangeEvent.Kind.ERASED)
            .findFirst()
            .orElseThrow();
    assertThat(erased.erases(timeline.identifier())).isTrue();
    assertThat(erased.erases(Identifier.of(300, "a"))).isFalse();
  }
}
