package io.tideline.lab.bench.peers;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

/**
 * A pool of connections to PostgreSQL that runs the parts of a script. Each line "-- name: NAME"
 * begins one. Thread-safe.
 */
public final class Database implements AutoCloseable {

  public interface RowReader<T> {
    T read(ResultSet row) throws SQLException;
  }

  private interface Work<T> {
    T on(PreparedStatement statement) throws SQLException;
  }

  private final Map<String, String> parts = new HashMap<>();
  private final List<Connection> all = new ArrayList<>();
  private final Deque<Connection> idle = new ConcurrentLinkedDeque<>();

  /** One for each idle connection. Fair, or some callers would wait for a whole turn. */
  private final Semaphore permits = new Semaphore(0, true);

  Database(String script) {
    Stream.of(script.split("-- name: "))
        .skip(1)
        .map(part -> part.split("\n", 2))
        .forEach(part -> parts.put(part[0], part[1].strip()));
  }

  /** Takes a connection over, before the first call. */
  void add(Connection connection) {
    all.add(connection);
    idle.push(connection);
    permits.release();
  }

  /** Makes all connections use a new, empty schema. No call may be under way. */
  public void useNewSchema(String name) {
    for (Connection connection : all) {
      try (Statement statement = connection.createStatement()) {
        statement.execute("CREATE SCHEMA IF NOT EXISTS " + name);
        connection.setSchema(name);
      } catch (SQLException e) {
        throw failure("CREATE SCHEMA", e);
      }
    }
  }

  public void execute(String part, Object... parameters) {
    run(part, parameters, PreparedStatement::execute);
  }

  public <T> List<T> query(String part, RowReader<T> reader, Object... parameters) {
    return run(
        part,
        parameters,
        statement -> {
          List<T> rows = new ArrayList<>();
          try (ResultSet row = statement.executeQuery()) {
            while (row.next()) {
              rows.add(reader.read(row));
            }
          }
          return rows;
        });
  }

  public long number(String part, Object... parameters) {
    return query(part, row -> row.getLong(1), parameters).getFirst();
  }

  private String sql(String part) {
    return Objects.requireNonNull(parts.get(part), part);
  }

  /** One round trip and one transaction. The driver keeps the statement prepared on the server. */
  private <T> T run(String part, Object[] parameters, Work<T> work) {
    permits.acquireUninterruptibly();
    Connection connection = idle.pop();
    try (PreparedStatement statement = connection.prepareStatement(sql(part))) {
      for (int i = 0; i < parameters.length; i++) {
        statement.setObject(i + 1, parameters[i]);
      }
      return work.on(statement);
    } catch (SQLException e) {
      throw failure(part, e);
    } finally {
      idle.push(connection);
      permits.release();
    }
  }

  private static IllegalStateException failure(String what, Exception cause) {
    return new IllegalStateException(
        "PostgreSQL failed at " + what + ": " + cause.getMessage(), cause);
  }

  @Override
  public void close() {
    for (Connection connection : all) {
      try {
        connection.close();
      } catch (SQLException e) {
        throw failure("close", e);
      }
    }
  }
}
