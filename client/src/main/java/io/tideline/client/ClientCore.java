package io.tideline.client;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.AtomicBoolean;

/** What all views of one client share, and close together. Thread-safe. */
final class ClientCore {

  /** Reads on until it or the client is closed. */
  interface Follower {
    void close();
  }

  private final Caller caller;
  private final Executor callbacks;
  private final OwnWrites ownWrites;
  private final MessageKeys messageKeys;
  private final boolean autoMessageKeys;
  private final boolean hasTls;
  private final Set<BatchingAppender> appenders = ConcurrentHashMap.newKeySet();
  private final Set<Tail> tails = ConcurrentHashMap.newKeySet();
  private final Set<Follower> followers = ConcurrentHashMap.newKeySet();
  private final AtomicBoolean closed = new AtomicBoolean();
  private volatile Runnable onClose = () -> {};

  /**
   * @param callbacks runs the code of the application
   * @param messageKeys where what has no message key gets one
   * @param autoMessageKeys whether single appends get one
   * @param hasTls whether the connections have
   */
  ClientCore(
      Caller caller,
      Executor callbacks,
      MessageKeys messageKeys,
      boolean autoMessageKeys,
      boolean hasTls) {
    this.caller = caller;
    this.callbacks = callbacks;
    this.ownWrites = new OwnWrites(caller.clock());
    this.messageKeys = messageKeys;
    this.autoMessageKeys = autoMessageKeys;
    this.hasTls = hasTls;
  }

  /** What to run last when the client is closed. */
  void onClose(Runnable action) {
    onClose = action;
  }

  boolean hasTls() {
    return hasTls;
  }

  Caller caller() {
    return caller;
  }

  Executor callbacks() {
    return callbacks;
  }

  OwnWrites ownWrites() {
    return ownWrites;
  }

  /** Gives names to requests that are not about messages, so that they can be repeated. */
  MessageKeys requestIds() {
    return messageKeys;
  }

  /**
   * The append as it is sent: with a key if it has none and shall get one, and with its first time.
   */
  AppendItem prepare(AppendItem item) {
    return prepare(item, now());
  }

  List<AppendItem> prepareAll(List<AppendItem> items) {
    Instant now = now();
    List<AppendItem> prepared = new ArrayList<>(items.size());
    for (AppendItem item : items) {
      prepared.add(prepare(item, now));
    }
    return prepared;
  }

  private AppendItem prepare(AppendItem item, Instant now) {
    if (item.messageKey().isEmpty()) {
      return autoMessageKeys ? item.withGeneratedKey(messageKeys.next(), now) : item;
    }
    return item.firstAttemptTime().isEmpty() ? item.withFirstAttemptTime(now) : item;
  }

  private Instant now() {
    return Instant.ofEpochMilli(caller.clock().epochMillis());
  }

  /** The key that a fan-out is sent with: its own, or one made for it. */
  String keyOf(FanOut fanOut) {
    return fanOut.messageKey().orElseGet(messageKeys::next);
  }

  BatchingAppender open(BatchingAppender appender) {
    appenders.add(appender);
    if (closed.get()) {
      appender.close();
    }
    return appender;
  }

  void closed(BatchingAppender appender) {
    appenders.remove(appender);
  }

  Tail open(Tail tail) {
    tails.add(tail);
    if (closed.get()) {
      tail.close();
    }
    return tail;
  }

  void closed(Tail tail) {
    tails.remove(tail);
  }

  void opened(Follower follower) {
    followers.add(follower);
    if (closed.get()) {
      follower.close();
    }
  }

  void closed(Follower follower) {
    followers.remove(follower);
  }

  void close() {
    if (closed.compareAndSet(false, true)) {
      tails.forEach(Tail::close);
      followers.forEach(Follower::close);
      appenders.forEach(BatchingAppender::close);
      caller.close();
      onClose.run();
    }
  }
}
