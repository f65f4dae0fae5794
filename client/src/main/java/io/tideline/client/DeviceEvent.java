package io.tideline.client;

import io.tideline.proto.v1.DeviceEventKind;
import io.tideline.proto.v1.TimelineId;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** One piece of news for a device. */
public final class DeviceEvent {

  /**
   * What has happened, for a device without state.
   *
   * @deprecated use {@link Type}, which covers all events
   */
  @Deprecated(since = "0.7")
  public enum Kind {
    MESSAGE,
    CHANGED,
    DELETED,
    REWOUND,
    DIRECT,
    /**
     * An event of {@linkplain DeviceOptions#withState state}, or one that this client is too old to
     * know.
     */
    UNKNOWN
  }

  /** What has happened. It may grow, so give a switch a default. */
  public enum Type {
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
    /** A type that this client is too old to know. */
    UNKNOWN
  }

  private final Type type;
  private final String conversation;
  private final long sequenceId;
  private final Optional<FullEntry> entry;
  private final Optional<Instant> expireTime;
  private final boolean isFilteredOut;
  private final Optional<ConversationView> state;

  DeviceEvent(String store, io.tideline.proto.v1.DeviceEvent wire) {
    this(
        wire.getKind(),
        nameOf(wire.getConversation()),
        wire.getSequenceId(),
        wire.hasEntry() ? new FullEntry(wire.getEntry()) : null,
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
      @Nullable FullEntry entry,
      long expireMillis,
      boolean isFilteredOut,
      @Nullable ConversationView state) {
    this.type =
        switch (kind == null ? DeviceEventKind.UNRECOGNIZED : kind) {
          case DEVICE_EVENT_KIND_MESSAGE -> Type.MESSAGE;
          case DEVICE_EVENT_KIND_CHANGED -> Type.CHANGED;
          case DEVICE_EVENT_KIND_DELETED -> Type.DELETED;
          case DEVICE_EVENT_KIND_REWOUND -> Type.REWOUND;
          case DEVICE_EVENT_KIND_DIRECT -> Type.DIRECT;
          case DEVICE_EVENT_KIND_STATE -> Type.STATE;
          case DEVICE_EVENT_KIND_SKIPPED -> Type.SKIPPED;
          case DEVICE_EVENT_KIND_GONE -> Type.GONE;
          case DEVICE_EVENT_KIND_LIST_STARTED -> Type.LIST_STARTED;
          case DEVICE_EVENT_KIND_LIST_ENDED -> Type.LIST_ENDED;
          case DEVICE_EVENT_KIND_UNSPECIFIED, UNRECOGNIZED -> Type.UNKNOWN;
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

  public Type type() {
    return type;
  }

  /**
   * @deprecated use {@link #type}; this is UNKNOWN for the events of state
   */
  @Deprecated(since = "0.7")
  public Kind kind() {
    return switch (type) {
      case MESSAGE -> Kind.MESSAGE;
      case CHANGED -> Kind.CHANGED;
      case DELETED -> Kind.DELETED;
      case REWOUND -> Kind.REWOUND;
      case DIRECT -> Kind.DIRECT;
      case STATE, SKIPPED, GONE, LIST_STARTED, LIST_ENDED, UNKNOWN -> Kind.UNKNOWN;
    };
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
    return entry.map(FullEntry::entry);
  }

  /** As {@link #entry}, with all that the node has told of it. */
  public Optional<FullEntry> fullEntry() {
    return entry;
  }

  /** Whether the entry lacks its content, because it was edited after the user had left. */
  public boolean isWithheld() {
    return entry.filter(FullEntry::isWithheld).isPresent();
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

  /** The age at which the entry is deleted, if it was sent with a TTL or under a timer. */
  public Optional<Duration> ttl() {
    return entry.flatMap(FullEntry::ttl);
  }

  /** Only with STATE. */
  public Optional<ConversationView> state() {
    return state;
  }

  @Override
  public String toString() {
    return "DeviceEvent[kind="
        + type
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
