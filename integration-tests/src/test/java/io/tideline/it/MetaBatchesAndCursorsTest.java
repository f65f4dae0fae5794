package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.Cursor;
import io.tideline.client.CursorEvent;
import io.tideline.client.CursorTail;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.IssuerSettings;
import io.tideline.client.Message;
import io.tideline.client.MetaBatch;
import io.tideline.client.MetaPutResult;
import io.tideline.client.Projection;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.client.access.Policy;
import io.tideline.client.access.PolicyRule;
import io.tideline.it.harness.InProcessCli;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.server.node.TestCluster;
import io.tideline.server.tls.TestCertificates;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Gatherers;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Batches of meta, and cursors that are set and followed, through the Java client. */
@Tag("slow")
class MetaBatchesAndCursorsTest {

  private static final Duration PATIENCE = Duration.ofSeconds(60);
  private static final Message MEMBER = Message.of("role", "member");

  @TempDir private static Path directory;
  private static TestCluster cluster;
  private static TidelineClient client;

  @BeforeAll
  static void start() throws Exception {
    cluster = TestCluster.start(directory, 3);
    client = connect(cluster.grpcAddress(0));
  }

  @AfterAll
  static void stop() {
    client.close();
    cluster.close();
  }

  private static TidelineClient connect(String endpoint) {
    return TidelineClient.builder().addresses(endpoint).deadline(PATIENCE).build();
  }

  /** Three partitions with one replica each, so that every node lacks some. */
  private static void create(String store) {
    StoreOptions options =
        StoreOptions.newBuilder()
            .setSequenceMode(SequenceMode.SEQUENCE_MODE_DENSE)
            .setReplicas(1)
            .build();
    cluster.node(0).createStore(store, options, "u3", "u6");
  }

  private static List<Identifier> users(int count) {
    return IntStream.range(0, count).mapToObj(i -> Identifier.of("u" + i)).toList();
  }

  @Test
  void aGroupOfFiveThousandIsWrittenAndReadInFiveCallsEach() {
    create("group");
    for (List<Identifier> part :
        users(5_000).stream().gather(Gatherers.windowFixed(1_000)).toList()) {
      MetaBatch.Builder batch = MetaBatch.builder("group");
      part.forEach(user -> batch.put(user, Message.of("name", user.toString())));
      assertThat(client.meta().putAll(batch.build()))
          .hasSize(1_000)
          .allMatch(result -> result.orThrow() == 1);
      assertThat(client.meta().getAll("group", part))
          .extracting(result -> result.orThrow().orElseThrow().fields())
          .isEqualTo(part.stream().map(user -> Message.of("name", user.toString())).toList());
    }
    assertThat(client.meta().getAll("group", List.of(Identifier.of("nobody"))).getFirst().orThrow())
        .isEmpty();
  }

  @Test
  void aRepeatAnswersAsBeforeAndUndoesNothing() {
    create("repeated");
    TimelineKey old = TimelineKey.of("repeated", "u1");
    TimelineKey changed = TimelineKey.of("repeated", "u4");
    TimelineKey gone = TimelineKey.of("repeated", "u7");
    var _ = client.meta().put(old, Message.of("role", "owner"));
    MetaBatch batch =
        MetaBatch.builder("repeated")
            .insert(old.identifier(), MEMBER)
            .put(changed.identifier(), MEMBER)
            .insert(gone.identifier(), MEMBER)
            .key("create the group")
            .build();

    List<MetaPutResult> first = client.meta().putAll(batch);
    var _ = client.meta().put(changed, Message.of("role", "admin"));
    var _ = client.meta().delete(gone);
    List<MetaPutResult> second = client.meta().putAll(batch);

    for (List<MetaPutResult> results : List.of(first, second)) {
      assertThat(results.getFirst().error().code()).isEqualTo(ErrorCode.META_ALREADY_EXISTS);
      assertThat(results.subList(1, 3)).extracting(MetaPutResult::orThrow).containsExactly(1L, 1L);
    }
    assertThat(client.meta().get(old).orElseThrow().fields())
        .isEqualTo(Message.of("role", "owner"));
    assertThat(client.meta().get(changed).orElseThrow().fields())
        .isEqualTo(Message.of("role", "admin"));
    assertThat(client.meta().get(gone)).isEmpty();
  }

  @Test
  void oneBadItemRefusesTheWholeBatch() {
    create("refused");
    Identifier good = Identifier.of("u1");
    MetaBatch batch =
        MetaBatch.builder("refused").put(good, MEMBER).put(Identifier.of(7), MEMBER).build();

    assertThatThrownBy(() -> client.meta().putAll(batch))
        .isInstanceOfSatisfying(
            TidelineException.class, e -> assertThat(e.field()).startsWith("items[1].timeline"));
    assertThat(client.meta().get(new TimelineKey("refused", good))).isEmpty();
  }

  @Test
  void metasThatExceedOneReplyAreAllRead() {
    create("large");
    Message large = Message.of("text", "x".repeat(1_000_000));
    for (Identifier user : users(9)) {
      var _ = client.meta().put(new TimelineKey("large", user), large);
    }

    assertThat(client.meta().getAll("large", users(10)))
        .extracting(
            result -> result.orThrow().map(meta -> meta.fields().equals(large)).orElse(false))
        .containsExactly(true, true, true, true, true, true, true, true, true, false);
    assertThat(client.meta().getAll("large", users(9), Projection.noFields()))
        .allMatch(result -> result.orThrow().orElseThrow().fields().fields().isEmpty());
  }

  @Test
  void cursorsThatWereSetBackAreDumpedLoadedAndCopied(@TempDir Path files) {
    create("marked");
    TimelineKey room = TimelineKey.of("marked", "u1");
    var _ = client.append(room, MEMBER);
    var _ = client.append(room, MEMBER);
    var _ = client.cursors().commit(room, "ana", 2);
    Cursor bob = client.cursors().commit(room, "bob", 2);
    String copy = "store copy marked --as copied --from " + cluster.grpcAddress(0);
    run(copy);

    run("cursor set marked u1 0 --reader ana");
    assertThat(client.cursors().set(room, "bob", 1).updated()).isAfter(bob.updated());
    run(copy);
    run("store dump marked " + files.resolve("dump.jsonl"));
    run("store load " + files.resolve("dump.jsonl") + " --as loaded");

    for (String store : List.of("marked", "copied", "loaded")) {
      assertThat(run("cursor tail " + store + " u1 --limit 2").lines())
          .containsExactly("u1 ana 0", "u1 bob 1");
      assertThat(
              client
                  .cursors()
                  .unread(store, "ana", List.of(room.identifier()))
                  .getFirst()
                  .orThrow()
                  .count())
          .isEqualTo(2);
    }
  }

  @Test
  void theCommandLinePutsWhatItListsAndNothingOfAWrongInput() {
    create("typed");
    List<String> put =
        List.of(
            "meta",
            "put-all",
            "typed",
            "--must-not-exist",
            "--timeout",
            "60s",
            "--endpoint",
            cluster.grpcAddress(0));
    String lines =
        IntStream.range(0, 1_500)
            .mapToObj("{\"timeline\":\"u%d\",\"fields\":{\"n\":1}}\n"::formatted)
            .collect(Collectors.joining());

    assertThat(InProcessCli.run(put, lines + "{}").ended(ExitCode.DATA))
        .contains("line 1501", "Nothing was written");
    assertThat(run("meta get-all typed u0")).contains("None of these timelines has meta.");
    assertThat(InProcessCli.run(put, lines).ended(ExitCode.OK)).contains("1,500 of 1,500");
    String listed = run("meta get-all typed u1499 nobody u0 --output json");
    assertThat(InProcessCli.run(put, listed).ended(ExitCode.FAILED))
        .contains("u1499: META_ALREADY_EXISTS", "0 of 2");
  }

  private static String run(String command) {
    return InProcessCli.run(
        ExitCode.OK, command + " --timeout 60s --endpoint " + cluster.grpcAddress(0));
  }

  @Test
  void aPolicyKeepsItsReceiptsAndATailResumesAfterARestart(@TempDir Path data) throws Exception {
    TimelineKey room = TimelineKey.of("chat", "room");
    List<Identifier> rooms = List.of(room.identifier());
    TestCertificates certificates = new TestCertificates(data.resolve("certs"));
    try (TestCluster one = TestCluster.startSecure(data, 1, certificates);
        TidelineClient own =
            TidelineClient.builder()
                .addresses(one.grpcAddress(0))
                .tls(TlsOptions.folder(certificates.account("admin")))
                .deadline(PATIENCE)
                .build()) {
      one.node(0).createStore("chat", SequenceMode.SEQUENCE_MODE_DENSE);
      var _ = own.append(room, MEMBER);
      var _ = own.cursors().commit(room, "ana", 1);
      IssuerSettings receipts =
          IssuerSettings.builder()
              .policy(
                  Policy.of(List.of(PolicyRule.own("chat"), PolicyRule.own("notes")))
                      .withReceipts("chat"))
              .build();
      List<PolicyRule> read = own.access().createIssuer("app", receipts).issuer().policy();
      IssuerSettings again = IssuerSettings.builder().policy(read).build();
      Policy kept = Policy.of(own.access().alterIssuer("app", again).issuer().policy());
      assertThat(kept.hasReceipts("chat")).isTrue();
      assertThat(kept.hasReceipts("notes")).isFalse();
      try (CursorTail tail = own.cursors().tail("chat", "ana", rooms)) {
        assertThat(nextMove(tail).cursors()).extracting(Cursor::sequenceId).containsExactly(1L);
        one.stop(0);
        one.start(0);
        assertThat(nextMove(tail).reset()).isTrue();
        var _ = own.cursors().commit(room, "bob", 1);
        Cursor unread = own.cursors().set(room, "ana", 0);
        assertThat(nextMove(tail))
            .isEqualTo(new CursorEvent.Moved(room, List.of(unread), false, null));
      }
    }
  }

  private static CursorEvent.Moved nextMove(CursorTail tail) throws InterruptedException {
    while (true) {
      if (tail.next(PATIENCE).orElseThrow() instanceof CursorEvent.Moved moved) {
        return moved;
      }
    }
  }
}
