package io.tideline.client;

import io.tideline.proto.v1.ChangeMembersResponse;
import java.util.OptionalLong;

/** What a {@link MemberChange} has done. */
public final class MemberChangeResult {

  private final OptionalLong sequenceId;
  private final int changedCount;
  private final long memberCount;

  MemberChangeResult(ChangeMembersResponse last, int changedCount) {
    this.sequenceId =
        last.getSequenceId() == 0 ? OptionalLong.empty() : OptionalLong.of(last.getSequenceId());
    this.changedCount = changedCount;
    this.memberCount = last.getMemberCount();
  }

  /** The id of its message; empty if none was sent. */
  public OptionalLong sequenceId() {
    return sequenceId;
  }

  /** How many users have joined or left by it. */
  public int changedCount() {
    return changedCount;
  }

  /** How many members the conversation has after it. */
  public long memberCount() {
    return memberCount;
  }

  @Override
  public String toString() {
    return "MemberChangeResult[sequenceId="
        + sequenceId
        + ", changedCount="
        + changedCount
        + ", memberCount="
        + memberCount
        + "]";
  }
}
