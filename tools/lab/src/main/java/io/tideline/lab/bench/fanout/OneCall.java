package io.tideline.lab.bench.fanout;

import io.tideline.client.DevicePosition;
import io.tideline.client.DeviceTail;
import io.tideline.client.Message;
import io.tideline.client.Messenger;
import io.tideline.client.MessengerSettings;
import io.tideline.client.PartitionBacklog;
import io.tideline.client.TidelineClient;
import java.time.Duration;

/** The application sends, and the cluster delivers. */
final class OneCall implements Sender {
  static final String INBOXES = "one_inboxes";

  /** Longer than a leader takes to record its progress, which is part of the cost. */
  private static final Duration POLL = Duration.ofMillis(1_200);

  private final Messenger messenger;

  /** The inbox store exists. */
  OneCall(TidelineClient client) {
    this.messenger =
        client.messenger("one").createStores(MessengerSettings.defaults().withoutIndex());
  }

  @Override
  public void found(Group group) {
    messenger.join(group.name(), group.members());
  }

  @Override
  public void send(Group group, Message message) {
    messenger.send(group.name(), group.members().getFirst(), message);
  }

  void sendAndWait(Group group, Message message) {
    messenger.awaitDelivery(
        group.name(),
        messenger.send(group.name(), group.members().getFirst(), message).sequenceId());
  }

  @Override
  public void finish() throws InterruptedException {
    for (long polls = WAIT_MAX.dividedBy(POLL); polls > 0; polls--) {
      Thread.sleep(POLL);
      if (messenger.backlog().stream().allMatch(PartitionBacklog::isDelivered)) {
        return;
      }
    }
    throw new IllegalStateException(
        "delivery has not ended within " + WAIT_MAX.toSeconds() + " s: " + messenger.backlog());
  }

  @Override
  public Device tail(String user) {
    DeviceTail tail = messenger.tail(user, DevicePosition.START);
    return new Device() {
      @Override
      public boolean receive() throws InterruptedException {
        return !tail.next(WAIT_MAX).orElseThrow().events().isEmpty();
      }

      @Override
      public void close() {
        tail.close();
      }
    };
  }
}
