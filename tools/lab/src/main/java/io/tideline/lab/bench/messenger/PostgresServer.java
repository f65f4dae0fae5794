package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.Resources;
import io.tideline.lab.bench.peers.Database;
import io.tideline.lab.bench.peers.PostgresCluster;
import io.tideline.lab.bench.peers.PostgresPrograms;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** The messenger of {@code messenger.sql} on a new {@link PostgresCluster}. */
final class PostgresServer implements Server {
  static final String NAME = "postgres";

  private final PostgresCluster cluster;
  private final int connections;
  private final int standbys;
  private String moreSettings = "";
  private @Nullable Database database;

  /** One connection, so that devices do not queue behind the callers. */
  private @Nullable Database gateway;

  PostgresServer(PostgresPrograms programs, Path directory, int connections, int standbys) {
    this.cluster = new PostgresCluster(programs, directory, standbys);
    this.connections = connections;
    this.standbys = standbys;
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void start() throws IOException, InterruptedException {
    cluster.start(moreSettings);
    String script = Resources.text("messenger/messenger.sql");
    database = cluster.connect(script, connections);
    gateway = cluster.connect(script, 1);
  }

  Database database() {
    return Objects.requireNonNull(database);
  }

  /** Beside a cluster, which cannot be halted, it runs on too. So both are treated alike. */
  @Override
  public void halt() throws IOException {
    if (standbys == 0) {
      cluster.halt();
    }
  }

  @Override
  public void resume() throws IOException {
    cluster.resume();
  }

  @Override
  public Map<RaftWork, Double> raftWork() {
    return Map.of();
  }

  /** It sends by one call in either case. */
  @Override
  public Backend backend(boolean byThreeCalls) {
    String schema = byThreeCalls ? "three" : "chat";
    database().useNewSchema(schema);
    Objects.requireNonNull(gateway).useNewSchema(schema);
    return new PostgresBackend(database(), gateway);
  }

  @Override
  public void flush() {
    database().execute("checkpoint");
  }

  @Override
  public long diskBytes() {
    return database().number("size");
  }

  /** Before the start. */
  PostgresServer withCache(int mebibytes) {
    moreSettings = "shared_buffers = " + mebibytes + "MB\n";
    return this;
  }

  @Override
  public List<ProcessSample> sample() throws IOException {
    return cluster.sample();
  }

  @Override
  public void close() throws IOException {
    cluster.close();
  }
}
