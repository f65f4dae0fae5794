package io.tideline.lab.bench.peers;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * The client of one system. Ids count from 1 in each timeline. The futures of calls complete when
 * all of the reply is handed over, or fail. A client that waits for its answer runs only with
 * callers that block.
 *
 * <p>Public for {@link BaselineClient}.
 *
 * <p>Threading: thread-safe. Callers are numbered from 0, and each has one call under way. Of those
 * with batches of appends or pulls there are {@link Shape#batches}.
 */
public interface Contender extends AutoCloseable {

  /**
   * Appends an entry to each of these timelines, in order, and completes when all are on disk.
   *
   * @param ids those that the entries will have; a system that gives ids itself must give these
   */
  CompletableFuture<?> append(int caller, int[] timelines, long[] ids);

  /** The same for one entry, in a request of its own. */
  CompletableFuture<?> appendOne(int caller, int timeline, long id);

  /** As {@link #append}, of one value to timelines that are all different. */
  CompletableFuture<?> fanOut(int caller, int[] timelines, long[] ids, byte[] value);

  /** One request for the newest {@link Shape#PULL_ENTRIES} entries, the newest first. */
  CompletableFuture<?> newest(int caller, Rows.Expected reply);

  /** One request for up to {@link Shape#PULL_ENTRIES} entries after an id, the oldest first. */
  CompletableFuture<?> after(int caller, long id, Rows.Expected reply);

  /** The same for many timelines, all different, in one round trip. */
  default CompletableFuture<?> afterEach(int caller, long id, List<Rows.Expected> replies) {
    throw new UnsupportedOperationException("it runs only the core job");
  }

  /** Does what an operator would do after a bulk load. */
  default void filled() {}

  @Override
  void close();
}
