package io.tideline.server.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.Message;
import io.tideline.proto.v1.CreateStoreResponse;
import io.tideline.proto.v1.ListAccountsResponse;
import io.tideline.proto.v1.ScanResponse;
import io.tideline.server.backup.repository.Repository;
import io.tideline.server.backup.repository.TargetFailures;
import io.tideline.server.config.NodeConfig;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.List;

/**
 * The backup target of a real node: a backup with tables, and after it archived log with a split
 * and an erasure. Kept targets of all releases are compared with {@link #assertRestored}.
 */
final class SampleRepository {

  static final String STORE = "mail";

  /** The last one is erased. */
  static final List<String> USERS = List.of("ana", "zoe", "eve");

  private static final Duration PATIENCE = Duration.ofSeconds(60);

  private SampleRepository() {}

  static void make(Path target, Path scratch) throws Exception {
    // The archive needs a clock that runs.
    Instant start = UpgradeTest.NOW.minus(Duration.ofDays(1));
    InstantSource clock = Clock.offset(Clock.systemUTC(), Duration.between(Instant.now(), start));
    try (SampleNode node =
        new SampleNode(
            scratch.resolve(UpgradeTest.DATA),
            scratch.resolve("certs"),
            clock,
            "backup.target=" + target,
            "backup.interval_ms=0",
            "backup.archive=true",
            "backup.archive_interval_ms=200")) {
      awaitArchived(target, clock.millis());
      String schema = "identifier_schema { name: 'user' type: IDENTIFIER_TYPE_STRING }";
      long partition =
          ((CreateStoreResponse)
                  call(node, "CreateStore", "name: '%s' %s".formatted(STORE, schema)))
              .getPartitions(0)
              .getPartitionId();
      appendToAll(node, "tables");
      call(node, "CreateBackup", "");
      call(node, "CreateAccount", "name: 'reader' kind: ACCOUNT_KIND_SERVICE");
      call(node, "SplitPartition", "partition_id: %d split_point %s".formatted(partition, id("m")));
      appendToAll(node, "log");
      call(node, "Erase", "store: '%s' timelines %s".formatted(STORE, id("eve")));
      awaitArchived(target, clock.millis());
    }
  }

  /** Of a node that has restored all of the target to its newest time. */
  static void assertRestored(SampleNode node) throws IOException {
    assertThat(texts(node, "ana")).containsExactly("1 tables", "2 log");
    assertThat(texts(node, "zoe")).containsExactly("1 tables", "2 log");
    assertThat(texts(node, "eve")).isEmpty();
    assertThat(((ListAccountsResponse) call(node, "ListAccounts", "")).getAccountsList())
        .anyMatch(account -> account.getName().equals("reader"));
  }

  static String id(String user) {
    return "{ fields { string_value: '" + user + "' } }";
  }

  private static void appendToAll(SampleNode node, String text) throws IOException {
    String message = " message { fields { key: 'text' value { string_value: '" + text + "' } } }";
    for (String user : USERS) {
      call(node, "Append", at(user) + message);
    }
  }

  private static List<String> texts(SampleNode node, String user) throws IOException {
    return ((ScanResponse) call(node, "Scan", at(user)))
        .getEntriesList().stream()
            .map(
                e ->
                    e.getSequenceId()
                        + " "
                        + e.getMessage().getFieldsOrThrow("text").getStringValue())
            .toList();
  }

  private static void awaitArchived(Path target, long millis) {
    await()
        .atMost(PATIENCE)
        .ignoreExceptionsMatching(TargetFailures::isNotWrittenYet)
        .until(
            () -> {
              try (Repository repository =
                  Repository.open(target.toString(), NodeConfig.defaults().targetSettings())) {
                return repository.log().progress().orElseThrow().getCompleteThroughMs() > millis;
              }
            });
  }

  private static String at(String user) {
    return "store: '" + STORE + "' timeline " + id(user);
  }

  private static Message call(SampleNode node, String method, String request) throws IOException {
    return node.call(SampleNode.ADMIN, method, request);
  }
}
