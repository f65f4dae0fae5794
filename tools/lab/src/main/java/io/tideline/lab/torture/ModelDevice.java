package io.tideline.lab.torture;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Entry;
import io.tideline.client.Messenger;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import org.jspecify.annotations.Nullable;

/**
 * A device of the messenger workload: it applies events as an application would, and notes those
 * that come twice or out of order.
 *
 * <p>Threading: one thread at a time.
 */
final class ModelDevice implements AutoCloseable {
  private static final Duration POLL = Duration.ofMillis(500);

  /** Less than the minute after which a node reads a tail that nothing has woken. */
  private static final int SILENT_POLLS_MAX = 80;

  private static final int PAGE_MAX = 50;

  private final Messenger messenger;
  private final String user;
  private final boolean tails;
  private final Tally tally;
  private final Map<String, Map<Long, Entry>> shown = new HashMap<>();
  private final Map<String, Long> lastIds = new HashMap<>();
  private DevicePosition position = DevicePosition.START;
  private @Nullable DeviceTail tail;

  ModelDevice(Messenger messenger, String user, boolean tails, Tally tally) {
    this.messenger = messenger;
    this.user = user;
    this.tails = tails;
    this.tally = tally;
  }

  void step(Random random) throws InterruptedException {
    if (tails) {
      poll().ifPresent(this::apply);
    } else {
      apply(messenger.sync(user, position, 1 + random.nextInt(PAGE_MAX)));
    }
  }

  private Optional<DevicePage> poll() throws InterruptedException {
    if (tail == null || tail.isClosed()) {
      tail = messenger.tail(user, position);
    }
    return tail.next(POLL);
  }

  /** Catches up with conversations that are delivered; returns how it then differs from them. */
  List<String> catchUp(List<TalkModel> models) throws InterruptedException {
    if (tails) {
      // A tail does not say when it has everything.
      for (int silent = 0; silent < SILENT_POLLS_MAX && !differences(models).isEmpty(); silent++) {
        for (Optional<DevicePage> page = poll(); page.isPresent(); page = poll()) {
          apply(page.get());
        }
      }
    } else {
      DevicePage page;
      do {
        page = messenger.sync(user, position);
        apply(page);
      } while (page.hasMore());
    }
    return differences(models);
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
    switch (event.type()) {
      case MESSAGE -> {
        Long last = lastIds.put(event.conversation(), id);
        if (last != null && last >= id) {
          tally.find(this + " got " + event + " after id " + last);
        }
        messages.put(id, event.entry().orElseThrow());
      }
      case CHANGED -> {
        if (messages.replace(id, event.entry().orElseThrow()) == null) {
          tally.find(this + " got " + event + " without having the message");
        }
      }
      case DELETED -> messages.remove(id);
      case REWOUND -> {
        if (!StateWorld.tellsOfForgetting(event)) {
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
