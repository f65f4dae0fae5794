package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.Shell;
import io.tideline.lab.bench.peers.Reins;
import io.tideline.tools.node.NodePorts;
import io.tideline.tools.node.NodeProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A new PostgreSQL cluster on loopback, with the settings of {@code postgresql.conf}. */
final class PostgresServer implements Server {
  static final String NAME = "postgres";

  private static final Duration WAIT_MAX = Duration.ofMinutes(1);
  private static final Duration POLL = Duration.ofMillis(50);

  private final PostgresPrograms programs;
  private final Path directory;
  private final int connections;
  private final String password = UUID.randomUUID().toString();
  private final Database database;
  private @Nullable NodeProcess process;
  private @Nullable Reins reins;

  PostgresServer(PostgresPrograms programs, Path directory, int connections) throws IOException {
    this.programs = programs;
    this.directory = directory;
    this.connections = connections;
    this.database = new Database();
  }

  @Override
  public String name() {
    return NAME;
  }

  @Override
  public void start() throws IOException, InterruptedException {
    Path data = initialize();
    String port = Integer.toString(NodePorts.free(1).getFirst().grpc());
    process =
        NodeProcess.start(
            programs.command("postgres", "-D", data.toString(), "-p", port),
            directory.resolve("postgres.log"));
    // The reins end it after Ctrl-C. If it were killed, its shared memory would stay.
    reins = new Reins(process.pid(), "QUIT");
    process.release();
    for (int i = 0; i < connections; i++) {
      database.add(
          connect(process, "jdbc:postgresql://127.0.0.1:" + port + "/postgres?prepareThreshold=1"));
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
        Database.resource("postgresql.conf"),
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

  @Override
  public Reins reins() {
    return Objects.requireNonNull(reins);
  }

  /** It sends by one call in either case. */
  @Override
  public Backend backend(boolean byThreeCalls) {
    database.useNewSchema(byThreeCalls ? "three" : "chat");
    return new PostgresBackend(database);
  }

  @Override
  public void flush() {
    database.execute("checkpoint");
  }

  @Override
  public long diskBytes() {
    return database.number("size");
  }

  @Override
  public ProcessSample sample() throws IOException {
    return ProcessSample.withChildren(Objects.requireNonNull(process).pid());
  }

  /** An orderly end releases its shared memory. */
  @Override
  public void close() throws IOException {
    if (process == null) {
      return;
    }
    try (Reins held = reins()) {
      try (database) {
        held.resume();
      } finally {
        process.stop(WAIT_MAX);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }
}
