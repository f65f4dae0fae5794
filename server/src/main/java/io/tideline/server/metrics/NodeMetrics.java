package io.tideline.server.metrics;

import io.micrometer.core.instrument.FunctionCounter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.core.instrument.config.MeterFilter;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tideline.lsm.EngineResources;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.LongSupplier;

/**
 * The metrics of a node.
 *
 * <p>Lifetime: closed with the node. Threading: safe for many threads.
 */
public final class NodeMetrics implements AutoCloseable {

  private final PrometheusMeterRegistry registry =
      new PrometheusMeterRegistry(PrometheusConfig.DEFAULT);
  private final JvmGcMetrics gc = new JvmGcMetrics();

  /** The registry holds what counters read only weakly: once that is collected they stand still. */
  private final List<LongSupplier> counted = new CopyOnWriteArrayList<>();

  private final List<Runnable> samplers = new CopyOnWriteArrayList<>();

  public NodeMetrics() {
    bindProcessors();
    new JvmMemoryMetrics().bindTo(registry);
    new JvmThreadMetrics().bindTo(registry);
    new FileDescriptorMetrics().bindTo(registry);
    new UptimeMetrics().bindTo(registry);
    gc.bindTo(registry);
  }

  /** Metrics of calls, in the same registry. */
  public RpcMetrics rpc() {
    return new RpcMetrics(registry);
  }

  /** For series with labels, which the other methods do not offer. */
  public MeterRegistry registry() {
    return registry;
  }

  /** Runs a task before each scrape, to read once what many series share. */
  public void beforeScrape(Runnable sampler) {
    samplers.add(sampler);
  }

  /** What all engines of the node share, whose figures are told from now on. */
  public void observe(EngineResources resources) {
    gauge("tideline.memtable.pool.used", "Bytes in use", "bytes", resources::memtableBytesUsed);
    gauge("tideline.block.cache.used", "Bytes used", "bytes", resources::blockCacheBytesUsed);
    gauge(
        "tideline.table.memory.used",
        "Bytes of indexes and filters that stay in memory, within that for blocks",
        "bytes",
        resources::tableBytesUsed);
    counter("tideline.block.cache.hits", "Cache hits", resources::blockCacheHits);
    counter("tideline.block.cache.misses", "Blocks read from files", resources::blockCacheMisses);
    gauge("tideline.head.cache.used", "Heap bytes used", "bytes", resources::headCacheBytesUsed);
    counter("tideline.head.cache.hits", "Cache hits", resources::headCacheHits);
    counter("tideline.head.cache.misses", "Heads read from tables", resources::headCacheMisses);
    gauge(
        "tideline.compaction.rate.limit",
        "Bytes a second that compactions may write, 0 for no limit",
        "bytes.per.second",
        resources::compactionBytesPerSecond);
    FunctionCounter.builder(
            "tideline.compaction.wait", resources, all -> seconds(all.compactionWaitMillis()))
        .description("Time by which the limit delayed compactions")
        .baseUnit("seconds")
        .register(registry);
    gauge(
        "tideline.scrub.rate.limit",
        "Bytes a second that verifying files may read, 0 for no limit",
        "bytes.per.second",
        resources::backgroundReadBytesPerSecond);
    Gauge.builder("tideline.scrub.period", resources, all -> seconds(all.scrubPeriodMillis()))
        .description("Time from one verification of all files to the next, 0 for never")
        .baseUnit("seconds")
        .register(registry);
  }

  private static double seconds(long millis) {
    return millis / 1_000.0;
  }

  /** Tells the program's version as a label, to be joined with other series. */
  public void tellVersion(String version) {
    Gauge.builder("tideline.build.info", () -> 1)
        .description("Always 1; the label is the version of the program")
        .tag("version", version)
        .register(registry);
  }

  /**
   * A number that only rises.
   *
   * @param name with its unit, if it has one; "_total" is added
   */
  public void counter(String name, String description, LongSupplier value) {
    counted.add(value);
    FunctionCounter.builder(name, value, LongSupplier::getAsLong)
        .description(description)
        .register(registry);
  }

  /**
   * A number that goes up and down.
   *
   * @param unit a base unit, "bytes" or "seconds"; empty for a count
   */
  public void gauge(String name, String description, String unit, LongSupplier value) {
    Gauge.builder(name, value, LongSupplier::getAsLong)
        .description(description)
        .baseUnit(unit.isEmpty() ? null : unit)
        .strongReference(true)
        .register(registry);
  }

  /** A time that goes up and down; it is told in seconds. */
  public void duration(String name, String description, LongSupplier millis) {
    Gauge.builder(name, () -> seconds(millis.getAsLong()))
        .description(description)
        .baseUnit("seconds")
        .register(registry);
  }

  /**
   * The space of a disk.
   *
   * @param directory of its partitions; the label by which disks are told apart
   */
  public void disk(String directory, LongSupplier sizeBytes, LongSupplier freeBytes) {
    Gauge.builder("tideline.disk.size", sizeBytes::getAsLong)
        .description("Size of a disk")
        .baseUnit("bytes")
        .tag("directory", directory)
        .register(registry);
    Gauge.builder("tideline.disk.free", freeBytes::getAsLong)
        .description("What can still be written to a disk, the reserve included")
        .baseUnit("bytes")
        .tag("directory", directory)
        .register(registry);
  }

  /** The present values in Prometheus' text format. */
  public String scrape() {
    samplers.forEach(Runnable::run);
    return registry.scrape();
  }

  @Override
  public void close() {
    gc.close();
    registry.close();
  }

  /** Two of Micrometer's names are against the conventions. Filters must come before all meters. */
  private void bindProcessors() {
    registry
        .config()
        .meterFilter(MeterFilter.denyNameStartsWith("process.cpu.time"))
        .meterFilter(MeterFilter.denyNameStartsWith("system.cpu.count"));
    new ProcessorMetrics().bindTo(registry);
    gauge(
        "system.cpus",
        "Processors that the JVM may use",
        "",
        Runtime.getRuntime()::availableProcessors);
    FunctionCounter.builder(
            "process.cpu",
            this,
            _ ->
                seconds(
                    ProcessHandle.current()
                        .info()
                        .totalCpuDuration()
                        .orElse(Duration.ZERO)
                        .toMillis()))
        .description("Processor time of the process")
        .baseUnit("seconds")
        .register(registry);
  }
}
