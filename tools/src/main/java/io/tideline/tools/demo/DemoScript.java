package io.tideline.tools.demo;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.Conversation;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.HistoryPage;
import io.tideline.client.HistorySpec;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.NodeStatus;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.tools.chat.ChatMessage;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Progress;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.transfer.ChatTarget;
import io.tideline.tools.transfer.ChatWriter;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.HdrHistogram.Histogram;

/**
 * The demo, step by step; reads as the story it tells. Every step checks what it shows.
 *
 * <p>Not thread-safe: one thread runs it once.
 */
final class DemoScript {
  private static final ChatTarget TARGET = new ChatTarget(DemoStores.CONVERSATIONS);

  /** How long writers wait for the killed node: longer than the node may take to come back. */
  private static final Duration PATIENCE = Duration.ofSeconds(180);

  /** Calls of each kind that are made before measuring: they meet code that is not compiled yet. */
  private static final int WARM_UP = 100;

  /** The conversation in which single sends are timed, and its only member. */
  private static final String PROBE = "demo:latency";

  private static final int SINGLE_APPENDS = 300;
  private static final int PULLS = 500;
  private static final int PULL_ENTRIES = 20;
  private static final int HISTORY_PAGES = 5;

  private final ToolContext context;
  private final Narrator narrator;
  private final DemoNode node;
  private final Expectations expected;
  private final Random random;
  private final ObjectNode report = Json.object();

  DemoScript(
      ToolContext context, Narrator narrator, DemoNode node, Expectations expected, long seed) {
    this.context = context;
    this.narrator = narrator;
    this.node = node;
    this.expected = expected;
    this.random = new Random(seed);
  }

  /**
   * Runs it.
   *
   * @return what was measured, with {@code ok} and {@code problems}
   */
  ObjectNode run() throws IOException, InterruptedException {
    long startNanos = context.nanoClock().getAsLong();
    startNode();
    try (TidelineClient client = TidelineClient.connect(node.endpoint())) {
      TimelineCheck check = new TimelineCheck(client);
      createStores(client);
      String user = expected.busiestUser();
      Device phone = new Device("phone", user, 100);
      Device laptop = new Device("laptop", user, 400);
      int half = expected.messages().size() / 2;

      writeFirstHalf(client, half);
      syncDevices(client, user, phone, laptop);
      browseHistory(client, check);
      measureLatency(client, user);
      writeSecondHalfAndKill(client, half);
      verifyEverything(client, check);
      catchUp(client, user, phone, laptop, check);
      listConversations(client, user, check);
      conclude(check, startNanos);
    }
    return report;
  }

  private void startNode() throws IOException {
    narrator.step("Starting a node, in a process of its own");
    Duration took = node.start();
    narrator.say(
        "It serves on "
            + node.endpoint()
            + " after "
            + Humans.duration(took)
            + " (pid "
            + node.pid()
            + ").");
    report.put("start_ms", took.toMillis());
  }

  private void createStores(TidelineClient client) {
    narrator.step(
        "Creating the messenger '"
            + DemoStores.MESSENGER
            + "', and the members of each conversation");
    stores(client).create();
    narrator.say(
        DemoStores.CONVERSATIONS + ": one timeline per conversation, kept for ever: the history.");
    narrator.say(
        DemoStores.INBOXES
            + ": one timeline per user, entries expire after 14 days: what devices sync.");
    narrator.say(DemoStores.MEMBERSHIPS + ": the conversations of each user.");
    narrator.say(
        "Groups of more than "
            + expected.fanOutMembersMax()
            + " get no copies: devices read them directly, in the same call.");
  }

  private DemoStores stores(TidelineClient client) {
    return new DemoStores(client.withDeadline(PATIENCE), expected);
  }

  // --- Writing ---

  private void writeFirstHalf(TidelineClient client, int half) throws InterruptedException {
    narrator.step(
        "Sending "
            + Humans.count(half)
            + " messages, one call each; the node delivers them to the members");
    try (Progress progress = new Progress(context, "   write", "messages")) {
      ChatWriter writer = writer(client, 0, progress);
      long startNanos = context.nanoClock().getAsLong();
      submit(writer, 0, half, progress);
      writer.drain();
      stores(client).awaitDelivery();
      long nanos = context.nanoClock().getAsLong() - startNanos;
      ChatWriter.Counts counts = writer.counts();
      double messages = counts.messages() * 1e9 / nanos;
      double inboxWrites = expected.inboxEntries(half) * 1e9 / nanos;
      report.put("messages_per_second", Math.round(messages));
      report.put("inbox_writes_per_second", Math.round(inboxWrites));
      say(
          progress,
          Humans.count(counts.messages())
              + " messages and "
              + Humans.count(expected.inboxEntries(half))
              + " inbox entries, all on disk: "
              + Humans.rate(messages)
              + " messages, "
              + Humans.rate(inboxWrites)
              + " inbox entries.");
    }
  }

  private ChatWriter writer(TidelineClient client, int first, Progress progress) {
    ChatWriter[] self = new ChatWriter[1];
    self[0] =
        new ChatWriter(
            new OrderedSends(DemoStores.messenger(client.withDeadline(PATIENCE))),
            TARGET,
            new ChatWriter.Position(first, "line " + first, ""),
            context.nanoClock(),
            ChatWriter.IN_FLIGHT_MAX,
            PATIENCE,
            () -> report(self[0], first, progress));
    return self[0];
  }

  private void report(ChatWriter writer, int first, Progress progress) {
    long done = first + writer.counts().messages();
    progress.update(done, (double) done / expected.messages().size());
  }

  private void submit(ChatWriter writer, int from, int to, Progress progress)
      throws InterruptedException {
    for (int i = from; i < to; i++) {
      ChatMessage message = expected.messages().get(i);
      boolean first = expected.conversation(message.conversation()).getFirst() == i;
      writer.submit(
          new ChatWriter.Submission(
              new ChatWriter.Position(i + 1L, "line " + (i + 1), ""),
              message,
              Optional.of("demo-" + i),
              first));
      report(writer, from, progress);
    }
  }

  private void say(Progress progress, String sentence) {
    progress.interject(() -> narrator.say(sentence));
  }

  // --- Reading ---

  private void syncDevices(TidelineClient client, String user, Device phone, Device laptop) {
    narrator.step("Two devices of " + user + " sync, each from its own position");
    int all = phone.sync(DemoStores.messenger(client), Integer.MAX_VALUE);
    int some = laptop.sync(DemoStores.messenger(client), 1);
    narrator.say(
        "The phone pulled everything: "
            + Humans.count(all)
            + " messages in "
            + phone.calls()
            + " calls.");
    narrator.say("The laptop went to sleep after one call, with " + Humans.count(some) + ".");
  }

  private void browseHistory(TidelineClient client, TimelineCheck check) {
    String name = Expectations.largest(expected.conversations());
    narrator.step("Browsing the history of '" + name + "' backwards");
    TimelineKey timeline = TARGET.conversation(name);
    List<Integer> indexes = expected.conversation(name);
    String reader = expected.members(name).iterator().next();
    long next = client.head(timeline).lastSequenceId();
    int read = 0;
    for (int page = 0; page < HISTORY_PAGES && next > 0; page++) {
      HistoryPage found =
          DemoStores.messenger(client)
              .history(reader, name, HistorySpec.before(next + 1).withLimit(PULL_ENTRIES));
      for (Entry entry : found.entries()) {
        Message due = expected.inConversation(indexes.get(Math.toIntExact(entry.sequenceId()) - 1));
        if (entry.sequenceId() != next || !entry.message().equals(due)) {
          check.problem(timeline, "browsing backwards found " + entry + " at " + next);
        }
        next--;
        read++;
      }
    }
    narrator.say(
        HISTORY_PAGES
            + " pages of "
            + PULL_ENTRIES
            + " from the newest on: "
            + read
            + " messages, newest first, none left out.");
  }

  private void measureLatency(TidelineClient client, String user) {
    narrator.step("Measuring one writer and one reader at a time");
    Histogram append = new Histogram(3);
    Messenger chat = DemoStores.messenger(client);
    chat.join(PROBE, PROBE);
    for (int i = -WARM_UP; i < SINGLE_APPENDS; i++) {
      Message message = Message.of("text", "message number " + i);
      long startNanos = context.nanoClock().getAsLong();
      chat.send(PROBE, PROBE, message);
      if (i >= 0) {
        append.recordValue((context.nanoClock().getAsLong() - startNanos) / 1_000);
      }
    }
    Histogram pull = new Histogram(3);
    DevicePosition position = DevicePosition.START;
    for (int i = -WARM_UP; i < PULLS; i++) {
      long startNanos = context.nanoClock().getAsLong();
      DevicePage page = chat.sync(user, position, PULL_ENTRIES);
      if (i >= 0) {
        pull.recordValue((context.nanoClock().getAsLong() - startNanos) / 1_000);
      }
      position = page.hasMore() ? page.position() : DevicePosition.START;
    }
    narrator.say("A single send, on disk: " + percentiles("append", append) + ".");
    narrator.say("A sync of " + PULL_ENTRIES + " messages: " + percentiles("pull", pull) + ".");
  }

  private String percentiles(String name, Histogram micros) {
    double p50 = micros.getValueAtPercentile(50) / 1_000.0;
    double p99 = micros.getValueAtPercentile(99) / 1_000.0;
    report.put(name + "_p50_ms", p50).put(name + "_p99_ms", p99);
    return Humans.latency(p50) + " (p50), " + Humans.latency(p99) + " (p99)";
  }

  // --- The crash ---

  private void writeSecondHalfAndKill(TidelineClient client, int half)
      throws IOException, InterruptedException {
    int all = expected.messages().size();
    long killAfter = (long) ((all - half) * (0.3 + 0.4 * random.nextDouble()));
    narrator.step(
        "Sending the other " + Humans.count(all - half) + " messages, and kill -9 in the middle");
    try (Progress progress = new Progress(context, "   write", "messages")) {
      ChatWriter writer = writer(client, half, progress);
      CompletableFuture<Crash> crash = crashWhen(writer, killAfter, progress);
      try {
        submit(writer, half, all, progress);
        writer.drain();
      } catch (RuntimeException gaveUp) {
        // That the node did not come back is the reason, not the consequence.
        if (crash.isCompletedExceptionally()) {
          crash.join();
        }
        throw gaveUp;
      }
      Crash done = crash.join();
      tellCrash(done, writer.counts(), progress);
    }
  }

  /**
   * What happened around the kill.
   *
   * @param acknowledged messages acknowledged by then, in this half
   * @param restart from the start of the new process until it answered
   */
  private record Crash(long acknowledged, Duration restart) {}

  /** Kills the node once that many messages are acknowledged, and starts it again at once. */
  private CompletableFuture<Crash> crashWhen(ChatWriter writer, long killAfter, Progress progress) {
    CompletableFuture<Crash> crash = new CompletableFuture<>();
    Thread.ofPlatform()
        .name("tideline-demo-killer")
        .daemon()
        .start(
            () -> {
              try {
                writer.awaitMessages(killAfter);
                long pid = node.pid();
                node.kill();
                long acknowledged = writer.counts().messages();
                say(
                    progress,
                    "kill -9 "
                        + pid
                        + " with "
                        + Humans.count(acknowledged)
                        + " messages of this half acknowledged and more on their way."
                        + " Starting it again.");
                crash.complete(new Crash(acknowledged, node.start()));
              } catch (IOException | InterruptedException | RuntimeException failure) {
                crash.completeExceptionally(failure);
              }
            });
    return crash;
  }

  private void tellCrash(Crash crash, ChatWriter.Counts counts, Progress progress) {
    say(
        progress,
        "The node was back after "
            + Humans.duration(crash.restart())
            + " (pid "
            + node.pid()
            + "). The client repeated what was unanswered; "
            + (counts.duplicates() == 0
                ? "none of it had been done before the kill."
                : Humans.count(counts.duplicates())
                    + " of those writes had been done before the kill: the node knew them by their"
                    + " keys and did not do them twice."));
    report.put("acknowledged_at_kill", crash.acknowledged());
    report.put("restart_ms", crash.restart().toMillis());
    report.put("duplicates_recognised", counts.duplicates());
  }

  // --- The proof ---

  private void verifyEverything(TidelineClient client, TimelineCheck check) {
    narrator.step("Reading everything back and comparing it with what was acknowledged");
    try (Progress progress = new Progress(context, "   verify", "entries")) {
      stores(client).awaitDelivery();
      double all = expected.messages().size() + expected.inboxEntries(expected.messages().size());
      for (String name : expected.conversations().keySet()) {
        check.check(TARGET.conversation(name), expected.contents(name));
        progress.update(check.entries(), check.entries() / all);
      }
      for (String user : expected.users()) {
        check.checkInbox(
            TimelineKey.of(DemoStores.INBOXES, user), user, DemoStores.messenger(client), expected);
        progress.update(check.entries(), check.entries() / all);
      }
    }
    if (check.problemCount() == 0) {
      narrator.say(
          Humans.count(check.entries())
              + " entries in "
              + Humans.count(check.timelines())
              + " timelines: ids 1..n without a hole, contents and order equal, none twice, none lost.");
    }
    NodeStatus status = node.status(client);
    report.put("replayed_entries", status.replayedEntries());
    report.put("verified_entries", check.entries());
    report.put("verified_timelines", check.timelines());
  }

  private void catchUp(
      TidelineClient client, String user, Device phone, Device laptop, TimelineCheck check) {
    narrator.step("The devices catch up");
    for (Device device : List.of(phone, laptop)) {
      int came = device.sync(DemoStores.messenger(client), Integer.MAX_VALUE);
      narrator.say("The " + device.name() + " pulled " + Humans.count(came) + " new messages.");
      check.compare(
          "the " + device.name() + " of " + user,
          device.messages(),
          expected.conversationsOf(user),
          expected);
    }
  }

  private void listConversations(TidelineClient client, String user, TimelineCheck check) {
    narrator.step("Listing the conversations of " + user + " in one call");
    List<Conversation> list =
        new ListCheck(expected, user).fetch(DemoStores.messenger(client), check);
    narrator.say(
        "Ordered by last message: "
            + Humans.count(list.size())
            + " in all, "
            + Humans.count(list.stream().filter(row -> row.unreadCount() > 0).count())
            + " with unread messages.");
    report.put("listed_conversations", list.size());
  }

  private void conclude(TimelineCheck check, long startNanos) {
    Duration elapsed = Duration.ofNanos(context.nanoClock().getAsLong() - startNanos);
    report.put("messages", expected.messages().size());
    report.put("inbox_entries", expected.inboxEntries(expected.messages().size()));
    report.put("elapsed_ms", elapsed.toMillis());
    report.put("ok", check.problemCount() == 0);
    report.put("problem_count", check.problemCount());
    check.problems().forEach(report.putArray("problems")::add);
    narrator.step(check.problemCount() == 0 ? "Everything is still there" : "SOMETHING IS WRONG");
    check.problems().forEach(narrator::say);
    narrator.say("All of this took " + Humans.duration(elapsed) + ".");
  }
}
