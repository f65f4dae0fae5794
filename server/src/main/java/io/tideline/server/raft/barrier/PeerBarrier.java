package io.tideline.server.raft.barrier;

import io.tideline.server.handoff.HandOffs;
import io.tideline.server.raft.barrier.BarrierFormat.Question;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Executor;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/**
 * The questions to one other node. One message is in flight at a time. A question that comes
 * meanwhile takes the next one, because the present one may have been answered before it came.
 *
 * <p>Threading: safe for many threads. No lock is held while sending or calling back.
 */
final class PeerBarrier {

  /** Wants the answer to a question. */
  interface Asker {
    /** False once another member has answered. */
    boolean needsAnswer();

    void answered(Question question, long committedIndex);
  }

  /** Sends one message, and calls back exactly once: with no indexes if it has failed. */
  interface Link {
    void send(List<Question> questions, Consumer<long[]> answer);
  }

  private record Waiting(Question question, Asker asker) {}

  private final Link link;
  private final Executor threads;
  private final BiConsumer<String, Boolean> awaits;

  // Guarded by this. By group, so that they stay few while the node is silent.
  private final Map<String, Waiting> waiting = new HashMap<>();
  private final Map<String, Question> notices = new HashMap<>();
  private boolean isBusy;
  private boolean areNoticesDue;
  private boolean isAsked;

  /** Since a message has failed, until the next tick: the node is away, or of an older release. */
  private boolean isAvoided;

  /**
   * @param awaits told for the group of each notice whether the node awaits its commits
   */
  PeerBarrier(Link link, Executor threads, BiConsumer<String, Boolean> awaits) {
    this.awaits = awaits;
    this.link = link;
    this.threads = threads;
  }

  void ask(Question question, Asker asker) {
    askLater(question, asker);
    synchronized (this) {
      isAsked = true;
    }
    start();
  }

  /** Adds a question to the next message, unless it needs no answer by then. */
  void askLater(Question question, Asker asker) {
    Waiting refused = new Waiting(question, asker);
    synchronized (this) {
      if (!isAvoided) {
        refused = waiting.put(question.groupId(), refused);
      }
    }
    if (refused != null) {
      refused.asker.answered(refused.question, BarrierFormat.NONE);
    }
  }

  /** Adds a commit notice to the next message. */
  synchronized void tell(Question notice) {
    notices.put(notice.groupId(), notice);
  }

  /** Sends all that waits for the next message. */
  void flush() {
    synchronized (this) {
      areNoticesDue = !notices.isEmpty();
      isAsked = !waiting.isEmpty();
    }
    start();
  }

  void tick() {
    synchronized (this) {
      isAvoided = false;
    }
    start();
  }

  /** Later, so that the other partitions of the same call or batch can join the message. */
  private void start() {
    synchronized (this) {
      if (isBusy || isAvoided || (!isAsked && !areNoticesDue)) {
        return;
      }
      isBusy = true;
    }
    if (HandOffs.isGathering()) {
      HandOffs.run(this::sendNext);
    } else {
      threads.execute(this::sendNext);
    }
  }

  private void sendNext() {
    List<Waiting> asked = new ArrayList<>();
    List<Question> questions = new ArrayList<>();
    synchronized (this) {
      if (!isAsked && !areNoticesDue) {
        isBusy = false;
        return;
      }
      isAsked = false;
      for (Waiting one : waiting.values()) {
        if (one.asker.needsAnswer()) {
          asked.add(one);
          questions.add(one.question);
        }
      }
      waiting.clear();
      isBusy = !isAvoided && (!asked.isEmpty() || areNoticesDue);
      if (!isBusy) {
        return;
      }
      if (!notices.isEmpty()) {
        questions.addAll(notices.values());
        questions.add(BarrierFormat.WHO_AWAITS);
      }
      notices.clear();
      areNoticesDue = false;
    }
    link.send(
        questions,
        indexes -> {
          boolean isAnswered = indexes.length == questions.size();
          for (int i = asked.size(); isAnswered && i < indexes.length - 1; i++) {
            awaits.accept(questions.get(i).groupId(), (indexes[indexes.length - 1] >>> i & 1) != 0);
          }
          answered(asked, isAnswered ? indexes : new long[0]);
        });
  }

  private void answered(List<Waiting> asked, long[] indexes) {
    if (indexes.length == 0) {
      synchronized (this) {
        isAvoided = true;
        asked.addAll(waiting.values());
        waiting.clear();
      }
    }
    try {
      for (int i = 0; i < asked.size(); i++) {
        asked
            .get(i)
            .asker
            .answered(asked.get(i).question, indexes.length == 0 ? BarrierFormat.NONE : indexes[i]);
      }
    } finally {
      sendNext();
    }
  }
}
