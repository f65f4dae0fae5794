package io.tideline.tools.transfer;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.client.Message;
import io.tideline.tools.chat.ChatGenerator;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.chat.ChatShape;
import io.tideline.tools.chat.LogReader;
import io.tideline.tools.chat.TimeFormat;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.formats.ExportFormat;
import io.tideline.tools.formats.ReadOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ImportJobTest {
  private static final ChatTarget TARGET = new ChatTarget("conversations");
  private static final Checkpoint.Target STORES = new Checkpoint.Target("cluster", 1, 0);

  @TempDir Path directory;

  private final FakeNode node = new FakeNode();
  private TestSurroundings surroundings = new TestSurroundings();
  private long skipBad;
  private ImportJob job;
  private boolean isPiped;
  private int messageBytesMax;
  private boolean ownTimes = true;

  @Test
  void writesConversationsInOrder() throws Exception {
    Path log =
        log(
            message("c1", "ana", "one"),
            message("c1", "bob", "two"),
            message("c2", "ana", "three"),
            message("c1", "ana", "four"));

    ImportSummary summary = run(log);

    assertThat(texts("c1")).containsExactly("one", "two", "four");
    assertThat(texts("c2")).containsExactly("three");
    assertThat(node.timelines.get(TARGET.conversation("c1")).getFirst().fields())
        .containsOnlyKeys("sender", "ts_ms", "text");
    assertThat(node.metas).containsOnlyKeys(TARGET.conversation("c1"), TARGET.conversation("c2"));
    assertThat(summary.counts()).isEqualTo(new ChatWriter.Counts(4, 0));
    assertThat(summary.findings().conversations()).isEqualTo(2);
  }

  @Test
  void runningAgainWithoutACheckpointWritesNothingTwice() throws Exception {
    Path log = generated(500);
    ImportSummary first = run(log);
    Files.delete(checkpoint());

    ImportSummary second = run(log);

    assertThat(second.resumedFromLine()).isZero();
    assertThat(second.duplicates()).isEqualTo(first.counts().messages());
    assertThat(node.timelines).isEqualTo(expected(log));
  }

  @Test
  void runningAgainWithTheCheckpointSendsNothing() throws Exception {
    Path log = generated(500);
    run(log);
    node.received.clear();

    ImportSummary second = run(log);

    assertThat(node.received).isEmpty();
    assertThat(second.resumedFromLine()).isEqualTo(500);
  }

  @Test
  void resumesAfterCrashesAtRandomMomentsWithoutLossOrCopy() throws Exception {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    Path log = generated(2_000);
    boolean done = false;
    int crashes = 0;
    while (!done) {
      node.dieAfter(crashes < 8 ? random.nextInt(400) : Long.MAX_VALUE);
      try {
        run(log);
        done = true;
      } catch (ImportFailure crash) {
        crashes++;
        if (random.nextInt(3) == 0) {
          // A checkpoint may also be lost.
          Files.deleteIfExists(checkpoint());
        }
      }
    }
    assertThat(node.timelines).as("-Dseed=" + seed).isEqualTo(expected(log));
    assertThat(crashes).as("-Dseed=" + seed).isPositive();
  }

  @Test
  void checkpointNeverPassesAnUnacknowledgedLine() throws Exception {
    Path log = generated(300);
    node.dieAfter(100);

    assertThatThrownBy(() -> run(log)).isInstanceOf(ImportFailure.class);

    Checkpoint saved = Checkpoint.read(checkpoint()).orElseThrow();
    long written = node.timelines.values().stream().mapToLong(List::size).sum();
    assertThat(written).isEqualTo(100);
    assertThat(saved.line()).isEqualTo(100);
    assertThat(saved.isUnfinished()).isTrue();
  }

  /**
   * Few senders, texts and times make many equal messages. Any timelines may be behind when a run
   * ends, and either the checkpoint or the keys may be gone before the next.
   */
  @Tag("slow")
  @Test
  void equalMessagesSurviveCrashesThatLeaveAnyTimelinesBehind() throws Exception {
    long seed = Long.getLong("seed", 1);
    Random random = new Random(seed);
    for (int round = 0; round < 160; round++) {
      ownTimes = round % 4 != 0;
      isPiped = round % 2 == 0;
      Path log = logOfEqualMessages(random);
      FakeNode crashing = new FakeNode();
      surroundings = new TestSurroundings();
      Files.deleteIfExists(checkpoint());
      boolean keysAreLost = random.nextBoolean();
      for (int crash = 0; crash < 3; crash++) {
        int behind = random.nextInt(6);
        crashing.lose(timeline -> Math.floorMod(timeline.toString().hashCode(), 6) == behind);
        crashing.dieAfter(random.nextInt(20));
        assertThatThrownBy(() -> run(log, crashing, checkpoint()))
            .isInstanceOf(ImportFailure.class);
        if (keysAreLost) {
          crashing.passDedupWindow(Duration.ofDays(3));
          surroundings.advance(Duration.ofDays(3));
        } else {
          Files.delete(checkpoint());
        }
      }
      crashing.lose(timeline -> false);
      crashing.dieAfter(Long.MAX_VALUE);

      run(log, crashing, checkpoint());
      run(log, crashing, directory.resolve("again-" + round));

      assertThat(crashing.timelines).as("-Dseed=%d round %d", seed, round).isEqualTo(expected(log));
      assertThat(crashing.timelines.values()).flatMap(timeline -> timeline).hasSize(60);
    }
  }

  private Path logOfEqualMessages(Random random) throws IOException {
    boolean sorted = random.nextBoolean();
    String[] lines = new String[60];
    for (int i = 0; i < lines.length; i++) {
      long time = sorted ? i / 15 : random.nextInt(3);
      ChatMessage message =
          new ChatMessage(
              "c" + random.nextInt(2), "u" + random.nextInt(3), time, "t" + random.nextInt(2));
      lines[i] = message.toJson();
    }
    return log(lines);
  }

  @Test
  void linesThatACheckpointOfVersion1HasAnnouncedKeepTheirKeys() throws Exception {
    String first = message("c1", "ana", "one");
    Path log = log(first, message("c1", "ana", "two"));
    new Checkpoint(STORES, 0, "", 1, 1, TimeFormat.MILLIS, 0).write(checkpoint());

    run(log);

    String lineKey = new LineKeys().next(first.getBytes(StandardCharsets.UTF_8));
    assertThat(node.received)
        .map(item -> item.messageKey().orElseThrow().equals(lineKey))
        .containsExactly(true, false);
  }

  @Test
  void aLineOfAPipeIsWrittenBeforeTheNextIsWaitedFor() throws Exception {
    List<Integer> writtenAtEachRead = new ArrayList<>();
    InputStream pipe =
        new ByteArrayInputStream(new byte[0]) {
          @Override
          public synchronized int read(byte[] bytes, int offset, int length) {
            if (pos == count && writtenAtEachRead.size() < 3) {
              writtenAtEachRead.add(node.received.size());
              buf = (message("c1", "ana", "again") + "\r\n").getBytes(StandardCharsets.UTF_8);
              pos = 0;
              count = buf.length;
            }
            return super.read(bytes, offset, length);
          }
        };

    run(log(), piped(new LogReader(pipe)), node, checkpoint());

    assertThat(writtenAtEachRead).containsExactly(0, 1, 2);
  }

  @Test
  void aGrownFileGoesOnAfterItsOldEnd() throws Exception {
    Path log = generated(100);
    run(log);
    ChatMessage late = new ChatMessage("late", "zoe", chat(100).getLast().timeMillis(), "more");
    Files.writeString(log, Files.readString(log) + late.toJson() + "\n");
    node.received.clear();

    run(log);

    assertThat(node.received).hasSize(1);
    assertThat(texts("late")).containsExactly("more");
  }

  @Test
  void aLogThatIsStillWrittenMayEndAtAnyByte() throws Exception {
    skipBad = 1;
    Path log = log(message("c1", "ana", "one"), message("c1", "bob", "two"));
    byte[] whole = Files.readAllBytes(log);

    for (int size = 0; size <= whole.length; size++) {
      run(Files.write(log, Arrays.copyOf(whole, size)));
    }

    assertThat(node.timelines).isEqualTo(expected(log));
  }

  @Test
  void aLineThatIsCompletedWhileItIsReadIsNotTakenForTwo() throws Exception {
    Path log = Files.writeString(directory.resolve("chat.jsonl"), "{half");
    try (LogReader reader = LogReader.open(log)) {
      assertThat(reader.next().bytes()).asString().isEqualTo("{half");
      Files.writeString(log, " and the rest}\n", StandardOpenOption.APPEND);

      assertThat(reader.next()).isNull();
    }
  }

  @Test
  void theCheckpointSaysBeforeTheFirstWriteThatWritesAreUnfinished() throws Exception {
    node.killTheImporter();
    assertThatThrownBy(() -> run(generated(100))).isInstanceOf(FakeNode.Killed.class);
    assertThat(Checkpoint.read(checkpoint()).orElseThrow().attemptedSinceMillis())
        .isEqualTo(surroundings.context().nowMillis());

    run(generated(100));
    assertThat(Checkpoint.read(checkpoint()).orElseThrow().isUnfinished()).isFalse();
  }

  @Test
  void anotherLogThanThatOfTheCheckpointIsNoticedBeforeAnyWrite() throws Exception {
    run(log(message("c1", "ana", "one"), message("c1", "ana", "two")));
    node.received.clear();

    Path other =
        log(message("c1", "ana", "one"), message("c1", "ana", "2"), message("c", "a", "3"));
    assertThatThrownBy(() -> run(other)).isInstanceOf(ImportJob.OtherLog.class);
    Path shorter = log(message("c1", "ana", "one"));
    assertThatThrownBy(() -> run(shorter)).isInstanceOf(ImportJob.OtherLog.class);
    assertThat(node.received).isEmpty();
  }

  @Test
  void malformedLineStopsTheImportAfterWhatIsBeforeIt() throws Exception {
    Path log = log(message("c1", "ana", "one"), "{broken", message("c1", "ana", "three"));

    assertThatThrownBy(() -> run(log))
        .isInstanceOf(ToolException.class)
        .hasMessageContaining("line 2: not JSON");
    assertThat(texts("c1")).containsExactly("one");
  }

  @Test
  void malformedLinesAreSkippedCountedAndListedOnRequest() throws Exception {
    skipBad = 2;
    Path log = log("{broken", message("c1", "ana", "one"), "[]", message("c1", "ana", "two"));

    ImportSummary summary = run(log);

    assertThat(summary.leftOut().malformed()).isEqualTo(2);
    assertThat(job.badLines())
        .satisfiesExactly(
            first -> assertThat(first).startsWith("line 1: not JSON"),
            second -> assertThat(second).isEqualTo("line 3: not a JSON object"));
    assertThat(texts("c1")).containsExactly("one", "two");
  }

  @Test
  void aLineThatIsTooLargeStaysSkippedWhenTheImportIsResumed() throws Exception {
    skipBad = 1;
    messageBytesMax = 500;
    String large = message("c1", "eve", "x".repeat(messageBytesMax));
    String one = message("c1", "ana", "one");

    run(log(large));
    run(log(large, one));
    run(log(large, one, message("c1", "ana", "two")));

    assertThat(texts("c1")).containsExactly("one", "two");
    assertThat(node.metas).containsOnlyKeys(TARGET.conversation("c1"));
  }

  @Test
  void equalLinesAreTwoMessages() throws Exception {
    run(log(message("c1", "ana", "again"), message("c1", "ana", "again")));

    assertThat(texts("c1")).containsExactly("again", "again");
  }

  private ImportSummary run(Path log) throws Exception {
    return run(log, node, checkpoint());
  }

  private ImportSummary run(Path log, FakeNode node, Path checkpoint) throws Exception {
    if (isPiped) {
      return run(log, piped(LogReader.open(log)), node, checkpoint);
    }
    try (ImportFile file =
        new ImportFile(
            surroundings.context(),
            options(log, checkpoint),
            Optional.of(ExportFormat.TIDELINE),
            ReadOptions.NONE)) {
      return run(log, file.open(TimeFormat.UNKNOWN, times(), false), node, checkpoint);
    }
  }

  private ImportInput piped(LogReader reader) {
    return new ImportInput.Log(reader, TimeFormat.UNKNOWN, -1, new Survey(times()), _ -> {});
  }

  private EntryTimes times() {
    return ownTimes
        ? EntryTimes.own(Optional.empty(), surroundings.context().wallClock())
        : EntryTimes.ofTheImport(true);
  }

  private ImportSummary run(Path log, ImportInput reader, FakeNode node, Path checkpoint)
      throws Exception {
    ImportOptions options = options(log, checkpoint);
    Checkpoint start = Checkpoint.read(checkpoint).orElse(Checkpoint.start(STORES));
    try (reader;
        Progress progress = new Progress(surroundings.context(), "import", "messages")) {
      job =
          new ImportJob(
              surroundings.context(),
              options,
              new ImportJob.Destination(node, node, messageBytesMax, times(), message -> {}),
              reader,
              start,
              progress);
      return job.run();
    }
  }

  private ImportOptions options(Path log, Path checkpoint) {
    return new ImportOptions(
        Optional.of(log),
        TARGET,
        Optional.of(checkpoint),
        Duration.ofSeconds(1),
        skipBad,
        TimeFormat.UNKNOWN,
        false);
  }

  private Path checkpoint() {
    return directory.resolve("checkpoint");
  }

  private Path log(String... lines) throws IOException {
    return Files.writeString(directory.resolve("chat.jsonl"), String.join("\n", lines) + "\n");
  }

  private Path generated(int count) throws IOException {
    return log(chat(count).stream().map(ChatMessage::toJson).toArray(String[]::new));
  }

  private static List<ChatMessage> chat(int count) {
    ChatGenerator generator = new ChatGenerator(1, new ChatShape(20, 10, 0.2, 3));
    List<ChatMessage> messages = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      messages.add(generator.next());
    }
    return messages;
  }

  /** What an import that nothing interrupts writes. */
  private java.util.Map<io.tideline.client.TimelineKey, List<Message>> expected(Path log)
      throws Exception {
    FakeNode calm = new FakeNode();
    Files.deleteIfExists(directory.resolve("calm"));
    run(log, calm, directory.resolve("calm"));
    return calm.timelines;
  }

  private List<String> texts(String conversation) {
    return node.timelines.get(TARGET.conversation(conversation)).stream()
        .map(message -> message.getString("text").orElseThrow())
        .toList();
  }

  private static String message(String conversation, String sender, String text) {
    return new ChatMessage(conversation, sender, 1, text).toJson();
  }
}
