import static io.tideline.client.search.Query.*;

import io.tideline.client.*;
import io.tideline.client.search.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;

/** What the Java blocks of a page presume. The test {@code Snippets} puts them into it. */
public final class Application implements Callable<List<String>> {

  interface Block {
    void run() throws Exception;
  }

  record Mail(TimelineKey timeline, Message message) {}

  final class Log {
    void warn(String format, Object failure) {
      throw new AssertionError(failure);
    }
  }

  final class Socket {
    CompletionStage<?> send(TailEvent event) {
      return CompletableFuture.completedFuture(null);
    }

    void close() {}
  }

  /** More than the ids that blocks name, and than a page of hits. */
  private static final int ENTRIES = 130;

  /** Methods that have not been given anything yet. */
  private final Set<String> idle =
      new ConcurrentSkipListSet<>(
          Set.of("show", "upToDate", "note", "showGap", "deliver", "offerMore", "awaitShutdown"));

  private final CompletableFuture<ChangeEvent> mirrored = new CompletableFuture<>();

  final TidelineClient client;
  final TimelineKey timeline = TimelineKey.of("rooms", "team");
  final List<Identifier> roomsOfAna = List.of(timeline.identifier());
  final List<Identifier> users = List.of(Identifier.of("bob"), Identifier.of("carol"));
  final Message message = Message.builder().put("sender", "alice").put("text", "今天天气不错").build();
  final List<Mail> mails = Collections.nCopies(ENTRIES, new Mail(timeline, message));
  final String key = "msg-4711";
  final Instant lastWeek = Instant.now().minus(Duration.ofDays(7));
  final long lastSeen = 0;
  final Log log = new Log();
  final Socket socket = new Socket();
  boolean running = true;

  public Application(String endpoint) {
    client = TidelineClient.connect(endpoint);
  }

  /** Returns the methods that were given nothing. */
  @Override
  public List<String> call() throws Exception {
    try (client) {
      client.stores().create(StoreSpec.builder("posts").identifierField("topic", IdentifierType.STRING).build());
      client.stores().alter("posts", StoreAlteration.builder().changes(Duration.ofDays(3)).build());
      client.append(TimelineKey.of("posts", "news"), message);
      // The blocks of the page.
    }
    return List.copyOf(idle);
  }

  /** Once a block has created the rooms, a room and a user's notices get entries. */
  private void run(Block block) throws Exception {
    block.run();
    List<String> stores = client.stores().list().stream().map(StoreInfo::name).toList();
    if (stores.contains("rooms") && !stores.contains("notices")) {
      client.stores().create(StoreSpec.builder("notices").identifierField("user", IdentifierType.STRING).build());
      client.appendAll(Collections.nCopies(ENTRIES, AppendItem.of(timeline, message)));
      client.appendAll(Collections.nCopies(ENTRIES, AppendItem.of(TimelineKey.of("notices", "ana"), message)));
    }
  }

  private void got(String method, boolean something) {
    if (something) {
      idle.remove(method);
    }
  }

  void show(List<Entry> entries) {
    if (entries.isEmpty()) {
      throw new AssertionError("a tail without entries");
    }
  }

  void show(TimelineKey timeline, Entry entry, Collection<?> highlights) {
    got("show", !highlights.isEmpty());
  }

  void upToDate() {
    got("upToDate", true);
    running = false;
  }

  void note(Mail mail, AppendResult result, Throwable failure) {
    got("note", failure == null);
  }

  void showGap(OptionalLong from, long firstRetained) {
    got("showGap", from.orElseThrow() < firstRetained);
  }

  void deliver(Entry entry) {
    got("deliver", true);
  }

  void mirror(ChangeEvent event) {
    mirrored.complete(event);
  }

  /** The post is older than the worker, so only a snapshot brings it. */
  void awaitShutdown(CompletableFuture<Void> done) throws Exception {
    Entry post = mirrored.get(1, TimeUnit.MINUTES).entry().orElseThrow();
    got("awaitShutdown", post.message().equals(message) && !done.isDone());
  }

  void offerMore(SearchSpec next) {
    got("offerMore", !client.search().messages(next).hits().isEmpty());
  }
}
