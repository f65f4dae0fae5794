package io.tideline.server.slowlog;

/** What a call spends time on. Of several at once, the last in this order gets the time. */
public enum Phase {
  OTHER,
  QUEUE,
  LEADER_WAIT,
  FORWARDING,
  READ_INDEX,
  REPLICATION,
  APPLY,
  DISK
}
