package io.tideline.lab.bench.replication;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tideline.client.PartitionStatus;
import io.tideline.client.RestoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.lab.LabCommand;
import io.tideline.lab.bench.BenchStore;
import io.tideline.lab.bench.JavaHeap;
import io.tideline.lab.bench.NodeFigures;
import io.tideline.lab.bench.Shell;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.node.LocalCluster;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.LongSupplier;
import java.util.stream.IntStream;

/** What {@link BackupBenchCommand} does to its node. Confined to one thread. */
final class BackupSteps implements AutoCloseable {

  /** As many as one call asks the heads of. */
  static final int TIMELINES = 1_000;

  private static final String RESTORED = "restored";
  private static final double MEBIBYTE = 1 << 20;

  interface Step {
    void run() throws IOException, InterruptedException;
  }

  /**
   * The most that the node had.
   *
   * @param heapBytes after a full collection
   * @param nativeBytes resident outside the heap, with memtables and caches
   */
  record Memory(long heapBytes, long nativeBytes) {
    Memory minus(Memory idle) {
      return new Memory(heapBytes - idle.heapBytes, nativeBytes - idle.nativeBytes);
    }

    void putInto(ObjectNode json, String name) {
      json.put(name + "_heap_mib", LabCommand.rounded(heapBytes / MEBIBYTE));
      json.put(name + "_native_mib", LabCommand.rounded(nativeBytes / MEBIBYTE));
    }
  }

  private final LocalCluster node;
  private final Path target;
  private final Path copy;
  private final LongSupplier nanoClock;
  private final TidelineClient client;
  private boolean isRestored;

  BackupSteps(LocalCluster node, Path directory, LongSupplier nanoClock) {
    this.node = node;
    this.target = directory.resolve("backup");
    this.copy = directory.resolve("copy");
    this.nanoClock = nanoClock;
    this.client = node.connect(Duration.ofMinutes(5));
  }

  /** Puts everything into tables. A first backup waits for the compactions that this starts. */
  void settle() throws IOException, InterruptedException {
    clear();
    long before;
    do {
      before = compactedBytes();
      backUp();
    } while (compactedBytes() != before);
  }

  private long compactedBytes() throws IOException, InterruptedException {
    return NodeFigures.of(node.httpEndpoint(0)).sum("tideline_engine_compacted_bytes_total");
  }

  /** Deletes what earlier steps have made, and leaves the disk nothing to write. */
  void clear() throws IOException, InterruptedException {
    dropRestored();
    delete(target);
    delete(copy);
    sync();
  }

  private static void delete(Path folder) throws IOException {
    if (Files.exists(folder)) {
      FileTrees.deleteTree(folder);
    }
  }

  private void dropRestored() {
    if (isRestored) {
      var _ = client.stores().drop(RESTORED);
      client.stores().purge(RESTORED);
      isRestored = false;
    }
  }

  void copy() throws IOException, InterruptedException {
    // A file system that can share blocks would otherwise copy nothing.
    String partitions = node.data(0).resolve("partitions").toString();
    var _ = Shell.run("cp", "-r", "--reflink=never", partitions, copy.toString());
  }

  void sync() throws IOException, InterruptedException {
    var _ = Shell.run("sync", "--file-system", node.data(0).toString());
  }

  /** A full backup. */
  void backUp() throws IOException {
    delete(target);
    var _ = client.backups().create(target.toString());
  }

  /** Of the last backup, beside the live store. */
  void restore() {
    dropRestored();
    var _ =
        client
            .restores()
            .restore(
                RestoreSpec.from(target.toString())
                    .withStore(BenchStore.NAME)
                    .withNewName(RESTORED));
    isRestored = true;
  }

  /** Ids are dense, and a restored timeline keeps its last id until its next append. */
  long restoredEntries() {
    return client
        .heads(
            RESTORED,
            IntStream.range(0, TIMELINES)
                .mapToObj(i -> BenchStore.timeline(i).identifier())
                .toList())
        .stream()
        .mapToLong(head -> head.orThrow().lastSequenceId())
        .sum();
  }

  long tableBytes() {
    return client.admin().partitions(BenchStore.NAME).stream()
        .mapToLong(PartitionStatus::tableBytes)
        .sum();
  }

  double seconds(Step step) throws IOException, InterruptedException {
    long start = nanoClock.getAsLong();
    step.run();
    return (nanoClock.getAsLong() - start) / 1e9;
  }

  /** Repeats a step without a pause until the samples are taken, since one may be over sooner. */
  Memory memoryDuring(Step step, int samples) throws IOException, InterruptedException {
    FutureTask<Memory> sampled = new FutureTask<>(() -> mostOf(samples));
    Thread sampler = Thread.ofVirtual().name("memory-samples").start(sampled);
    try {
      do {
        step.run();
      } while (!sampled.isDone());
      return sampled.get();
    } catch (ExecutionException e) {
      throw new IOException("the node's memory cannot be measured: " + e.getCause(), e);
    } finally {
      sampler.interrupt();
    }
  }

  Memory mostOf(int samples) throws IOException, InterruptedException {
    long heap = 0;
    long outside = 0;
    for (int i = 0; i < samples; i++) {
      heap = Math.max(heap, NodeFigures.liveHeapBytes(node, 0));
      outside = Math.max(outside, JavaHeap.residentBytesOutside(node.pid(0)));
    }
    return new Memory(heap, outside);
  }

  @Override
  public void close() {
    client.close();
  }
}
