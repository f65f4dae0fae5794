package io.tideline.tools.demo;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.Entry;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** One device of a user: remembers its position and pulls what comes after. */
final class Device {
  private final String name;
  private final String user;
  private final int pageSize;
  private final Map<String, List<Message>> messages = new HashMap<>();
  private DevicePosition position = DevicePosition.START;
  private int calls;

  /**
   * @param name for people
   * @param pageSize messages per call
   */
  Device(String name, String user, int pageSize) {
    this.name = name;
    this.user = user;
    this.pageSize = pageSize;
  }

  /**
   * Pulls at most {@code callsMax} times, until there is nothing new.
   *
   * @return how many messages came
   */
  int sync(Messenger messenger, int callsMax) {
    int came = 0;
    boolean more = true;
    for (int call = 0; call < callsMax && more; call++) {
      DevicePage page = messenger.sync(user, position, pageSize);
      calls++;
      for (DeviceEvent event : page.events()) {
        messages
            .computeIfAbsent(event.conversation(), _ -> new ArrayList<>())
            .add(event.entry().map(Entry::message).orElse(Message.empty()));
        came++;
      }
      position = page.position();
      more = page.hasMore();
    }
    return came;
  }

  String name() {
    return name;
  }

  int calls() {
    return calls;
  }

  /** By conversation, in the order in which they came. */
  Map<String, List<Message>> messages() {
    return messages;
  }
}
