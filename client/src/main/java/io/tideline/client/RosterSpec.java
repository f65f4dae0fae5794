package io.tideline.client;

import io.tideline.proto.v1.QueryMembersRequest;

/**
 * Which members {@link Messenger#roster(String, RosterSpec)} lists. Immutable.
 *
 * <pre>{@code
 * RosterSpec toNotify = RosterSpec.at(id).withoutSender().unreadOnly().whereMember(Filter.not(Filter.equal("muted", true)));
 * }</pre>
 */
public final class RosterSpec {

  private final QueryMembersRequest wire;

  private RosterSpec(QueryMembersRequest.Builder wire) {
    this.wire = wire.build();
  }

  /** The present members. */
  public static RosterSpec present() {
    return new RosterSpec(QueryMembersRequest.newBuilder());
  }

  /**
   * Those who were members when the message with this id was sent, even if they have left since.
   */
  public static RosterSpec at(long sequenceId) {
    if (sequenceId < 1) {
      throw new IllegalArgumentException("the sequence id is " + sequenceId + "; give 1 or more");
    }
    return new RosterSpec(QueryMembersRequest.newBuilder().setAtSequenceId(sequenceId));
  }

  /** Instead of the members, the banned users. */
  public static RosterSpec banned() {
    return new RosterSpec(QueryMembersRequest.newBuilder().setBanned(true));
  }

  /**
   * Only members whose {@linkplain RosterMember#shared shared fields} match, such as the admins.
   * Needs nodes of version 0.8.
   */
  public RosterSpec whereShared(Filter filter) {
    return new RosterSpec(toWire().setSharedFilter(WireValues.toWire(filter)));
  }

  /**
   * Only members whose {@linkplain RosterMember#fields own fields} match. The roster fails with
   * INVALID_NAME if the filter names a shared field.
   */
  public RosterSpec whereMember(Filter filter) {
    return new RosterSpec(toWire().setFilter(WireValues.toWire(filter)));
  }

  /** Only members who got the message of {@link #at}, or else the newest, and have not read it. */
  public RosterSpec unreadOnly() {
    return new RosterSpec(toWire().setUnreadOnly(true));
  }

  /** Without who has sent the message of {@link #at}. */
  public RosterSpec withoutSender() {
    return new RosterSpec(toWire().setWithoutSender(true));
  }

  QueryMembersRequest.Builder toWire() {
    return wire.toBuilder();
  }

  @Override
  public String toString() {
    return "RosterSpec["
        + (wire.getAtSequenceId() == 0 ? "present" : "at=" + wire.getAtSequenceId())
        + (wire.getBanned() ? ", banned" : "")
        + (wire.hasFilter() || wire.hasSharedFilter() ? ", filtered" : "")
        + (wire.getUnreadOnly() ? ", unreadOnly" : "")
        + (wire.getWithoutSender() ? ", withoutSender" : "")
        + "]";
  }
}
