package io.tideline.lab.bench.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.IntFunction;
import redis.clients.jedis.Connection;
import redis.clients.jedis.DefaultJedisClientConfig;
import redis.clients.jedis.HostAndPort;
import redis.clients.jedis.Pipeline;
import redis.clients.jedis.Protocol;
import redis.clients.jedis.Response;

/** The batches of one caller: pipelines of Jedis, with a connection and a thread of their own. */
final class RedisPipelines implements AutoCloseable {

  /** Ids are 0-1, 0-2, …: Redis counts the second part if it is asked for "0-*". */
  static final String ID_PREFIX = "0-";

  static final byte[] FIELD = {'v'};

  private static final byte[] NEXT_ID = (ID_PREFIX + "*").getBytes(US_ASCII);
  private static final byte[] LAST_ID = {'+'};

  private final List<byte[]> keys;
  private final Rows rows;

  /** Used by {@link #thread} alone, until that has ended. */
  private final Connection connection;

  private final ExecutorService thread =
      Executors.newSingleThreadExecutor(Thread.ofPlatform().name("bench-redis").daemon().factory());

  /**
   * @param keys of the streams, by timeline
   */
  RedisPipelines(int port, List<byte[]> keys, Rows rows) {
    this.keys = keys;
    this.rows = rows;
    this.connection =
        new Connection(
            new HostAndPort("127.0.0.1", port),
            DefaultJedisClientConfig.builder()
                .timeoutMillis(Math.toIntExact(Turn.CALL_MAX.toMillis()))
                .build());
  }

  /** As {@link Contender#append}. */
  CompletableFuture<?> append(int[] timelines, long[] ids) {
    return CompletableFuture.runAsync(
        () -> appendNow(timelines, ids, i -> rows.value(timelines[i], ids[i])), thread);
  }

  /** As {@link Contender#fanOut}: Redis is sent the value once for each stream. */
  CompletableFuture<?> fanOut(int[] timelines, long[] ids, byte[] value) {
    return CompletableFuture.runAsync(() -> appendNow(timelines, ids, _ -> value), thread);
  }

  private void appendNow(int[] timelines, long[] ids, IntFunction<byte[]> values) {
    List<Response<Object>> given = new ArrayList<>(ids.length);
    try (Pipeline pipeline = new Pipeline(connection)) {
      for (int i = 0; i < ids.length; i++) {
        byte[] key = keys.get(timelines[i]);
        byte[] value = values.apply(i);
        given.add(pipeline.sendCommand(Protocol.Command.XADD, key, NEXT_ID, FIELD, value));
      }
    }
    for (int i = 0; i < ids.length; i++) {
      Rows.requireId(timelines[i], ids[i], id((byte[]) given.get(i).get()));
    }
  }

  /** As {@link Contender#afterEach}. */
  CompletableFuture<?> afterEach(long id, List<Rows.Expected> replies) {
    return CompletableFuture.runAsync(() -> afterEachNow(id, replies), thread);
  }

  private void afterEachNow(long id, List<Rows.Expected> replies) {
    byte[] from = (ID_PREFIX + (id + 1)).getBytes(US_ASCII);
    List<Response<List<Object>>> answers = new ArrayList<>(replies.size());
    try (Pipeline pipeline = new Pipeline(connection)) {
      for (Rows.Expected reply : replies) {
        answers.add(pipeline.xrange(keys.get(reply.timeline()), from, LAST_ID, Shape.PULL_ENTRIES));
      }
    }
    for (int i = 0; i < replies.size(); i++) {
      for (Object found : answers.get(i).get()) {
        List<?> entry = (List<?>) found; // [id, [field, value]]
        byte[] value = (byte[]) ((List<?>) entry.get(1)).get(1);
        replies.get(i).take(id((byte[]) entry.get(0)), ByteBuffer.wrap(value));
      }
    }
  }

  private static long id(byte[] id) {
    return id(new String(id, US_ASCII));
  }

  /** The number in an id of Redis. */
  static long id(String id) {
    return Long.parseLong(id, ID_PREFIX.length(), id.length(), 10);
  }

  @Override
  public void close() {
    thread.close();
    connection.close();
  }
}
