package io.tideline.tools.im;

import io.tideline.client.DeviceEvent;
import io.tideline.client.DeviceOptions;
import io.tideline.client.DevicePage;
import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.ErrorCode;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One device of one user: what is new for it, in order.
 *
 * <p>Whoever keeps what a device has seen stores it together with {@link Pulled#state}. Not
 * thread-safe.
 */
public final class ImDevice implements AutoCloseable {

  /** A screen of messages for each conversation. */
  private static final DeviceOptions WITH_STATE =
      DeviceOptions.defaults().withState().withRecent(20);

  private final Messenger messenger;
  private final String user;
  private final DeviceOptions options;

  /** Null for a device that wants only messages. */
  private final @Nullable StateChanges changes;

  private DevicePosition position;

  /** Opened when somebody waits for news. */
  private @Nullable DeviceTail news;

  ImDevice(Messenger messenger, String user, ImDeviceState state, @Nullable StateChanges changes) {
    this.messenger = messenger;
    this.user = user;
    this.options = changes == null ? DeviceOptions.defaults() : WITH_STATE;
    this.changes = changes;
    this.position = state.position();
  }

  /**
   * What one pull brought.
   *
   * @param updates in order
   * @param state where the device stands after them
   * @param hasMore whether to pull again at once
   */
  public record Pulled(List<ImUpdate> updates, ImDeviceState state, boolean hasMore) {
    public Pulled {
      updates = List.copyOf(updates);
    }
  }

  /**
   * The next updates; none without {@code hasMore} if there is nothing new. After a failure the
   * next pull brings what this one would have.
   */
  public Pulled pull() {
    try {
      DevicePage page = messenger.sync(user, position, options);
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
      return movedTo(DevicePosition.START, List.of(new ImUpdate.Reset()), true);
    }
  }

  private Pulled movedTo(DevicePosition next, List<ImUpdate> updates, boolean hasMore) {
    position = next;
    return new Pulled(updates, new ImDeviceState(next), hasMore);
  }

  private static Optional<ImUpdate> update(DeviceEvent event) {
    String conversation = event.conversation();
    long id = event.sequenceId();
    Optional<ImMessage> message = event.entry().map(ImMessage::of);
    return switch (event.kind()) {
      case MESSAGE -> message.map(fresh -> new ImUpdate.Received(conversation, fresh));
      case CHANGED -> message.map(changed -> new ImUpdate.Changed(conversation, changed));
      case DELETED -> Optional.of(new ImUpdate.Removed(conversation, id));
      case REWOUND -> Optional.of(new ImUpdate.Rewound(conversation, id));
      case SKIPPED ->
          Optional.of(
              new ImUpdate.Notice(conversation, "skipped to #" + id + "; /history has the rest"));
      case STATE, GONE, LIST_STARTED, LIST_ENDED, DIRECT, UNKNOWN -> Optional.empty();
    };
  }

  /**
   * Waits until there may be something to pull, which the server tells at once. The position moves
   * by pulls alone.
   *
   * @param atMost how long
   */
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

  /** Ends what {@link #awaitNews} has opened; it may be called again after that. */
  @Override
  public void close() {
    if (news != null) {
      news.close();
      news = null;
    }
  }
}
