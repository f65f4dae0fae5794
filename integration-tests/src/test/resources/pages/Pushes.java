import io.tideline.client.*;
import java.time.*;
import java.util.*;
import java.util.concurrent.*;

/** What the push worker presumes, and whom it must notify. The test {@code Snippets} puts it in. */
public final class Pushes implements Callable<List<String>> {

  interface Block {
    void run() throws Exception;
  }

  final TidelineClient client;

  private final BlockingQueue<String> pushed = new LinkedBlockingQueue<>();

  public Pushes(String endpoint) {
    client = TidelineClient.connect(endpoint);
  }

  @Override
  public List<String> call() throws Exception {
    try (client) {
      Messenger given = client.messenger("im").createStores();
      client.stores().alter(given.store(), StoreAlteration.builder().changes(Duration.ofDays(3)).build());
      given.join("team", "ana", "bob", "cy");
      given.updateMember("team", "cy", Message.builder().put("muted", true).build());
      // The blocks of the page.
    }
    return List.of();
  }

  private void run(Block block) throws Exception {
    block.run();
  }

  void push(String user, String text, String collapseKey) {
    pushed.add(user + " " + text + " " + collapseKey);
  }

  void awaitShutdown(CompletableFuture<Void> done) throws Exception {
    Messenger chat = client.messenger("im");
    chat.send("team", "ana", Message.of("text", "lunch?"));
    expect("bob lunch? team/1", done); // Before Bob answers, by which he has read it.
    chat.addReaction("team", 1, "cy", "like");
    chat.send("team", "bob", Message.of("text", "yes"));
    expect("ana yes team/3", done);
  }

  private void expect(String push, CompletableFuture<Void> done) throws Exception {
    String found = pushed.poll(1, TimeUnit.MINUTES);
    if (!push.equals(found) || done.isDone()) {
      throw new AssertionError(found + " instead of " + push + "; the worker is " + done);
    }
  }
}
