package io.tideline.lsm;

/**
 * Keeps something up to date that is derived from an engine's content. After a crash the owner's
 * log is applied again only from the engine's durable position on, so a follower must not have less
 * on its disk than the engine has.
 *
 * <p>Threading: safe for many threads. No method may wait for {@link Engine#apply}, or throw.
 */
public interface Follower {

  /**
   * Told of each batch in turn, just before views show it. May wait for room. The batch is used
   * again afterwards.
   */
  void applied(WriteBatch batch);

  /**
   * Returns when this position may become durable. Called by a thread that flushes for all engines,
   * before the manifest names the position: it should not wait for more than seconds.
   */
  void awaitDurable(LogPosition position);

  /**
   * How far behind it is, from 0 for not at all to 1 where {@link #applied} waits. Counts for
   * {@link Engine#pressure}. Cheap.
   */
  double backlog();
}
