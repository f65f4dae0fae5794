package io.tideline.lab.bench;

import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the system's own tools. */
public final class Shell {

  private static final long SECONDS_MAX = 20;

  /** Of a process that SIGHUP or SIGINT has ended. */
  private static final List<Integer> EXITS_BY_TERMINAL = List.of(128 + 1, 128 + 2);

  private record Ended(int exitCode, String said) {}

  private Shell() {}

  /** Whether this process may change networks and mounts. */
  public static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  /**
   * Runs a command to its end. If Ctrl-C or a hang-up ends it, it is run once more: that reaches
   * all processes of a terminal, also where the caller is to finish its work first.
   *
   * @return what it printed
   * @throws IOException if it fails, with what it said
   */
  public static String run(String... command) throws IOException, InterruptedException {
    Ended ended = runOnce(command);
    if (EXITS_BY_TERMINAL.contains(ended.exitCode())) {
      ended = runOnce(command);
    }
    if (ended.exitCode() != 0) {
      throw new IOException(
          List.of(command) + " ended with " + ended.exitCode() + ": " + ended.said().strip());
    }
    return ended.said();
  }

  private static Ended runOnce(String... command) throws IOException, InterruptedException {
    Process process =
        new ProcessBuilder(command)
            .redirectErrorStream(true)
            .redirectInput(ProcessBuilder.Redirect.from(new java.io.File("/dev/null")))
            .start();
    String said = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
    if (!process.waitFor(SECONDS_MAX, TimeUnit.SECONDS)) {
      process.destroyForcibly();
      throw new IOException(List.of(command) + " does not end");
    }
    return new Ended(process.exitValue(), said);
  }

  /** As {@link #run}; a failure is of no interest: what it would undo is undone already. */
  public static boolean succeeds(String... command) {
    try {
      run(command);
      return true;
    } catch (IOException e) {
      return false;
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return false;
    }
  }

  /** What a Java process prints for a diagnostic command. */
  public static String jcmd(long pid, String command) throws IOException, InterruptedException {
    Path jcmd = Path.of(System.getProperty("java.home"), "bin", "jcmd");
    if (!Files.isExecutable(jcmd)) {
      throw new ToolException(
          ExitCode.CONFIG,
          "there is no " + jcmd + " to look into the nodes",
          "Run this with a JDK.");
    }
    return run(jcmd.toString(), Long.toString(pid), command);
  }

  /** Sends a signal to a process, by the shell: a minimal system has no program {@code kill}. */
  public static void signal(long pid, String signal) throws IOException, InterruptedException {
    run("/bin/sh", "-c", "kill -s " + signal + " " + pid);
  }
}
