package io.tideline.client;

import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.TimelineId;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One piece of news for a device. */
public final class DeviceEvent {

  /** What has happened. */
  public enum Kind {
    /** The entry is a new message. It may be edited, recalled or withheld already. */
    MESSAGE,
    /** The entry is the present state of an earlier message. It may repeat. */
    CHANGED,
    /** The message with this id was deleted. */
    DELETED,
    /** A restore or a recovery has lost messages. Forget those after this id. */
    REWOUND,
    /** The application has appended the entry to the inbox itself. */
    DIRECT,
    /** A kind that this client is too old to know. */
    UNKNOWN
  }

  private final Kind kind;
  private final String conversation;
  private final long sequenceId;
  private final Optional<Entry> entry;
  private final boolean isWithheld;
  private final Optional<Instant> expireTime;

  DeviceEvent(io.tideline.proto.v1.DeviceEvent wire) {
    this(
        wire.getKind(),
        nameOf(wire.getConversation()),
        wire.getSequenceId(),
        wire.hasEntry() ? WireEntries.fromWire(wire.getEntry()) : null,
        wire.getEntry().getWithheld(),
        wire.getExpireTimeMs());
  }

  /**
   * @param kind null for a number that the contract did not have yet
   */
  DeviceEvent(
      @Nullable DeviceEventKind kind,
      String conversation,
      long sequenceId,
      @Nullable Entry entry,
      boolean isWithheld,
      long expireMillis) {
    this.kind =
        switch (kind == null ? DeviceEventKind.UNRECOGNIZED : kind) {
          case DEVICE_EVENT_KIND_MESSAGE -> Kind.MESSAGE;
          case DEVICE_EVENT_KIND_CHANGED -> Kind.CHANGED;
          case DEVICE_EVENT_KIND_DELETED -> Kind.DELETED;
          case DEVICE_EVENT_KIND_REWOUND -> Kind.REWOUND;
          case DEVICE_EVENT_KIND_DIRECT -> Kind.DIRECT;
          case DEVICE_EVENT_KIND_UNSPECIFIED, UNRECOGNIZED -> Kind.UNKNOWN;
        };
    this.conversation = conversation;
    this.sequenceId = sequenceId;
    this.entry = Optional.ofNullable(entry);
    this.isWithheld = isWithheld;
    this.expireTime =
        expireMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(expireMillis));
  }

  static String nameOf(TimelineId conversation) {
    return conversation.getFieldsCount() == 0 ? "" : WireNames.fromWire(conversation);
  }

  public Kind kind() {
    return kind;
  }

  /** Empty with DIRECT. */
  public String conversation() {
    return conversation;
  }

  /** In the conversation; with DIRECT, in the inbox. */
  public long sequenceId() {
    return sequenceId;
  }

  /** As the conversation has it; empty with DELETED and REWOUND. */
  public Optional<Entry> entry() {
    return entry;
  }

  /** Whether the entry lacks its content, because it was edited after the user had left. */
  public boolean isWithheld() {
    return isWithheld;
  }

  /** When the device should remove the message, by the conversation's TTL. */
  public Optional<Instant> expireTime() {
    return expireTime;
  }

  @Override
  public String toString() {
    return "DeviceEvent[kind="
        + kind
        + ", conversation="
        + conversation
        + ", sequenceId="
        + sequenceId
        + ", entry="
        + entry
        + "]";
  }
}
