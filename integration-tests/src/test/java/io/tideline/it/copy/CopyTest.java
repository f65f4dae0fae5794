package io.tideline.it.copy;

import static io.tideline.it.harness.InProcessCli.run;
import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.AppendItem;
import io.tideline.client.EntryUpdate;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.ScanSpec;
import io.tideline.client.SequenceMode;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TlsOptions;
import io.tideline.it.harness.Seed;
import io.tideline.server.node.TestNode;
import io.tideline.server.node.TidelineServer;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** {@code store copy} from a secured cluster into an open one. */
@Tag("slow")
class CopyTest {

  private static final Message HELLO = Message.of("text", "hello");
  private static final Instant LONG_AGO = Instant.parse("2019-10-22T08:00:00Z");
  private static final Duration CALL_MAX = Duration.ofMinutes(1);

  @TempDir static Path directory;
  private static TidelineServer sourceNode;
  private static TestNode targetNode;
  private static TidelineClient source;
  private static TidelineClient target;
  private static String from;
  private static String to;
  private static Path admin;

  @BeforeAll
  static void start() throws Exception {
    Path certs = directory.resolve("certs");
    run(ExitCode.OK, "certs create node-1=localhost --dir " + certs);
    admin = certs.resolve("accounts/admin");
    sourceNode =
        TidelineServer.start(
            TestNode.config(directory.resolve("source"))
                .with("tls.directory=" + certs.resolve("nodes/node-1")));
    targetNode = TestNode.start(directory.resolve("target"));
    from = sourceNode.info().address().grpcAddress();
    to = targetNode.server().info().address().grpcAddress();
    source =
        TidelineClient.builder()
            .addresses(from)
            .tls(TlsOptions.folder(admin))
            .deadline(CALL_MAX)
            .build();
    target = connect(to);
  }

  static TidelineClient connect(String endpoint) {
    return TidelineClient.builder().addresses(endpoint).deadline(CALL_MAX).build();
  }

  @AfterAll
  static void stop() {
    source.close();
    target.close();
    targetNode.close();
    sourceNode.stop();
  }

  @Test
  void aDenseStoreAnswersTheSame() {
    storeAnswersTheSameAfterEachCopyAndNumberingGoesOn(SequenceMode.DENSE);
  }

  @Tag("long")
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "DENSE")
  void storeAnswersTheSameAfterEachCopyAndNumberingGoesOn(SequenceMode mode) {
    String store = mode.name().toLowerCase(Locale.ROOT);
    create(source, store, mode);
    Traffic traffic = new Traffic(source, store, mode, Seed.random("copy"));
    for (int round = 0; round < 3; round++) {
      traffic.write(120);
      copy(ExitCode.OK, store + " --delete --as new-" + store);
      traffic.assertSameIn(target, "new-" + store, true);
    }
    assertThat(target.stores().describe("new-" + store).store().options())
        .isEqualTo(source.stores().describe(store).store().options());
    traffic.assertNumberingGoesOnIn(target, "new-" + store);
  }

  @Test
  void catchingUpSendsOnlyWhatDiffers() {
    TimelineKey room = copied("differs");
    assertThat(copy(ExitCode.OK, "differs"))
        .contains("Timelines: 1, of which 0 changed. Entries: 3, of which 0 were written.");

    var _ = source.update(room, 1, EntryUpdate.builder().set("text", "edited").build());
    var _ = source.append(TimelineKey.of("differs", 2L, "new"), HELLO);

    assertThat(copy(ExitCode.OK, "differs -o json"))
        .isEqualToIgnoringWhitespace(
            """
            {"store":"differs","timelines":2,"changed_timelines":2,"entries":5,"written_entries":3}
            """);
  }

  @Test
  @Tag("long")
  void differencesThatDoNotFitIntoMemoryAreReadAgain() {
    var _ = copied("heavy");
    TimelineKey first = TimelineKey.of("heavy", 0L, "files");
    for (int i = 0; i < 18; i++) {
      var _ = source.append(first, Message.builder().put("raw", new byte[1_000_000]).build());
    }

    assertThat(copy(ExitCode.OK, "heavy")).contains("Entries: 21, of which 18 were written");
    assertThat(target.scan(ScanSpec.of(first))).hasSize(18);
  }

  @ParameterizedTest
  @EnumSource(names = {"DENSE", "MONOTONIC"})
  void readersOfACopyWithoutTtlAreToldOfExpiredEntries(SequenceMode mode) {
    String store = "expired-" + mode.name().toLowerCase(Locale.ROOT);
    create(source, store, mode);
    create(target, "lasting-" + store, mode);
    TimelineKey deleted = TimelineKey.of(store, 1L, "deleted");
    var _ = source.delete(deleted, source.append(deleted, HELLO).sequenceId(), false);
    copy(ExitCode.OK, store + " --as early-" + store);
    assertThat(isTrimmed("early-" + store, "deleted")).isFalse();

    run(ExitCode.OK, "store alter " + store + " --ttl 1d --yes" + asAdmin());
    TimelineKey room = TimelineKey.of(store, 1L, "room");
    var _ = source.append(AppendItem.of(room, HELLO).withAppendTime(LONG_AGO));
    var _ = source.append(room, HELLO);
    var _ = source.append(TimelineKey.of(store, 1L, "whole"), HELLO);
    copy(ExitCode.OK, store + " --as lasting-" + store);
    run(ExitCode.OK, "store alter " + store + " --ttl 0s" + asAdmin());
    copy(ExitCode.OK, store);

    for (String copy : List.of(store, "lasting-" + store)) {
      assertThat(isTrimmed(copy, "room")).as(copy).isTrue();
      assertThat(isTrimmed(copy, "whole")).as(copy).isFalse();
      assertThat(copy(ExitCode.OK, store + " --as " + copy)).contains("of which 0 changed");
    }
    run(ExitCode.OK, "store alter " + store + " --ttl 1d --yes" + asAdmin());
    run(ExitCode.OK, "store alter " + store + " --ttl 1d --yes --timeout 1m --endpoint " + to);
    assertThat(copy(ExitCode.OK, store)).contains("of which 0 changed");
  }

  @ParameterizedTest
  @ValueSource(strings = {"30d", "0s"})
  void copyThatKeepsEntriesLongerAnswersAsItsSourceWhenTheyHaveExpiredThere(String ttl) {
    String store = "outlasting-" + ttl;
    create(source, store, SequenceMode.MONOTONIC);
    TimelineKey room = TimelineKey.of(store, 1L, "room");
    Instant now = Instant.now();
    for (int hours : List.of(240, 12, 1)) {
      Instant time = now.minus(Duration.ofHours(hours));
      var _ = source.append(AppendItem.of(room, HELLO).withAppendTime(time));
    }
    copy(ExitCode.OK, store);
    run(ExitCode.OK, "store alter " + store + " --yes --timeout 1m -e " + to + " --ttl " + ttl);
    run(ExitCode.OK, "store alter " + store + " --ttl 1d --yes" + asAdmin());
    var _ = source.append(room, HELLO);

    copy(ExitCode.OK, store);

    assertThat(target.scan(ScanSpec.of(room))).hasSize(3);
    assertThat(isTrimmed(store, "room")).isTrue();
    ScanSpec recent = ScanSpec.builder(room).fromTime(now.minus(Duration.ofHours(6))).build();
    assertThat(target.scanPage(recent).coverage().isTrimmed()).isFalse();
  }

  private static boolean isTrimmed(String store, String name) {
    ScanSpec scan = ScanSpec.builder(TimelineKey.of(store, 1L, name)).from(1).build();
    return target.scanPage(scan).coverage().isTrimmed();
  }

  @Test
  void entriesThatAnEarlierTtlOfTheTargetHidesFailEveryCopy() {
    var _ = copied("longer");
    for (String ttl : List.of("1d", "0s")) {
      run(ExitCode.OK, "store alter longer --yes --timeout 1m -e " + to + " --ttl " + ttl);
    }
    TimelineKey old = TimelineKey.of("longer", 2L, "old");
    var _ = source.append(AppendItem.of(old, HELLO).withAppendTime(LONG_AGO));

    assertThat(copy(ExitCode.FAILED, "longer")).contains("did not take 1", "shorter TTL");
    assertThat(copy(ExitCode.FAILED, "longer")).contains("2,old", "TTL was shorter");
  }

  @Test
  void sourceThatIsStillLoadingIsRefused() {
    create(source, "half", SequenceMode.DENSE);
    var _ = source.stores().alter("half", StoreAlteration.builder().loading("a load").build());

    assertThat(copy(ExitCode.FAILED, "half")).contains("the source's store half is incomplete");
  }

  record Stranger(String name, Consumer<TimelineKey> write, String refusal) {
    @Override
    public String toString() {
      return name;
    }
  }

  static Stream<Stranger> strangers() {
    EntryUpdate edit = EntryUpdate.builder().set("text", "edited").build();
    return Stream.of(
        new Stranger("append", room -> target.append(room, HELLO), "ends at id 4"),
        new Stranger(
            "both-append",
            room -> {
              var _ = target.append(room, Message.of("text", "mine"));
              var _ = source.append(room, HELLO);
            },
            "has another entry 4"),
        new Stranger(
            "update", room -> target.update(outgrown(room), 2, edit), "has another entry 2"),
        new Stranger("recall", room -> target.recall(outgrown(room), 2), "has another entry 2"),
        new Stranger("delete", room -> target.delete(outgrown(room), 2), "has lost entry 2"),
        new Stranger("trim", room -> target.trim(room, 1), "is trimmed further"),
        new Stranger("drop", room -> target.deleteTimeline(room), "was deleted here"),
        new Stranger("cursor", room -> target.cursors().commit(room, "bo", 1), "has reader bo"),
        new Stranger("meta", room -> target.meta().put(room, HELLO), "with --delete"),
        new Stranger(
            "timeline",
            room -> target.append(TimelineKey.of(room.store(), 9L, "mine"), HELLO),
            "9,mine is not in the source"));
  }

  /** The source goes on, so that the notice of an edit does not make the target the longer one. */
  private static TimelineKey outgrown(TimelineKey room) {
    var _ = source.append(room, HELLO);
    return room;
  }

  @ParameterizedTest
  @MethodSource("strangers")
  void targetThatOthersWroteToIsRefusedBeforeAnythingIsWritten(Stranger stranger) {
    TimelineKey room = copied(stranger.name());
    TimelineKey before = TimelineKey.of(room.store(), 0L, "new");
    var _ = source.append(before, HELLO);
    stranger.write().accept(room);

    assertThat(copy(ExitCode.FAILED, room.store())).contains(stranger.refusal(), "with --as");
    assertThat(target.head(before).exists()).isFalse();
  }

  @Test
  void anotherStoreOfTheSameNameIsRefusedEvenWithDelete() {
    create(source, "users", SequenceMode.DENSE);
    create(target, "users", SequenceMode.DENSE);
    TimelineKey ana = TimelineKey.of("users", 1L, "ana");
    var _ = target.meta().put(ana, HELLO);
    create(target, "manual-users", SequenceMode.MANUAL);

    assertThat(copy(ExitCode.FAILED, "users --delete")).contains("is no copy of the source");
    assertThat(target.meta().get(ana)).isPresent();
    assertThat(copy(ExitCode.FAILED, "users --as manual-users")).contains("its mode is MANUAL");
    assertThat(run(ExitCode.USAGE, "store copy users --from " + to + " --endpoint " + to))
        .contains("is the source itself");
  }

  @Test
  void onlyAWholeCopyEndsAWholeCopyThatWasInterrupted() {
    var _ = copied("marked");
    mark("store copy");
    copy(ExitCode.OK, "marked --prefix 1");
    assertThat(target.stores().describe("marked").store().options().loading()).isNotEmpty();
    copy(ExitCode.OK, "marked");
    assertThat(target.stores().describe("marked").store().options().loading()).isEmpty();

    mark("a load");
    assertThat(copy(ExitCode.FAILED, "marked")).contains("is being loaded by something else");
  }

  @Test
  void accountThatMayOnlyReadCopiesByItsTokenAndErrorsNameTheSource() {
    var _ = copied("shared");
    Path token = directory.resolve("reader.token");
    run(ExitCode.OK, "account create mover reader:shared --service" + asAdmin());
    run(ExitCode.OK, "token create mover --out " + token + asAdmin());
    String command = "store copy shared --as again --timeout 1m --from " + from + " -e " + to;
    String ca = " --from-ca " + admin.resolve("ca.crt");

    assertThat(run(ExitCode.FAILED, command + ca))
        .contains("the source " + from, "--from-token-file");
    assertThat(run(ExitCode.USAGE, command + " --from-token-file " + token)).contains("no TLS");
    assertThat(run(ExitCode.OK, command + ca + " --from-token-file " + token))
        .contains("3 were written");
  }

  private static String asAdmin() {
    return " --timeout 1m --endpoint " + from + " --certs " + admin;
  }

  private static void mark(String loading) {
    var _ = target.stores().alter("marked", StoreAlteration.builder().loading(loading).build());
  }

  /** Makes a store of one timeline with three entries, and copies it. */
  private static TimelineKey copied(String store) {
    create(source, store, SequenceMode.DENSE);
    TimelineKey room = new TimelineKey(store, Identifier.of(1L, "room"));
    for (int i = 0; i < 3; i++) {
      var _ = source.append(room, HELLO);
    }
    copy(ExitCode.OK, store);
    return room;
  }

  private static void create(TidelineClient client, String store, SequenceMode mode) {
    var _ =
        client
            .stores()
            .create(
                StoreSpec.builder(store)
                    .identifierField("group", IdentifierType.INT64)
                    .identifierField("name", IdentifierType.STRING)
                    .sequenceMode(mode)
                    .build());
  }

  private static String copy(int exitCode, String arguments) {
    return run(
        exitCode,
        "store copy %s --timeout 1m --from %s --from-certs %s --endpoint %s"
            .formatted(arguments, from, admin, to));
  }
}
