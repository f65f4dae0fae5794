package io.tideline.client;

/** A member of a conversation, with the application's fields and how far they have read. */
public final class RosterMember {

  private final String user;
  private final Message fields;
  private final Message shared;
  private final long cursorSequenceId;
  private final boolean isPresent;
  private final boolean isBanned;

  RosterMember(io.tideline.proto.v1.RosterMember wire) {
    this.user = WireNames.fromWire(wire.getUser());
    this.fields = WireValues.fromWire(wire.getFields());
    this.shared = WireValues.fromWire(wire.getShared());
    this.cursorSequenceId = wire.getCursorSequenceId();
    this.isPresent = wire.getPresent();
    this.isBanned = wire.getBanned();
  }

  public String user() {
    return user;
  }

  /** Their {@linkplain Messenger#updateMember own fields}, such as "muted". */
  public Message fields() {
    return fields;
  }

  /** What steps have {@linkplain ConversationChange.Builder#share shared}, such as a role. */
  public Message shared() {
    return shared;
  }

  /** The id through which they have {@linkplain Messenger#markRead read}; 0 without a cursor. */
  public long cursorSequenceId() {
    return cursorSequenceId;
  }

  /** False if they have left since the message of {@link RosterSpec#at}. */
  public boolean isPresent() {
    return isPresent;
  }

  /** See {@link ConversationChange.Builder#ban}. */
  public boolean isBanned() {
    return isBanned;
  }

  @Override
  public String toString() {
    return "RosterMember[user=%s, fields=%s, shared=%s, cursorSequenceId=%s, isPresent=%s]"
        .formatted(user, fields, shared, cursorSequenceId, isPresent);
  }
}
