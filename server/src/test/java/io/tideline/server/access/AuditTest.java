package io.tideline.server.access;

import static io.tideline.proto.v1.ErrorReason.ERROR_REASON_UNAUTHENTICATED;
import static io.tideline.proto.v1.Right.RIGHT_APPEND;
import static io.tideline.proto.v1.Right.RIGHT_READ;
import static io.tideline.server.access.Callers.access;
import static io.tideline.server.access.Callers.account;
import static io.tideline.server.access.Callers.detail;
import static io.tideline.server.access.Callers.on;
import static io.tideline.server.access.Callers.scan;
import static io.tideline.server.access.Callers.service;
import static io.tideline.server.access.Callers.tail;
import static io.tideline.server.access.Callers.timelines;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.grpc.Channel;
import io.tideline.proto.v1.AccountKind;
import io.tideline.proto.v1.BatchAppendRequest;
import io.tideline.proto.v1.FanOutRequest;
import io.tideline.proto.v1.HeadsRequest;
import io.tideline.proto.v1.IdentifierValue;
import io.tideline.proto.v1.RevokeTokenRequest;
import io.tideline.proto.v1.SequenceMode;
import io.tideline.proto.v1.StoreOptions;
import io.tideline.proto.v1.TimelineId;
import io.tideline.proto.v1.TimelineServiceGrpc;
import io.tideline.server.access.AuditLog.Begun;
import io.tideline.server.access.AuditLog.Room;
import io.tideline.server.node.TestNode;
import io.tideline.server.service.multiplex.TestStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

@Tag("slow")
final class AuditTest {
  private static final String CONTENT = "a-private-word";
  private static final InstantSource NOON =
      InstantSource.fixed(Instant.parse("2027-03-10T12:00:00Z"));

  @TempDir private Path directory;

  @Test
  void s20LogTellsWhoDidWhatAndNothingHasTokensOrContent() throws Exception {
    Logger ours = (Logger) LoggerFactory.getLogger("io.tideline");
    Level level = ours.getLevel();
    ListAppender<ILoggingEvent> logged = new ListAppender<>();
    logged.start();
    ours.addAppender(logged);
    ours.setLevel(Level.DEBUG);
    Path data = directory.resolve("data");
    List<String> told = new ArrayList<>();
    String token;
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(data, InstantSource.system())) {
      node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
      token =
          account(node, "ana", AccountKind.ACCOUNT_KIND_PERSON, on("im", RIGHT_READ, RIGHT_APPEND));
      Channel ana = callers.bearer(node, token);
      var _ = timelines(ana).append(TestNode.appending("im", "c", CONTENT));
      scan(ana, "im");
      tail(ana, "im", "line\nbreak");
      scan(callers.bearer(node, service(node, "chat", on("im", RIGHT_READ))), "im");
      RevokeTokenRequest mistaken = RevokeTokenRequest.newBuilder().setTokenId(token).build();
      for (Runnable refused :
          List.<Runnable>of(
              () -> scan(ana, "other"),
              () -> scan(ana, "other"),
              () -> scan(ana, "other"),
              () -> scan(callers.bearer(node, token + "0"), "im"),
              () -> access(node.channel()).revokeToken(mistaken))) {
        var thrown = (io.grpc.StatusRuntimeException) catchThrowable(refused::run);
        told.add(thrown.getMessage() + detail(thrown));
      }
    } finally {
      ours.detachAppender(logged);
      ours.setLevel(level);
    }

    List<String> lines = lines(data.resolve(AuditLog.DIRECTORY));
    String ana = "\"caller\":\"ana\",\"address\":\"127.0.0.1\",\"method\":\"TimelineService/";
    String done =
        "\",\"token_id\":\"" + Tokens.id(token) + "\",\"result\":\"OK\",\"stores\":[\"im\"]";
    String denied =
        "Scan\",\"result\":\"PERMISSION_DENIED\",\"lacks\":\"read\",\"stores\":[\"other\"]";
    assertThat(String.join("\n", lines))
        .contains(
            "\"caller\":\"admin\",\"address\":\"127.0.0.1\",\"method\":\"StoreService/CreateStore\"",
            "\"new_token_id\":\"" + Tokens.id(token),
            ana + "Append" + done + ",\"timelines\":[[\"c\"]]}",
            ana + "Scan" + done + ",\"timelines\":[[\"c\"]],\"content\":\"read\"",
            ana + "Tail" + done + ",\"timelines\":[[\"line\\nbreak\"]]",
            ana + denied + ",\"count\":1",
            ana + denied + ",\"count\":2",
            "\"result\":\"UNAUTHENTICATED\"",
            "\"result\":\"INVALID_ARGUMENT\"")
        .doesNotContain("\"caller\":\"chat\"");
    assertThat(logged.list).isNotEmpty();
    logged.list.forEach(event -> told.add(event.getFormattedMessage()));
    told.addAll(lines);
    String secret = token.substring(20, 50);
    assertThat(told).noneMatch(text -> text.contains(secret) || text.contains(CONTENT));
    try (Stream<Path> files = Files.walk(data)) {
      for (Path file : files.filter(Files::isRegularFile).toList()) {
        assertThat(Files.readString(file, StandardCharsets.ISO_8859_1).contains(secret))
            .as("%s has the token", file)
            .isFalse();
      }
    }
  }

  @Test
  void namesThatGrowWhenTheyAreEscapedPushNoLineOut() throws Exception {
    IdentifierValue field = IdentifierValue.newBuilder().setStringValue("\1".repeat(120)).build();
    TimelineId timeline =
        TimelineId.newBuilder().addAllFields(Collections.nCopies(4, field)).build();
    HeadsRequest heads =
        HeadsRequest.newBuilder()
            .setStore("im")
            .addAllTimelines(Collections.nCopies(1_000, timeline))
            .build();
    Path data = directory.resolve("data");
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(data, InstantSource.system())) {
      String token = account(node, "ana", AccountKind.ACCOUNT_KIND_PERSON, on("im", RIGHT_READ));
      var ana = TimelineServiceGrpc.newFutureStub(callers.bearer(node, token));
      for (Future<?> call : Stream.generate(() -> ana.heads(heads)).limit(6).toList()) {
        assertThatThrownBy(call::get).hasMessageContaining("NOT_FOUND");
      }
      node.createStore("after", SequenceMode.SEQUENCE_MODE_DENSE);
    }

    List<String> lines = lines(data.resolve(AuditLog.DIRECTORY));
    assertThat(lines.stream().map(String::length)).allMatch(chars -> chars < 260 << 10);
    assertThat(lines.stream().filter(line -> line.contains("more_timelines")).count()).isEqualTo(6);
    assertThat(lines.getLast()).contains("CreateStore");
  }

  @Test
  void whileItCannotBeWrittenPeopleAreRefusedAndNoLineIsLost() throws IOException {
    Path folder = Files.createFile(directory.resolve("audit"));
    try (AuditLog log = new AuditLog(new AuditFiles(folder, Duration.ZERO), NOON, NOON, () -> 0)) {
      log.write(begin(log, Room.CONTENT));
      log.sync();
      assertThatThrownBy(() -> begin(log, Room.CONTENT)).hasMessageContaining("cannot be written");
      log.forget(begin(log, Room.MANAGE));
      assertThat(log.problem()).isPresent();

      Files.delete(folder);
      log.sync();

      log.forget(begin(log, Room.CONTENT));
      assertThat(lines(folder)).singleElement().asString().contains("\"caller\":\"ana\"");
    }
  }

  @Test
  void diskThatHangsCountsAsFailedUntilItAnswers() throws Exception {
    AtomicLong millis = new AtomicLong();
    Semaphore disk = new Semaphore(1);
    // The writer asks for the time on its way to the file, so it can be held there.
    InstantSource held =
        () -> {
          disk.acquireUninterruptibly();
          disk.release();
          return NOON.instant();
        };
    try (AuditLog log =
        new AuditLog(new AuditFiles(directory, Duration.ZERO), held, held, millis::get)) {
      for (Runnable work : List.<Runnable>of(log::sync, log::endMinute)) {
        log.write(begin(log, Room.CONTENT));
        disk.acquire();
        Thread writer = Thread.ofPlatform().name("audit").start(work);
        try {
          await().until(disk::hasQueuedThreads);
          millis.addAndGet(AuditLog.HUNG_MILLIS - 1);
          log.forget(begin(log, Room.CONTENT));

          millis.incrementAndGet();

          assertThatThrownBy(() -> begin(log, Room.CONTENT))
              .hasMessageContaining("cannot be written");
          assertThat(log.problem().orElseThrow()).contains("has not answered for 10 s");
          log.forget(begin(log, Room.OPERATE));
        } finally {
          disk.release();
          writer.join();
        }
        assertThat(log.problem()).isEmpty();
      }
    }
    assertThat(lines(directory)).hasSize(2);
  }

  @Test
  void callsUnderWayKeepRoomForTheirLinesAndLeaveOtherRightsTheirs() throws IOException {
    try (AuditLog log =
        new AuditLog(new AuditFiles(directory, Duration.ZERO), NOON, NOON, () -> 0)) {
      Begun early = begin(log, Room.CONTENT);
      AuditLine large = new AuditLine("ana", "", "x".repeat((int) AuditLog.CONTENT_CHARS_MAX));
      Begun filling = log.begin(large, Room.CONTENT);
      assertThatThrownBy(() -> begin(log, Room.CONTENT)).hasMessageContaining("is behind");
      log.write(filling);
      log.write(early);
      assertThatThrownBy(() -> begin(log, Room.CONTENT)).hasMessageContaining("is behind");

      Begun managing = log.begin(large, Room.MANAGE);
      assertThatThrownBy(() -> begin(log, Room.MANAGE)).hasMessageContaining("is behind");
      log.write(begin(log, Room.SECURE));

      log.forget(managing);
      log.write(begin(log, Room.MANAGE));
      log.sync();
      log.write(begin(log, Room.CONTENT));
    }

    assertThat(lines(directory).size()).isEqualTo(5);
  }

  @Test
  void aClockThatStepsFarAheadDeletesOnlyWhatWasOldBefore() throws Exception {
    Path data = directory.resolve("data");
    AtomicReference<Duration> ahead = new AtomicReference<>(Duration.ZERO);
    LocalDate today = LocalDate.now(ZoneOffset.UTC);
    Path old = data.resolve(AuditLog.DIRECTORY).resolve(today.minusDays(92) + ".jsonl");
    Path recent = old.resolveSibling(today.minusDays(1) + ".jsonl");
    try (Callers callers = new Callers(directory);
        TestNode _ = callers.start(data, () -> Instant.now().plus(ahead.get()))) {
      Files.createDirectories(old.getParent());
      Files.createFile(old);
      Files.createFile(recent);
      ahead.set(Duration.ofDays(100));
    }
    assertThat(old).doesNotExist();
    assertThat(recent).exists();
  }

  @Test
  void servicesAndEndUsersAreAuditedInStoresThatSaySo() throws Exception {
    Path data = directory.resolve("data");
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(data, InstantSource.system())) {
      node.createStore("usual", SequenceMode.SEQUENCE_MODE_DENSE);
      node.createStore("watched", StoreOptions.newBuilder().setAuditAll(true).build());
      Channel chat = callers.bearer(node, service(node, "chat", on("*", RIGHT_READ, RIGHT_APPEND)));
      scan(chat, "usual");
      scan(chat, "watched");
      tail(chat, "watched", "idle");
      try (TestStream stream = TestStream.open(chat)) {
        var _ = stream.call(TestStream.append("usual", "carried", CONTENT));
        var _ = stream.call(TestStream.append("watched", "carried", CONTENT));
      }
      FanOutRequest.Builder second =
          FanOutRequest.newBuilder()
              .setInboxStore("usual")
              .addInboxes(TestNode.timeline("ana"))
              .setMessage(TestNode.message(CONTENT))
              .setMessageKey("k");
      second.getConversationBuilder().setStore("watched").setTimeline(TestNode.timeline("c"));
      var _ = timelines(chat).fanOut(second.build());
      TestIssuer app =
          TestIssuer.create(
              node,
              "app",
              InstantSource.system(),
              TestIssuer.own("usual"),
              TestIssuer.own("watched"));
      Channel user = callers.bearer(node, app.token("c"));
      scan(user, "usual");
      scan(user, "watched");
    }

    assertThat(lines(data.resolve(AuditLog.DIRECTORY)))
        .filteredOn(line -> line.contains("/Scan") && !line.contains("\"caller\":\"chat\""))
        .singleElement()
        .asString()
        .contains("app", "\"OK\"", "[\"watched\"],\"timelines\":[[\"c\"]]");

    assertThat(lines(data.resolve(AuditLog.DIRECTORY)))
        .filteredOn(line -> line.contains("\"caller\":\"chat\""))
        .satisfiesExactlyInAnyOrder(
            line -> assertThat(line).contains("/Scan", "[\"watched\"],\"timelines\":[[\"c\"]]"),
            line -> assertThat(line).contains("/Tail", "[\"watched\"]", "idle"),
            line -> assertThat(line).contains("/Append", "[\"watched\"]", "carried", "\"OK\""),
            line -> assertThat(line).contains("/FanOut", "\"usual\"", "\"watched\"", "ana"));
  }

  @Test
  void batchesNeedTheirRightAndAreAuditedWithTheirTimelines() throws Exception {
    Path data = directory.resolve("data");
    try (Callers callers = new Callers(directory);
        TestNode node = callers.start(data, InstantSource.system())) {
      node.createStore("usual", SequenceMode.SEQUENCE_MODE_DENSE);
      node.createStore("watched", StoreOptions.newBuilder().setAuditAll(true).build());
      String person =
          account(node, "ana", AccountKind.ACCOUNT_KIND_PERSON, on("usual", RIGHT_APPEND));
      var ana = timelines(callers.bearer(node, person));
      var chat = timelines(callers.bearer(node, service(node, "chat", on("*", RIGHT_APPEND))));
      var _ = ana.batchAppend(batch("usual"));
      var _ = chat.batchAppend(batch("usual"));
      var _ = chat.batchAppend(batch("watched"));
      assertThatThrownBy(() -> ana.batchAppend(batch("watched")))
          .hasMessageContaining("PERMISSION_DENIED");
    }

    String timelines = ",\"timelines\":[[\"a\"],[\"b\"]]";
    assertThat(lines(data.resolve(AuditLog.DIRECTORY)))
        .filteredOn(line -> line.contains("/BatchAppend") && line.contains("\"OK\""))
        .satisfiesExactlyInAnyOrder(
            line -> assertThat(line).contains("\"ana\"", "[\"usual\"]" + timelines),
            line -> assertThat(line).contains("\"chat\"", "[\"watched\"]" + timelines));
  }

  private static BatchAppendRequest batch(String store) {
    BatchAppendRequest.Builder batch = BatchAppendRequest.newBuilder().setStore(store);
    for (String name : List.of("a", "b")) {
      batch
          .addItemsBuilder()
          .setTimeline(TestNode.timeline(name))
          .setMessage(TestNode.message(CONTENT));
    }
    return batch.build();
  }

  private static Begun begin(AuditLog log, Room room) {
    return log.begin(new AuditLine("ana", "", "A/B"), room);
  }

  @Test
  void strangersOfAThousandAddressesGetAHundredLinesAndAreAllCounted() throws IOException {
    try (AuditLog log =
        new AuditLog(new AuditFiles(directory, Duration.ZERO), NOON, NOON, () -> 0)) {
      for (int i = 0; i < 1_000; i++) {
        Offences.Kind kind = new Offences.Kind("anonymous", "host" + i, "credentials", "");
        log.refused(new AuditLog.Refusal(kind, "A/B", ERROR_REASON_UNAUTHENTICATED));
      }
    }

    assertThat(lines(directory))
        .hasSize(AuditLog.KINDS_MAX + 2)
        .last()
        .asString()
        .contains(":899}");
  }

  @Test
  void oldDaysAreDeletedAndHalfALineSpoilsNoOther() throws IOException {
    for (String name :
        List.of("2027-03-07.jsonl", "2027-03-08.jsonl", "2027-03-10.jsonl", "1.txt")) {
      Files.writeString(directory.resolve(name), "{\"half");
    }
    AuditFiles files = new AuditFiles(directory, Duration.ofDays(2));

    files.append(List.of("{}\n"), NOON.instant());
    files.deleteOld(NOON.instant());

    assertThat(directory.toFile().list())
        .containsExactlyInAnyOrder("2027-03-08.jsonl", "2027-03-10.jsonl", "1.txt");
    assertThat(Files.readAllLines(directory.resolve("2027-03-10.jsonl")))
        .containsExactly("{\"half", "{}");
  }

  private static List<String> lines(Path folder) throws IOException {
    List<String> lines = new ArrayList<>();
    try (Stream<Path> files = Files.list(folder)) {
      for (Path file : files.sorted().toList()) {
        lines.addAll(Files.readAllLines(file));
      }
    }
    return lines;
  }
}
