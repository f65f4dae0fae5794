package io.tideline.server.config;

import io.tideline.server.metrics.NodeMetrics;
import java.util.Optional;

/**
 * What a node will use of the machine's memory, in bytes. Computed once at start, printed, and held
 * to by the parts: when one is used up, writes or calls are refused until it is not.
 *
 * @param heapLimitBytes the JVM's -Xmx
 * @param memtablePoolBytes off-heap, memtables of all partitions
 * @param memtableBytes at this size a memtable is flushed
 * @param blockCacheBytes off-heap, decompressed blocks of all partitions
 * @param networkBytes off-heap, Netty's buffers
 * @param callBytes heap, requests and replies of calls in flight
 * @param writeBytes heap, writes between admission and answer
 * @param httpBytes heap, connections of the HTTP port and what their calls hold beside {@code
 *     callBytes}
 */
public record MemoryPlan(
    long heapLimitBytes,
    long memtablePoolBytes,
    long memtableBytes,
    long blockCacheBytes,
    long networkBytes,
    long callBytes,
    long writeBytes,
    long httpBytes) {

  /**
   * Off-heap memory unless configured: as much as the heap, but at most a quarter of the machine,
   * so that the page cache, which reads of cold tables live on, keeps the rest.
   */
  private static final int MACHINE_SHARE = 4;

  /** Of what a large heap leaves. The JVM's own needs and the page cache get the other half. */
  private static final int LEFT_SHARE = 2;

  /** With less the engine would flush all the time. */
  private static final long OFF_HEAP_BYTES_MIN = 128L << 20;

  /**
   * Share of the heap for calls, and the same for writes. A request lives about three times (bytes,
   * message, command), so calls and writes together stay within three quarters.
   */
  private static final int HEAP_SHARE = 8;

  /** The HTTP port counts its copies itself. With 2 GiB, room for 9,000 devices with TLS. */
  private static final int HTTP_SHARES = 2;

  /**
   * Share of the pool for one memtable: while one is flushed another fills up, and there is as much
   * again for other partitions.
   */
  private static final int POOL_SHARE = 4;

  /**
   * With 2 GiB, room for 30,000 tokens and 90,000 memberships. What does not fit costs time only.
   */
  private static final int USERS_SHARE = 32;

  /** With 2 GiB, room for the heads of 460,000 timelines. */
  private static final int HEADS_SHARE = 32;

  private static final long HEAD_CACHE_BYTES_MIN = 16L << 20;

  /** Larger ones save little, and a crash replays what they hold. */
  private static final long MEMTABLE_BYTES_MAX = 128L << 20;

  /**
   * Fills in what is not configured. Automatic budgets give way to a large heap; only configured
   * ones are refused.
   *
   * @param heapLimitBytes the JVM's -Xmx
   * @param machineBytes memory of the machine or container
   */
  public static MemoryPlan of(NodeConfig config, long heapLimitBytes, long machineBytes)
      throws ConfigException {
    long givenParts =
        config.number(ConfigKey.MEMTABLE_POOL_BYTES)
            + config.number(ConfigKey.BLOCK_CACHE_BYTES)
            + config.number(ConfigKey.NETWORK_BYTES);
    long usual =
        Math.max(OFF_HEAP_BYTES_MIN, Math.min(heapLimitBytes, machineBytes / MACHINE_SHARE));
    long left = machineBytes - heapLimitBytes;
    long room = Math.min(left / LEFT_SHARE, left - givenParts);
    long offHeap =
        or(config, ConfigKey.OFF_HEAP_BYTES, Math.clamp(room, OFF_HEAP_BYTES_MIN, usual));
    boolean isAutomatic = config.number(ConfigKey.OFF_HEAP_BYTES) == 0;
    // The pool does not shrink below two memtables of a configured size.
    long poolMin =
        isAutomatic ? Math.min(usual / 2, 2 * config.number(ConfigKey.ENGINE_MEMTABLE_BYTES)) : 0;
    long pool = or(config, ConfigKey.MEMTABLE_POOL_BYTES, Math.max(poolMin, offHeap / 2));
    long heapShare = Math.min(heapLimitBytes, machineBytes) / HEAP_SHARE;
    MemoryPlan plan =
        new MemoryPlan(
            heapLimitBytes,
            pool,
            or(
                config,
                ConfigKey.ENGINE_MEMTABLE_BYTES,
                Math.min(MEMTABLE_BYTES_MAX, pool / POOL_SHARE)),
            or(config, ConfigKey.BLOCK_CACHE_BYTES, offHeap / 4),
            or(config, ConfigKey.NETWORK_BYTES, offHeap / 4),
            or(config, ConfigKey.CALL_BYTES, heapShare),
            or(config, ConfigKey.WRITE_BYTES, heapShare),
            or(config, ConfigKey.HTTP_BYTES, HTTP_SHARES * heapShare));
    Optional<String> excess = plan.excess(machineBytes);
    if (excess.isPresent() && (!isAutomatic || givenParts > Math.max(0, left))) {
      throw new ConfigException(excess.get() + "; lower -Xmx or memory.off_heap_bytes");
    }
    plan.refuseIfImpossible();
    return plan;
  }

  private static long or(NodeConfig config, ConfigKey key, long automatic) {
    long given = config.number(key);
    return given == 0 ? automatic : given;
  }

  /** Says so if the machine cannot hold a full heap beside full budgets. */
  public Optional<String> excess(long machineBytes) {
    if (heapLimitBytes + offHeapBytes() <= machineBytes) {
      return Optional.empty();
    }
    return Optional.of(
        "the heap limit of "
            + mebibytes(heapLimitBytes)
            + " and the off-heap budget of "
            + mebibytes(offHeapBytes())
            + " exceed the machine's "
            + mebibytes(machineBytes));
  }

  private void refuseIfImpossible() throws ConfigException {
    if (callBytes + writeBytes > heapLimitBytes / 2) {
      throw new ConfigException(
          "memory.call_bytes and memory.write_bytes together are "
              + mebibytes(callBytes + writeBytes)
              + ", more than half of the heap limit of "
              + mebibytes(heapLimitBytes)
              + "; raise -Xmx or lower them");
    }
    if (httpBytes > heapLimitBytes / 2) {
      throw new ConfigException(
          "memory.http_bytes is "
              + mebibytes(httpBytes)
              + ", more than half of the heap limit of "
              + mebibytes(heapLimitBytes)
              + "; raise -Xmx or lower it");
    }
    if (memtableBytes > memtablePoolBytes / 2) {
      throw new ConfigException(
          "engine.memtable_bytes is "
              + mebibytes(memtableBytes)
              + ", more than half of the memtable pool of "
              + mebibytes(memtablePoolBytes)
              + ", so that writing would stop while one is flushed; lower it or raise"
              + " memory.memtable_pool_bytes");
    }
  }

  /**
   * All that is not heap: what the process needs beside -Xmx and the JVM's own code and threads.
   */
  public long offHeapBytes() {
    return memtablePoolBytes + blockCacheBytes + networkBytes;
  }

  /** Heap for the tokens and memberships of end users that a closed node remembers. */
  public long userBytes() {
    return heapLimitBytes / USERS_SHARE;
  }

  /** Heap for the heads of timelines, which spare appends and polls a read of each run. */
  public long headCacheBytes() {
    return Math.max(HEAD_CACHE_BYTES_MIN, heapLimitBytes / HEADS_SHARE);
  }

  /** One line for the log. */
  public String describe() {
    return "heap up to "
        + mebibytes(heapLimitBytes)
        + " (of it calls in flight "
        + mebibytes(callBytes)
        + ", writes in flight "
        + mebibytes(writeBytes)
        + ", HTTP "
        + mebibytes(httpBytes)
        + ", heads "
        + mebibytes(headCacheBytes())
        + ", end users "
        + mebibytes(userBytes())
        + "), off-heap up to "
        + mebibytes(offHeapBytes())
        + " (memtables "
        + mebibytes(memtablePoolBytes)
        + ", block cache "
        + mebibytes(blockCacheBytes)
        + ", network "
        + mebibytes(networkBytes)
        + ")";
  }

  /** Registers the limits that no other class tells. */
  public void bindTo(NodeMetrics metrics) {
    metrics.gauge("tideline.writes.in.flight.limit", "Byte limit", "bytes", this::writeBytes);
    metrics.gauge(
        "tideline.memtable.pool.limit", "Memory for memtables", "bytes", this::memtablePoolBytes);
    metrics.gauge(
        "tideline.block.cache.limit", "Memory for blocks", "bytes", this::blockCacheBytes);
    metrics.gauge(
        "tideline.network.memory.limit", "Memory for buffers", "bytes", this::networkBytes);
  }

  private static String mebibytes(long bytes) {
    return (bytes >> 20) + " MiB";
  }
}
