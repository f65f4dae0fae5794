package io.tideline.server.service.messenger.device;

import io.tideline.proto.v1.DeviceEvent;

/** How many more events fit a page. The first always does, and none after one that did not. */
final class Room {
  private int events;
  private int bytes;
  private boolean isUsed;

  Room(int events, int bytes) {
    this.events = events;
    this.bytes = bytes;
  }

  /** Counts an event if it fits. */
  boolean take(DeviceEvent event) {
    return take(event.getSerializedSize());
  }

  boolean take(int size) {
    if (isFull() || (isUsed && size > bytes)) {
      events = 0;
      return false;
    }
    isUsed = true;
    events--;
    bytes -= size;
    return true;
  }

  boolean isFull() {
    return events == 0 || bytes <= 0;
  }

  int events() {
    return events;
  }

  int bytes() {
    return bytes;
  }
}
