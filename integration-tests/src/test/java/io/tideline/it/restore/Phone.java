package io.tideline.it.restore;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceState;
import io.tideline.client.Entry;
import io.tideline.client.Messenger;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;

/** A device that keeps what it is sent, without state or with it. */
final class Phone {

  private final String user;
  private final boolean hasState;
  private final DeviceState state;
  private final Map<String, NavigableMap<Long, String>> texts = new TreeMap<>();
  private DevicePosition position = DevicePosition.START;

  /** The conversations that the last sync has rewound. */
  final Set<String> rewound = new TreeSet<>();

  Phone(String user, boolean hasState) {
    this.user = user;
    this.hasState = hasState;
    this.state = new DeviceState(user);
  }

  /** One of each kind, up to date. */
  static List<Phone> of(String user, Messenger chat) {
    List<Phone> both = List.of(new Phone(user, false), new Phone(user, true));
    both.forEach(phone -> phone.sync(chat));
    return both;
  }

  /** Returns its texts by conversation. Small pages cut the replies everywhere. */
  Map<String, List<String>> sync(Messenger chat) {
    rewound.clear();
    DeviceOptions options = DeviceOptions.defaults().withLimit(3);
    DevicePage page;
    do {
      page = chat.sync(user, position, hasState ? options.withState() : options);
      page.events().forEach(this::apply);
      position = page.position();
    } while (page.hasMore());
    Map<String, List<String>> shown = new TreeMap<>();
    if (hasState) {
      state
          .conversations()
          .forEach(
              one ->
                  shown.put(
                      one.name(), state.messages(one.name()).stream().map(Phone::text).toList()));
    } else {
      texts.forEach((name, messages) -> shown.put(name, List.copyOf(messages.values())));
    }
    shown.values().removeIf(List::isEmpty);
    return shown;
  }

  private void apply(DeviceEvent event) {
    String name = event.conversation();
    if (event.kind() == DeviceEvent.Kind.REWOUND) {
      rewound.add(name);
    }
    if (hasState) {
      state.apply(event);
      return;
    }
    if (event.kind() == DeviceEvent.Kind.REWOUND && name.isEmpty()) {
      texts.clear();
    }
    NavigableMap<Long, String> messages = texts.computeIfAbsent(name, _ -> new TreeMap<>());
    switch (event.kind()) {
      case MESSAGE, DIRECT ->
          assertThat(messages.put(event.sequenceId(), text(event.entry().orElseThrow())))
              .as("a message twice")
              .isNull();
      case CHANGED -> messages.replace(event.sequenceId(), text(event.entry().orElseThrow()));
      case DELETED -> messages.remove(event.sequenceId());
      case REWOUND -> messages.tailMap(event.sequenceId(), false).clear();
      default -> throw new AssertionError("a device without state gets " + event);
    }
  }

  static String text(Entry entry) {
    return entry.message().getString("text").orElse("(recalled)");
  }

  /** Asserts that it and a new device of its kind show this. */
  void assertShows(Messenger chat, Map<String, List<String>> expected) {
    assertThat(new Phone(user, hasState).sync(chat))
        .as("a new device of %s", user)
        .isEqualTo(expected);
    assertThat(sync(chat))
        .as("the old device of %s, with state: %s", user, hasState)
        .isEqualTo(expected);
  }
}
