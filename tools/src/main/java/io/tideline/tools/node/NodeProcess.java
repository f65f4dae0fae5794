package io.tideline.tools.node;

import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineClientBuilder;
import io.tideline.client.TidelineException;
import io.tideline.tools.cli.ShutdownHooks;
import io.tideline.tools.data.Reachability;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;

/**
 * A child process with a node in it. Ended by its process id and nothing else.
 *
 * <p>Lifetime: from {@link #start} until {@link #kill}, {@link #stop} or {@link #release}; until
 * then a shutdown hook kills the child when this process ends, however it ends short of a kill -9,
 * so that no node is left behind unasked.
 */
public final class NodeProcess implements AutoCloseable {
  private static final Duration KILL_TIMEOUT = Duration.ofSeconds(10);
  private static final Duration PROBE = Duration.ofMillis(500);
  private static final Duration PORT_LOOK = Duration.ofMillis(25);
  private static final int LOG_LINES_SHOWN = 15;

  private final Process process;
  private final Path log;
  private final Thread killHook;
  private volatile boolean released;

  private NodeProcess(Process process, Path log) {
    this.process = process;
    this.log = log;
    this.killHook = new Thread(process::destroyForcibly, "tideline-kill-child-" + process.pid());
  }

  /**
   * Starts a child.
   *
   * @param arguments of the main class, for example {@code server --data DIR}
   * @param log file that its output is appended to
   */
  public static NodeProcess start(JavaLaunch launch, List<String> arguments, Path log)
      throws IOException {
    return start(launch.command(arguments), log);
  }

  /** The same for a server that is any program. */
  public static NodeProcess start(List<String> command, Path log) throws IOException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")))
            .redirectOutput(ProcessBuilder.Redirect.appendTo(log.toFile()))
            .start();
    NodeProcess started = new NodeProcess(process, log);
    try {
      Runtime.getRuntime().addShutdownHook(started.killHook);
    } catch (IllegalStateException shuttingDown) {
      process.destroyForcibly();
      throw new IOException("this process is ending; no node was left behind", shuttingDown);
    }
    return started;
  }

  public long pid() {
    return process.pid();
  }

  public boolean isAlive() {
    return process.isAlive();
  }

  /**
   * Waits until a node answers; false if its process has ended or patience has.
   *
   * @param endpoint where it takes calls
   */
  public boolean awaitAnswer(String endpoint, BooleanSupplier isTooLate) {
    return awaitAnswer(TidelineClient.builder(), endpoint, isTooLate);
  }

  /** The same, asking with the credentials of a client. */
  boolean awaitAnswer(TidelineClientBuilder client, String endpoint, BooleanSupplier isTooLate) {
    // A client that was refused comes back only after up to a second.
    while (Reachability.whyAbsent(endpoint).isPresent()) {
      if (!isAlive() || isTooLate.getAsBoolean()) {
        return false;
      }
      LockSupport.parkNanos(PORT_LOOK.toNanos());
    }
    try (TidelineClient probe = client.addresses(endpoint).deadline(PROBE).build()) {
      while (!answers(probe)) {
        if (!isAlive() || isTooLate.getAsBoolean()) {
          return false;
        }
      }
    }
    return true;
  }

  private static boolean answers(TidelineClient probe) {
    try {
      probe.stores().list();
      return true;
    } catch (TidelineException notYet) {
      // The client has retried until its deadline; the caller asks again.
      return false;
    }
  }

  /** The last lines of its output, to end a sentence that says what is wrong. */
  public String endOfLog() throws IOException {
    List<String> lines = Files.readAllLines(log);
    return "; the end of its log:\n    "
        + String.join(
            "\n    ", lines.subList(Math.max(0, lines.size() - LOG_LINES_SHOWN), lines.size()));
  }

  /** Exit code of a process that has ended. */
  public int exitCode() {
    return process.exitValue();
  }

  /** As {@code kill -9}: the process gets no chance to do anything. Returns when it is gone. */
  public void kill() throws IOException, InterruptedException {
    process.destroyForcibly();
    if (!process.waitFor(KILL_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
      throw new IOException(
          "process "
              + process.pid()
              + " is still there "
              + KILL_TIMEOUT.toSeconds()
              + " s after kill -9");
    }
    forgetHook();
  }

  /**
   * Asks it to stop, and kills it if it has not within {@code timeout}; true if it stopped itself.
   */
  public boolean stop(Duration timeout) throws IOException, InterruptedException {
    process.destroy();
    if (process.waitFor(timeout.toMillis(), TimeUnit.MILLISECONDS)) {
      forgetHook();
      return true;
    }
    kill();
    return false;
  }

  /** Leaves it running when this process ends. */
  public void release() {
    released = true;
    forgetHook();
  }

  private void forgetHook() {
    var _ = ShutdownHooks.forget(killHook);
  }

  /** Kills it unless it was released. */
  @Override
  public void close() {
    if (!released && process.isAlive()) {
      process.destroyForcibly();
    }
    forgetHook();
  }
}
