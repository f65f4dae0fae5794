package io.tideline.lab.torture;

import io.tideline.client.Entry;
import io.tideline.client.Identifier;
import io.tideline.client.IdentifierType;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;

/** The conversations and devices of the messenger workload, and the verdict on them. */
final class MessengerWorld implements AutoCloseable {
  static final String PREFIX = "messenger";
  static final String INBOXES = PREFIX + "_inboxes";
  static final String MEMBERSHIPS = PREFIX + "_memberships";

  /** In the order in which they can be dropped. */
  static final List<String> STORES = List.of(PREFIX + "_conversations", INBOXES, MEMBERSHIPS);

  static final List<String> USERS = IntStream.range(0, 8).mapToObj(i -> "user-" + i).toList();

  /** One for each user. */
  static final int PARTITIONS_MAX = USERS.size();

  /** One conversation is open to all users, and so becomes a large group on the way. */
  private static final int FAN_OUT_MEMBERS_MAX = 5;

  /** The last is the one that becomes large. */
  static final List<String> TALKS = List.of("talk-0", "talk-1", "talk-2", "talk-3", "town");

  private final TidelineClient client;
  private final Messenger messenger;
  private final Tally tally;
  private final List<Talk> talks = new ArrayList<>();
  private final List<ModelDevice> devices = new ArrayList<>();

  /** Creates the stores. Users with odd numbers tail, and the others pull. */
  MessengerWorld(TidelineClient client, Tally tally) {
    this.client = client;
    this.tally = tally;
    this.messenger =
        client
            .messenger(PREFIX)
            .createStores(
                MessengerSettings.defaults()
                    .withoutIndex()
                    .withFanOutMembersMax(FAN_OUT_MEMBERS_MAX));
    for (int i = 0; i + FAN_OUT_MEMBERS_MAX <= USERS.size(); i++) {
      talks.add(
          new Talk(
              client,
              messenger,
              TALKS.get(i),
              USERS.subList(i, i + FAN_OUT_MEMBERS_MAX),
              /* isTrimmed= */ false));
    }
    talks.add(new Talk(client, messenger, TALKS.getLast(), USERS, /* isTrimmed= */ false));
    for (int i = 0; i < USERS.size(); i++) {
      devices.add(new ModelDevice(messenger, USERS.get(i), i % 2 == 1, new Rewinds(client), tally));
    }
  }

  /**
   * Creates a messenger's stores with so many partitions, if those are several. {@link
   * Messenger#createStores} then takes them over.
   */
  static void divideStores(TidelineClient client, String prefix, int partitions) {
    if (partitions == 1) {
      return;
    }
    StoreSpec.Builder inboxes = spec(prefix + "_inboxes", "user");
    StoreSpec.Builder memberships = spec(prefix + "_memberships", "user", "conversation");
    StoreSpec.Builder conversations = spec(prefix + "_conversations", "conversation");
    for (int i = 1; i < partitions; i++) {
      int part = i * PARTITIONS_MAX / partitions;
      inboxes.splitPoint(Identifier.of(USERS.get(part)));
      memberships.splitPoint(Identifier.of(USERS.get(part), "a"));
      conversations.splitPoint(Identifier.of(conversationIn(part, "")));
    }
    for (StoreSpec.Builder store : List.of(inboxes, memberships, conversations)) {
      var _ = client.stores().create(store.build());
    }
  }

  private static StoreSpec.Builder spec(String store, String... fields) {
    StoreSpec.Builder spec = StoreSpec.builder(store);
    for (String field : fields) {
      spec.identifierField(field, IdentifierType.STRING);
    }
    return spec;
  }

  private static String conversationIn(int part, String suffix) {
    return "talk-" + part / 2 + (part % 2 == 0 ? "" : "-m") + suffix;
  }

  /** The name of a conversation that the model does not have, in any of the partitions. */
  static String otherConversation(Random random, String name) {
    return conversationIn(random.nextInt(PARTITIONS_MAX), "-" + name);
  }

  /** The name of a user whom the model does not have, in any of the partitions. */
  static String otherUser(Random random, String name) {
    return USERS.get(random.nextInt(USERS.size())) + "-" + name;
  }

  /** Every third is the one that becomes large. */
  Talk anyTalk(Random random) {
    return random.nextInt(3) == 0 ? talks.getLast() : talks.get(random.nextInt(talks.size() - 1));
  }

  List<Talk> talks() {
    return talks;
  }

  List<ModelDevice> devices() {
    return devices;
  }

  /** What is wrong once all is delivered. Writers and devices have stopped. */
  List<String> judge() throws InterruptedException {
    List<TalkModel> models = readTalks();
    while (true) {
      List<String> findings = judge(models);
      // The write of a sender who has gone may still have arrived.
      List<TalkModel> after = readTalks();
      if (after.equals(models)) {
        tally.add("large_groups", models.stream().filter(TalkModel::isLarge).count());
        return findings;
      }
      models = after;
    }
  }

  private List<TalkModel> readTalks() {
    return talks.stream().map(Talk::read).toList();
  }

  private List<String> judge(List<TalkModel> models) throws InterruptedException {
    List<String> findings = new ArrayList<>();
    for (int i = 0; i < talks.size(); i++) {
      messenger.awaitDelivery(talks.get(i).name());
      talks.get(i).check(models.get(i), findings::add);
    }
    for (ModelDevice device : devices) {
      findings.addAll(device.catchUp(models));
    }
    for (String user : USERS) {
      try (ModelDevice fresh =
          new ModelDevice(messenger, user, false, new Rewinds(client), tally)) {
        fresh.catchUp(models).forEach(what -> findings.add("from the start, " + what));
      }
      List<Entry> inbox = new ArrayList<>();
      client.scan(ScanSpec.of(TimelineKey.of(INBOXES, user))).forEach(inbox::add);
      for (TalkModel model : models) {
        model.checkInbox(user, inbox, what -> findings.add("the inbox of " + user + " " + what));
      }
    }
    return findings;
  }

  @Override
  public void close() {
    devices.forEach(ModelDevice::close);
  }
}
