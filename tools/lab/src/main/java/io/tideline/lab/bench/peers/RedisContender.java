package io.tideline.lab.bench.peers;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.lettuce.core.ClientOptions;
import io.lettuce.core.Limit;
import io.lettuce.core.Range;
import io.lettuce.core.RedisClient;
import io.lettuce.core.RedisURI;
import io.lettuce.core.StreamMessage;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.XAddArgs;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.codec.ByteArrayCodec;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.tideline.lab.bench.BenchStore;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Redis Streams, a stream for each timeline, through whichever client is faster. Single requests go
 * through Lettuce, whose callers share connections. Batches are {@link RedisPipelines} of Jedis.
 */
final class RedisContender implements Contender {

  /**
   * Requests that go out in one write at most. With one write for each, system calls would take
   * most of the time; with one for all, server and client would only work in turn.
   */
  private static final int REQUESTS_PER_WRITE = 16;

  private static final Limit PULL = Limit.from(Shape.PULL_ENTRIES);

  private static final XAddArgs NEXT_ID = new XAddArgs().id(RedisPipelines.ID_PREFIX + "*");

  private final Rows rows;
  private final List<byte[]> keys;
  private final ClientResources resources;
  private final RedisClient client;

  /** One for each of the client's threads, which decode the replies. */
  private final List<RedisAsyncCommands<byte[], byte[]>> connections;

  private final List<RedisPipelines> pipelines;

  RedisContender(int port, Rows rows, Shape shape) {
    this.rows = rows;
    this.keys =
        IntStream.range(0, shape.timelines())
            .mapToObj(number -> BenchStore.name(number).getBytes(US_ASCII))
            .toList();
    this.resources = ClientResources.builder().nettyCustomizer(new FewerWrites()).build();
    this.client = RedisClient.create(resources, RedisURI.create("127.0.0.1", port));
    // No timer for each request: a turn notices by itself if nothing is answered.
    client.setOptions(
        ClientOptions.builder()
            .autoReconnect(false)
            .timeoutOptions(TimeoutOptions.create())
            .build());
    this.connections =
        Stream.generate(() -> client.connect(ByteArrayCodec.INSTANCE).async())
            .limit(
                Math.min(
                    resources.ioThreadPoolSize(),
                    Math.ceilDiv(shape.inFlight(), REQUESTS_PER_WRITE)))
            .toList();
    this.pipelines =
        Stream.generate(() -> new RedisPipelines(port, keys, rows)).limit(shape.batches()).toList();
  }

  private static final class FewerWrites implements NettyCustomizer {
    @Override
    public void afterChannelInitialized(Channel channel) {
      channel.pipeline().addFirst(new FlushConsolidationHandler(REQUESTS_PER_WRITE, true));
    }
  }

  @Override
  public CompletableFuture<?> append(int caller, int[] timelines, long[] ids) {
    return pipelines.get(caller).append(timelines, ids);
  }

  @Override
  public CompletableFuture<?> appendOne(int caller, int timeline, long id) {
    return connection(caller)
        .xadd(keys.get(timeline), NEXT_ID, RedisPipelines.FIELD, rows.value(timeline, id))
        .toCompletableFuture()
        .thenAccept(given -> Rows.requireId(timeline, id, RedisPipelines.id(given)));
  }

  @Override
  public CompletableFuture<?> fanOut(int caller, int[] timelines, long[] ids, byte[] value) {
    return pipelines.get(caller % pipelines.size()).fanOut(timelines, ids, value);
  }

  @Override
  public CompletableFuture<?> newest(int caller, Rows.Expected reply) {
    return connection(caller)
        .xrevrange(keys.get(reply.timeline()), Range.unbounded(), PULL)
        .toCompletableFuture()
        .thenAccept(entries -> handOver(entries, reply));
  }

  @Override
  public CompletableFuture<?> after(int caller, long id, Rows.Expected reply) {
    Range<String> range = Range.create(RedisPipelines.ID_PREFIX + (id + 1), "+");
    return connection(caller)
        .xrange(keys.get(reply.timeline()), range, PULL)
        .toCompletableFuture()
        .thenAccept(entries -> handOver(entries, reply));
  }

  @Override
  public CompletableFuture<?> afterEach(int caller, long id, List<Rows.Expected> replies) {
    return pipelines.get(caller).afterEach(id, replies);
  }

  /** Always the same: the thread that has read a caller's reply also writes its next request. */
  private RedisAsyncCommands<byte[], byte[]> connection(int caller) {
    return connections.get(caller % connections.size());
  }

  private static void handOver(List<StreamMessage<byte[], byte[]>> entries, Rows.Expected reply) {
    for (StreamMessage<byte[], byte[]> entry : entries) {
      byte[] value = entry.getBody().values().iterator().next();
      reply.take(RedisPipelines.id(entry.getId()), ByteBuffer.wrap(value));
    }
  }

  @Override
  public void close() {
    pipelines.forEach(RedisPipelines::close);
    client.shutdown();
    var _ = resources.shutdown(0, 1, TimeUnit.SECONDS).syncUninterruptibly();
  }
}
