package io.tideline.tools.im;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.AccessClient;
import io.tideline.client.BatchingAppender;
import io.tideline.client.TimelineKey;
import io.tideline.client.access.AccountKind;
import io.tideline.client.access.Grant;
import io.tideline.client.access.Role;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PipedInputStream;
import java.io.PipedOutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import picocli.CommandLine;

/** Two people at two terminals. */
@Tag("slow")
class ImTerminalTest {

  private static final long PATIENCE_SECONDS = 30;

  @TempDir static Path directory;

  private static ImNode node;

  @BeforeAll
  static void start() throws Exception {
    node = new ImNode(directory, Duration.ofDays(14));
  }

  @AfterAll
  static void stop() {
    node.close();
  }

  /** A running {@code tideline im} with a keyboard and a screen. */
  private static final class Screen {
    private final StringWriter out = new StringWriter();
    private final PipedOutputStream keyboard = new PipedOutputStream();
    private final CompletableFuture<Integer> ended;

    Screen(String... options) throws IOException {
      this(node, options);
    }

    Screen(ImNode at, String... options) throws IOException {
      PipedInputStream in = new PipedInputStream(keyboard);
      ToolContext context =
          new ToolContext(
              in,
              OutputStream.nullOutputStream(),
              new PrintWriter(out, true),
              new PrintWriter(out, true),
              false,
              100,
              Map.of(),
              InstantSource.system(),
              System::nanoTime);
      CommandLine command = new CommandLine(new ImCommand(context));
      String[] all = new String[options.length + 2];
      System.arraycopy(options, 0, all, 0, options.length);
      all[options.length] = "--endpoint";
      all[options.length + 1] = at.endpoint();
      ended = CompletableFuture.supplyAsync(() -> command.execute(all), r -> new Thread(r).start());
    }

    void type(String line) throws IOException {
      keyboard.write((line + "\n").getBytes(StandardCharsets.UTF_8));
      keyboard.flush();
    }

    void awaitShown(String text) {
      long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(PATIENCE_SECONDS);
      while (!out.toString().contains(text)) {
        assertThat(System.nanoTime()).as("%s in %s", text, out).isLessThan(deadline);
        LockSupport.parkNanos(5_000_000);
      }
    }

    String quit() throws Exception {
      type("/quit");
      assertThat(ended.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).as(out.toString()).isZero();
      return out.toString();
    }
  }

  @Test
  void twoTerminalsTalkToEachOther() throws Exception {
    Screen alice = new Screen("--user", "alice", "--to", "bob");
    alice.awaitShown("In single:alice:bob.");
    Screen bob = new Screen("--user", "bob");
    bob.awaitShown("single:alice:bob");
    alice.type("hello bob");
    bob.awaitShown("single:alice:bob #1 alice: hello bob");
    bob.type("你好");
    alice.awaitShown("#2 bob: 你好");
    alice.type("/edit 1 hello, Bob");
    bob.awaitShown("#1 alice: hello, Bob (edited)");
    bob.type("/edit 1 not mine");
    bob.awaitShown("! #1 is no message of yours");
    bob.type("/recall 1");
    bob.type("/recall 2");
    alice.awaitShown("#2 (recalled)");

    alice.type("/group team");
    alice.type("/add bob");
    bob.awaitShown("group:team #1 * bob joined");
    bob.type("/open group:team");
    bob.type("/leave");
    alice.awaitShown("* bob left");
    alice.type("/who");
    alice.type("/history 1");
    alice.type("/nonsense");
    alice.awaitShown("! there is no /nonsense");
    bob.type("/search bob hello");
    bob.awaitShown("single:alice:bob #1 alice: «hello», «Bob» (edited)");
    bob.type("not said anywhere");
    bob.awaitShown("! no conversation is open");
    assertThat(bob.quit()).contains("You left group:team.");
    alice.quit();
  }

  @Test
  void aSecondTerminalOfTheUserFollowsEveryChange() throws Exception {
    Screen laptop = new Screen("--user", "kim");
    laptop.awaitShown("You are kim.");
    Screen lou = new Screen("--user", "lou", "--group", "club");
    follows(laptop, lou, "/add kim", "group:club: you are a member");
    follows(laptop, lou, "/rename Chess club", "group:club: the title is \"Chess club\"");
    lou.type("one");
    follows(laptop, lou, "two", "#3 lou: two");
    follows(laptop, laptop, "/badge", "2 unread outside");

    Screen phone = new Screen("--user", "kim", "--group", "club");
    follows(laptop, phone, "/mute", "group:club: muted");
    follows(laptop, laptop, "/badge", "0 unread outside");
    follows(laptop, laptop, "/list", "group:club \"Chess club\" (muted)  2 unread  lou: two");
    follows(laptop, phone, "/history", "group:club: read through #3, 0 unread");
    follows(laptop, phone, "/delete 3", "group:club: #3 is removed");
    follows(laptop, phone, "/clear", "group:club: #1 to #3 are removed");
    follows(laptop, lou, "/timer 7d", "group:club: new messages disappear after 7 d");
    follows(laptop, lou, "/kick kim", "group:club: you are no longer a member");
    follows(phone, phone, "/timer off", "! kim is not in group:club");
    follows(laptop, phone, "/forget group:club", "group:club: gone from your list");

    assertThat(laptop.quit()).containsOnlyOnce("the title is").doesNotContain("!");
    assertThat(phone.quit()).doesNotContain("read through", "the title is");
    assertThat(lou.quit()).doesNotContain("muted", " is removed", " are removed");
  }

  @Test
  void aReturningMemberIsToldOfNoRemoval() throws Exception {
    Screen returning = new Screen("--user", "ria");
    returning.awaitShown("You are ria.");
    Screen host = new Screen("--user", "sam", "--group", "choir");
    follows(returning, host, "/add ria", "group:choir: you are a member");
    follows(returning, host, "/kick ria", "group:choir: you are no longer a member");
    host.type("while ria is away");
    host.type("/add ria");
    follows(returning, host, "/rename Altos", "group:choir: the title is \"Altos\"");

    assertThat(returning.quit()).doesNotContain(" is removed", " are removed", "is away");
    host.quit();
  }

  private static void follows(Screen watching, Screen acting, String typed, String shown)
      throws IOException {
    acting.type(typed);
    watching.awaitShown(shown);
  }

  @Test
  void onAClosedNodeTheDeviceReadsWithItsUsersTokenAndTheRestIsTheAccounts(@TempDir Path home)
      throws Exception {
    try (ImNode closed = ImNode.closed(home, Duration.ofDays(1))) {
      AccessClient access = closed.client.access();
      access.createAccount("chat", AccountKind.SERVICE, List.of(Grant.on("im_*", Role.EDITOR)));
      String token = access.createToken("chat", "", Duration.ZERO).token();
      Screen ana =
          new Screen(
              closed,
              "--user=ana",
              "--to=bob",
              "--ca=" + home.resolve("certs/ca.crt"),
              "--token-file=" + Files.writeString(home.resolve("chat.token"), token),
              "--issuer-key=" + home.resolve("app.1.pem"));
      ana.type("hello");
      ana.awaitShown("#1 ana: hello");
      assertThat(closed.phone("bob").pull().shown("single:ana:bob")).containsExactly("ana: hello");
      closed.im.send("single:ana:bob", "bob", "hi", Im.newKey());
      ana.awaitShown("#2 bob: hi");

      access.removeIssuerKey("app", "1");

      ana.awaitShown("! nothing can be received");
      ana.type("still sent");
      assertThat(ana.quit()).doesNotContain("ana: still sent", "perhaps not sent");
      assertThat(closed.im.message("single:ana:bob", 3)).isPresent();
    }
  }

  @Test
  void aUserRecallsReactsAndMarksAsUnread(@TempDir Path home) throws Exception {
    try (ImNode own = new ImNode(home, Duration.ofDays(1))) {
      Screen ida = new Screen(own, "--user", "ida", "--to", "jon");
      ida.awaitShown("In single:ida:jon.");
      own.im.send("single:ida:jon", "jon", "two\nlines " + "😀".repeat(40), Im.newKey());
      ida.type("hello");
      ida.awaitShown("#2 ida: hello");
      ida.type("/recall 2");
      String preview = "jon: two lines " + "😀".repeat(30) + "…";

      ida.type("/react 1 👍");
      ida.awaitShown("😀 [👍 1]");
      ida.type("/react 1 👍");
      ida.type("/react 2 👍");
      ida.type("/unread");
      ida.type("/list");
      assertThat(ida.quit())
          .contains("! there is no message #2", "single:ida:jon  1 unread  " + preview);
      assertThat(own.im.message("single:ida:jon", 1).orElseThrow().reactionCounts()).isEmpty();
    }
  }

  @Test
  void aDeviceWithAStateGoesOnWhereItStopped() throws Exception {
    Path state = directory.resolve("carl.state");
    Screen first = new Screen("--user", "carl", "--to", "dora", "--state", state.toString());
    first.type("one");
    first.awaitShown("#1 carl: one");
    first.quit();
    node.im.send("single:carl:dora", "dora", "while you were away", Im.newKey());

    Screen second = new Screen("--user", "carl", "--state", state.toString());
    second.awaitShown("#2 dora: while you were away");
    assertThat(second.quit()).contains("single:carl:dora  1 unread").doesNotContain("carl: one");
  }

  @Test
  void aByteOrderMarkIsDroppedAndALineInAnotherEncodingIsNotSent() throws Exception {
    Screen screen = new Screen("--user", "ulla", "--to", "vic");
    screen.type("\uFEFFfirst");
    screen.keyboard.write("Gävle\n".getBytes(StandardCharsets.ISO_8859_1));
    screen.type("second");

    assertThat(screen.quit())
        .contains("#1 ulla: first", "not sent: the line is not UTF-8", "#2 ulla: second");
  }

  @Test
  void aShortFirstLineIsSentAtOnce() throws Exception {
    Screen screen = new Screen("--user", "wim", "--to", "xia");
    screen.type("k");
    screen.awaitShown("#1 wim: k");
    screen.quit();
  }

  @Test
  void controlCharactersOfOthersCannotReachTheTerminal() throws Exception {
    Screen screen = new Screen("--user", "eve", "--to", "fay");
    screen.awaitShown("In single:eve:fay.");
    node.im.send("single:eve:fay", "fay", "\u001b[2Jboo\r\u009b\u202e", Im.newKey());
    screen.awaitShown("boo");
    node.client.append(
        TimelineKey.of(ImStores.CONVERSATIONS, "single:eve:fay"),
        ImMessage.text("fay\u001b[H", "\u001b boo"));
    screen.type("/history");
    screen.type("/search boo");
    assertThat(screen.quit()).contains("«boo»").doesNotContain("\u001b", "\r", "\u009b", "\u202e");
  }

  @Test
  void aSearchIsNotHeldUpByHitsThatTheUserMayNotRead() throws Exception {
    String group = node.im.group("busy", List.of("gus"));
    node.im.send(group, "gus", "tea for me", Im.newKey());
    node.im.leave(group, "gus");
    try (BatchingAppender appender = node.client.batchingAppender()) {
      for (int i = 0; i < 1_000; i++) {
        var _ =
            appender.add(
                TimelineKey.of(ImStores.CONVERSATIONS, group), ImMessage.text("hal", "tea"));
      }
    }
    Screen screen = new Screen("--user", "gus");
    screen.type("/search tea");
    assertThat(screen.quit()).contains("gus: «tea» for me").doesNotContain("hal:", "older ones");
  }

  @Test
  void theHelpOfBothChatsNamesTheAccountForASecuredCluster() {
    ToolContext context = ToolContext.ofProcess();
    for (Object command : List.of(new ImCommand(context), new ImServeCommand(context))) {
      assertThat(new CommandLine(command).getUsageMessage())
          .contains("account create chat 'owner:im_*'")
          .doesNotContain("im.md");
    }
  }

  @Test
  void aWrongNameIsRefused() throws Exception {
    Screen screen = new Screen("--user", "a".repeat(129));
    assertThat(screen.ended.get(PATIENCE_SECONDS, TimeUnit.SECONDS)).isNotZero();
  }
}
