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
      Messenger chat = client.messenger("im").createStores();
      client.stores().alter(chat.store(), StoreAlteration.builder().changes(Duration.ofDays(3)).build());
      chat.join("team", "ana", "bob", "cy");
      chat.updateMember("team", "cy", Message.builder().put("muted", true).build());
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
    chat.addReaction("team", 1, "cy", "like");
    chat.send("team", "bob", Message.of("text", "yes"));

    for (String expected : List.of("bob lunch? team/1", "ana yes team/3")) {
      String found = pushed.poll(1, TimeUnit.MINUTES);
      if (!expected.equals(found) || done.isDone()) {
        throw new AssertionError(found + " instead of " + expected + "; the worker is " + done);
      }
    }
  }
}
