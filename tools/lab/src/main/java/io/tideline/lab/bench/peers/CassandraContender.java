package io.tideline.lab.bench.peers;

import com.datastax.oss.driver.api.core.AllNodesFailedException;
import com.datastax.oss.driver.api.core.ConsistencyLevel;
import com.datastax.oss.driver.api.core.CqlSession;
import com.datastax.oss.driver.api.core.config.DefaultDriverOption;
import com.datastax.oss.driver.api.core.config.DriverConfigLoader;
import com.datastax.oss.driver.api.core.cql.AsyncResultSet;
import com.datastax.oss.driver.api.core.cql.BatchStatement;
import com.datastax.oss.driver.api.core.cql.BatchType;
import com.datastax.oss.driver.api.core.cql.BatchableStatement;
import com.datastax.oss.driver.api.core.cql.BoundStatement;
import com.datastax.oss.driver.api.core.cql.PreparedStatement;
import com.datastax.oss.driver.api.core.cql.Row;
import com.datastax.oss.driver.api.core.cql.SimpleStatement;
import com.datastax.oss.driver.api.core.cql.Statement;
import com.datastax.oss.driver.api.core.metadata.Node;
import com.datastax.oss.driver.api.core.servererrors.InvalidQueryException;
import com.datastax.oss.driver.api.core.servererrors.QueryExecutionException;
import io.tideline.lab.bench.BenchStore;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntFunction;
import java.util.stream.IntStream;

/**
 * Cassandra through the Apache Java driver: a partition for each timeline, prepared statements,
 * unlogged batches. Cassandra gives no ids; it is told them. Reads and writes need a quorum.
 */
final class CassandraContender implements Contender {

  /** Longer than any halt: the driver would take a halted server for a dead one. */
  private static final Duration HEARTBEAT = Duration.ofDays(1);

  /** With the newest first, as it is read most. Speculation and repair would only cost. */
  private static final String TABLE =
      "CREATE TABLE bench.messages (timeline text, id bigint, v blob, PRIMARY KEY (timeline, id))"
          + " WITH CLUSTERING ORDER BY (id DESC) AND speculative_retry = 'NEVER'"
          + " AND read_repair = 'NONE'";

  private final Rows rows;
  private final List<String> names;
  private final CqlSession session;
  private final PreparedStatement insert;
  private final PreparedStatement newest;
  private final PreparedStatement after;
  private final PreparedStatement afterOfMany;

  CassandraContender(Site site, Rows rows, Shape shape) throws IOException, InterruptedException {
    this.rows = rows;
    this.names = IntStream.range(0, shape.timelines()).mapToObj(BenchStore::name).toList();
    for (int node = 0; node < site.nodes(); node++) {
      awaitRing(site, node);
    }
    this.session = connect(site.port(0));
    try {
      String keyspace =
          "CREATE KEYSPACE bench WITH replication = {'class': 'SimpleStrategy', 'replication_factor': %d}"
              .formatted(site.nodes());
      Collection<Node> nodes = session.getMetadata().getNodes().values();
      for (String change : List.of(keyspace, TABLE)) {
        var _ =
            session.execute(SimpleStatement.newInstance(change).setNode(nodes.iterator().next()));
      }
      site.await("answer on all nodes", () -> nodes.stream().allMatch(this::readsAllReplicas));
      insert = session.prepare("INSERT INTO bench.messages (timeline, id, v) VALUES (?, ?, ?)");
      String limit = " LIMIT " + Shape.PULL_ENTRIES;
      newest = session.prepare("SELECT id, v FROM bench.messages WHERE timeline = ?" + limit);
      after =
          session.prepare(
              "SELECT id, v FROM bench.messages WHERE timeline = ? AND id > ? ORDER BY id" + limit);
      afterOfMany =
          session.prepare(
              "SELECT id, v, timeline FROM bench.messages WHERE timeline IN ? AND id > ?"
                  + " PER PARTITION"
                  + limit);
    } catch (IOException | InterruptedException | RuntimeException e) {
      session.close();
      throw e;
    }
  }

  /** False until the node sees all others up, and all of them have the table. */
  private boolean readsAllReplicas(Node node) {
    try {
      var _ =
          session.execute(
              SimpleStatement.newInstance("SELECT id FROM bench.messages WHERE timeline = 'none'")
                  .setConsistencyLevel(ConsistencyLevel.ALL)
                  .setNode(node));
      return true;
    } catch (InvalidQueryException | QueryExecutionException | AllNodesFailedException _) {
      return false;
    }
  }

  /** Waits until a node has the tokens of all others. */
  private static void awaitRing(Site site, int node) throws IOException, InterruptedException {
    InetSocketAddress address = new InetSocketAddress("127.0.0.1", site.port(node));
    try (CqlSession own = connect(site.port(node))) {
      Statement<?> others =
          SimpleStatement.newInstance("SELECT tokens FROM system.peers_v2")
              .setNode(own.getMetadata().findNode(address).orElseThrow());
      site.await(
          "form a ring",
          () ->
              own.execute(others).all().stream().filter(row -> !row.isNull(0)).count()
                  == site.nodes() - 1);
    }
  }

  private static CqlSession connect(int port) {
    return CqlSession.builder()
        .addContactPoint(new InetSocketAddress("127.0.0.1", port))
        .withLocalDatacenter("datacenter1")
        .withConfigLoader(
            DriverConfigLoader.programmaticBuilder()
                .withDuration(DefaultDriverOption.REQUEST_TIMEOUT, Turn.CALL_MAX)
                .withDuration(DefaultDriverOption.CONNECTION_INIT_QUERY_TIMEOUT, Turn.CALL_MAX)
                .withDuration(DefaultDriverOption.CONTROL_CONNECTION_TIMEOUT, Turn.CALL_MAX)
                .withDuration(DefaultDriverOption.HEARTBEAT_INTERVAL, HEARTBEAT)
                .withString(DefaultDriverOption.REQUEST_CONSISTENCY, "QUORUM")
                // The next one adds checksums, which the other systems do not have on the wire.
                .withString(DefaultDriverOption.PROTOCOL_VERSION, "V4")
                // Of no use where every node has all data.
                .withBoolean(DefaultDriverOption.METADATA_SCHEMA_ENABLED, false)
                .withBoolean(DefaultDriverOption.METADATA_TOKEN_MAP_ENABLED, false)
                .withBoolean(DefaultDriverOption.TIMESTAMP_GENERATOR_FORCE_JAVA_CLOCK, true)
                .withInt(DefaultDriverOption.NETTY_IO_SHUTDOWN_QUIET_PERIOD, 0)
                .withInt(DefaultDriverOption.NETTY_ADMIN_SHUTDOWN_QUIET_PERIOD, 0)
                .build())
        .build();
  }

  @Override
  public CompletableFuture<?> append(int caller, int[] timelines, long[] ids) {
    return insertAll(timelines, ids, i -> rows.value(timelines[i], ids[i]));
  }

  @Override
  public CompletableFuture<?> fanOut(int caller, int[] timelines, long[] ids, byte[] value) {
    return insertAll(timelines, ids, _ -> value);
  }

  private CompletableFuture<?> insertAll(int[] timelines, long[] ids, IntFunction<byte[]> values) {
    List<BatchableStatement<?>> inserts = new ArrayList<>(ids.length);
    for (int i = 0; i < ids.length; i++) {
      inserts.add(insert(timelines[i], ids[i], values.apply(i)));
    }
    return execute(BatchStatement.newInstance(BatchType.UNLOGGED, inserts));
  }

  @Override
  public CompletableFuture<?> appendOne(int caller, int timeline, long id) {
    return execute(insert(timeline, id, rows.value(timeline, id)));
  }

  private BoundStatement insert(int timeline, long id, byte[] value) {
    return insert.bind(names.get(timeline), id, ByteBuffer.wrap(value));
  }

  @Override
  public CompletableFuture<?> newest(int caller, Rows.Expected reply) {
    return execute(newest.bind(names.get(reply.timeline())))
        .thenAccept(result -> result.currentPage().forEach(row -> handOver(row, reply)));
  }

  @Override
  public CompletableFuture<?> after(int caller, long id, Rows.Expected reply) {
    return execute(after.bind(names.get(reply.timeline()), id))
        .thenAccept(result -> result.currentPage().forEach(row -> handOver(row, reply)));
  }

  /** Rows come as they are stored, the newest first; the server would sort all by id together. */
  @Override
  public CompletableFuture<?> afterEach(int caller, long id, List<Rows.Expected> replies) {
    Map<String, Rows.Expected> byName = new HashMap<>();
    replies.forEach(reply -> byName.put(names.get(reply.timeline()), reply));
    return execute(afterOfMany.bind(List.copyOf(byName.keySet()), id))
        .thenAccept(
            result -> {
              List<Row> found = new ArrayList<>(result.remaining());
              result.currentPage().forEach(found::add);
              for (Row row : found.reversed()) {
                handOver(row, Objects.requireNonNull(byName.get(row.getString(2)), "not asked"));
              }
            });
  }

  private CompletableFuture<AsyncResultSet> execute(Statement<?> statement) {
    return session.executeAsync(statement).toCompletableFuture();
  }

  private static void handOver(Row row, Rows.Expected reply) {
    reply.take(row.getLong(0), Objects.requireNonNull(row.getBytesUnsafe(1), "no value"));
  }

  @Override
  public void close() {
    session.close();
  }
}
