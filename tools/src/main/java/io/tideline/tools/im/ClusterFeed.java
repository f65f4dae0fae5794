package io.tideline.tools.im;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.ErrorCode;
import io.tideline.client.Identifier;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** A device's updates as the cluster puts them together: one call, and one position. */
final class ClusterFeed implements Feed {

  /** A screen of messages for each conversation. */
  private static final DeviceOptions WITH_STATE =
      DeviceOptions.defaults().withState().withRecent(20);

  private final Messenger messenger;
  private final String user;

  /** The last ids that an {@link InboxFeed} has shown, which may lie beyond the position. */
  private final Map<Identifier, Long> shown;

  /** Null for a device that wants only messages. */
  private final @Nullable StateChanges changes;

  private DevicePosition position;

  /** Of the last pull, and so of the tail. */
  private DeviceOptions options = DeviceOptions.defaults();

  /** Opened when somebody waits for news. */
  private @Nullable DeviceTail news;

  ClusterFeed(
      Messenger messenger,
      String user,
      DevicePosition position,
      Map<Identifier, Long> shown,
      @Nullable StateChanges changes) {
    this.messenger = messenger;
    this.user = user;
    this.position = position;
    this.shown = new HashMap<>(shown);
    this.changes = changes;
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
      DevicePage page = sync();
      List<ImUpdate> updates = new ArrayList<>();
      for (DeviceEvent event : page.events()) {
        update(event).ifPresent(updates::add);
        if (changes != null) {
          updates.addAll(changes.apply(event));
        }
      }
      return movedTo(page.position(), updates, page.hasMore());
    } catch (TidelineException refused) {
      if (refused.code() != ErrorCode.INVALID_TOKEN || position.equals(DevicePosition.START)) {
        throw refused;
      }
      close();
      shown.clear();
      return movedTo(DevicePosition.START, List.of(new ImUpdate.Reset()), true);
    }
  }

  /** Goes without state until the cluster is finalized. */
  private DevicePage sync() {
    if (changes != null) {
      try {
        return sync(WITH_STATE);
      } catch (TidelineException refused) {
        if (refused.code() != ErrorCode.FEATURE_NOT_ACTIVE) {
          throw refused;
        }
      }
    }
    return sync(DeviceOptions.defaults());
  }

  private DevicePage sync(DeviceOptions wanted) {
    DevicePage page = messenger.sync(user, position, wanted);
    if (!wanted.equals(options)) {
      options = wanted;
      close();
    }
    return page;
  }

  private ImDevice.Pulled movedTo(DevicePosition next, List<ImUpdate> updates, boolean hasMore) {
    position = next;
    return new ImDevice.Pulled(updates, new ImDeviceState.OfCluster(next), hasMore);
  }

  private Optional<ImUpdate> update(DeviceEvent event) {
    String conversation = event.conversation();
    long id = event.sequenceId();
    Optional<ImMessage> message = event.fullEntry().map(ImMessage::of);
    return switch (event.type()) {
      case MESSAGE ->
          message
              .filter(_ -> id > shown.getOrDefault(Identifier.of(conversation), 0L))
              .map(fresh -> new ImUpdate.Received(conversation, fresh));
      case CHANGED -> message.map(changed -> new ImUpdate.Changed(conversation, changed));
      case DELETED -> Optional.of(new ImUpdate.Removed(conversation, id));
      case REWOUND -> Optional.of(new ImUpdate.Rewound(conversation, id));
      case SKIPPED ->
          Optional.of(
              new ImUpdate.Notice(conversation, "skipped to #" + id + "; /history has the rest"));
      case STATE, GONE, LIST_STARTED, LIST_ENDED, DIRECT, UNKNOWN -> Optional.empty();
    };
  }

  /** The tail only wakes the device, whose position moves by pulls alone. */
  @Override
  public void awaitNews(Duration atMost) throws InterruptedException {
    if (news == null) {
      news = messenger.tail(user, position, options);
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
