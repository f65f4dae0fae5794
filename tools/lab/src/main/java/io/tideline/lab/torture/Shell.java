package io.tideline.lab.torture;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.TimeUnit;

/** Runs the system's own tools. */
final class Shell {

  private static final long SECONDS_MAX = 20;

  private Shell() {}

  /** Whether this process may change networks and mounts. */
  static boolean isRoot() {
    return "root".equals(System.getProperty("user.name"));
  }

  /**
   * Runs a command to its end.
   *
   * @throws IOException if it fails, with what it said
   */
  static void run(String... command) throws IOException, InterruptedException {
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
    if (process.exitValue() != 0) {
      throw new IOException(List.of(command) + " failed: " + said.strip());
    }
  }

  /** As {@link #run}; a failure is of no interest: what it would undo is undone already. */
  static boolean succeeds(String... command) {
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

  /** Sends a signal to a process, by the shell: a minimal system has no program {@code kill}. */
  static void signal(long pid, String signal) throws IOException, InterruptedException {
    run("/bin/sh", "-c", "kill -s " + signal + " " + pid);
  }
}
