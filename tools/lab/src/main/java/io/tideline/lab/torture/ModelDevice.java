package io.tideline.lab.torture;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Entry;
import io.tideline.client.Messenger;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * A device of the messenger workload: it applies events as an application would, and notes those
 * that come twice or out of order.
 *
 * <p>Threading: one thread at a time.
 */
final class ModelDevice implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(500);
  private static final Duration SHORT_POLL = Duration.ofMillis(30);

  /** Less than the minute after which a node reads a tail that nothing has woken. */
  private static final int SILENT_POLLS_MAX = 80;

  private static final int PAGE_MAX = 50;

  private final Messenger messenger;
  private final String user;
  private final boolean tails;
  private final Tally tally;
  private final Map<String, Map<Long, Entry>> shown = new HashMap<>();

  /** By conversation and id: when each message with a TTL of its own ends. */
  private final Map<Map.Entry<String, Long>, Instant> ends = new HashMap<>();

  private final Map<String, Long> lastIds = new HashMap<>();
  private final Rewinds rewinds;
  private DevicePosition position = DevicePosition.START;
  private @Nullable DeviceTail tail;

  ModelDevice(Messenger messenger, String user, boolean tails, Rewinds rewinds, Tally tally) {
    this.rewinds = rewinds;
    this.messenger = messenger;
    this.user = user;
    this.tails = tails;
    this.tally = tally;
  }

  void step(Random random) throws InterruptedException {
    if (tails) {
      poll(POLL).ifPresent(this::apply);
    } else {
      apply(messenger.sync(user, position, 1 + random.nextInt(PAGE_MAX)));
    }
  }

  private Optional<DevicePage> poll(Duration patience) throws InterruptedException {
    if (tail == null || tail.isClosed()) {
      tail = messenger.tail(user, position);
    }
    return tail.next(patience);
  }

  /** Catches up with conversations that are delivered; returns how it then differs from them. */
  List<String> catchUp(List<TalkModel> models) throws InterruptedException {
    takeNews(SHORT_POLL);
    // A tail does not say when it has everything.
    for (int silent = 0;
        tails && silent < SILENT_POLLS_MAX && !differences(models).isEmpty();
        silent++) {
      takeNews(POLL);
    }
    return differences(models);
  }

  String user() {
    return user;
  }

  /**
   * Takes what there is, and returns its messages by conversation and id. A tail may have more on
   * its way.
   *
   * @param now by which it drops messages with a TTL of their own
   */
  Map<String, Map<Long, Entry>> messages(List<String> talks, Instant now)
      throws InterruptedException {
    takeNews(SHORT_POLL);
    Map<String, Map<Long, Entry>> messages = new TreeMap<>();
    for (String talk : talks) {
      Map<Long, Entry> live = new HashMap<>(shown.getOrDefault(talk, Map.of()));
      live.keySet()
          .removeIf(id -> !now.isBefore(ends.getOrDefault(Map.entry(talk, id), Instant.MAX)));
      messages.put(talk, live);
    }
    return messages;
  }

  private void takeNews(Duration patience) throws InterruptedException {
    if (tails) {
      for (Optional<DevicePage> page = poll(patience); page.isPresent(); page = poll(patience)) {
        apply(page.get());
      }
    } else {
      DevicePage page;
      do {
        page = messenger.sync(user, position);
        apply(page);
      } while (page.hasMore());
    }
  }

  private List<String> differences(List<TalkModel> models) {
    List<String> findings = new ArrayList<>();
    for (TalkModel model : models) {
      model.checkDevice(
          user,
          shown.getOrDefault(model.name(), Map.of()),
          what -> findings.add(this + " " + what));
    }
    return findings;
  }

  private void apply(DevicePage page) {
    page.events().forEach(this::apply);
    position = page.position();
    tally.add("events", page.events().size());
  }

  private void apply(DeviceEvent event) {
    Map<Long, Entry> messages = shown.computeIfAbsent(event.conversation(), _ -> new HashMap<>());
    long id = event.sequenceId();
    switch (event.kind()) {
      case MESSAGE -> {
        Long last = lastIds.put(event.conversation(), id);
        if (last != null && last >= id) {
          tally.find(this + " got " + event + " after id " + last);
        }
        Entry entry = event.entry().orElseThrow();
        messages.put(id, entry);
        entry
            .ttl()
            .ifPresent(
                ttl -> ends.put(Map.entry(event.conversation(), id), entry.appendTime().plus(ttl)));
      }
      case CHANGED -> {
        if (messages.replace(id, event.entry().orElseThrow()) == null) {
          tally.find(this + " got " + event + " without having the message");
        }
      }
      case DELETED -> messages.remove(id);
      case REWOUND -> {
        shown.keySet().removeIf(talk -> Rewinds.drops(event, talk));
        lastIds.keySet().removeIf(talk -> Rewinds.drops(event, talk));
        if (!rewinds.allow(event)) {
          tally.find(this + " got " + event);
        }
      }
      default -> tally.find(this + " got " + event);
    }
  }

  @Override
  public void close() {
    if (tail != null) {
      tail.close();
    }
  }

  @Override
  public String toString() {
    return (tails ? "the tail of " : "a device of ") + user;
  }
}
