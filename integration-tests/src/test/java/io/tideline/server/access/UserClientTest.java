package io.tideline.server.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.AppendItem;
import io.tideline.client.Conversation;
import io.tideline.client.ConversationListSpec;
import io.tideline.client.Entry;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Gap;
import io.tideline.client.Identifier;
import io.tideline.client.Message;
import io.tideline.client.Scan;
import io.tideline.client.ScanSpec;
import io.tideline.client.Tail;
import io.tideline.client.TailSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.Unread;
import io.tideline.client.access.IssuerKeyPair;
import io.tideline.client.access.UserTokenSigner;
import io.tideline.proto.v1.IssuerKey;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collections;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import java.util.stream.StreamSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The Java client as a gateway that reads for end users, on a real node. */
final class UserClientTest {
  private static final String TALKS = "talks";
  private static final AtomicLong AHEAD_SECONDS = new AtomicLong();
  private static final InstantSource CLOCK =
      () -> InstantSource.system().instant().plusSeconds(AHEAD_SECONDS.get());

  @TempDir private static Path directory;
  private static Callers callers;
  private static TestNode node;
  private static UserTokenSigner signer;
  private static TidelineClient gateway;

  @BeforeAll
  static void start() throws Exception {
    callers = new Callers(directory);
    node = callers.start(directory.resolve("data"), CLOCK);
    node.createStore(TALKS, SequenceMode.SEQUENCE_MODE_DENSE);
    TestIssuer.createPairs(node, TestIssuer.MEMBERSHIPS, StoreOptions.getDefaultInstance());
    TestIssuer app = TestIssuer.create(node, "app", CLOCK, TestIssuer.member(TALKS));
    IssuerKeyPair key = IssuerKeyPair.generate();
    IssuerKey.Builder second =
        IssuerKey.newBuilder().setKeyId("2").setPublicKeyPem(key.publicPem());
    var _ = Callers.access(node.channel()).alterIssuer(app.alter().addAddKeys(second).build());
    signer =
        UserTokenSigner.of(node.server().info().clusterId(), "app.2", key.privatePem())
            .withClock(CLOCK);
    gateway =
        TidelineClient.builder()
            .addresses(node.server().info().address().grpcAddress())
            .tls(TlsOptions.folder(callers.certificates().account("admin")))
            .build();
  }

  @Test
  void aTailWhoseTokensAreAllRefusedSaysSo() {
    UserTokenSigner wrong =
        UserTokenSigner.of(
            node.server().info().clusterId(), "app.9", IssuerKeyPair.generate().privatePem());
    TidelineClient device = gateway.withToken(() -> wrong.sign("ana", Duration.ofMinutes(5)));
    try (Tail tail = device.tail(TailSpec.builder(TALKS).after(Identifier.of("a"), 0).build())) {
      assertThatThrownBy(() -> tail.next(Duration.ofSeconds(20)))
          .isInstanceOf(TidelineException.class);
    }
  }

  @AfterAll
  static void stop() {
    gateway.close();
    callers.close();
    node.close();
  }

  @Test
  void unreadCountsAllHerRangesAndNothingBetweenThem() {
    TimelineKey brief = talk("brief", 100);
    TestIssuer.join(node, "ana", "brief", 90, null, "0-10");
    TimelineKey busy = talk("busy", 400);
    TestIssuer.join(node, "ana", "busy", 350, null, "0-150");
    TidelineClient ana = as("ana");

    assertThat(unread(ana, brief)).isEqualTo(new Unread(20, 100, 0, 0));
    var _ = ana.cursors().commit(busy, "ana", 5);
    assertThat(unread(ana, busy)).isEqualTo(new Unread(195, 400, 5, 0));
  }

  @Test
  @Tag("slow")
  void historyUnreadCountsAndPreviewsGoByMessages() {
    TimelineKey talk = talk("liked", 5);
    TestIssuer.join(node, "ana", "liked", 2, null);
    EntryUpdate like = EntryUpdate.builder().increment("likes", 1).announced().build();
    for (int round = 0; round < 24; round++) {
      IntStream.range(0, 50)
          .mapToObj(i -> gateway.updateAsync(talk, 1 + i % 5, like))
          .toList()
          .forEach(CompletableFuture::join);
    }
    var _ = gateway.recall(talk, 5, true);
    List<Identifier> named = List.of(talk.identifier());
    ScanSpec history = ScanSpec.builder(talk).backward().messagesOnly().pageSize(4).build();
    TidelineClient ana = as("ana");

    assertThat(gateway.scanPage(history).entries())
        .extracting(Entry::sequenceId)
        .containsExactly(5L, 4L, 3L, 2L);
    assertThat(ana.scanPage(history).entries())
        .extracting(Entry::sequenceId)
        .containsExactly(5L, 4L, 3L);
    assertThat(gateway.cursors().unread(TALKS, "ana", named).getFirst().orThrow())
        .isEqualTo(new Unread(4, 1_206, 0, 0));
    assertThat(ana.cursors().unread(TALKS, "ana", named).getFirst().orThrow())
        .isEqualTo(new Unread(2, 1_206, 0, 0));
    Conversation row =
        ana.conversations(ConversationListSpec.named(TALKS, named).withReader("ana"))
            .iterator()
            .next()
            .orThrow();
    assertThat(row.lastMessage().sequenceId()).isEqualTo(4);
    assertThat(row.unreadCount()).isEqualTo(2);
    Scan all = gateway.scan(ScanSpec.builder(talk).from(1).build());
    assertThat(ids(all)).hasSizeLessThan(1_000).endsWith(1_206L);
    assertThat(all.gaps()).isEmpty();
  }

  @Test
  void backwardScanNamesTheIdsThatAreHiddenAndNoOthers() {
    TimelineKey talk = talk("twice", 30);
    TestIssuer.join(node, "ana", "twice", 20, 25L, "7-12");
    Gap between = new Gap(talk, OptionalLong.of(13), 21);

    Scan all = as("ana").scan(ScanSpec.builder(talk).backward().from(3).build());
    assertThat(ids(all)).hasSize(10).startsWith(25L).endsWith(8L);
    assertThat(all.gaps()).containsExactly(between, new Gap(talk, OptionalLong.of(3), 8));
    Scan part = as("ana").scan(ScanSpec.builder(talk).backward().from(10).to(18).build());
    assertThat(ids(part)).containsExactly(12L, 11L, 10L);
    assertThat(part.gaps()).containsExactly(between);
  }

  @Test
  void supplierSignsAnewSoonAfterItsTokenWasRefused() {
    TidelineClient bob = as("bob");
    var _ = gateway.access().revokeUser("app", "bob");
    assertThatThrownBy(() -> bob.access().caller()).hasMessageContaining("revoked");

    AHEAD_SECONDS.addAndGet(32);

    assertThat(bob.access().caller().name()).isEqualTo("user:app/bob");
  }

  @Test
  void closingTheClientOfOneUserLeavesThoseOfOthers() {
    as("ana").close();
    as("ana").withDeadline(Duration.ofSeconds(1)).close();

    assertThat(as("cy").access().caller().name()).isEqualTo("user:app/cy");
  }

  private static TidelineClient as(String user) {
    return gateway.withToken(signer.renewing(user, Duration.ofMinutes(15)));
  }

  private static TimelineKey talk(String name, int messages) {
    TimelineKey talk = TimelineKey.of(TALKS, name);
    AppendItem item = AppendItem.of(talk, Message.of("text", "hello"));
    assertThat(gateway.appendAll(Collections.nCopies(messages, item)))
        .allMatch(outcome -> outcome.error() == null);
    return talk;
  }

  private static List<Long> ids(Scan scan) {
    return StreamSupport.stream(scan.spliterator(), false).map(Entry::sequenceId).toList();
  }

  private static Unread unread(TidelineClient ana, TimelineKey talk) {
    return ana.cursors().unread(TALKS, "ana", List.of(talk.identifier())).getFirst().orThrow();
  }
}
