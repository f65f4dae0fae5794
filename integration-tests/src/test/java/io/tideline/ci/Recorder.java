package io.tideline.ci;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.nio.file.StandardOpenOption.APPEND;

import io.tideline.ci.Result.Outcome;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.UniqueId;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;

/** Appends a {@link Result} for each test and class to a file that all test JVMs share. */
public final class Recorder implements TestExecutionListener {

  /** Absent in a JVM that a test starts, whose tests may be meant to fail. */
  private static final String FILE = System.getProperty("tideline.test.results");

  // The segments of a test's unique id, after that of the engine.
  private static final int CLASS = 1;
  private static final int METHOD = 2;

  // Of /proc/self/stat after the command's name: user and system time, then those of children.
  private static final int TIMES_START = 11;
  private static final int TIMES_END = 15;
  private static final long TICK_MILLIS = 10;

  private record Moment(long millis, long cpuMillis) {}

  private final Map<UniqueId, Moment> starts = new ConcurrentHashMap<>();

  @Override
  public void executionStarted(TestIdentifier test) {
    if (isClass(test)) {
      write(test, Outcome.STARTED, "");
    }
    starts.put(test.getUniqueIdObject(), now());
  }

  @Override
  public void executionSkipped(TestIdentifier test, String reason) {
    write(test, Outcome.SKIPPED, reason);
  }

  @Override
  public void executionFinished(TestIdentifier test, TestExecutionResult result) {
    Outcome outcome =
        switch (result.getStatus()) {
          case SUCCESSFUL -> Outcome.PASSED;
          case FAILED -> Outcome.FAILED;
          case ABORTED -> Outcome.SKIPPED;
        };
    if (test.isTest() || isClass(test) || outcome != Outcome.PASSED) {
      write(test, outcome, result.getThrowable().map(Throwable::toString).orElse(""));
    }
  }

  private static boolean isClass(TestIdentifier test) {
    return test.getUniqueIdObject().getSegments().size() == CLASS + 1;
  }

  private void write(TestIdentifier test, Outcome outcome, String detail) {
    if (FILE == null) {
      return;
    }
    Moment end = now();
    Moment start = starts.getOrDefault(test.getUniqueIdObject(), end);
    Result result =
        new Result(
            segment(test, CLASS),
            segment(test, METHOD).replaceFirst("\\(.*", ""),
            outcome,
            end.millis - start.millis,
            end.cpuMillis - start.cpuMillis,
            detail);
    try {
      Files.write(Path.of(FILE), result.toLine().getBytes(UTF_8), APPEND);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static String segment(TestIdentifier test, int index) {
    // A parameterized class has a segment for each set of arguments, before that of the method.
    var segments =
        test.getUniqueIdObject().getSegments().stream()
            .filter(one -> !one.getType().equals("class-template-invocation"))
            .toList();
    return index < segments.size() ? segments.get(index).getValue() : "";
  }

  private static Moment now() {
    try {
      String stat = Files.readString(Path.of("/proc/self/stat"));
      String[] fields = stat.substring(stat.lastIndexOf(") ") + 2).split(" ");
      long ticks = Arrays.stream(fields, TIMES_START, TIMES_END).mapToLong(Long::parseLong).sum();
      return new Moment(System.nanoTime() / 1_000_000, ticks * TICK_MILLIS);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
