package io.tideline.it.harness;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/**
 * Runs the shell script that builds something which many tests share. It needs only the JDK, so
 * that the gate can run such builds ahead of the tests.
 */
final class BuildScript {

  private static final Duration BUILD_MAX = Duration.ofMinutes(30);

  private BuildScript() {}

  /**
   * Stops at the first line that fails, and leaves the output in {@code build.log}.
   *
   * @param what names the result in errors
   * @param arguments the script's $1 and so on
   */
  static void run(String what, Path directory, String script, String... arguments)
      throws IOException {
    Path log = directory.resolve("build.log");
    List<String> words = new ArrayList<>(List.of("sh", "-ec", script, what));
    words.addAll(List.of(arguments));
    ProcessBuilder command =
        new ProcessBuilder(words)
            .directory(directory.toFile())
            .redirectErrorStream(true)
            .redirectOutput(log.toFile());
    command.environment().put("JAVA_HOME", System.getProperty("java.home"));
    Process build = command.start();
    // The caller's lock ends with this JVM, so the build must not go on.
    Runtime.getRuntime().addShutdownHook(new Thread(() -> kill(build), "kill-build"));
    try {
      build.getOutputStream().close();
      if (!build.waitFor(BUILD_MAX) || build.exitValue() != 0) {
        String outcome = build.isAlive() ? "still runs after " + BUILD_MAX : "has failed";
        throw new IOException(
            "the build of %s %s:%n%s".formatted(what, outcome, Files.readString(log)));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IOException("interrupted during the build of " + what, e);
    } finally {
      kill(build);
    }
  }

  private static void kill(Process build) {
    if (build.isAlive()) {
      List<ProcessHandle> children = build.descendants().toList();
      build.destroyForcibly();
      children.forEach(ProcessHandle::destroyForcibly);
    }
  }
}
