package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.peers.Callers;
import java.util.List;

/** One system's feed for {@link FeedCost}. Thread-safe. */
interface FeedSystem {
  int PAGE = 20;

  String name();

  /**
   * Makes each author follow themselves too. One with more followers than the limit is merged at
   * reads.
   */
  void load(FollowGraph graph, int fanOutMax, Callers loaders) throws InterruptedException;

  void post(int author, String text);

  /** The texts of the first page, newest first. */
  List<String> home(int user);

  /** Waits until all posts are delivered. */
  void settle() throws InterruptedException;
}
