package io.tideline.lab.bench.peers;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** The timelines of {@code timelines.sql}. Each call is one statement, and waits for its answer. */
final class PostgresContender implements Contender {
  private static final CompletableFuture<?> DONE = CompletableFuture.completedFuture(true);

  private final Database database;
  private final Rows rows;

  PostgresContender(Database database, Rows rows, Shape shape) {
    this.database = database;
    this.rows = rows;
    database.execute("schema");
    database.execute("create-timelines", shape.timelines());
    database.execute("vacuum");
  }

  @Override
  public CompletableFuture<?> append(int caller, int[] timelines, long[] ids) {
    byte[][] values = new byte[ids.length][];
    Arrays.setAll(values, i -> rows.value(timelines[i], ids[i]));
    List<Long> given = database.query("append", row -> row.getLong(1), timelines, values);
    for (int i = 0; i < ids.length; i++) {
      Rows.requireId(timelines[i], ids[i], given.get(i));
    }
    return DONE;
  }

  @Override
  public CompletableFuture<?> appendOne(int caller, int timeline, long id) {
    Rows.requireId(timeline, id, database.number("append-one", timeline, rows.value(timeline, id)));
    return DONE;
  }

  @Override
  public CompletableFuture<?> fanOut(int caller, int[] timelines, long[] ids, byte[] value) {
    Map<Integer, Long> given = new HashMap<>();
    database
        .query("fan-out", row -> Map.entry(row.getInt(1), row.getLong(2)), timelines, value)
        .forEach(entry -> given.put(entry.getKey(), entry.getValue()));
    for (int i = 0; i < ids.length; i++) {
      Rows.requireId(timelines[i], ids[i], given.getOrDefault(timelines[i], 0L));
    }
    return DONE;
  }

  @Override
  public CompletableFuture<?> newest(int caller, Rows.Expected reply) {
    return read("newest", reply, reply.timeline());
  }

  @Override
  public CompletableFuture<?> after(int caller, long id, Rows.Expected reply) {
    return read("after", reply, reply.timeline(), id);
  }

  private CompletableFuture<?> read(String part, Rows.Expected reply, Object... parameters) {
    database
        .query(part, row -> Map.entry(row.getLong(1), ByteBuffer.wrap(row.getBytes(2))), parameters)
        .forEach(entry -> reply.take(entry.getKey(), entry.getValue()));
    return DONE;
  }

  @Override
  public void filled() {
    database.execute("vacuum");
  }

  @Override
  public void close() {
    database.close();
  }
}
