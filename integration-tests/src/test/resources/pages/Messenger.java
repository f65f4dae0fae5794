import io.tideline.client.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;
import java.util.stream.*;

/**
 * What the recipes of the messenger's page presume, and what they must bring about. The test {@code
 * Snippets} puts them into it. Each runs twice with one key, as after a lost answer.
 */
public final class Messenger implements Callable<List<String>> {

  interface Block {
    void run() throws Exception;
  }

  final TidelineClient client;
  final TimelineKey team = TimelineKey.of("im_conversations", "group:team");
  final long root = 2;
  final List<String> users = IntStream.range(0, 1_001).mapToObj(i -> "user" + i).toList();
  String key;
  boolean running;

  private final List<String> shown = new ArrayList<>();

  public Messenger(String endpoint) {
    client = TidelineClient.connect(endpoint);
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
    create("im_conversations", "conversation");
    create("im_members", "conversation", "user");
    create("im_memberships", "user", "conversation");
    TimelineKey single = TimelineKey.of("im_conversations", "single:ana:bob");
    client.meta().put(single, Message.of("kind", "single"));
    client.meta().put(team, Message.of("kind", "group"));
    for (String conversation : List.of("single:ana:bob", "group:team")) {
      Message membership = Message.builder().put("after", 0).build();
      client.meta().put(TimelineKey.of("im_memberships", "ana", conversation), membership);
    }
    say(single, "ana", "hi");
    say(single, "bob", "helo");
    say(team, "bob", "morning");
    say(team, "carl", "lunch?");
    client.cursors().commit(team, "ana", root);
    client.update(single, 2, EntryUpdate.builder().set("text", "hello").announced().build());
    client.update(team, root, EntryUpdate.builder().addToSet("reaction:👍", "bob").build());
  }

  private void create(String store, String... fields) {
    StoreSpec.Builder spec = StoreSpec.builder(store);
    Stream.of(fields).forEach(field -> spec.identifierField(field, IdentifierType.STRING));
    client.stores().create(spec.build());
  }

  private void say(TimelineKey conversation, String sender, String text) {
    client.append(conversation, Message.builder().put("sender", sender).put("text", text).build());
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
            "group lunch? 0", "single hello 1", "group lunch? 0", "single hello 1",
            "at noon", "at noon",
            "2 reactions", "2 reactions",
            "bob has read 2", "bob has read 2"));
    expect(client.get(team, root).orElseThrow().message().getLong("replies"), OptionalLong.of(1));
    // Two messages, the reply, and one change each for the reply and the reaction.
    expect(client.head(team).lastSequenceId(), 5L);
    CursorResult bob = client.cursors().get(team.store(), "bob", List.of(team.identifier())).get(0);
    expect(bob.orThrow().sequenceId(), root - 1);
    expect(firstRevisions(MetaListSpec.of("im_members").withPrefix("group:all")), users.size());
    expect(firstRevisions(MetaListSpec.of("im_memberships")), users.size() + 2);
  }

  /** How many records were written only once. */
  private int firstRevisions(MetaListSpec records) {
    int count = 0;
    for (Meta meta : client.meta().list(records)) {
      count += meta.revision() == 1 ? 1 : 0;
    }
    return count;
  }

  private static void expect(Object found, Object expected) {
    if (!found.equals(expected)) {
      throw new AssertionError(found + " instead of " + expected);
    }
  }

  void showRow(Message meta, Entry last, String badge) {
    shown.add(meta.getString("kind").orElseThrow() + " " + text(last) + " " + badge);
  }

  void showReply(Entry reply) {
    shown.add(text(reply));
  }

  void showCount(int reactions) {
    shown.add(reactions + " reactions");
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
