package io.tideline.client;

import io.tideline.proto.v1.SyncInboxResponse;
import java.util.List;

/** What is new for a device. */
public final class DevicePage {

  private final List<DeviceEvent> events;
  private final DevicePosition position;
  private final boolean hasMore;

  DevicePage(SyncInboxResponse wire) {
    this.events = wire.getEventsList().stream().map(DeviceEvent::new).toList();
    this.position = DevicePosition.of(wire.getPosition());
    this.hasMore = wire.getHasMore();
  }

  /** In order within each conversation. */
  public List<DeviceEvent> events() {
    return events;
  }

  /** After these events. Store it together with them. */
  public DevicePosition position() {
    return position;
  }

  /** Whether the next page can be had at once. */
  public boolean hasMore() {
    return hasMore;
  }

  @Override
  public String toString() {
    return "DevicePage[events=" + events + ", position=" + position + ", hasMore=" + hasMore + "]";
  }
}
