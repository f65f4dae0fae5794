package io.tideline.lab.bench.fanout;

import io.tideline.client.Message;
import java.time.Duration;

/** One way to get a message into the inboxes of a group. Each has stores of its own. */
interface Sender {
  Duration INBOX_TTL = Duration.ofDays(14);
  Duration WAIT_MAX = Duration.ofMinutes(1);

  /** The open tail of one inbox. */
  interface Device extends AutoCloseable {
    /** Waits for the next reply, and returns whether it has a message. */
    boolean receive() throws InterruptedException;

    @Override
    void close();
  }

  void found(Group group);

  void send(Group group, Message message);

  /** Returns when the nodes have done all the work of earlier sends. */
  void finish() throws InterruptedException;

  Device tail(String user);
}
