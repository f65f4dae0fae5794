package io.tideline.lab.torture;

import io.tideline.client.DeviceEvent;
import io.tideline.client.TidelineClient;
import java.util.HashSet;
import java.util.Set;

/**
 * Decides which REWOUND events one device without state may get.
 *
 * <p>A fading conversation may be rewound at any time, because that is how the device hears that
 * most of its messages are gone. A position of 0.7 cannot name a conversation that its user has
 * forgotten. So an upgrade may rewind all conversations once, and then each by its name.
 */
final class Rewinds {
  private final Set<String> named = new HashSet<>();
  private final boolean awaitsUpgrade;
  private boolean hasRewoundAll;

  /** For a device that begins now. */
  Rewinds(TidelineClient client) {
    awaitsUpgrade = !StateWorld.hasAllRemovals(client);
  }

  /** Whether the event drops a conversation. Those that do not fade must be named. */
  static boolean drops(DeviceEvent rewound, String conversation) {
    return rewound.conversation().isEmpty()
        ? conversation.endsWith(StateWorld.FADING)
        : conversation.equals(rewound.conversation());
  }

  /** Takes note of the event, and returns whether the device may get it. */
  boolean allow(DeviceEvent rewound) {
    if (rewound.sequenceId() != 0) {
      return false;
    }
    if (rewound.conversation().isEmpty() && awaitsUpgrade && !hasRewoundAll) {
      hasRewoundAll = true;
      return named.add(rewound.conversation());
    }
    return rewound.conversation().endsWith(StateWorld.FADING)
        || (hasRewoundAll && named.add(rewound.conversation()));
  }
}
