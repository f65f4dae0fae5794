import io.tideline.client.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;

/**
 * What the blocks of the messenger's page presume, and what they must bring about. The test {@code
 * Snippets} puts them into it. Each runs twice with one key, as after a lost answer.
 */
public final class Messaging implements Callable<List<String>> {

  interface Block {
    void run() throws Exception;
  }

  final TidelineClient client;
  final Messenger chat;
  final TimelineKey team;
  final long id = 2;
  byte[] stored = DevicePosition.START.toBytes();
  String key;
  boolean running;

  private final List<String> shown = new ArrayList<>();

  public Messaging(String endpoint) {
    client = TidelineClient.connect(endpoint);
    chat = client.messenger("chat");
    team = chat.conversation("team");
  }

  /** Fails if the blocks show or store anything else than they should. */
  @Override
  public List<String> call() throws Exception {
    try (client) {
      prepare();
      // The blocks of the page.
      check();
    }
    return List.of();
  }

  /** Ana has two conversations. The older one has been edited since, and the newer one read. */
  private void prepare() {
    chat.createStores();
    client.meta().put(chat.conversation("pair"), Message.of("kind", "single"));
    client.meta().put(team, Message.of("kind", "group"));
    chat.join("pair", "ana", "bob");
    chat.join("team", "ana", "bob", "carl");
    chat.send("pair", "ana", Message.of("text", "hi"));
    chat.send("pair", "bob", Message.of("text", "helo"));
    chat.send("team", "bob", Message.of("text", "morning"));
    chat.send("team", "carl", Message.of("text", "lunch?"));
    chat.markRead("team", "ana", id);
    chat.change("team", ConversationChange.builder().share("ana", Message.of("role", "admin")).build());
    chat.edit("pair", 2, Message.of("text", "hello"));
  }

  private void run(Block block) throws Exception {
    chat.awaitDelivery("pair"); // Lists from the inbox show only what is delivered.
    chat.awaitDelivery("team");
    key = UUID.randomUUID().toString();
    for (int attempt = 0; attempt < 2; attempt++) {
      running = true;
      block.run();
    }
  }

  private void check() {
    expect(
        shown,
        List.of(
            "Dora joined",
            "group Dora joined 1", "group Dora joined 1",
            "group Dora joined 0", "single hello 1", "group Dora joined 0", "single hello 1",
            "bob has read 2", "bob has read 2"));
    expect(text(client.get(team, id).orElseThrow()), "lunch at one?");
    // Two messages, the welcome, the join, and the edit.
    expect(client.head(team).lastSequenceId(), 5L);
  }

  private static void expect(Object found, Object expected) {
    if (!found.equals(expected)) {
      throw new AssertionError(found + " instead of " + expected);
    }
  }

  void showRow(Message meta, Entry last, String badge) {
    shown.add(meta.getString("kind").orElseThrow() + " " + text(last) + " " + badge);
  }

  void storeTogether(List<DeviceEvent> events, byte[] position) {
    for (DeviceEvent event : events) {
      if (event.kind() == DeviceEvent.Kind.MESSAGE) {
        shown.add(text(event.entry().orElseThrow()));
      }
    }
    running = !shown.contains("Dora joined");
    stored = position;
  }

  void showReceipts(List<Cursor> cursors, boolean reset) {
    for (Cursor cursor : cursors) {
      if (cursor.reader().equals("bob")) {
        shown.add("bob has read " + cursor.sequenceId());
        running = false;
      }
    }
  }

  private static String text(Entry entry) {
    return entry.message().getString("text").orElseThrow();
  }
}
