package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.ProcessSample;
import java.io.Closeable;
import java.io.IOException;
import java.util.List;
import java.util.Map;

/**
 * The processes of one system, and a client of them.
 *
 * <p>Threading: confined. Lifetime: close it even if {@link #start} has failed.
 */
interface Server extends Closeable {

  /** In figures. */
  String name();

  void start() throws IOException, InterruptedException;

  /** Keeps it from using processors during another's turn, if it can bear that. */
  void halt() throws IOException;

  void resume() throws IOException;

  /** Of the halted server, since its start; empty if it counts none. */
  Map<RaftWork, Double> raftWork() throws IOException, InterruptedException;

  /** An empty messenger, which replaces the previous one. */
  Backend backend(boolean byThreeCalls);

  /** Writes what is in memory to disk. */
  void flush();

  /** Of tables and indexes, without the log, for one replica. */
  long diskBytes();

  /** Of each node, while they are halted. */
  List<ProcessSample> sample() throws IOException;
}
