package io.tideline.lab.torture;

import static io.tideline.lab.torture.Operation.expect;
import static io.tideline.lab.torture.Operation.list;
import static io.tideline.lab.torture.Operation.message;
import static io.tideline.lab.torture.Operation.texts;

import io.tideline.client.Cursor;
import io.tideline.client.Entry;
import io.tideline.client.Messenger;
import io.tideline.client.MetaListSpec;
import io.tideline.client.Reaction;
import io.tideline.client.ReactionSpec;
import io.tideline.client.ScanSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.client.TimelineListSpec;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Consumer;

/** {@code messenger erase-user}: nothing of the user stays, and their friend loses nothing else. */
final class EraseOperation implements Operation {
  private static final int CONVERSATIONS = 4;
  private static final String SECRET = "a secret";
  private static final String KEPT = "kept";

  private final int round;
  private final Random random;
  private final String user;
  private final String friend;

  /** The id of the friend's message in each conversation. */
  private final Map<String, Long> kept = new LinkedHashMap<>();

  EraseOperation(int round, Random random) {
    this.round = round;
    this.random = random;
    this.user = MessengerWorld.otherUser(random, "erased-" + round);
    this.friend = MessengerWorld.otherUser(random, "friend-" + round);
  }

  @Override
  public Kind kind() {
    return Kind.USERS_ERASED;
  }

  @Override
  public void prepare(TidelineClient client) {
    Messenger messenger = client.messenger(MessengerWorld.PREFIX);
    for (int i = 0; i < CONVERSATIONS; i++) {
      String talk = MessengerWorld.otherConversation(random, "erasure-" + round + "-" + i);
      var _ = messenger.join(talk, user, friend);
      var _ = messenger.send(talk, user, message(SECRET));
      long id = messenger.send(talk, friend, message(KEPT)).sequenceId();
      for (String member : List.of(user, friend)) {
        var _ = messenger.addReaction(talk, id, member, "like");
        var _ = messenger.markRead(talk, member, id);
      }
      if (i == 0) {
        var _ = messenger.leave(talk, user);
      }
      messenger.awaitDelivery(talk);
      kept.put(talk, id);
    }
  }

  @Override
  public void carryOut(Commands commands) throws InterruptedException {
    commands.run(
        random, "messenger", "erase-user", MessengerWorld.PREFIX, user, "--with-messages", "--yes");
  }

  /** The command promises that all is done when it ends, so nothing is waited for. */
  @Override
  public void settle(TidelineClient client, Consumer<String> findings) {}

  @Override
  public void check(TidelineClient node, Consumer<String> findings) {
    Messenger messenger = node.messenger(MessengerWorld.PREFIX);
    expect(
        "inboxes of " + user,
        list(node.timelines(TimelineListSpec.of(MessengerWorld.INBOXES).withPrefix(user))),
        List.of(),
        findings);
    expect(
        "memberships of " + user,
        list(node.meta().list(MetaListSpec.of(MessengerWorld.MEMBERSHIPS).withPrefix(user))),
        List.of(),
        findings);
    List<Entry> inbox =
        list(node.scan(ScanSpec.of(TimelineKey.of(MessengerWorld.INBOXES, friend))));
    if (texts(inbox).contains(SECRET)) {
      findings.accept("the inbox of " + friend + " keeps a message of " + user);
    }
    kept.forEach(
        (talk, id) -> {
          List<String> only = List.of(friend);
          List<String> readers =
              list(node.cursors().list(messenger.conversation(talk))).stream()
                  .map(Cursor::reader)
                  .toList();
          List<Reaction> reactions = messenger.reactions(talk, ReactionSpec.to(id)).reactions();
          List<Entry> history = messenger.history(friend, talk).entries();
          expect("members of " + talk, list(messenger.members(talk)), only, findings);
          expect("cursors in " + talk, readers, only, findings);
          expect(
              "reactions in " + talk,
              reactions.stream().map(Reaction::user).toList(),
              only,
              findings);
          expect("texts in " + talk, texts(history), List.of(KEPT), findings);
        });
  }
}
