package io.tideline.client;

import com.google.protobuf.ByteString;
import io.tideline.proto.v1.SyncInboxRequestOrBuilder;
import io.tideline.proto.v1.SyncInboxResponse;
import io.tideline.proto.v1.SyncInboxResponseOrBuilder;
import java.io.IOException;
import java.util.List;

/** What is new for a device. */
public final class DevicePage {

  private final List<DeviceEvent> events;
  private final DevicePosition position;
  private final boolean hasMore;

  DevicePage(SyncInboxRequestOrBuilder request, SyncInboxResponse wire) {
    this(
        request,
        wire.getEventsList().stream()
            .map(event -> new DeviceEvent(request.getStore(), event))
            .toList(),
        wire);
  }

  /**
   * @param request with the position before this page
   * @param rest the reply's other fields
   */
  DevicePage(
      SyncInboxRequestOrBuilder request,
      List<DeviceEvent> events,
      SyncInboxResponseOrBuilder rest) {
    this.events = List.copyOf(events);
    this.position = DevicePosition.of(positionAfter(request.getPosition(), rest));
    this.hasMore = rest.getHasMore();
  }

  private static ByteString positionAfter(ByteString previous, SyncInboxResponseOrBuilder reply) {
    try {
      return reply.getPosition().isEmpty()
          ? PositionPatch.apply(previous, reply.getPositionPatch())
          : reply.getPosition();
    } catch (IOException e) {
      throw EntryReader.unreadable(e);
    }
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
