package io.tideline.it;

import static io.tideline.client.ErrorCode.CONDITION_FAILED;
import static io.tideline.client.ErrorCode.ENTRY_NOT_FOUND;
import static io.tideline.client.ErrorCode.NOT_A_MEMBER;
import static io.tideline.client.ErrorCode.PERMISSION_DENIED;
import static io.tideline.client.ErrorCode.RATE_LIMITED;
import static io.tideline.client.ErrorCode.TOO_LARGE;
import static io.tideline.client.ErrorCode.TOO_MANY;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ConversationChange;
import io.tideline.client.ConversationSignals;
import io.tideline.client.ErrorCode;
import io.tideline.client.Feed;
import io.tideline.client.Filter;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.IssuerSettings;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerRules;
import io.tideline.client.MessengerSettings;
import io.tideline.client.PartitionInfo;
import io.tideline.client.RetryPolicy;
import io.tideline.client.Signal;
import io.tideline.client.SignalTail;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.client.access.UserAction;
import io.tideline.client.access.UserActions;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.client.search.IndexSchema;
import io.tideline.client.search.MessageHit;
import io.tideline.server.access.Callers;
import io.tideline.server.node.HeldReplica;
import io.tideline.server.node.TestCluster;
import io.tideline.server.tls.CertifiedKey;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import javax.net.ssl.SSLContext;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Signals and end users' actions on five secured nodes, with 16 partitions for each store. */
@Tag("slow")
final class LiveClusterTest {
  private static final int NODES = 5;
  private static final String STORE = "chat_conversations";
  private static final List<String> SPLIT_POINTS =
      List.of("b c d e f g h k l m p r s t w".split(" ", -1));
  private static final Duration LONG = Duration.ofMinutes(1);
  private static final IssuerKeyPair KEYS = IssuerKeyPair.generate();

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestCluster cluster;
  private static TidelineClient admin;
  private static Messenger chat;
  private static String clusterId;

  /** One for each node, with no credentials of its own. */
  private static final List<TidelineClient> PHONES = new ArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    cluster = TestCluster.startSecure(directory, NODES, callers.certificates()).manual();
    Path folder = callers.certificates().account("admin");
    admin = client(0).tls(TlsOptions.folder(folder)).build();
    for (int node = 0; node < NODES; node++) {
      PHONES.add(client(node).tls(TlsOptions.trusting(folder.resolve("ca.crt"))).build());
    }
    divide("chat_inboxes", "user");
    divide("chat_memberships", "user", "conversation");
    divide(STORE, "conversation");
    chat = admin.messenger("chat").createStores();
    chat.setRules(MessengerRules.none().ifMember(Filter.not(Filter.exists("silenced"))));
    UserActions all = UserActions.of(UserAction.values()).withKeepEarlier(2);
    issuer("app", all.withWritesPerMinute(1_000_000), 1_000_000);
    issuer("strict", all.withWritesPerMinute(5).withReactionKinds(List.of("like")), 1);
    issuer("quiet", UserActions.of(UserAction.SIGNAL), 1_000);
  }

  private static TidelineClientBuilder client(int node) {
    return TidelineClient.builder().addresses(cluster.grpcAddress(node)).deadline(LONG);
  }

  private static void divide(String store, String... fields) {
    StoreSpec.Builder spec = StoreSpec.builder(store);
    for (String field : fields) {
      spec.identifierField(field, IdentifierType.STRING);
    }
    for (String point : SPLIT_POINTS) {
      spec.splitPoint(fields.length == 1 ? Identifier.of(point) : Identifier.of(point, "a"));
    }
    if (store.equals(STORE)) {
      spec.messageIndex(IndexSchema.builder().text("text").build());
    }
    var _ = admin.stores().create(spec.build());
  }

  private static void issuer(String name, UserActions actions, int callsPerSecond) {
    Policy policy =
        Policy.of(List.of(PolicyRule.member(STORE, "chat_memberships").withCursors()))
            .withReceipts(STORE)
            .withActions(STORE, actions);
    IssuerSettings settings =
        IssuerSettings.builder()
            .addKey("1", KEYS.publicPem())
            .policy(policy)
            .callsPerSecond(callsPerSecond)
            .bytesPerSecond(1L << 30)
            .build();
    var issuer = admin.access().createIssuer(name, settings).issuer();
    assertThat(Policy.of(issuer.policy()).actions(STORE)).isEqualTo(actions);
    clusterId = issuer.clusterId();
  }

  @AfterAll
  static void stop() {
    PHONES.forEach(TidelineClient::close);
    admin.close();
    callers.close();
    cluster.close();
  }

  private static Messenger as(String user, int node) {
    return phone("app", user, node).messenger("chat");
  }

  private static TidelineClient phone(String issuer, String user, int node) {
    UserTokenSigner signer = UserTokenSigner.of(clusterId, issuer + ".1", KEYS.privatePem());
    return PHONES.get(node).withToken(signer.renewing(user, Duration.ofHours(1)));
  }

  private static PartitionInfo partitionOf(String conversation) {
    long before = SPLIT_POINTS.stream().filter(point -> point.compareTo(conversation) <= 0).count();
    return admin.stores().describe(STORE).partitions().get((int) before);
  }

  private static List<Integer> holders(String conversation) {
    return partitionOf(conversation).replicas().stream()
        .map(replica -> Integer.parseInt(replica.nodeId().substring(1)) - 1)
        .toList();
  }

  private static int outsider(String conversation) {
    List<Integer> holders = holders(conversation);
    return IntStream.range(0, NODES)
        .filter(node -> !holders.contains(node))
        .findFirst()
        .orElseThrow();
  }

  private static ConversationSignals until(SignalTail tail, Predicate<ConversationSignals> holds) {
    try {
      while (true) {
        ConversationSignals event = tail.next(LONG).orElseThrow();
        if (holds.test(event)) {
          return event;
        }
      }
    } catch (InterruptedException e) {
      throw new AssertionError(e);
    }
  }

  private static List<String> texts(ConversationSignals event) {
    return event.signals().stream().map(Signal::text).toList();
  }

  private static TidelineException refused(ErrorCode code, Runnable call) {
    TidelineException thrown = catchThrowableOfType(TidelineException.class, call::run);
    assertThat(thrown).as("a refusal as %s", code).isNotNull();
    assertThat(thrown.code()).as("%s", thrown.getMessage()).isEqualTo(code);
    return thrown;
  }

  private static Message text(String text) {
    return Message.of("text", text);
  }

  @Test
  void aDeviceOnEachNodeSeesTypingBeginAndExpire() {
    chat.join("typed", "ana", "bob");
    List<SignalTail> tails =
        IntStream.range(0, NODES)
            .mapToObj(node -> as("bob", node).signals("bob", List.of("typed")))
            .toList();
    Messenger ana = as("ana", outsider("typed"));
    for (SignalTail tail : tails) {
      ana.signal("typed", "ana", Signal.TYPING, "", LONG);
      assertThat(until(tail, event -> !event.signals().isEmpty()).signals())
          .extracting(Signal::user, Signal::name)
          .containsExactly(tuple("ana", Signal.TYPING));
    }
    ana.signal("typed", "ana", Signal.TYPING, "", Duration.ofSeconds(1));
    for (SignalTail tail : tails) {
      var _ = until(tail, event -> event.signals().isEmpty());
      tail.close();
    }
    assertThat(admin.head(chat.conversation("typed")).lastSequenceId()).isZero();
  }

  @Test
  void anAnswerOfManyPiecesIsOneEntryAndALateDeviceGetsItsTextSoFar() {
    chat.join("asked", "ana", "bot");
    List<String> pieces = IntStream.range(0, 2_000).mapToObj(i -> i + "天😀 ").toList();
    String whole = String.join("", pieces);
    Messenger ana = as("ana", outsider("asked"));
    try (SignalTail early = ana.signals("ana", List.of("asked"))) {
      Stream<String> model =
          IntStream.range(0, pieces.size())
              .mapToObj(
                  i -> {
                    String soFar = String.join("", pieces.subList(0, i));
                    if (i % 400 == 399) {
                      awaitDraft(early, soFar);
                      try (SignalTail late = ana.signals("ana", List.of("asked"))) {
                        awaitDraft(late, soFar);
                      }
                    }
                    return pieces.get(i);
                  });
      assertThat(chat.streamAnswer("asked", "bot", model::iterator).sequenceId()).isOne();
      var _ = until(early, event -> event.signals().isEmpty());
    }
    Message answer = ana.history("ana", "asked").entries().getFirst().message();
    assertThat(answer.getString("text")).contains(whole);
    assertThat(answer.getString(Signal.DRAFT_FIELD).orElseThrow()).startsWith(Signal.DRAFT_PREFIX);
    assertThat(admin.head(chat.conversation("asked")).lastSequenceId()).isOne();
  }

  private static void awaitDraft(SignalTail tail, String soFar) {
    var _ =
        until(
            tail,
            event -> {
              texts(event).forEach(shown -> assertThat(soFar).startsWith(shown));
              return texts(event).contains(soFar);
            });
  }

  @Test
  void whileAFollowerIsHeldBackARemovedMemberSeesNoLaterDraft() throws Exception {
    chat.join("held", "ana", "eve");
    PartitionInfo partition = partitionOf("held");
    int leader = Integer.parseInt(partition.leaderNodeId().substring(1)) - 1;
    int follower =
        holders("held").stream().filter(node -> node != leader).findFirst().orElseThrow();
    Messenger ana = as("ana", leader);
    try (SignalTail tail = as("eve", follower).signals("eve", List.of("held"))) {
      ana.signal("held", "ana", "draft", "before", LONG);
      var _ = until(tail, event -> texts(event).contains("before"));
      try (HeldReplica held =
          new HeldReplica(cluster.node(follower), partition.partitionId(), "held")) {
        chat.send("held", "ana", text("the follower stops here"));
        await().atMost(LONG).until(held::isHeld);
        chat.leave("held", "eve");
        chat.signal("held", "ana", "draft", "a secret ".repeat(7_000), LONG);
        await("the follower has the signal")
            .atMost(LONG)
            .until(() -> signalBytes(follower) > 60_000);
        assertThat(tail.next(Duration.ofSeconds(1))).isEmpty();
      }
      ConversationSignals last = until(tail, _ -> true);
      assertThat(last.signals()).isEmpty();
      assertThat(last.error()).extracting(TidelineException::code).isEqualTo(NOT_A_MEMBER);
    }
  }

  /** As its metrics tell. */
  private static double signalBytes(int node) throws Exception {
    String address = cluster.node(node).server().info().address().httpAddress();
    SSLContext tls =
        callers
            .certificates()
            .clientContext(CertifiedKey.read(callers.certificates().account("admin")));
    try (HttpClient http = HttpClient.newBuilder().sslContext(tls).build()) {
      HttpRequest scrape =
          HttpRequest.newBuilder(URI.create("https://" + address + "/metrics")).build();
      return http.send(scrape, HttpResponse.BodyHandlers.ofString())
          .body()
          .lines()
          .filter(line -> line.startsWith("tideline_signals_bytes"))
          .mapToDouble(line -> Double.parseDouble(line.substring(line.lastIndexOf(' '))))
          .sum();
    }
  }

  @Test
  void signalsObeyRulesAndLimitsAndEndWithTheirSender() {
    chat.join("limited", "ana", "bob", "cy");
    Messenger ana = as("ana", outsider("limited"));
    assertThat(refused(TOO_LARGE, () -> ana.signal("limited", "ana", "x", "天".repeat(342), LONG)))
        .extracting(TidelineException::field, TidelineException::limit)
        .containsExactly("text", "1024 bytes");
    refused(TOO_LARGE, () -> chat.signal("limited", "ana", "x", "x".repeat(65_537), LONG));
    refused(PERMISSION_DENIED, () -> ana.typing("limited", "bob"));
    refused(NOT_A_MEMBER, () -> as("eve", 0).typing("limited", "eve"));
    List.of("a", "b", "c", "d").forEach(name -> ana.signal("limited", "ana", name, name, LONG));
    refused(TOO_MANY, () -> ana.typing("limited", "ana"));
    ana.clearSignal("limited", "ana", "a");
    ana.signal("limited", "ana", "e", "e", LONG);

    chat.change(
        "limited",
        ConversationChange.builder().share("bob", Message.of("silenced", "yes")).build());
    assertThat(refused(CONDITION_FAILED, () -> as("bob", 1).typing("limited", "bob")).field())
        .isEqualTo("rules.member_filter");
    chat.leave("limited", "ana");
    chat.signal("limited", "cy", "here", "stays", LONG);
    try (SignalTail tail = as("bob", 2).signals("bob", List.of("limited"))) {
      assertThat(texts(until(tail, event -> !event.signals().isEmpty()))).containsExactly("stays");
    }
  }

  @Test
  void aFollowersTokenCannotPostToTheAuthorsPage() {
    Feed feed = admin.feed("social").createStores(MessengerSettings.defaults().withoutIndex());
    String store = feed.messenger().store();
    Policy policy =
        Policy.of(List.of(PolicyRule.member(store, "social_memberships")))
            .withActions(store, UserActions.of(UserAction.values()));
    var _ =
        admin
            .access()
            .createIssuer(
                "social",
                IssuerSettings.builder().addKey("1", KEYS.publicPem()).policy(policy).build());
    feed.post("ana", text("mine"));
    feed.follow("bob", "ana");

    for (int node = 0; node < NODES; node++) {
      Messenger bob = phone("social", "bob", node).messenger("social");
      refused(CONDITION_FAILED, () -> bob.send("ana", "bob", text("forged")));
      refused(
          CONDITION_FAILED,
          () -> bob.change("ana", ConversationChange.by("bob").message(text("forged")).build()));
      assertThat(bob.history("bob", "ana").entries()).hasSize(1);
    }
  }

  @Test
  void aUserActsOnlyInTheirOwnNameAndOnWhatTheySee() {
    chat.join("room", "bob");
    long unseen = chat.send("room", "bob", text("before her time")).sequenceId();
    chat.join("room", "ana");
    int node = outsider("room");
    Messenger ana = as("ana", node);
    long own = ana.send("room", "ana", text("helo"), "k").sequenceId();
    assertThat(ana.send("room", "ana", text("helo"), "k").duplicate()).isTrue();
    long others = as("bob", node).send("room", "bob", text("the same key"), "k").sequenceId();
    assertThat(chat.send("room", "bob", text("and the server's"), "k").duplicate()).isFalse();
    assertThat(others).isGreaterThan(own);

    ana.change("room", ConversationChange.by("ana").edit(own, text("hello")).build());
    assertThat(admin.get(chat.conversation("room"), own).orElseThrow().earlier()).hasSize(1);
    ana.addReaction("room", others, "ana", "like");
    refused(
        CONDITION_FAILED,
        () -> ana.change("room", ConversationChange.by("ana").recall(others).build()));
    refused(PERMISSION_DENIED, () -> ana.send("room", "bob", text("forged")));
    refused(PERMISSION_DENIED, () -> ana.addReaction("room", own, "bob", "like"));
    for (String field : List.of("sender", "sender.name", "pinned")) {
      Message forged = Message.of(field, "bob");
      assertThat(
              refused(
                  PERMISSION_DENIED,
                  () -> ana.change("room", ConversationChange.by("ana").edit(own, forged).build())))
          .hasMessageContaining(field);
      refused(PERMISSION_DENIED, () -> ana.send("room", "ana", forged));
    }
    String ofMissing =
        refused(ENTRY_NOT_FOUND, () -> ana.addReaction("room", 999, "ana", "like")).getMessage();
    assertThat(
            refused(
                ENTRY_NOT_FOUND,
                () -> ana.change("room", ConversationChange.by("ana").recall(unseen).build())))
        .hasMessage(ofMissing.replace("999", Long.toString(unseen)));
    ana.change("room", ConversationChange.by("ana").recall(own).build());

    ana.updateMember("room", "ana", Message.builder().put("muted", true).build());
    refused(PERMISSION_DENIED, () -> ana.updateMember("room", "ana", Message.of("role", "admin")));
    ana.markRead("room", "ana", others);
    Messenger bob = as("bob", node);
    assertThat(bob.members("room")).containsExactly("ana", "bob");
    assertThat(bob.roster("room")).allMatch(member -> member.fields().isEmpty());
    assertThat(chat.roster("room")).anyMatch(member -> !member.fields().isEmpty());
    assertThat(bob.readBy("room", others))
        .usingRecursiveComparison()
        .isEqualTo(chat.readBy("room", others));
    refused(ENTRY_NOT_FOUND, () -> ana.readBy("room", unseen));

    chat.leave("room", "ana");
    refused(NOT_A_MEMBER, () -> ana.send("room", "ana", text("still here?")));
    refused(PERMISSION_DENIED, () -> ana.describe("room"));
    ana.removeReaction("room", others, "ana", "like");
    chat.change("room", ConversationChange.builder().end(ConversationChange.Ending.CLOSE).build());
    refused(PERMISSION_DENIED, () -> as("eve", node).send("room", "eve", text("is it closed?")));
  }

  @Test
  void eachActionIsOptIn() {
    chat.join("muted", "ana");
    long id = chat.send("muted", "ana", text("hello")).sequenceId();
    Messenger ana = phone("quiet", "ana", 0).messenger("chat");
    ana.typing("muted", "ana");
    List<Runnable> calls =
        List.of(
            () -> ana.send("muted", "ana", text("no")),
            () -> ana.addReaction("muted", id, "ana", "like"),
            () -> ana.search("ana", "hello"),
            () -> ana.describe("muted"),
            () -> ana.updateMember("muted", "ana", Message.of("muted", "yes")));
    calls.forEach(
        call ->
            assertThat(refused(PERMISSION_DENIED, call)).hasMessageContaining("lacks the action"));
    Messenger strict = phone("strict", "ana", 0).messenger("chat");
    assertThat(refused(PERMISSION_DENIED, () -> strict.addReaction("muted", id, "ana", "boo")))
        .hasMessageContaining("reaction_kinds");
  }

  @Test
  void aUsersSearchStaysTheSameWhenStrangersWrite() {
    chat.join("search-mine", "sam");
    chat.join("search-theirs", "tom");
    List.of("red fox", "red red wine", "blue")
        .forEach(one -> chat.send("search-mine", "sam", text(one)));
    Messenger sam = as("sam", outsider("search-mine"));
    var before = sam.search("sam", "red");
    assertThat(before.hits()).extracting(MessageHit::score).containsExactly(0f, 0f);
    for (int i = 0; i < 20; i++) {
      chat.send("search-theirs", "tom", text("red herring " + i));
    }
    assertThat(sam.search("sam", "red")).usingRecursiveComparison().isEqualTo(before);
    refused(PERMISSION_DENIED, () -> sam.search("tom", "red"));
  }

  @Test
  void whoFloodsIsRefusedAndOthersGoOn() {
    chat.join("flood", "f1", "f2", "f3", "calm");
    Map<String, Consumer<Messenger>> floods =
        Map.of(
            "f1", one -> one.typing("flood", "f1"),
            "f2", one -> one.send("flood", "f2", text("spam")),
            "f3", one -> one.search("f3", "spam"));
    floods.forEach(
        (user, call) -> {
          Messenger once =
              phone("strict", user, 0).withRetryPolicy(RetryPolicy.never()).messenger("chat");
          assertThat(
                  refused(
                      RATE_LIMITED,
                      () -> IntStream.range(0, 10_000).forEach(_ -> call.accept(once))))
              .hasMessageContaining(user.equals("f2") ? "5 writes a minute" : "1 calls a second");
        });
    Messenger calm =
        phone("strict", "calm", 0).withRetryPolicy(RetryPolicy.never()).messenger("chat");
    calm.typing("flood", "calm");
    calm.send("flood", "calm", text("hello"));
    assertThat(calm.search("calm", "hello").hits()).hasSize(1);
  }

  @Test
  void whenABlockRacesWithAThousandSendsNoMessageFollowsIt() throws Exception {
    chat.join("raced", "ana", "eve");
    Messenger eve = as("eve", outsider("raced"));
    AtomicInteger tried = new AtomicInteger();
    long block;
    try (ExecutorService threads = Executors.newCachedThreadPool()) {
      List<Future<?>> senders = new ArrayList<>();
      for (int i = 0; i < 8; i++) {
        senders.add(threads.submit(() -> sendUntil(1_000, tried, eve)));
      }
      await().atMost(LONG).pollInterval(Duration.ofMillis(5)).until(() -> tried.get() > 100);
      ConversationChange.Builder silence =
          ConversationChange.by("ana").share("eve", Message.of("silenced", "yes"));
      block = chat.change("raced", silence.message(text("quiet")).build()).sequenceId();
      for (Future<?> sender : senders) {
        sender.get();
      }
    }
    refused(CONDITION_FAILED, () -> eve.send("raced", "eve", text("again")));
    assertThat(admin.head(chat.conversation("raced")).lastSequenceId())
        .isEqualTo(block)
        .isGreaterThan(90);
  }

  private static void sendUntil(int count, AtomicInteger tried, Messenger eve) {
    while (tried.incrementAndGet() <= count) {
      try {
        eve.send("raced", "eve", text("spam"));
      } catch (TidelineException blocked) {
        assertThat(blocked.field()).isEqualTo("rules.member_filter");
      }
    }
  }
}
