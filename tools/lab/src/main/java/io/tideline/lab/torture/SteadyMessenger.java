package io.tideline.lab.torture;

import io.tideline.client.ChangeWorker;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.ScanSpec;
import io.tideline.client.StoreAlteration;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A messenger whose live data soon stops growing, because its messages and inboxes expire. Old
 * messages cool before that. Members come and go, devices follow, and a worker reads the change
 * stream. {@link MessengerWorkload} checks the answers; this one lives long enough to leak.
 *
 * <p>Threading: each step belongs to one actor; the rest is for times of quiet.
 */
final class SteadyMessenger implements AutoCloseable {

  private static final String PREFIX = "steady";
  static final String CONVERSATIONS = PREFIX + "_conversations";
  static final List<String> STORES =
      List.of(CONVERSATIONS, PREFIX + "_inboxes", PREFIX + "_memberships");

  /** Counts of the tally that must keep rising. */
  static final List<String> WORK =
      List.of("steady_sends", "steady_device_events", "steady_changes", "steady_visits");

  private static final Duration COLD_AFTER = Duration.ofSeconds(20);
  private static final Duration INBOX_TTL = Duration.ofMinutes(1);
  private static final Duration TTL = Duration.ofMinutes(4);

  /** Longer than the idle hours, or the worker's position would expire in them. */
  private static final Duration CHANGE_RETENTION = Duration.ofHours(16);

  private static final List<String> USERS =
      IntStream.range(0, 12).mapToObj(i -> "user-" + i).toList();

  /** The first has all users, which makes it a large group. */
  private static final int GROUPS = 8;

  private static final int SMALL_GROUP = 4;
  private static final String VISITOR = "visitor";

  /** Random, so that a leak on a disk is not compressed away. */
  private static final int DATA_BYTES = 2_000;

  /** One message in so many is edited, one is recalled, and so on. */
  private static final int CHANGE_ODDS = 10;

  private static final Duration SEND_PAUSE = Duration.ofMillis(300);
  private static final Duration DEVICE_PAUSE = Duration.ofSeconds(2);
  private static final Duration VISIT_PAUSE = Duration.ofSeconds(10);
  private static final Duration EVENT_WAIT = Duration.ofMillis(100);

  /** Steps of a device, after which it opens a new tail. */
  private static final int TAIL_STEPS = 10;

  private static final DeviceOptions WITH_STATE = DeviceOptions.defaults().withState();

  private final TidelineClient client;
  private final Messenger messenger;
  private final Tally tally;
  private final Random random;
  private final List<Device> devices = USERS.stream().map(Device::new).toList();
  private @Nullable ChangeWorker worker;

  SteadyMessenger(TidelineClient client, Tally tally, long seed) {
    this.client = client;
    this.messenger = client.messenger(PREFIX);
    this.tally = tally;
    this.random = new Random(seed);
  }

  /** Creates the stores, and has the actors begin. */
  void start(Actors actors) {
    var _ =
        messenger.createStores(
            MessengerSettings.defaults()
                .withInboxTtl(INBOX_TTL)
                .withFanOutMembersMax(2 * SMALL_GROUP));
    var _ =
        client
            .stores()
            .alter(
                CONVERSATIONS,
                StoreAlteration.builder()
                    .ttl(TTL)
                    .dedupWindow(TTL)
                    .coldAfter(COLD_AFTER)
                    .changes(CHANGE_RETENTION)
                    .build());
    for (int group = 0; group < GROUPS; group++) {
      var _ = messenger.join(name(group), members(group));
    }
    ChangeWorker consuming =
        client
            .changes(CONVERSATIONS)
            .consume("steady", page -> tally.add("steady_changes", page.events().size()));
    worker = consuming;
    var _ =
        consuming
            .done()
            .exceptionally(
                failure -> {
                  tally.find("the worker of the change stream has ended: " + failure);
                  return null;
                });
    actors.start("steady-sender", SEND_PAUSE, this::send);
    actors.start("steady-visitor", VISIT_PAUSE, this::visit);
    actors.start("steady-reader", DEVICE_PAUSE, this::browse);
    devices.forEach(device -> actors.start("steady-" + device.user, DEVICE_PAUSE, device::follow));
  }

  private static String name(int group) {
    return "group-" + group;
  }

  private static List<String> members(int group) {
    return group == 0 ? USERS : USERS.subList(group, group + SMALL_GROUP);
  }

  private String anyOf(List<String> users) {
    return users.get(random.nextInt(users.size()));
  }

  private void send() {
    int group = random.nextInt(GROUPS);
    String conversation = name(group);
    String user = anyOf(members(group));
    byte[] data = new byte[DATA_BYTES];
    random.nextBytes(data);
    Message message =
        Message.builder().put("text", "hello n" + random.nextInt()).put("data", data).build();
    long id = messenger.send(conversation, user, message).sequenceId();
    tally.add("steady_sends", 1);
    switch (random.nextInt(CHANGE_ODDS)) {
      case 0 -> {
        var _ = messenger.edit(conversation, id, Message.of("text", "edited"));
      }
      case 1 -> {
        var _ = messenger.recall(conversation, id);
      }
      case 2 -> {
        var _ = messenger.addReaction(conversation, id, user, "like");
      }
      case 3 -> messenger.hide(conversation, user, id);
      default -> {
        var _ = messenger.markRead(conversation, anyOf(members(group)), id);
      }
    }
  }

  private void visit() {
    String conversation = name(random.nextInt(GROUPS));
    var _ = messenger.join(conversation, VISITOR);
    var _ = messenger.sync(VISITOR, DevicePosition.START, WITH_STATE);
    var _ = messenger.leave(conversation, VISITOR);
    messenger.forget(conversation, VISITOR);
    tally.add("steady_visits", 1);
  }

  private void browse() {
    int group = random.nextInt(GROUPS);
    String user = anyOf(members(group));
    var _ = messenger.unread(user);
    var _ = messenger.history(user, name(group));
    var _ = messenger.search(user, "hello");
  }

  /** Of all messages that can be read, one copy. */
  long liveBytes() {
    List<TimelineKey> timelines = new ArrayList<>();
    IntStream.range(0, GROUPS).forEach(group -> timelines.add(messenger.conversation(name(group))));
    USERS.forEach(user -> timelines.add(TimelineKey.of(STORES.get(1), user)));
    long bytes = 0;
    for (TimelineKey timeline : timelines) {
      for (Entry entry : client.scan(ScanSpec.of(timeline))) {
        bytes += entry.message().encodedBytes();
      }
    }
    return bytes;
  }

  @Override
  public void close() {
    devices.forEach(Device::closeTail);
    if (worker != null) {
      worker.close();
    }
  }

  private final class Device {
    private final String user;
    private DevicePosition position = DevicePosition.START;
    private @Nullable DeviceTail tail;
    private int steps;

    Device(String user) {
      this.user = user;
    }

    void follow() throws InterruptedException {
      DeviceTail open = tail;
      if (open == null || open.isClosed() || ++steps % TAIL_STEPS == 0) {
        closeTail();
        open = messenger.tail(user, position, WITH_STATE);
        tail = open;
      }
      for (Optional<DevicePage> page = open.next(EVENT_WAIT);
          page.isPresent();
          page = open.next(EVENT_WAIT)) {
        position = page.get().position();
        tally.add("steady_device_events", page.get().events().size());
      }
    }

    void closeTail() {
      if (tail != null) {
        tail.close();
        tail = null;
      }
    }
  }
}
