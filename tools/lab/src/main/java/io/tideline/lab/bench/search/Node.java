package io.tideline.lab.bench.search;

import io.tideline.client.BatchingAppender;
import io.tideline.client.BatchingOptions;
import io.tideline.client.IdentifierType;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.search.Query;
import io.tideline.client.search.SearchSpec;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.NodeFigures;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.WorkDirectory;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * One server process with a fresh directory, and a client of it.
 *
 * <p>Threading: confined, but for {@link #client}. Lifetime: {@link #close} kills it.
 */
final class Node implements AutoCloseable {

  /** Of every build there is. */
  private static final String MAIN_CLASS = "io.tideline.tools.Main";

  /** While merges catch up, writes are held back for seconds. */
  private static final Duration DEADLINE = Duration.ofSeconds(120);

  /** Enough that batches are full. */
  private static final int APPENDS_IN_FLIGHT = 8_192;

  private static final int BATCHES_IN_FLIGHT = 8;

  private final Chat chat;
  private final LocalCluster process;
  private final TidelineClient client;

  private Node(Chat chat, LocalCluster process) {
    this.chat = chat;
    this.process = process;
    this.client = process.connect(DEADLINE);
  }

  /** Of this build. */
  static Node start(Bench bench) throws IOException {
    // A slow search is measured to its end.
    long millis = DEADLINE.toMillis();
    return start(
        bench,
        System.getProperty("java.class.path"),
        List.of("limits.search_ms_max=" + millis, "grpc.wait_ms_max=" + millis));
  }

  static Node start(Bench bench, String classPath) throws IOException {
    return start(bench, classPath, List.of());
  }

  private static Node start(Bench bench, String classPath, List<String> settings)
      throws IOException {
    LocalCluster process =
        bench
            .directory()
            .below(String.valueOf(bench.newDirectory("node").getFileName()))
            .cluster(1, settings, launch(classPath));
    try {
      var _ = process.startAll();
      return new Node(bench.chat(), process);
    } catch (IOException | RuntimeException e) {
      process.close();
      throw e;
    }
  }

  private static JavaLaunch launch(String classPath) {
    JavaLaunch own = JavaLaunch.likeThisProcess(MAIN_CLASS, WorkDirectory.NODE_HEAP);
    List<String> options = new ArrayList<>(own.jvmOptions());
    // It fits one build only.
    options.removeIf(option -> option.startsWith("-XX:AOTCache="));
    // The time of a thread that has ended can no longer be told from that of the others.
    options.add("-XX:-UseDynamicNumberOfCompilerThreads");
    return new JavaLaunch(own.java(), options, classPath, MAIN_CLASS);
  }

  TidelineClient client() {
    return client;
  }

  /** A client with a connection of its own; the caller closes it. */
  TidelineClient connect() {
    return process.connect(DEADLINE);
  }

  /** Creates a store of conversations with one partition. */
  void createStore(String name, boolean isIndexed) {
    create(
        StoreSpec.builder(name).identifierField("conversation", IdentifierType.STRING), isIndexed);
  }

  void create(StoreSpec.Builder store, boolean isIndexed) {
    StoreSpec spec = (isIndexed ? store.messageIndex(Chat.INDEX) : store).replicas(1).build();
    var _ = BenchStore.create(process.endpoints(), spec);
    if (isIndexed) {
      var _ = client.stores().awaitIndexes(spec.name(), DEADLINE);
    }
  }

  /**
   * Appends the messages {@code [from, to)} of the chat in batches, as fast as they are taken.
   *
   * @param progress told the number of each
   * @throws ToolException if one was not acknowledged in the end
   */
  void append(String store, long from, long to, LongConsumer progress) throws InterruptedException {
    Semaphore free = new Semaphore(APPENDS_IN_FLIGHT);
    AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    try (BatchingAppender appender =
        client.batchingAppender(BatchingOptions.defaults().withMaxInFlight(BATCHES_IN_FLIGHT))) {
      for (long number = from; number < to && failure.get() == null; number++) {
        Chat.Line line = chat.line(number);
        free.acquire();
        var _ =
            appender
                .add(Chat.timeline(store, line.conversation()), line.message())
                .whenComplete(
                    (_, error) -> {
                      failure.compareAndSet(null, error);
                      free.release();
                    });
        progress.accept(number);
      }
      free.acquire(APPENDS_IN_FLIGHT);
    }
    Throwable failed = failure.get();
    if (failed != null) {
      throw new ToolException(
          ExitCode.FAILED,
          "an append failed: " + failed.getMessage(),
          "Keep the node's log with --directory, and look at it.",
          failed);
    }
  }

  /** Returns when all that was acknowledged is indexed, which a search waits for. */
  void awaitIndexed(String store) {
    var _ = client.search().messages(SearchSpec.builder(store, Query.all()).limit(1).build());
  }

  void awaitQuiet() throws IOException, InterruptedException {
    Bench.awaitQuiet(this::cpuNanos);
  }

  /**
   * CPU time of the process without that of the JVM's compilers, which work for minutes after a
   * start and then no more.
   */
  long cpuNanos() throws IOException {
    ProcessSample sample = ProcessSample.of(ProcessSample.PROCESSES, process.pid(0));
    return TimeUnit.MILLISECONDS.toNanos(sample.cpuMillis()) - compilerNanos(sample);
  }

  static long compilerNanos(ProcessSample jvm) {
    return jvm.threadCpuMillis().entrySet().stream()
        .filter(thread -> thread.getKey().contains("CompilerThre")) // Linux cuts names.
        .mapToLong(thread -> TimeUnit.MILLISECONDS.toNanos(thread.getValue()))
        .sum();
  }

  long metric(String name) throws IOException, InterruptedException {
    return NodeFigures.of(process.httpEndpoint(0)).sum(name);
  }

  long liveHeapBytes() throws IOException, InterruptedException {
    return NodeFigures.liveHeapBytes(process, 0);
  }

  /** Mapped regions of the process, of which Linux allows 65,530. */
  long maps() throws IOException {
    return Files.readAllLines(ProcessSample.PROCESSES.resolve(process.pid(0) + "/maps")).size();
  }

  @Override
  public void close() throws IOException {
    try (process) {
      client.close();
    }
  }
}
