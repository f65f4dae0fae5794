package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.Shell;
import io.tideline.tools.node.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/**
 * A new PostgreSQL primary and its standbys on loopback, with the settings of {@code
 * postgresql.conf}.
 */
final class PostgresServer implements Server {
  static final String NAME = "postgres";

  private static final Duration WAIT_MAX = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(50);

  private final PostgresPrograms programs;
  private final Path directory;
  private final int connections;
  private final String password = UUID.randomUUID().toString();
  private final Database database;

  /** One connection, so that devices do not queue behind the callers. */
  private final Database gateway;

  private final int standbys;
  private String moreSettings = "";

  /** The primary is the first. */
  private final List<PostgresProcess> running = new ArrayList<>();

  PostgresServer(PostgresPrograms programs, Path directory, int connections, int standbys)
      throws IOException {
    this.standbys = standbys;
    this.programs = programs;
    this.directory = directory;
    this.connections = connections;
    this.database = new Database();
    this.gateway = new Database();
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void start() throws IOException, InterruptedException {
    Path data = initialize();
    PostgresProcess primary =
        PostgresProcess.start(programs, data, directory.resolve("postgres.log"));
    running.add(primary);
    String url = "jdbc:postgresql://127.0.0.1:" + primary.port() + "/postgres?prepareThreshold=1";
    for (int i = 0; i < connections; i++) {
      database.add(connect(primary.process(), url));
    }
    gateway.add(connect(primary.process(), url));
    for (int i = 1; i <= standbys; i++) {
      startStandby(primary, data, "standby" + i);
    }
    awaitStandbys();
  }

  private void startStandby(PostgresProcess primary, Path primaryData, String name)
      throws IOException, InterruptedException {
    Path data = primaryData.resolveSibling(name);
    Path passFile = Files.writeString(data.resolveSibling("pgpass"), "*:*:*:*:" + password);
    Files.setPosixFilePermissions(passFile, PosixFilePermissions.fromString("rw-------"));
    Files.setOwner(passFile, Files.getOwner(primaryData));
    List<String> backup =
        programs.command(
            "pg_basebackup",
            "--pgdata=" + data,
            "--dbname=host=127.0.0.1 port="
                + primary.port()
                + " passfile='"
                + passFile.toAbsolutePath()
                + "'",
            "--username=" + NAME,
            "--no-password",
            "--write-recovery-conf",
            "--create-slot",
            "--slot=" + name,
            "--checkpoint=fast",
            "--no-sync");
    Shell.run(backup.toArray(String[]::new));
    running.add(PostgresProcess.start(programs, data, directory.resolve(name + ".log")));
  }

  private void awaitStandbys() throws IOException, InterruptedException {
    for (long polls = WAIT_MAX.dividedBy(POLL); database.number("quorum") < standbys; polls--) {
      if (polls == 0) {
        throw new IOException(
            "PostgreSQL's standbys do not stream within "
                + WAIT_MAX.toSeconds()
                + " s"
                + running.getLast().process().endOfLog());
      }
      Thread.sleep(POLL);
    }
  }

  private Path initialize() throws IOException, InterruptedException {
    Path home = PostgresPrograms.createHome(directory);
    Path data = home.resolve("data");
    Path passwordFile = Files.writeString(home.resolve("password"), password);
    Files.setOwner(passwordFile, Files.getOwner(home));
    List<String> initdb =
        programs.command(
            "initdb",
            "--pgdata=" + data,
            "--username=" + NAME,
            "--pwfile=" + passwordFile,
            "--auth=scram-sha-256",
            "--encoding=UTF8",
            "--locale=C.UTF-8",
            "--no-sync");
    Shell.run(initdb.toArray(String[]::new));
    Files.writeString(
        data.resolve("postgresql.conf"),
        Database.resource("postgresql.conf")
            + (standbys == 0 ? "" : Database.resource("standbys.conf"))
            + moreSettings,
        StandardOpenOption.APPEND);
    return data;
  }

  private Connection connect(NodeProcess server, String url)
      throws IOException, InterruptedException {
    for (long polls = WAIT_MAX.dividedBy(POLL); ; polls--) {
      try {
        return DriverManager.getConnection(url, NAME, password);
      } catch (SQLException refused) {
        if (polls == 0 || !server.isAlive()) {
          throw new IOException(
              "PostgreSQL takes no connection: " + refused.getMessage() + server.endOfLog(),
              refused);
        }
      }
      Thread.sleep(POLL);
    }
  }

  Database database() {
    return database;
  }

  /** Beside a cluster, which cannot be halted, it runs on too. So both are treated alike. */
  @Override
  public void halt() throws IOException {
    if (standbys == 0) {
      haltAll();
    }
  }

  private void haltAll() throws IOException {
    for (PostgresProcess server : running) {
      server.reins().halt();
    }
  }

  @Override
  public void resume() throws IOException {
    for (PostgresProcess server : running) {
      server.reins().resume();
    }
  }

  @Override
  public Map<RaftWork, Double> raftWork() {
    return Map.of();
  }

  /** It sends by one call in either case. */
  @Override
  public Backend backend(boolean byThreeCalls) {
    String schema = byThreeCalls ? "three" : "chat";
    database.useNewSchema(schema);
    gateway.useNewSchema(schema);
    return new PostgresBackend(database, gateway);
  }

  @Override
  public void flush() {
    database.execute("checkpoint");
  }

  @Override
  public long diskBytes() {
    return database.number("size");
  }

  /** Before the start. */
  PostgresServer withCache(int mebibytes) {
    moreSettings = "shared_buffers = " + mebibytes + "MB\n";
    return this;
  }

  @Override
  public List<ProcessSample> sample() throws IOException {
    haltAll();
    List<ProcessSample> samples = new ArrayList<>();
    for (PostgresProcess server : running) {
      samples.add(ProcessSample.withChildren(server.process().pid()));
    }
    if (standbys > 0) {
      resume();
    }
    return samples;
  }

  /** Closes the connections, then the standbys, then the primary, each also after a failure. */
  @Override
  public void close() throws IOException {
    if (running.isEmpty()) {
      try (gateway) {
        database.close();
      }
      return;
    }
    try (var _ = running.removeFirst()) {
      close();
    }
  }
}
