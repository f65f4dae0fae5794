package io.tideline.lab.torture;

import static io.tideline.lab.torture.Operation.expect;
import static io.tideline.lab.torture.Operation.message;
import static io.tideline.lab.torture.Operation.texts;

import io.tideline.client.AppendResult;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DeviceState;
import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.Consumer;

/**
 * {@code restore --in-place} after an edit, a recall and a deletion: the members read the old
 * messages and the later ones, also on a device that has seen the damage, and can write again.
 */
final class RestoreOperation implements Operation {
  private static final int MESSAGES = 5;

  private final Random random;
  private final Commands commands;
  private final String talk;
  private final List<String> members;
  private final DeviceState device;
  private final List<String> expected = new ArrayList<>();
  private Instant preparedAt = Instant.EPOCH;

  RestoreOperation(int round, Random random, Commands commands) {
    this.random = random;
    this.commands = commands;
    this.talk = MessengerWorld.otherConversation(random, "restored-" + round);
    this.members =
        List.of(
            MessengerWorld.otherUser(random, "author-" + round),
            MessengerWorld.otherUser(random, "reader-" + round));
    this.device = new DeviceState(members.getLast());
  }

  @Override
  public Kind kind() {
    return Kind.CONVERSATIONS_RESTORED;
  }

  @Override
  public void prepare(TidelineClient client) throws InterruptedException {
    Messenger messenger = client.messenger(MessengerWorld.PREFIX);
    var _ = messenger.join(talk, members);
    List<Long> ids = new ArrayList<>();
    for (int i = 0; i < MESSAGES; i++) {
      ids.add(send(messenger, "before the backup " + i).sequenceId());
    }
    commands.run(random, "backup", "create", "--to=" + commands.backups());
    var _ = messenger.edit(talk, ids.get(1), message("spoilt"));
    var _ = messenger.recall(talk, ids.get(2));
    var _ = client.tryDelete(messenger.conversation(talk), ids.get(3), true);
    preparedAt = send(messenger, "after the backup").appendTime();
    sync(messenger);
  }

  String conversation() {
    return talk;
  }

  /** Leaves the conversation as a command does that is killed after its first step. */
  void interrupt(TidelineClient client) {
    String store = client.messenger(MessengerWorld.PREFIX).store();
    client.history().conversations(store).inPlace(Identifier.of(talk)).freeze(preparedAt);
  }

  private AppendResult send(Messenger messenger, String text) {
    expected.add(text);
    return messenger.send(talk, members.getFirst(), message(text));
  }

  private void sync(Messenger messenger) {
    messenger.awaitDelivery(talk);
    DevicePage page;
    do {
      page =
          messenger.sync(
              members.getLast(), device.position(), DeviceOptions.defaults().withState());
      device.apply(page);
    } while (page.hasMore());
  }

  @Override
  public void carryOut(Commands commands) throws InterruptedException {
    commands.run(
        random,
        "restore",
        "--messenger=" + MessengerWorld.PREFIX,
        "--timeline=" + talk,
        "--in-place",
        "--from=" + commands.backups());
  }

  @Override
  public void settle(TidelineClient client, Consumer<String> findings) {
    Messenger messenger = client.messenger(MessengerWorld.PREFIX);
    var _ = send(messenger, "after the restore");
    sync(messenger);
    expect("an old device's texts of " + talk, texts(device.messages(talk)), expected, findings);
  }

  @Override
  public void check(TidelineClient node, Consumer<String> findings) {
    for (String member : members) {
      List<String> history =
          texts(node.messenger(MessengerWorld.PREFIX).history(member, talk).entries());
      expect("the history of " + member + " in " + talk, history.reversed(), expected, findings);
    }
  }
}
