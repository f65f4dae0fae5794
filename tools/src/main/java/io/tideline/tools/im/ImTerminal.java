package io.tideline.tools.im;

import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineException;
import io.tideline.client.search.Highlight;
import io.tideline.lsm.fs.OwnerOnly;
import io.tideline.server.text.NotTextException;
import io.tideline.server.text.TextInput;
import io.tideline.tools.cli.BoundedLines;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputFormat;
import io.tideline.tools.cli.ToolContext;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * One person at one terminal: what he types is done by the thread that calls {@link #run}, what
 * arrives is shown by another, which alone uses the device.
 */
final class ImTerminal {

  /** News end the wait at once; this is how long quitting may take. */
  private static final Duration NEWS_WAIT = Duration.ofMillis(250);

  /** Between attempts to reach nodes that cannot be reached. */
  private static final long RETRY_SECONDS = 1;

  /** A call's deadline, and some more. */
  private static final long STOP_SECONDS = 15;

  /** Above the largest message, 3 MiB. */
  private static final int LINE_BYTES_MAX = 4 << 20;

  private static final int HISTORY_DEFAULT = 20;

  /** What a screen shows. */
  private static final int HITS_MAX = 20;

  private static final List<String> HELP =
      List.of(
          "text             say it in the open conversation; without one, answer the last message",
          "/to USER         open the conversation with a user",
          "/group NAME      open a group; made if there is none, else you join it",
          "/add USER        make a user a member of the open group",
          "/leave           leave the open group",
          "/kick USER       remove a user from the open group",
          "/forget ID       take a group that you have left off your list",
          "/rename TITLE    give the open conversation a title",
          "/mute, /unmute   leave the open conversation out of the badge, or count it again",
          "/badge           how many messages are unread in all",
          "/timer TIME      later messages disappear after this time, such as 30s or 7d; or off",
          "/who             the members of the open conversation",
          "/list            your conversations, the latest first: what is unread, and the last message",
          "/open ID         open one of them",
          "/history [N]     the last N messages of the open conversation",
          "/search WORDS    the last messages with these words, in all your conversations",
          "                 also \"a phrase\", -word to leave out, and word* for its beginning",
          "/edit ID TEXT    replace the text of your message with this id",
          "/recall ID       take back your message with this id",
          "/delete ID       delete the message with this id, only for you",
          "/clear           delete all messages of the open conversation, only for you",
          "/react ID EMOJI  react to the message with this id, or take that reaction back",
          "/unread          close the open conversation and mark it as unread",
          "/again           send again what could not be sent",
          "/quit            end");

  private final ToolContext context;
  private final Im im;
  private final ImReader reader;
  private final String user;
  private final ImDevice device;
  private final Optional<Path> stateFile;

  /** Set by the thread that reads lines; the other one looks whether to mark messages as read. */
  private volatile @Nullable String open;

  /** Of the last message of another that was shown; null before there is one. */
  private volatile @Nullable String lastHeard;

  private volatile boolean ending;

  /** Held while the cursor moves, so that a mark as read on its way cannot undo /unread. */
  private final Object marking = new Object();

  /** How far this terminal has read. Only reads beyond that are news. */
  private final Map<String, Long> readHere = new ConcurrentHashMap<>();

  /** All conversations that were open, and so may have been written to. */
  private final Set<String> visited = new HashSet<>();

  private final List<Unsent> unsent = new ArrayList<>();

  /** Only of the thread that shows what arrives: one line for a failure that goes on. */
  private boolean failing;

  /** A message that may or may not have been sent; with its key it can be sent again. */
  private record Unsent(String conversation, String text, String messageKey) {}

  ImTerminal(
      ToolContext context, Im im, ImReader reader, ImDeviceState state, Optional<Path> stateFile) {
    this.context = context;
    this.im = im;
    this.reader = reader;
    this.user = reader.user();
    this.device = reader.deviceWithState(state);
    this.stateFile = stateFile;
  }

  /** Reads lines until they end or one says to quit. */
  void run() throws IOException {
    say("You are " + user + ". /help lists the commands.");
    list();
    ExecutorService receiver =
        Executors.newSingleThreadExecutor(
            Thread.ofPlatform().name("tideline-im-receiver").daemon().factory());
    Future<?> receiving;
    try {
      receiving = receiver.submit(this::follow);
      readLines();
    } finally {
      ending = true;
      stop(receiver);
      device.close();
    }
    if (receiving.state() == Future.State.FAILED) {
      throw new IllegalStateException("the receiver has failed", receiving.exceptionNow());
    }
    // What was said last is shown, as everything before.
    awaitOwnWrites();
    var _ = receive();
  }

  private void awaitOwnWrites() {
    try {
      visited.forEach(im::awaitDelivery);
    } catch (TidelineException e) {
      say("! not all is delivered yet: " + e.getMessage());
    }
  }

  private void readLines() throws IOException {
    BoundedLines lines = new BoundedLines(TextInput.asUtf8(context.in()), LINE_BYTES_MAX);
    byte[] bytes;
    while ((bytes = lines.nextWhole("Shorten it. Neither it nor the later lines were sent."))
        != null) {
      try {
        String line = TextInput.decode(bytes).strip();
        if (line.equals("/quit")) {
          return;
        }
        handle(line);
      } catch (NotTextException wrong) {
        say("! not sent: the line " + wrong.getMessage());
      }
    }
  }

  private static void stop(ExecutorService receiver) {
    receiver.shutdown();
    try {
      if (!receiver.awaitTermination(STOP_SECONDS, TimeUnit.SECONDS)) {
        throw new IllegalStateException("the receiver did not end within " + STOP_SECONDS + " s");
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("interrupted while the receiver ends", e);
    }
  }

  void open(String conversation) {
    open = conversation;
    visited.add(conversation);
    say("In " + conversation + ".");
  }

  void openGroup(String name) {
    open(im.enter(name, user));
  }

  // --- What is typed. ---

  private void handle(String line) {
    if (line.isEmpty()) {
      return;
    }
    try {
      if (line.startsWith("/")) {
        String[] words = line.split("\\s+", 3);
        command(words[0], words.length > 1 ? words[1] : "", words.length > 2 ? words[2] : "");
      } else {
        String heard = lastHeard;
        if (open == null && heard != null) {
          openKnown(heard);
        }
        requireOpen().ifPresent(in -> send(new Unsent(in, line, Im.newKey())));
      }
    } catch (TidelineException | IllegalArgumentException e) {
      say("! " + e.getMessage());
    }
  }

  private void command(String command, String first, String rest) {
    String all = (first + " " + rest).strip();
    switch (command) {
      case "/help" -> HELP.forEach(this::say);
      case "/to" -> open(im.single(user, all));
      case "/group" -> openGroup(first);
      case "/open" -> openKnown(all);
      case "/list" -> list();
      case "/search" -> search(all);
      case "/again" -> again();
      case "/who" -> requireOpen().ifPresent(in -> say(String.join(", ", im.membersWithRoles(in))));
      case "/add" -> requireOpen().ifPresent(in -> add(in, all));
      case "/leave" -> requireOpen().ifPresent(this::leave);
      case "/kick" -> requireOpen().ifPresent(in -> kick(in, all));
      case "/forget" -> forget(all);
      case "/rename" -> requireOpen().ifPresent(in -> im.rename(in, user, all));
      case "/mute" -> requireOpen().ifPresent(in -> im.mute(in, user, true));
      case "/unmute" -> requireOpen().ifPresent(in -> im.mute(in, user, false));
      case "/badge" -> {
        awaitOwnWrites();
        say(ImLines.of(reader.badge()));
      }
      case "/timer" -> requireOpen().ifPresent(in -> im.setTimer(in, user, timer(all)));
      case "/delete" -> requireOpen().ifPresent(in -> reader.hide(in, id(first)));
      case "/clear" -> requireOpen().ifPresent(reader::clear);
      case "/history" -> requireOpen().ifPresent(in -> history(in, first));
      case "/edit" -> requireOpen().ifPresent(in -> edit(in, id(first), requireText(rest)));
      case "/recall" -> requireOpen().ifPresent(in -> recall(in, id(first)));
      case "/react" -> requireOpen().ifPresent(in -> react(in, id(first), rest));
      case "/unread" -> requireOpen().ifPresent(this::markUnread);
      default -> say("! there is no " + command + "; /help lists them all");
    }
  }

  private Optional<String> requireOpen() {
    String conversation = open;
    if (conversation == null) {
      say("! no conversation is open; /to USER or /group NAME opens one");
    }
    return Optional.ofNullable(conversation);
  }

  private static long id(String text) {
    try {
      return Long.parseLong(text);
    } catch (NumberFormatException e) {
      throw new IllegalArgumentException(
          "'" + text + "' is not the number that stands before a message", e);
    }
  }

  private static Duration timer(String text) {
    return text.equals("off") ? Duration.ZERO : Humans.parseDuration(text);
  }

  private static String requireText(String text) {
    if (text.isEmpty()) {
      throw new IllegalArgumentException("the new text is missing");
    }
    return text;
  }

  private void edit(String conversation, long id, String text) {
    if (isOwn(conversation, id)) {
      im.edit(conversation, id, text);
    }
  }

  private void recall(String conversation, long id) {
    if (isOwn(conversation, id)) {
      im.recall(conversation, id);
    }
  }

  private boolean isOwn(String conversation, long id) {
    boolean own =
        im.message(conversation, id)
            .filter(message -> message.kind() == ImMessage.Kind.TEXT)
            .filter(message -> message.sender().equals(user))
            .isPresent();
    if (!own) {
      say("! #" + id + " is no message of yours");
    }
    return own;
  }

  private void send(Unsent message) {
    try {
      long unused = im.send(message.conversation(), user, message.text(), message.messageKey());
    } catch (TidelineException e) {
      if (e.code() == ErrorCode.NOT_A_MEMBER) {
        say("! not sent: you are not in " + message.conversation());
        return;
      }
      if (e.code() == ErrorCode.CONDITION_FAILED || e.code() == ErrorCode.CONVERSATION_CLOSED) {
        say("! not sent: " + e.getMessage());
        return;
      }
      unsent.add(message);
      say("! perhaps not sent: " + e.getMessage() + "; /again sends it once");
    }
  }

  private void again() {
    List<Unsent> messages = List.copyOf(unsent);
    unsent.clear();
    if (messages.isEmpty()) {
      say("! nothing is unsent");
    }
    messages.forEach(this::send);
  }

  private void openKnown(String conversation) {
    if (im.isMember(conversation, user)) {
      open(conversation);
    } else {
      say("! you are not in " + conversation + "; /list shows where you are");
    }
  }

  private void add(String conversation, String member) {
    if (!conversation.startsWith("single:")) {
      im.join(conversation, member);
    } else {
      say("! a conversation of two stays one; /group NAME opens a group");
    }
  }

  private void leave(String conversation) {
    if (!conversation.startsWith("single:")) {
      im.leave(conversation, user);
      open = null;
      lastHeard = null;
      say("You left " + conversation + ".");
    } else {
      say("! a conversation of two cannot be left");
    }
  }

  private void kick(String conversation, String member) {
    if (conversation.startsWith("single:")) {
      say("! nobody can be removed from a conversation of two");
    } else if (im.isMember(conversation, user)
        && im.isMember(conversation, Im.requireUser(member))) {
      im.leave(conversation, member);
    } else {
      say("! you and " + member + " are not both in " + conversation);
    }
  }

  private void forget(String conversation) {
    awaitOwnWrites();
    if (reader.conversations().stream().anyMatch(row -> row.conversation().equals(conversation))) {
      reader.forget(conversation);
      visited.add(conversation);
    } else {
      say("! '" + conversation + "' is not in your /list");
    }
  }

  private void react(String conversation, long id, String reaction) {
    if (im.message(conversation, id).filter(found -> !found.isRecalled()).isEmpty()) {
      throw new IllegalArgumentException("there is no message #" + id);
    }
    boolean hasReacted = im.hasReacted(conversation, id, user, reaction);
    im.react(conversation, id, user, reaction, !hasReacted, Im.newKey());
  }

  private void markUnread(String conversation) {
    synchronized (marking) {
      if (reader.markUnread(conversation)) {
        open = null;
        say("Closed " + conversation + " and marked it as unread.");
      } else {
        say("! nobody else has written in " + conversation);
      }
    }
  }

  private void list() {
    awaitOwnWrites();
    reader.conversations().forEach(summary -> say(ImLines.of(summary)));
  }

  private void history(String conversation, String count) {
    int limit = count.isEmpty() ? HISTORY_DEFAULT : Math.toIntExact(id(count));
    List<ImMessage> messages = reader.history(conversation, Long.MAX_VALUE, limit);
    messages.reversed().forEach(message -> say(ImLines.of(conversation, message)));
    if (!messages.isEmpty()) {
      markRead(conversation, messages.getFirst().id());
    }
  }

  private void search(String words) {
    if (words.isEmpty()) {
      throw new IllegalArgumentException("the words to search for are missing");
    }
    ImHits found = im.search(user, words, HITS_MAX + 1);
    List<ImHit> hits = found.hits();
    if (found.gaveUp()) {
      say("(too many hits that are not shown; older ones were not looked at; try more words)");
    } else if (hits.isEmpty()) {
      say("(nothing found)");
    } else if (hits.size() > HITS_MAX) {
      say("(the last " + HITS_MAX + "; more words find fewer)");
      hits = hits.subList(0, HITS_MAX);
    }
    hits.reversed().forEach(hit -> say(ImLines.of(hit.conversation(), hit.message(), marked(hit))));
  }

  private String marked(ImHit hit) {
    return hit.highlight()
        .map(text -> text.fragments().stream().map(this::marked).collect(Collectors.joining(" … ")))
        .orElse(hit.message().text());
  }

  private String marked(Highlight.Fragment fragment) {
    Output output = new Output(context, OutputFormat.TABLE);
    return fragment.spans().stream()
        .map(span -> span.matched() ? output.marked(span.text()) : span.text())
        .collect(Collectors.joining());
  }

  // --- What arrives. ---

  private void follow() {
    try {
      while (!ending) {
        if (!receive()) {
          TimeUnit.SECONDS.sleep(RETRY_SECONDS);
        } else {
          awaitNews();
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    } catch (RuntimeException defect) {
      say("! nothing more is received: " + defect);
      throw defect;
    }
  }

  private void awaitNews() throws InterruptedException {
    try {
      device.awaitNews(NEWS_WAIT);
    } catch (TidelineException e) {
      failed(e);
      TimeUnit.SECONDS.sleep(RETRY_SECONDS);
    }
  }

  /** Shows what is new; false if it could not be received. */
  private boolean receive() {
    try {
      ImDevice.Pulled pulled;
      do {
        pulled = device.pull();
        pulled.updates().forEach(this::show);
        store(pulled);
        markRead(pulled.updates());
      } while (pulled.hasMore());
      failing = false;
      return true;
    } catch (TidelineException e) {
      failed(e);
      return false;
    }
  }

  private void failed(TidelineException e) {
    if (!failing) {
      say("! nothing can be received: " + e.getMessage());
    }
    failing = true;
  }

  private void show(ImUpdate update) {
    if (update instanceof ImUpdate.Received(String conversation, ImMessage message)
        && message.kind() == ImMessage.Kind.TEXT
        && !message.sender().equals(user)) {
      lastHeard = conversation;
    }
    if (!(update instanceof ImUpdate.Read read)
        || read.id() > readHere.getOrDefault(read.conversation(), -1L)) {
      say(ImLines.of(update));
    }
  }

  private void markRead(String conversation, long id) {
    readHere.merge(conversation, id, Math::max);
    reader.markRead(conversation, id);
  }

  /** After all are shown and stored: it may fail, and the device does not get them again. */
  private void markRead(List<ImUpdate> updates) {
    synchronized (marking) {
      for (ImUpdate update : updates.reversed()) {
        if (update instanceof ImUpdate.Received received && received.conversation().equals(open)) {
          markRead(received.conversation(), received.message().id());
          return;
        }
      }
    }
  }

  private void store(ImDevice.Pulled pulled) {
    if (stateFile.isEmpty() || pulled.updates().isEmpty()) {
      return;
    }
    Path file = stateFile.get();
    Path temporary = file.resolveSibling(file.getFileName() + ".tmp");
    try {
      Files.deleteIfExists(temporary);
      Files.write(Files.createFile(temporary, OwnerOnly.FILE), pulled.state().toBytes());
      Files.move(
          temporary, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
    } catch (IOException e) {
      throw new UncheckedIOException("the state of this device cannot be kept in " + file, e);
    }
  }

  /** Both threads: a line is never broken by another. */
  private void say(String line) {
    synchronized (context.out()) {
      context.out().printlnMarked(line);
      context.out().flush();
    }
  }
}
