package io.tideline.client;

import io.tideline.proto.v1.SyncInboxRequest;

/**
 * What {@link Messenger#sync(String, DevicePosition, DeviceOptions)} and a tail bring. Immutable.
 *
 * <pre>{@code
 * DeviceOptions firstScreen = DeviceOptions.defaults().withState().withRecent(20);
 * }</pre>
 */
public final class DeviceOptions {

  private static final DeviceOptions DEFAULTS = new DeviceOptions(SyncInboxRequest.newBuilder());

  private final SyncInboxRequest wire;

  private DeviceOptions(SyncInboxRequest.Builder wire) {
    this.wire = wire.build();
  }

  /** Messages, their changes, and every removal. */
  public static DeviceOptions defaults() {
    return DEFAULTS;
  }

  /**
   * Also the events that keep a {@link DeviceState} equal to the server's list and history. Any
   * position will do.
   */
  public DeviceOptions withState() {
    return new DeviceOptions(toWire().setWithState(true));
  }

  /**
   * A device that is new or far behind gets the newest conversations first, and only their last
   * messages. Needs {@link #withState}.
   *
   * @param messages of each conversation, 0 to 1,000
   */
  public DeviceOptions withRecent(int messages) {
    return new DeviceOptions(toWire().setRecent(messages));
  }

  /**
   * Last messages and unread counts leave out what does not match, as in a list with this filter.
   * Those messages still come. Needs {@link #withState}.
   */
  public DeviceOptions whereMessage(Filter filter) {
    return new DeviceOptions(toWire().setMessageFilter(WireValues.toWire(filter)));
  }

  /** Events in a page, 1 to 1,000. The default is 100, or 1,000 {@link #withRecent}. */
  public DeviceOptions withLimit(int events) {
    return new DeviceOptions(toWire().setLimit(events));
  }

  SyncInboxRequest.Builder toWire() {
    return wire.toBuilder();
  }

  @Override
  public String toString() {
    return "DeviceOptions[state="
        + wire.getWithState()
        + (wire.hasRecent() ? ", recent=" + wire.getRecent() : "")
        + (wire.hasMessageFilter() ? ", filtered" : "")
        + (wire.hasLimit() ? ", limit=" + wire.getLimit() : "")
        + "]";
  }
}
