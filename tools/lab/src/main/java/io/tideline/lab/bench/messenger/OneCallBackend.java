package io.tideline.lab.bench.messenger;

import static io.tideline.lab.bench.messenger.Conversations.name;
import static io.tideline.lab.bench.messenger.Conversations.userName;
import static io.tideline.lab.bench.messenger.Partitioning.CONVERSATION;
import static io.tideline.lab.bench.messenger.Partitioning.USER;

import io.tideline.client.DeliverySettings;
import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Entry;
import io.tideline.client.ListOptions;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.StoreClient;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Leaders;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Gatherers;

/** Tideline through {@link Messenger}: the cluster delivers. */
final class OneCallBackend implements Backend {
  static final String PREFIX = "chat";
  static final String INBOXES = PREFIX + "_inboxes";
  static final DeliverySettings DELIVERY = DeliverySettings.of(INBOXES, PREFIX + "_memberships");

  /** Rare, because a {@link Drain} counts the CPU time of each poll. */
  static final Duration DRAIN_POLL = Duration.ofMillis(200);

  static final ListOptions FROM_INBOX = ListOptions.defaults().fromInbox();

  private static final Duration POLL = Duration.ofMillis(10);
  private static final Duration LAG_MAX = Duration.ofMinutes(5);

  private final Messenger messenger;

  private final Conversations conversations;
  private final int partitions;
  private final InstantSource clock = InstantSource.system();
  private final List<Instant> dayEnds = new ArrayList<>();

  OneCallBackend(TidelineClient client, int partitions) {
    this.partitions = partitions;
    this.messenger = client.messenger(PREFIX);
    this.conversations = new Conversations(client, messenger.store());
  }

  static void createStores(TidelineClient client, Partitioning split, DeliverySettings delivery) {
    StoreClient stores = client.stores();
    stores.create(split.store(delivery.inboxStore(), USER).ttl(Conversations.INBOX_TTL).build());
    stores.create(split.store(delivery.membershipStore(), USER, CONVERSATION).build());
    stores.create(
        split
            .store(client.messenger(PREFIX).store(), CONVERSATION)
            .delivery(delivery)
            .messageIndex(Conversations.INDEX)
            .build());
    Leaders.spread(client);
  }

  @Override
  public void create(Population people, Callers callers) throws InterruptedException {
    createStores(conversations.client(), new Partitioning(people, partitions), DELIVERY);
    callers.forEach(
        people.conversations(),
        conversation ->
            messenger.join(
                name(conversation),
                Arrays.stream(people.members(conversation))
                    .mapToObj(Conversations::userName)
                    .toList()));
  }

  @Override
  public void load(Population people) {
    conversations.load(people.history());
  }

  @Override
  public void loadByDay(Population people) throws InterruptedException {
    List<Line> history = people.history();
    int perDay = Math.ceilDiv(history.size(), DAYS);
    for (List<Line> day : history.stream().gather(Gatherers.windowFixed(perDay)).toList()) {
      conversations.load(day);
      awaitDelivery(messenger);
      dayEnds.add(lastEntryOf(day.getLast().conversation(), people));
    }
  }

  /** When the last copy reached the inbox of one of a conversation's members. */
  private Instant lastEntryOf(int conversation, Population people) {
    TimelineKey inbox = TimelineKey.of(INBOXES, userName(people.members(conversation)[0]));
    Instant last = Instant.MIN;
    for (Entry entry : conversations.client().scan(ScanSpec.of(inbox))) {
      last = entry.appendTime();
    }
    return last;
  }

  /** The TTL is shortened for a moment, or the wall clock would expire more than the peer does. */
  @Override
  public void expire(int day) {
    Duration age = Duration.between(dayEnds.get(day), clock.instant());
    for (Duration ttl : List.of(age, Conversations.INBOX_TTL)) {
      var _ =
          conversations
              .client()
              .stores()
              .alter(INBOXES, StoreAlteration.builder().ttl(ttl).build());
    }
    for (Entry kept :
        conversations.client().scan(ScanSpec.of(TimelineKey.of(INBOXES, userName(0))))) {
      if (kept.appendTime().isBefore(dayEnds.get(day))) {
        throw new WrongAnswerException("%s has outlived day %d", kept, day);
      }
    }
  }

  @Override
  public long send(int conversation, int sender, String text) {
    return messenger
        .send(name(conversation), userName(sender), Message.of(Conversations.TEXT, text))
        .sequenceId();
  }

  @Override
  public Position endOfInbox(int user) {
    return at(userName(user), endPosition(user));
  }

  private DevicePosition endPosition(int user) {
    DevicePage page = messenger.sync(userName(user), DevicePosition.NOW);
    while (page.hasMore()) {
      page = messenger.sync(userName(user), page.position());
    }
    return page.position();
  }

  private Position at(String user, DevicePosition position) {
    return limit -> {
      DevicePage page = messenger.sync(user, position, limit);
      return new Pulled(linesOf(page), at(user, page.position()), page.hasMore());
    };
  }

  private static List<Line> linesOf(DevicePage page) {
    List<Line> lines = new ArrayList<>(page.events().size());
    for (DeviceEvent event : page.events()) {
      lines.add(
          Conversations.line(
              event.conversation(), event.sequenceId(), event.entry().orElseThrow().message()));
    }
    return lines;
  }

  @Override
  public long markRead(int conversation, int user, long id) {
    return messenger.markRead(name(conversation), userName(user), id).sequenceId();
  }

  @Override
  public List<Line> history(int user, int conversation) {
    String name = name(conversation);
    return messenger.history(userName(user), name, 0, PAGE).entries().stream()
        .map(entry -> Conversations.line(name, entry.sequenceId(), entry.message()))
        .toList();
  }

  @Override
  public List<Listed> list(int user) {
    return Conversations.listed(messenger.conversations(userName(user)));
  }

  @Override
  public List<Listed> listFromInbox(int user) {
    return Conversations.listed(messenger.conversations(userName(user), FROM_INBOX));
  }

  @Override
  public Runnable tail(int user, Follower follower) {
    DevicePosition end = endPosition(user);
    DeviceTail tail = messenger.tail(userName(user), end);
    Thread.startVirtualThread(() -> follow(tail, follower));
    return tail::close;
  }

  private static void follow(DeviceTail tail, Follower follower) {
    try {
      while (!tail.isClosed()) {
        tail.next(LAG_MAX).ifPresent(page -> linesOf(page).forEach(follower::arrived));
      }
    } catch (RuntimeException e) {
      follower.failed(e);
    } catch (InterruptedException e) {
      throw new AssertionError("nobody knows this thread, but it was interrupted", e);
    }
  }

  @Override
  public List<Line> search(int user, String word) {
    return Conversations.lines(messenger.search(userName(user), word));
  }

  @Override
  public void settle() throws InterruptedException {
    conversations.awaitIndex();
    awaitDelivery(messenger, DRAIN_POLL);
  }

  static void awaitDelivery(Messenger messenger) throws InterruptedException {
    awaitDelivery(messenger, POLL);
  }

  static void awaitDelivery(Messenger messenger, Duration poll) throws InterruptedException {
    for (long polls = LAG_MAX.dividedBy(poll); polls > 0; polls--) {
      if (messenger.backlog().stream().allMatch(PartitionBacklog::isDelivered)) {
        return;
      }
      Thread.sleep(poll);
    }
    throw new IllegalStateException(
        "delivery has not ended within " + LAG_MAX.toSeconds() + " s: " + messenger.backlog());
  }
}
