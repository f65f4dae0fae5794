package io.tideline.lab.bench.messenger;

import io.tideline.lab.bench.DeviceWrites;
import io.tideline.lab.bench.ProcessSample;
import io.tideline.lab.bench.ProcessUse;
import io.tideline.lab.bench.peers.Callers;
import io.tideline.lab.bench.peers.Tally;
import io.tideline.lab.bench.peers.Turn;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongConsumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** One system with its messenger and its turns so far. Its server is halted between these calls. */
final class Side {

  /** What a system holds, and what it has written since its first {@link #settleOnDisk}. */
  record Disk(long messages, long storedBytes, long writtenBytes) {}

  private interface Load {
    Turn.Result run(LongConsumer call) throws InterruptedException;
  }

  private final Server server;
  private final Application application;
  private final Callers callers;
  private final LongSupplier nanoClock;
  private final Map<Workload, List<Figures.Measured>> turns = new EnumMap<>(Workload.class);
  private long operations;

  /** At the end of the last turn; null before the first. */
  private @Nullable List<ProcessSample> lastSample;

  private long lastEndNanos;

  /** Null while writes are not counted. */
  private @Nullable DeviceWrites device;

  private long writtenBytes;

  Side(Server server, Application application, Callers callers, LongSupplier nanoClock) {
    this.server = server;
    this.application = application;
    this.callers = callers;
    this.nanoClock = nanoClock;
  }

  String name() {
    return server.name();
  }

  void connectDevices(List<Workload> workloads) throws IOException, InterruptedException {
    server.resume();
    application.connectDevices(workloads, callers);
    server.halt();
  }

  /** Makes the next operations until the count or the time is reached, and returns how many. */
  long takeTurn(Workload workload, long count, Duration length)
      throws IOException, InterruptedException {
    return takeTurn(workload, call -> callers.run(workload.callers(), count, length, call));
  }

  void takeTurnAtRate(Workload workload, double perSecond, Duration length)
      throws IOException, InterruptedException {
    int count = (int) Math.ceil(perSecond * length.toNanos() / 1e9);
    var _ = takeTurn(workload, call -> callers.atRate(count, perSecond, call));
  }

  private long takeTurn(Workload workload, Load load) throws IOException, InterruptedException {
    long first = operations;
    Map<RaftWork, Double> workBefore = raftWork(workload);
    long writtenBefore = deviceBytes();
    Drain drain = Drain.ofAllProcesses(nanoClock);
    List<ProcessSample> before = server.sample();
    server.resume();
    long clientBefore = ProcessUse.ownCpuNanos();
    long start = nanoClock.getAsLong();
    Figures.Pause pause =
        lastSample == null || workload == Workload.FIRST_MINUTE
            ? new Figures.Pause(0, 0)
            : new Figures.Pause(
                start - lastEndNanos,
                ProcessSample.sum(before).cpuMillis() - ProcessSample.sum(lastSample).cpuMillis());
    application.beginTurn(workload);
    Turn.Result calls = load.run(number -> application.operate(workload, first + number));
    long nanos = nanoClock.getAsLong() - start;
    if (workload.writes()) {
      nanos += drain.nanos(application::settle);
    }
    Turn.Result settled = new Turn.Result(calls.operations(), nanos, calls.latencyMicros());
    long clientNanos = ProcessUse.ownCpuNanos() - clientBefore;
    server.halt();
    lastSample = server.sample();
    lastEndNanos = nanoClock.getAsLong();
    turns(workload)
        .add(
            new Figures.Measured(
                settled,
                before,
                lastSample,
                clientNanos,
                application.messages(),
                application.takeLateness(),
                workBefore,
                raftWork(workload),
                pause));
    writtenBytes += deviceBytes() - writtenBefore;
    operations += calls.operations();
    return calls.operations();
  }

  /** A node's first answer about metrics takes seconds, which would spoil its first minute. */
  private Map<RaftWork, Double> raftWork(Workload workload)
      throws IOException, InterruptedException {
    return workload == Workload.FIRST_MINUTE ? Map.of() : server.raftWork();
  }

  private long deviceBytes() throws IOException, InterruptedException {
    return device == null ? 0 : device.bytes();
  }

  /**
   * Flushes, and waits for the compactions that follow. From now on, what the directory's device
   * writes in this system's turns is counted.
   */
  Disk settleOnDisk(Path directory, Consumer<String> progress)
      throws IOException, InterruptedException {
    device = DeviceWrites.of(directory).orElse(null);
    long writtenBefore = deviceBytes();
    server.resume();
    server.flush();
    Contest.awaitRest(server, progress);
    long stored = server.diskBytes();
    server.halt();
    writtenBytes += deviceBytes() - writtenBefore;
    return new Disk(application.messages(), stored, writtenBytes);
  }

  void audit() throws IOException, InterruptedException {
    server.resume();
    application.audit(callers);
    server.halt();
  }

  /** Whether the JIT compilers have left the last turn alone, or so many operations were made. */
  boolean isWarm(Workload workload, long operationsMax) {
    List<Figures.Measured> all = turns(workload);
    return all.stream().mapToLong(turn -> turn.calls().operations()).sum() >= operationsMax
        || (!all.isEmpty()
            && ofLastTurns(workload, 1).compilingPercent() < Tally.WARM_COMPILING_PERCENT);
  }

  /** 0 before the first. */
  long nanosOfLastTurn(Workload workload) {
    return turns(workload).isEmpty() ? 0 : turns(workload).getLast().calls().nanos();
  }

  Figures ofLastTurns(Workload workload, int count) {
    List<Figures.Measured> all = turns(workload);
    return new Figures(all.subList(all.size() - count, all.size()));
  }

  private List<Figures.Measured> turns(Workload workload) {
    return turns.computeIfAbsent(workload, _ -> new ArrayList<>());
  }
}
