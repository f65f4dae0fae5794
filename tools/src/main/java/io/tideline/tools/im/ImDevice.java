package io.tideline.tools.im;

import io.tideline.client.DevicePosition;
import io.tideline.client.InboxState;
import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One device of one user: what is new for it, in order.
 *
 * <p>Whoever keeps what a device has seen stores it together with {@link Pulled#state}. Not
 * thread-safe.
 */
public final class ImDevice implements AutoCloseable {

  private final Messenger messenger;
  private final String user;
  private final @Nullable StateChanges changes;
  private Feed feed;

  /** Where the cluster's feed begins, once the inbox's has been read to its end. */
  private Optional<DevicePosition> handOver = Optional.empty();

  /** Where the inbox's feed stood when the stores were last found without delivery. */
  private long askedAtInboxId = -1;

  ImDevice(
      TidelineClient client,
      Memberships memberships,
      String user,
      ImDeviceState state,
      @Nullable StateChanges changes) {
    this.messenger = ImStores.messenger(client);
    this.user = user;
    this.changes = changes;
    this.feed =
        switch (state) {
          case ImDeviceState.OfCluster(DevicePosition position) ->
              new ClusterFeed(messenger, user, position, Map.of(), changes);
          case ImDeviceState.OfInbox(InboxState inbox) ->
              new InboxFeed(client, memberships, user, inbox);
        };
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
    return feed instanceof InboxFeed inbox ? pullAndHandOver(inbox) : feed.pull();
  }

  /**
   * Changes to the cluster's feed once there is one, since only that has large groups. Its position
   * is taken first and the conversations are read after it, so nothing falls between.
   */
  private Pulled pullAndHandOver(InboxFeed inbox) {
    if (handOver.isEmpty() && inbox.state().inboxPosition() != askedAtInboxId) {
      Optional<DevicePosition> now = ClusterFeed.now(messenger, user);
      now.ifPresent(_ -> inbox.readConversations());
      handOver = now;
      askedAtInboxId = inbox.state().inboxPosition();
    }
    Pulled pulled = inbox.pull();
    if (handOver.isEmpty()) {
      return pulled;
    }
    if (!pulled.hasMore()) {
      inbox.close();
      feed = new ClusterFeed(messenger, user, handOver.get(), inbox.state().positions(), changes);
    }
    List<ImUpdate> updates = new ArrayList<>(pulled.updates());
    updates.removeIf(
        update ->
            update instanceof ImUpdate.ReadingConversations
                || update instanceof ImUpdate.ReadingInbox);
    return new Pulled(updates, pulled.state(), true);
  }

  /**
   * Waits until there may be something to pull, which the server tells at once.
   *
   * @param atMost how long
   */
  public void awaitNews(Duration atMost) throws InterruptedException {
    feed.awaitNews(atMost);
  }

  /** Ends what {@link #awaitNews} has opened; it may be called again after that. */
  @Override
  public void close() {
    feed.close();
  }
}
