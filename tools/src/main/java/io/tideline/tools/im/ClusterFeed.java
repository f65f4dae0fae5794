package io.tideline.tools.im;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A device's updates as the cluster puts them together: one call, and one position. */
final class ClusterFeed implements Feed {

  private final Messenger messenger;
  private final String user;

  /** The last ids that an {@link InboxFeed} has shown, which may lie beyond the position. */
  private final Map<Identifier, Long> shown;

  private DevicePosition position;

  /** Opened when somebody waits for news. */
  private @Nullable DeviceTail news;

  ClusterFeed(
      Messenger messenger, String user, DevicePosition position, Map<Identifier, Long> shown) {
    this.messenger = messenger;
    this.user = user;
    this.position = position;
    this.shown = new HashMap<>(shown);
  }

  /** The position after all that the user has got; empty if the stores have no delivery. */
  static Optional<DevicePosition> now(Messenger messenger, String user) {
    try {
      DevicePage page = messenger.sync(user, DevicePosition.NOW);
      while (page.hasMore()) {
        page = messenger.sync(user, page.position());
      }
      return Optional.of(page.position());
    } catch (TidelineException refused) {
      if (!ImStores.lacksDelivery(refused)) {
        throw refused;
      }
      return Optional.empty();
    }
  }

  @Override
  public ImDevice.Pulled pull() {
    try {
      DevicePage page = messenger.sync(user, position);
      return movedTo(
          page.position(),
          page.events().stream().flatMap(event -> update(event).stream()).toList(),
          page.hasMore());
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.INVALID_TOKEN || position.equals(DevicePosition.START)) {
        throw refused;
      }
      close();
      shown.clear();
      return movedTo(DevicePosition.START, List.of(new ImUpdate.Reset()), true);
    }
  }

  private ImDevice.Pulled movedTo(DevicePosition next, List<ImUpdate> updates, boolean hasMore) {
    position = next;
    return new ImDevice.Pulled(updates, new ImDeviceState.OfCluster(next), hasMore);
  }

  private Optional<ImUpdate> update(DeviceEvent event) {
    String conversation = event.conversation();
    long id = event.sequenceId();
    Optional<ImMessage> message = event.entry().map(ImMessage::of);
    return switch (event.kind()) {
      case MESSAGE ->
          message
              .filter(_ -> id > shown.getOrDefault(Identifier.of(conversation), 0L))
              .map(fresh -> new ImUpdate.Received(conversation, fresh));
      case CHANGED -> message.map(changed -> new ImUpdate.Changed(conversation, changed));
      case DELETED -> Optional.of(new ImUpdate.Removed(conversation, id));
      case REWOUND -> Optional.of(new ImUpdate.Rewound(conversation, id));
      case DIRECT, UNKNOWN -> Optional.empty();
    };
  }

  /** The tail only wakes the device, whose position moves by pulls alone. */
  @Override
  public void awaitNews(Duration atMost) throws InterruptedException {
    if (news == null) {
      news = messenger.tail(user, position);
    }
    try {
      var _ = news.next(atMost);
    } catch (TidelineException ended) {
      close();
      throw ended;
    }
  }

  @Override
  public void close() {
    if (news != null) {
      news.close();
      news = null;
    }
  }
}
