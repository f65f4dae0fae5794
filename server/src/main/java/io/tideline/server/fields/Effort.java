package io.tideline.server.fields;

/**
 * Is told of work before it is done, and may pause or end it.
 *
 * @param <E> what ends the work
 */
public interface Effort<E extends Exception> {

  /** The next step takes as long as reading so many bytes. */
  void work(long bytes) throws E;
}
