package io.tideline.client;

import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.TimelineId;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One piece of news for a device. */
public final class DeviceEvent {

  /** What has happened. It may grow, so give a switch a default. */
  public enum Kind {
    /** The entry is a new message. It may be edited, recalled or withheld already. */
    MESSAGE,
    /** The entry is the present state of an earlier message. It may repeat. */
    CHANGED,
    /**
     * Remove the message with this id. Without state, hiding, a trim, a cap and a TTL send this
     * too. It may repeat.
     */
    DELETED,
    /**
     * Drop the conversation's messages; those that remain come again. If {@link
     * DeviceEvent#conversation} is empty, drop those of all conversations.
     */
    REWOUND,
    /** The application has appended the entry to the inbox itself. */
    DIRECT,
    /**
     * {@link DeviceEvent#state} replaces what the device knows of the conversation. It may repeat.
     */
    STATE,
    /** Events through this id were left out. Drop those messages, and read them as history. */
    SKIPPED,
    /** The conversation is no longer the user's. Drop it with its messages. */
    GONE,
    /** Each conversation is unconfirmed until it gets a STATE. */
    LIST_STARTED,
    /** Drop the conversations that are still unconfirmed. */
    LIST_ENDED,
    /** A kind that this client is too old to know. */
    UNKNOWN
  }

  private final Kind kind;
  private final String conversation;
  private final long sequenceId;
  private final Optional<Entry> entry;
  private final Optional<Instant> expireTime;
  private final boolean isFilteredOut;
  private final Optional<ConversationView> state;

  DeviceEvent(String store, io.tideline.proto.v1.DeviceEvent wire) {
    this(
        wire.getKind(),
        nameOf(wire.getConversation()),
        wire.getSequenceId(),
        wire.hasEntry() ? WireEntries.fromWire(wire.getEntry()) : null,
        wire.getExpireTimeMs(),
        wire.getFilteredOut(),
        wire.hasState()
            ? new ConversationView(store, nameOf(wire.getConversation()), wire.getState())
            : null);
  }

  /**
   * @param kind null for a number that the contract did not have yet
   */
  DeviceEvent(
      @Nullable DeviceEventKind kind,
      String conversation,
      long sequenceId,
      @Nullable Entry entry,
      long expireMillis,
      boolean isFilteredOut,
      @Nullable ConversationView state) {
    this.kind =
        switch (kind == null ? DeviceEventKind.UNRECOGNIZED : kind) {
          case DEVICE_EVENT_KIND_MESSAGE -> Kind.MESSAGE;
          case DEVICE_EVENT_KIND_CHANGED -> Kind.CHANGED;
          case DEVICE_EVENT_KIND_DELETED -> Kind.DELETED;
          case DEVICE_EVENT_KIND_REWOUND -> Kind.REWOUND;
          case DEVICE_EVENT_KIND_DIRECT -> Kind.DIRECT;
          case DEVICE_EVENT_KIND_STATE -> Kind.STATE;
          case DEVICE_EVENT_KIND_SKIPPED -> Kind.SKIPPED;
          case DEVICE_EVENT_KIND_GONE -> Kind.GONE;
          case DEVICE_EVENT_KIND_LIST_STARTED -> Kind.LIST_STARTED;
          case DEVICE_EVENT_KIND_LIST_ENDED -> Kind.LIST_ENDED;
          case DEVICE_EVENT_KIND_UNSPECIFIED, UNRECOGNIZED -> Kind.UNKNOWN;
        };
    this.conversation = conversation;
    this.sequenceId = sequenceId;
    this.isFilteredOut = isFilteredOut;
    this.entry = Optional.ofNullable(entry);
    this.expireTime =
        expireMillis == 0 ? Optional.empty() : Optional.of(Instant.ofEpochMilli(expireMillis));
    this.state = Optional.ofNullable(state);
  }

  static String nameOf(TimelineId conversation) {
    return conversation.getFieldsCount() == 0 ? "" : WireNames.fromWire(conversation);
  }

  public Kind kind() {
    return kind;
  }

  /** Empty with DIRECT, LIST_STARTED and LIST_ENDED, and with a REWOUND of all. */
  public String conversation() {
    return conversation;
  }

  /** In the conversation; with DIRECT, in the inbox. */
  public long sequenceId() {
    return sequenceId;
  }

  /** As the conversation has it; only with MESSAGE, CHANGED and DIRECT. */
  public Optional<Entry> entry() {
    return entry;
  }

  /**
   * Whether the entry does not match {@link DeviceOptions#whereMessage}. It is then neither a last
   * message nor unread.
   */
  public boolean isFilteredOut() {
    return isFilteredOut;
  }

  /**
   * When the device should remove the message, by its own TTL, the conversation's or the store's.
   */
  public Optional<Instant> expireTime() {
    return expireTime;
  }

  /** Only with STATE. */
  public Optional<ConversationView> state() {
    return state;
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
        + entry()
        + state.map(view -> ", state=" + view).orElse("")
        + "]";
  }
}
