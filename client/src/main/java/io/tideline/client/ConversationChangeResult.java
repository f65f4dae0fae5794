package io.tideline.client;

import io.tideline.proto.v1.ChangeConversationResponse;
import java.time.Instant;
import java.util.Optional;

/** What a {@link ConversationChange} has done. Immutable. */
public final class ConversationChangeResult {
  private final ChangeConversationResponse wire;

  ConversationChangeResult(ChangeConversationResponse wire) {
    this.wire = wire;
  }

  /** Of its message; 0 without one. */
  public long sequenceId() {
    return wire.getSequenceId();
  }

  /** Of its message; empty without one. */
  public Optional<Instant> appendTime() {
    return wire.getSequenceId() == 0
        ? Optional.empty()
        : Optional.of(Instant.ofEpochMilli(wire.getAppendTimeMs()));
  }

  /** How many users have joined, left, gained history or got other shared fields. */
  public int changedCount() {
    return wire.getChangedCount();
  }

  public long memberCount() {
    return wire.getMemberCount();
  }

  /** The results of the increments in the edit. Empty for a caller who may not read the store. */
  public Message editSums() {
    return WireValues.fromWire(wire.getUpdateSums());
  }

  /** As {@link #editSums}, of the meta. */
  public Message metaSums() {
    return WireValues.fromWire(wire.getMetaSums());
  }

  /** Whether the step has added or taken back a reaction. False if that was as wanted already. */
  public boolean isReactionChanged() {
    return wire.getReactionChanged();
  }

  /**
   * How many reactions of that kind the message now has; 0 for a caller who may not read the store.
   */
  public long reactionCount() {
    return wire.getReactionCount();
  }

  /** Whether its key was done before, so that this call has written nothing. */
  public boolean isDuplicate() {
    return wire.getDuplicate();
  }

  @Override
  public String toString() {
    return "ConversationChangeResult[sequenceId=%s, changedCount=%s, memberCount=%s, isDuplicate=%s]"
        .formatted(sequenceId(), changedCount(), memberCount(), isDuplicate());
  }
}
