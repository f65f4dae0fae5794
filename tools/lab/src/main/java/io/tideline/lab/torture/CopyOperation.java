package io.tideline.lab.torture;

import static io.tideline.lab.torture.Operation.expect;
import static io.tideline.lab.torture.Operation.list;

import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.Consumer;

/**
 * {@code messenger copy}: the copy has the source's entries, and shows each user the same. The
 * source is a messenger of its own, because nobody may write to it meanwhile.
 */
final class CopyOperation implements Operation {
  private static final String SOURCE = "original";
  private static final int PARTITIONS = 2;
  private static final int STEPS = 10;
  private static final List<String> USERS = List.of("user-1", "user-6");
  private static final List<String> TALKS = List.of("talk-0", "talk-3");

  private final int round;
  private final Random random;
  private final String copy;

  CopyOperation(int round, Random random) {
    this.round = round;
    this.random = random;
    this.copy = "copy" + round;
  }

  @Override
  public Kind kind() {
    return Kind.MESSENGERS_COPIED;
  }

  @Override
  public void prepare(TidelineClient client) {
    if (round == 0) {
      MessengerWorld.divideStores(client, SOURCE, PARTITIONS);
    }
    Messenger source =
        client.messenger(SOURCE).createStores(MessengerSettings.defaults().withoutIndex());
    for (String name : TALKS) {
      var _ = source.join(name, USERS);
      long id = source.send(name, USERS.getFirst(), Operation.message(copy)).sequenceId();
      var _ = source.markRead(name, USERS.getLast(), id);
      Talk talk = new Talk(client, source, name, USERS, /* isTrimmed= */ false);
      for (int step = 0; step < STEPS; step++) {
        var _ = talk.step(random);
      }
      source.awaitDelivery(name);
    }
  }

  @Override
  public void carryOut(Commands commands) throws InterruptedException {
    commands.run(random, "messenger", "copy", SOURCE, "--as=" + copy, "--from");
  }

  @Override
  public void settle(TidelineClient client, Consumer<String> findings) {
    TALKS.forEach(client.messenger(copy)::awaitDelivery);
  }

  @Override
  public void check(TidelineClient node, Consumer<String> findings) {
    Map<String, Object> copied = content(node, copy);
    content(node, SOURCE)
        .forEach(
            (what, original) ->
                expect(
                    what + " in " + copy,
                    copied.getOrDefault(what, "nothing"),
                    original,
                    findings));
  }

  private static Map<String, Object> content(TidelineClient node, String prefix) {
    Messenger messenger = node.messenger(prefix);
    Map<String, Object> content = new TreeMap<>();
    for (String talk : TALKS) {
      content.put("entries of " + talk, list(node.scan(ScanSpec.of(messenger.conversation(talk)))));
      content.put("members of " + talk, list(messenger.members(talk)));
    }
    for (String user : USERS) {
      Screen screen = Screen.ofServer(messenger, user);
      content.put("the history of " + user, screen.messages());
      content.put("the badge of " + user, screen.badge());
      // A membership record also names its own store's delivery.
      content.put(
          "the list of " + user,
          screen.list().stream()
              .map(row -> List.of(row.name(), row.last(), row.unread(), row.cursor(), row.isLeft()))
              .toList());
    }
    return content;
  }

  @Override
  public void tidy(TidelineClient client) {
    for (String store : MessengerWorld.STORES) {
      String name = store.replace(MessengerWorld.PREFIX, copy);
      var _ = client.stores().drop(name);
      client.stores().purge(name);
    }
  }
}
