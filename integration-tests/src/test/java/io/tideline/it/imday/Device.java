package io.tideline.it.imday;

import io.tideline.tools.im.ImDevice;
import io.tideline.tools.im.ImDeviceState;
import io.tideline.tools.im.ImMessage;
import io.tideline.tools.im.ImReader;
import io.tideline.tools.im.ImUpdate;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * An application on one device of one user: keeps what it was shown and, with it, its state. Used
 * by one thread at a time.
 */
final class Device {

  /** Pulls until all is read; a device that never comes to an end has a defect. */
  private static final int PULLS_MAX = 10_000;

  private final ImReader reader;
  private final String user;
  private final String name;
  private final Map<String, List<Long>> shown = new HashMap<>();
  private final Map<String, TreeMap<Long, ImMessage>> views = new HashMap<>();
  private final List<String> defects = new ArrayList<>();
  private byte[] state = ImDeviceState.ofNewDevice().toBytes();
  private ImDevice running;
  private int restarts;

  Device(ImReader reader, String kind) {
    this.reader = reader;
    this.user = reader.user();
    this.name = kind + " device of " + user;
    this.running = reader.device(ImDeviceState.fromBytes(state));
  }

  /** One pull, kept; whether there is more. */
  boolean pull() {
    ImDevice.Pulled pulled = running.pull();
    pulled.updates().forEach(this::take);
    state = pulled.state().toBytes();
    return pulled.hasMore();
  }

  void pullAll() {
    for (int i = 0; pull(); i++) {
      if (i == PULLS_MAX) {
        throw new AssertionError(name + " has always more");
      }
    }
  }

  /** The application ends after a pull, before it has kept what that brought. */
  void pullAndForget() {
    ImDevice.Pulled lost = running.pull();
    if (!lost.updates().isEmpty()) {
      restart();
    }
  }

  /** A new start with what was kept. */
  void restart() {
    restarts++;
    running.close();
    running = reader.device(ImDeviceState.fromBytes(state));
  }

  private void take(ImUpdate update) {
    switch (update) {
      case ImUpdate.Received received -> {
        show(received.conversation(), received.message().id());
        view(received.conversation()).put(received.message().id(), received.message());
      }
      case ImUpdate.Changed(String conversation, ImMessage message) -> {
        if (view(conversation).replace(message.id(), message) == null) {
          defects.add(name + " is told " + update + " of what it has not");
        }
      }
      // Nobody deletes, and conversations are kept for ever.
      default -> defects.add(name + " is told " + update);
    }
  }

  private void show(String conversation, long id) {
    List<Long> ids = shown.computeIfAbsent(conversation, c -> new ArrayList<>());
    if (!ids.isEmpty() && id <= ids.getLast()) {
      defects.add(name + " in " + conversation + ": " + id + " after " + ids.getLast());
    }
    ids.add(id);
  }

  private TreeMap<Long, ImMessage> view(String conversation) {
    return views.computeIfAbsent(conversation, c -> new TreeMap<>());
  }

  void markRead(String conversation, long id) {
    reader.markRead(conversation, id);
  }

  String user() {
    return user;
  }

  String name() {
    return name;
  }

  /** Ids of messages by conversation, in the order in which they came. */
  Map<String, List<Long>> shown() {
    return shown;
  }

  /** The messages of a conversation as the user sees them now. */
  Map<Long, ImMessage> messages(String conversation) {
    return views.getOrDefault(conversation, new TreeMap<>());
  }

  /** What must never happen and did. */
  List<String> defects() {
    return defects;
  }

  int restarts() {
    return restarts;
  }
}
