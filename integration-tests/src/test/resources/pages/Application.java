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
          Set.of("show", "upToDate", "note", "showGap", "deliver", "offerMore"));

  final TidelineClient client;
  final TimelineKey timeline = TimelineKey.of("conversations", "group-42");
  final TimelineKey conversation = timeline;
  final List<Identifier> conversations = List.of(timeline.identifier());
  final List<Identifier> conversationsOfAna = conversations;
  final List<Identifier> members = List.of(Identifier.of("bob"), Identifier.of("carol"));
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
      // The blocks of the page.
    }
    return List.copyOf(idle);
  }

  /** Once a block has created the conversations, they and an inbox get entries. */
  private void run(Block block) throws Exception {
    block.run();
    if (client.stores().list().stream().map(StoreInfo::name).toList().equals(List.of("conversations"))) {
      client.stores().create(StoreSpec.builder("inbox").identifierField("user", IdentifierType.STRING).build());
      List<AppendItem> items = new ArrayList<>();
      List<AppendItem> copies = new ArrayList<>();
      for (long id = 1; id <= ENTRIES; id++) {
        items.add(AppendItem.of(timeline, message));
        copies.add(
            AppendItem.of(
                TimelineKey.of("inbox", "ana"),
                message.toBuilder().put("conversation", "group-42").put("seq", id).build()));
      }
      client.appendAll(items);
      client.appendAll(copies);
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

  void offerMore(SearchSpec next) {
    got("offerMore", !client.search().messages(next).hits().isEmpty());
  }
}
