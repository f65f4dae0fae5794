package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.SyncInboxResponse;
import java.util.List;

/** What is new for a device. */
public final class DevicePage {

  private final List<DeviceEvent> events;
  private final DevicePosition position;
  private final boolean hasMore;

  DevicePage(SyncInboxResponse wire) {
    this(
        wire.getEventsList().stream().map(DeviceEvent::new).toList(),
        wire.getPosition(),
        wire.getHasMore());
  }

  DevicePage(List<DeviceEvent> events, ByteString position, boolean hasMore) {
    this.events = List.copyOf(events);
    this.position = DevicePosition.of(position);
    this.hasMore = hasMore;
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
