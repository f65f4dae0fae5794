package io.tideline.it.changes;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ChangeClient;
import io.tideline.client.ChangePage;
import io.tideline.client.ChangeWorker;
import io.tideline.client.ClusterHealth;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.WorkerOptions;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.it.harness.ClosedNode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** One event that a handler cannot take holds up only its share, until an operator decides. */
@Tag("slow")
final class FailingHandlerTest {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @TempDir private static Path directory;
  private static ClosedNode node;
  private static TidelineClient admin;

  private final List<String> handled = new CopyOnWriteArrayList<>();

  @BeforeAll
  static void start() throws Exception {
    node = new ClosedNode(directory, InstantSource.system());
    admin = node.client().tls(TlsOptions.folder(directory.resolve("certs/accounts/admin"))).build();
  }

  @AfterAll
  static void stop() {
    admin.close();
    node.close();
  }

  private static ChangeClient create(String store) {
    admin
        .stores()
        .create(
            StoreSpec.builder(store)
                .identifierField("name", IdentifierType.STRING)
                .splitPoint(Identifier.of("m"))
                .changes(Duration.ofHours(1))
                .build());
    return admin.changes(store);
  }

  private static void append(String store, String timeline, String... texts) {
    for (String text : texts) {
      admin.append(TimelineKey.of(store, timeline), Message.of("text", text));
    }
  }

  private static List<String> texts(ChangePage page) {
    return page.events().stream()
        .map(event -> event.entry().orElseThrow().message().getString("text").orElseThrow())
        .toList();
  }

  private void awaitHandled(String... texts) {
    await()
        .atMost(PATIENCE)
        .untilAsserted(() -> assertThat(handled).containsExactlyInAnyOrder(texts));
  }

  @Test
  void onlyItsShareWaitsHealthSaysSoAndASkipGoesOn() {
    ChangeClient changes = create("posts");
    changes.consumer("push").create();
    append("posts", "a", "before", "poison", "behind");
    try (ChangeWorker worker =
        changes.consume(
            "push",
            WorkerOptions.retrying(),
            page -> {
              if (texts(page).contains("poison")) {
                throw new IllegalStateException("no such template");
              }
              handled.addAll(texts(page));
            })) {
      append("posts", "z", "elsewhere");
      awaitHandled("before", "elsewhere");
      await()
          .atMost(PATIENCE)
          .untilAsserted(
              () ->
                  assertThat(admin.admin().health(0).problems())
                      .map(ClusterHealth.Problem::what)
                      .anyMatch(
                          what ->
                              what.contains("consumer push of store posts waits for a handler")));
      assertThat(node.tideline("consumer list posts")).contains("no such template");

      node.tideline("consumer skip posts push");

      awaitHandled("before", "elsewhere", "behind");
      assertThat(worker.done()).isNotDone();
      await().atMost(PATIENCE).until(() -> admin.admin().health(0).problems().isEmpty());
    }
  }

  @Test
  void aHandlerThatHangsIsReportedAndOtherSharesGoOn() {
    ChangeClient changes = create("hung");
    CountDownLatch released = new CountDownLatch(1);
    try (ChangeWorker _ =
        changes.consume(
            "push",
            WorkerOptions.retrying().withPatience(Duration.ofMillis(500)),
            page -> {
              if (texts(page).contains("slow")) {
                released.await();
              }
              handled.addAll(texts(page));
            })) {
      append("hung", "a", "slow");
      await().atMost(PATIENCE).until(() -> !changes.consumers().getFirst().failures().isEmpty());
      append("hung", "z", "elsewhere");
      awaitHandled("elsewhere");

      released.countDown();
      append("hung", "a", "behind");

      await().atMost(PATIENCE).untilAsserted(() -> assertThat(handled).contains("slow", "behind"));
    }
  }

  @Test
  void aConsumerMovesToATimeAndOnlyItsOwnerCommits() {
    ChangeClient changes = create("owned");
    append("owned", "a", "early");
    Instant early =
        admin.scan(ScanSpec.of(TimelineKey.of("owned", "a"))).iterator().next().appendTime();
    await().until(() -> Instant.now().isAfter(early.plusMillis(2)));
    append("owned", "a", "late");
    changes.consumer("push").create();
    node.tideline("consumer move owned push --to " + early.plusMillis(1));
    try (TidelineClient owner = reader("pusher");
        TidelineClient stranger = reader("other")) {
      node.tideline("consumer own owned push pusher");

      assertThatThrownBy(() -> stranger.changes("owned").consume("push", _ -> {}))
          .hasMessageContaining("PERMISSION_DENIED");
      try (ChangeWorker _ =
          owner.changes("owned").consume("push", page -> handled.addAll(texts(page)))) {
        awaitHandled("late");
      }
    }
  }

  private static TidelineClient reader(String account) {
    var _ =
        admin
            .access()
            .createAccount(account, AccountKind.SERVICE, List.of(Grant.on("owned", Role.READER)));
    return node.client()
        .token(admin.access().createToken(account, "", Duration.ofHours(1)).token())
        .build();
  }
}
