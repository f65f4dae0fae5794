package io.tideline.lab.bench.peers;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.Resources;
import io.tideline.lab.bench.Shell;
import io.tideline.tools.node.NodeProcess;
import java.io.Closeable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

/**
 * A new PostgreSQL primary and its standbys on loopback, with the settings of {@code
 * postgresql.conf}.
 *
 * <p>Threading: confined. Lifetime: close it even if {@link #start} has failed.
 */
public final class PostgresCluster implements Closeable {
  /** Of the callers. PostgreSQL takes 100 by default. */
  public static final int CONNECTIONS_MAX = 96;

  private static final String USER = "postgres";

  private static final String QUORUM =
      """
      -- name: quorum
      SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state = 'quorum'
      """;

  private static final Duration WAIT_MAX = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(50);

  private final PostgresPrograms programs;
  private final Path directory;
  private final String password = UUID.randomUUID().toString();
  private final int standbys;

  /** The primary is the first. */
  private final List<PostgresProcess> running = new ArrayList<>();

  /** The last that was opened first. */
  private final Deque<Closeable> opened = new ArrayDeque<>();

  public PostgresCluster(PostgresPrograms programs, Path directory, int standbys) {
    this.standbys = standbys;
    this.programs = programs;
    this.directory = directory;
  }

  /**
   * @param moreSettings lines of postgresql.conf
   */
  public void start(String moreSettings) throws IOException, InterruptedException {
    Path data = initialize(moreSettings);
    run(data, USER);
    try (Database database = connect(QUORUM, 1)) {
      for (int i = 1; i <= standbys; i++) {
        startStandby(running.getFirst(), data, "standby" + i);
      }
      awaitStandbys(database);
    }
  }

  private void run(Path data, String name) throws IOException {
    running.add(PostgresProcess.start(programs, data, directory.resolve(name + ".log")));
    opened.push(running.getLast());
  }

  /** A pool at the primary, which is closed with the servers. */
  public Database connect(String script, int connections) throws IOException, InterruptedException {
    Database database = new Database(script);
    opened.push(database::close);
    PostgresProcess primary = running.getFirst();
    String url = "jdbc:postgresql://127.0.0.1:" + primary.port() + "/postgres?prepareThreshold=1";
    for (int i = 0; i < connections; i++) {
      database.add(awaitConnection(primary.process(), url));
    }
    return database;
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
            "--username=" + USER,
            "--no-password",
            "--write-recovery-conf",
            "--create-slot",
            "--slot=" + name,
            "--checkpoint=fast",
            "--no-sync");
    Shell.run(backup.toArray(String[]::new));
    run(data, name);
  }

  private void awaitStandbys(Database database) throws IOException, InterruptedException {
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

  private Path initialize(String moreSettings) throws IOException, InterruptedException {
    Path home = PostgresPrograms.createHome(directory);
    Path data = home.resolve("data");
    Path passwordFile = Files.writeString(home.resolve("password"), password);
    Files.setOwner(passwordFile, Files.getOwner(home));
    List<String> initdb =
        programs.command(
            "initdb",
            "--pgdata=" + data,
            "--username=" + USER,
            "--pwfile=" + passwordFile,
            "--auth=scram-sha-256",
            "--encoding=UTF8",
            "--locale=C.UTF-8",
            "--no-sync");
    Shell.run(initdb.toArray(String[]::new));
    Files.writeString(
        data.resolve("postgresql.conf"),
        Resources.text("messenger/postgresql.conf")
            + (standbys == 0 ? "" : Resources.text("messenger/standbys.conf"))
            + moreSettings,
        StandardOpenOption.APPEND);
    return data;
  }

  private Connection awaitConnection(NodeProcess server, String url)
      throws IOException, InterruptedException {
    for (long polls = WAIT_MAX.dividedBy(POLL); ; polls--) {
      try {
        return DriverManager.getConnection(url, USER, password);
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

  public void halt() throws IOException {
    for (PostgresProcess server : running) {
      server.reins().halt();
    }
  }

  public void resume() throws IOException {
    for (PostgresProcess server : running) {
      server.reins().resume();
    }
  }

  /** Of each server. They are halted for it, and stay so if there are no standbys. */
  public List<ProcessSample> sample() throws IOException {
    halt();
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
    if (!opened.isEmpty()) {
      try (var _ = this) {
        opened.pop().close();
      }
    }
  }
}
