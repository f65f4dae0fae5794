package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.Conversation;
import io.tideline.client.ConversationView;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceState;
import io.tideline.client.DeviceTail;
import io.tideline.client.Entry;
import io.tideline.client.HistoryPage;
import io.tideline.client.IssuerSettings;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.SendOptions;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.access.UserTokenSigner;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.stream.LongStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Devices with state and end-user tokens, through the Java client against a real node. */
@Tag("slow")
class DeviceStateClientTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);
  private static final Duration DAY = Duration.ofDays(1);
  private static final Message HELLO = Message.of("text", "hello");
  private static final DeviceOptions STATE = DeviceOptions.defaults().withState();
  private static final ListOptions FROM_INBOX = ListOptions.defaults().fromInbox();

  private static ImNode node;
  private static TidelineClient client;
  private static Messenger chat;

  @BeforeAll
  static void start(@TempDir Path directory) throws Exception {
    node = ImNode.closed(directory, DAY);
    client = node.client.withDeadline(PATIENCE);
    chat = ImStores.messenger(client);
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  @Test
  void anOldDeviceANewOneAndTheServerAgreeAfterEachChange() {
    Messenger bob = as("bob");
    TimelineKey team = chat.conversation("team");
    List<Runnable> changes =
        List.of(
            () -> chat.join("team", "ana", "bob"),
            () -> send("team", "ana", 7),
            () -> client.meta().put(team, Message.of("title", "Hikers")),
            () -> bob.markRead("team", "bob", 3),
            () -> bob.hide("team", "bob", 4, 7),
            () -> client.trim(team, 1),
            () -> bob.clear("team", "bob", 2),
            () -> chat.edit("team", 6, Message.of("text", "edited")),
            () -> chat.recall("team", 6),
            () -> send("team", "bob", 1),
            () -> chat.leave("team", "bob"),
            () -> bob.forget("team", "bob"));
    DeviceState old = new DeviceState("bob");
    List<String> seen = new ArrayList<>();
    for (Runnable change : changes) {
      change.run();
      chat.awaitDelivery("team");
      assertAsServer(old, "bob");
      assertAsServer(new DeviceState("bob"), "bob");
      seen.add(old.unread().messages() + "/" + old.messages("team").size());
    }
    assertThat(String.join(" ", seen))
        .as("unread/held")
        .isEqualTo("0/0 7/7 7/7 4/7 2/5 2/4 2/3 2/3 1/3 1/4 0/4 0/0");
    assertThat(chat.search("bob", "hello").hits()).isEmpty();
  }

  @Test
  void aTailBringsAMuteAndTheEndOfASecret() {
    chat.join("spies", "cem", "dan");
    // Its clock stands still, so only events remove messages.
    DeviceState device = new DeviceState("cem", () -> Instant.EPOCH);
    try (DeviceTail tail = as("cem").tail("cem", DevicePosition.NOW, STATE)) {
      chat.setTimer("spies", DAY);
      send("spies", "dan", 1);
      chat.send("spies", "dan", HELLO, SendOptions.defaults().withTtl(Duration.ofSeconds(1)));
      chat.setTimer("spies", Duration.ZERO);
      long last = chat.send("spies", "dan", HELLO).sequenceId();
      chat.updateMember("spies", "cem", Message.of("muted", "yes"));

      await()
          .atMost(PATIENCE)
          .pollInterval(Duration.ofMillis(5))
          .untilAsserted(
              () -> {
                tail.next(Duration.ofMillis(50)).ifPresent(device::apply);
                assertThat(device.messages("spies"))
                    .map(Entry::sequenceId)
                    .containsExactly(1L, last);
                assertThat(
                        device
                            .unread(view -> view.row().membership().get("muted") != null)
                            .messages())
                    .isEqualTo(2);
              });
    }
    assertAsServer(device, "cem");
    HistoryPage history = as("cem").history("cem", "spies");
    assertThat(history.entries())
        .map(Entry::ttl)
        .containsExactly(Optional.empty(), Optional.of(DAY));
  }

  @Test
  void theFirstScreenTakesOneCall() {
    for (String name : List.of("older", "newer")) {
      chat.join(name, "eva", "fay");
      send(name, "fay", 5);
      chat.awaitDelivery(name);
    }
    DeviceState device = new DeviceState("eva");

    device.apply(as("eva").sync("eva", device.position(), STATE.withRecent(2)));

    assertThat(device.conversations())
        .map(ConversationView::name)
        .containsExactly("newer", "older");
    assertThat(device.messages("older")).map(Entry::sequenceId).containsExactly(4L, 5L);
    assertThat(device.unread().messages()).isEqualTo(10);
  }

  @Test
  void anEndUserActsOnlyForThemselvesAndNeedsTheRightToMoveCursors() {
    chat.join("locked", "gil", "hal");
    send("locked", "hal", 1);
    chat.leave("locked", "hal");
    for (Messenger refused : List.of(as("gil"), withoutCursors("hal"))) {
      assertRefused(() -> refused.hide("locked", "hal", 1), "PERMISSION_DENIED");
      assertRefused(() -> refused.clear("locked", "hal", 1), "PERMISSION_DENIED");
      assertRefused(() -> refused.forget("locked", "hal"), "PERMISSION_DENIED");
      assertRefused(() -> refused.setTimer("locked", DAY), "PERMISSION_DENIED");
    }
    assertRefused(() -> as("gil").sync("hal", DevicePosition.START, STATE), "PERMISSION_DENIED");
    assertRefused(() -> as("gil").unread("hal", FROM_INBOX), "PERMISSION_DENIED");
    assertThat(chat.history("hal", "locked").entries()).hasSize(1);
  }

  @Test
  void inputBeyondALimitIsNamedAndChangesNothing() {
    chat.join("limits", "ida");
    send("limits", "ida", 2);
    Messenger ida = as("ida");

    assertRefused(() -> ida.hide("limits", "ida"), "REQUIRED", "sequence_ids");
    assertRefused(() -> ida.hide("limits", "ida", 1, 37), "OUT_OF_RANGE", "37");
    assertRefused(
        () -> ida.clear("limits", "ida", 37), "OUT_OF_RANGE", "through_sequence_id", "37");
    assertRefused(
        () -> ida.hide("limits", "ida", Collections.nCopies(1_001, 1L)),
        "TOO_MANY",
        "sequence_ids",
        "1001",
        "1000");
    assertRefused(() -> chat.hide("limits", "zoe", 1), "NOT_A_MEMBER");
    assertRefused(() -> ida.forget("limits", "ida"), "CONDITION_FAILED", "member");
    assertRefused(() -> chat.setTimer("limits", Duration.ofMillis(999)), "timer_ms", "999", "1000");
    assertRefused(
        () ->
            chat.send("limits", "ida", HELLO, SendOptions.defaults().withTtl(Duration.ofNanos(1))),
        "ttl_ms",
        "1000");
    assertRefused(
        () -> ida.sync("ida", DevicePosition.START, STATE.withRecent(1_001)),
        "recent",
        "1001",
        "1000");
    assertRefused(
        () -> ida.sync("ida", DevicePosition.START, DeviceOptions.defaults().withRecent(1)),
        "recent",
        "with_state");
    assertThat(ida.history("ida", "limits").entries()).hasSize(2);
  }

  @Tag("long")
  @Test
  void aThousandHiddenRangesAreTheLimitUntilTheyAreCleared() {
    chat.join("holes", "jon");
    send("holes", "jon", 2_001);
    Messenger jon = as("jon");
    jon.hide("holes", "jon", LongStream.range(0, 1_000).map(i -> 2 * i + 1).toArray());

    assertRefused(() -> jon.hide("holes", "jon", 2_001), "TOO_MANY", "1001", "1000");
    jon.clear("holes", "jon", 3);
    jon.hide("holes", "jon", 2_001);

    chat.awaitDelivery("holes");
    DeviceState device = new DeviceState("jon");
    assertAsServer(device, "jon");
    assertThat(device.messages("holes")).hasSize(999);
  }

  private static void assertAsServer(DeviceState device, String user) {
    Messenger own = as(user);
    DevicePage page;
    do {
      page = own.sync(user, device.position(), STATE);
      device.apply(page);
    } while (page.hasMore());
    for (ListOptions options : List.of(ListOptions.defaults(), FROM_INBOX)) {
      assertThat(own.conversations(user, options))
          .map(DeviceStateClientTest::shown)
          .isEqualTo(device.conversations().stream().map(view -> shown(view.row())).toList());
      assertThat(device.unread()).hasToString(own.unread(user, options).toString());
    }
    for (ConversationView view : device.conversations()) {
      assertThat(device.messages(view.name()).reversed())
          .isEqualTo(own.history(user, view.name(), 0, 1_000).entries());
    }
  }

  private static List<Object> shown(Conversation row) {
    return Arrays.asList(
        row.timeline(),
        row.lastMessage(),
        row.unreadCount(),
        row.cursorSequenceId(),
        row.meta(),
        row.membership().get("muted"));
  }

  private static void assertRefused(ThrowingCallable call, String... words) {
    assertThatThrownBy(call).isInstanceOf(TidelineException.class).hasMessageContainingAll(words);
  }

  private static void send(String conversation, String sender, int count) {
    for (int i = 0; i < count; i++) {
      chat.send(conversation, sender, HELLO);
    }
  }

  private static Messenger as(String user) {
    return ImStores.messenger(node.clientOf(user).withDeadline(PATIENCE));
  }

  private static Messenger withoutCursors(String user) {
    IssuerKeyPair key = IssuerKeyPair.generate();
    List<PolicyRule> policy =
        Im.POLICY.stream()
            .map(rule -> new PolicyRule(rule.store(), rule.membershipStore(), false))
            .toList();
    IssuerSettings viewer =
        IssuerSettings.builder().addKey("1", key.publicPem()).policy(policy).build();
    String clusterId = client.access().createIssuer("viewer", viewer).issuer().clusterId();
    UserTokenSigner signer = UserTokenSigner.of(clusterId, "viewer.1", key.privatePem());
    return ImStores.messenger(client.withToken(signer.renewing(user, Duration.ofMinutes(15))));
  }
}
