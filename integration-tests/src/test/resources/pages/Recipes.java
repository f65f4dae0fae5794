import io.tideline.client.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;

/**
 * What the recipes of the messenger's page presume, and what they must bring about. The test {@code
 * Snippets} puts them into it. Each runs twice with one key, as after a lost answer.
 */
public final class Recipes implements Callable<List<String>> {

  interface Block {
    void run() throws Exception;
  }

  final TidelineClient client;
  final Messenger chat;
  final TimelineKey team;
  final long root = 2;
  byte[] stored = DevicePosition.START.toBytes();
  String key;
  boolean running;

  private final List<String> shown = new ArrayList<>();

  public Recipes(String endpoint) {
    client = TidelineClient.connect(endpoint);
    chat = client.messenger("im");
    team = chat.conversation("team");
  }

  /** Fails if the recipes show or store anything else than they should. */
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
    chat.markRead("team", "ana", root);
    chat.edit("pair", 2, Message.of("text", "hello"));
  }

  private void run(Block block) throws Exception {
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
            "Dora joined", "welcome",
            "group welcome 2", "group welcome 2",
            "ana typing", "ana typing",
            "group welcome 1", "single hello 1", "group welcome 1", "single hello 1",
            "at noon", "at noon",
            "bob has read 2", "bob has read 2"));
    expect(client.get(team, root).orElseThrow().message().getLong("replies"), OptionalLong.of(1));
    // Two messages, the join, the welcome, the reply, and its change of the root.
    expect(client.head(team).lastSequenceId(), 6L);
    CursorResult bob = client.cursors().get(team.store(), "bob", List.of(team.identifier())).get(0);
    expect(bob.orThrow().sequenceId(), root - 1);
  }

  private static void expect(Object found, Object expected) {
    if (!found.equals(expected)) {
      throw new AssertionError(found + " instead of " + expected);
    }
  }

  void showRow(Message meta, Entry last, String badge) {
    shown.add(meta.getString("kind").orElseThrow() + " " + text(last) + " " + badge);
  }

  void showSignals(List<Signal> signals) {
    for (Signal signal : signals) {
      shown.add(signal.user() + " " + signal.name());
      running = false;
    }
  }

  void showReply(Entry reply) {
    shown.add(text(reply));
  }

  void storeTogether(List<DeviceEvent> events, byte[] position) {
    events.forEach(event -> shown.add(text(event.entry().orElseThrow())));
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
