package io.tideline.client;

import java.util.List;
import org.jspecify.annotations.Nullable;

/** The reactions of one kind to a message; see {@link Messenger#addReaction}. Immutable. */
public final class ReactionCount {
  private final io.tideline.proto.v1.ReactionCount wire;

  ReactionCount(io.tideline.proto.v1.ReactionCount wire) {
    this.wire = wire;
  }

  public long count() {
    return wire.getCount();
  }

  /**
   * Up to three users, the newest first. One who takes theirs back is replaced by the next who
   * reacts.
   */
  public List<String> latest() {
    return wire.getLatestList().stream().map(one -> WireNames.fromWire(one.getUser())).toList();
  }

  /**
   * Whether the reading user has reacted so. Only a history, a feed and a device's events tell
   * that.
   */
  public boolean isMine() {
    return wire.getMine();
  }

  @Override
  public boolean equals(@Nullable Object other) {
    return other instanceof ReactionCount count && wire.equals(count.wire);
  }

  @Override
  public int hashCode() {
    return wire.hashCode();
  }

  @Override
  public String toString() {
    return "ReactionCount[count=" + count() + ", isMine=" + isMine() + "]";
  }
}
