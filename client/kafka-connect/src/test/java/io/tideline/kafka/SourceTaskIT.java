package io.tideline.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tideline.client.ChangePosition;
import io.tideline.client.ErrorCode;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.testing.TidelineExtension;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.config.ConfigException;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** A task on a real node, with the test in Connect's place. */
@Tag("long")
final class SourceTaskIT {

  private static final Duration PATIENCE = Duration.ofMinutes(1);

  @RegisterExtension static final TidelineExtension TIDELINE = TidelineExtension.shared();

  private final TidelineClient client = TIDELINE.client();
  private final Map<String, String> settings =
      new HashMap<>(
          Map.of(
              "tideline.addresses",
              TIDELINE.endpoint(),
              "tideline.consumer",
              "kafka",
              "topic",
              "changes"));
  private TidelineSourceTask task = new TidelineSourceTask();

  @AfterEach
  void stop() {
    task.stop();
  }

  @Test
  void pageIsRepeatedUntilAllOfItIsConfirmed() {
    TimelineKey timeline = timeline("repeated");
    client.append(timeline, Message.of("text", "one"));
    client.append(timeline, Message.of("text", "two"));
    restart();
    List<SourceRecord> page = poll();
    assertThat(page).extracting(SourceRecord::key).containsExactly("family", "family");
    task.commitRecord(page.get(0), null);

    restart();
    List<SourceRecord> again = poll();
    assertThat(again).isEqualTo(page);
    again.forEach(record -> task.commitRecord(record, null));
    client.append(timeline, Message.of("text", "three"));

    restart();
    assertThat(poll()).singleElement().extracting(SourceRecord::value).asString().contains("three");
  }

  @Test
  void onlyACommitBetweenPollsOnTheirThreadConfirmsAPage() throws Exception {
    TimelineKey timeline = timeline("committed");
    client.append(timeline, Message.of("text", "one"));
    restart();
    List<SourceRecord> page = poll();
    task.commit(); // A paused task may have sent only a part.
    assertThat(task.poll()).isEmpty();
    CompletableFuture.runAsync(task::commit).join();
    assertThat(task.poll()).isEmpty();
    task.commit(); // That of a task that stops.

    restart();
    assertThat(poll()).isEqualTo(page);
    client.append(timeline, Message.of("text", "two"));
    assertThat(task.poll()).isEmpty();
    task.commit();
    assertThat(poll()).singleElement().extracting(SourceRecord::value).asString().contains("two");
  }

  @Test
  void securedNodeTakesATokenAndAWrongCaFailsTheTask(@TempDir Path directory) throws Exception {
    try (SecuredNode node = new SecuredNode(directory.resolve("node"));
        TidelineClient admin = node.connectAsAdmin()) {
      admin.append(timeline(admin, "secured"), Message.of("text", "one"));
      admin
          .access()
          .createAccount("kafka", AccountKind.SERVICE, List.of(Grant.on("secured", Role.READER)));
      settings.put("tideline.addresses", node.endpoint());
      settings.put(
          "tideline.token", admin.access().createToken("kafka", "", Duration.ofHours(1)).token());
      settings.put("tideline.certs", node.caAlone().toString());
      restart();
      assertThatThrownBy(this::poll)
          .hasMessageContaining("consumer own secured kafka kafka --snapshot");

      admin.changes("secured").consumer("kafka").createWithSnapshot();
      admin.changes("secured").consumer("kafka").setOwner("kafka");
      restart();
      assertThat(poll()).hasSize(1);

      settings.put(
          "tideline.certs", SecuredNode.makeCertificates(directory.resolve("other")).toString());
      restart();
      assertThatThrownBy(this::poll)
          .isExactlyInstanceOf(ConnectException.class)
          .hasMessageContaining("not signed by a CA that is trusted");
    }
  }

  @Test
  void expiryGoesToTheTopicOfErasures() {
    client.append(timeline("brief"), Message.of("text", "one"));
    restart();
    poll().forEach(record -> task.commitRecord(record, null));
    client.stores().alter("brief", StoreAlteration.builder().ttl(Duration.ofSeconds(1)).build());

    SourceRecord expiry = poll().getFirst();

    assertThat(expiry.topic()).isEqualTo("changes.erasures");
    assertThat(expiry.key()).isNull();
    assertThat(expiry.value()).asString().contains("\"kind\":\"expired\"", "before_time_ms");
  }

  @Test
  void recordThatIsTooLargeFailsTheTaskUntilTheLimitIsRaised() {
    client.append(timeline("large"), Message.builder().put("photo", new byte[900_000]).build());
    restart();
    assertThatThrownBy(this::poll)
        .hasMessageContainingAll(
            "Entry 1 of timeline 'family'", "1048576", "producer.override.max.request.size");

    settings.put("producer.override.max.request.size", "2000000");
    restart();
    assertThat(poll()).hasSize(1);
  }

  @Test
  void lostPositionFailsTheTaskUntilTheConsumerIsDeleted() {
    TimelineKey timeline = timeline("reset");
    client.append(timeline, Message.of("text", "one"));
    restart();
    poll().forEach(record -> task.commitRecord(record, null));
    task.stop();
    client.stores().alter("reset", StoreAlteration.builder().changes(Duration.ZERO).build());
    client.append(timeline, Message.of("text", "two"));
    client.stores().alter("reset", StoreAlteration.builder().changes(Duration.ofHours(1)).build());

    restart();
    assertThatThrownBy(this::poll)
        .hasMessageContainingAll("POSITION_RESET", "tideline consumer delete reset kafka");

    task.stop();
    client.changes("reset").deleteConsumer("kafka");
    restart();
    assertThat(poll()).hasSize(2);
  }

  @Test
  void expiredPositionFailsTheTask() {
    TimelineKey timeline = timeline("expired");
    client.append(timeline, Message.of("text", "one"));
    restart();
    poll().forEach(record -> task.commitRecord(record, null));
    task.stop();
    ChangePosition later = client.changes("expired").read(ChangePosition.NOW).position();
    client.append(timeline, Message.of("text", "two"));
    client
        .stores()
        .alter("expired", StoreAlteration.builder().changes(Duration.ofSeconds(1)).build());
    await()
        .atMost(PATIENCE.multipliedBy(3))
        .untilAsserted(
            () ->
                assertThatThrownBy(() -> client.changes("expired").read(later))
                    .isInstanceOfSatisfying(
                        TidelineException.class,
                        e -> assertThat(e.code()).isEqualTo(ErrorCode.POSITION_EXPIRED)));

    restart();
    assertThatThrownBy(this::poll)
        .hasMessageContainingAll("POSITION_EXPIRED", "tideline consumer delete expired kafka");
  }

  @Test
  void settingsThatLoseChangesAreRefused() {
    settings.put("tideline.store", "unused");
    Map.of(
            "errors.tolerance",
            "ALL",
            "topic.creation.default.cleanup.policy",
            "compact,delete",
            "erasures.topic",
            "changes")
        .forEach(
            (name, value) -> {
              settings.put(name, value);
              assertThatThrownBy(this::restart)
                  .isInstanceOf(ConfigException.class)
                  .hasMessageContainingAll(name, value);
              assertThat(new TidelineSourceConnector().validate(settings).configValues())
                  .anyMatch(one -> one.name().equals(name) && !one.errorMessages().isEmpty());
              settings.remove(name);
            });
  }

  private TimelineKey timeline(String store) {
    return timeline(client, store);
  }

  private TimelineKey timeline(TidelineClient client, String store) {
    client
        .stores()
        .create(
            StoreSpec.builder(store)
                .identifierField("room", IdentifierType.STRING)
                .changes(Duration.ofHours(1))
                .build());
    settings.put("tideline.store", store);
    return TimelineKey.of(store, "family");
  }

  private void restart() {
    task.stop();
    task = new TidelineSourceTask();
    task.start(settings);
  }

  private List<SourceRecord> poll() {
    List<SourceRecord> records = new ArrayList<>();
    await().atMost(PATIENCE).pollInSameThread().until(() -> records.addAll(task.poll()));
    return records;
  }
}
