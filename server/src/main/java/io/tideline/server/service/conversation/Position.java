package io.tideline.server.service.conversation;

import java.util.Arrays;

/** A place in the list: the newest time first, then by identifier. */
record Position(long timeMillis, byte[] key) implements Comparable<Position> {

  static final Position FIRST = new Position(Long.MAX_VALUE, new byte[0]);

  @Override
  public int compareTo(Position other) {
    int byTime = Long.compare(other.timeMillis, timeMillis);
    return byTime != 0 ? byTime : Arrays.compareUnsigned(key, other.key);
  }
}
