package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.peers.Reins;
import java.io.Closeable;
import java.io.IOException;

/**
 * The processes of one system, and a client of them.
 *
 * <p>Threading: confined. Lifetime: close it even if {@link #start} has failed.
 */
interface Server extends Closeable {

  /** In figures. */
  String name();

  void start() throws IOException, InterruptedException;

  /** Of the running server. */
  Reins reins();

  /** An empty messenger, which replaces the previous one. */
  Backend backend(boolean byThreeCalls);

  /** Writes what is in memory to disk. */
  void flush();

  /** Of tables and indexes, without the log. */
  long diskBytes();

  /** Of the halted server. */
  ProcessSample sample() throws IOException;
}
