package io.tideline.lab.bench.peers;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;

/**
 * Halts a server between its turns. It then uses no processor while another is measured, and what
 * it has put off, such as compaction, is left for its own next turn.
 *
 * <p>A shell sends the signals, which Java cannot. It kills the server when its input ends: also if
 * this process is killed, which a halted server would never notice.
 *
 * <p>Threading: confined. Lifetime: close it before the server is ended.
 */
final class Reins implements AutoCloseable {

  private static final String SCRIPT =
      """
      trap '' INT HUP PIPE
      while read -r signal; do kill -s "$signal" "$0" 2>/dev/null; echo $?; done
      kill -s KILL "$0"
      """;

  private final long pid;
  private final Process shell;
  private final Writer signals;
  private final BufferedReader answers;

  Reins(long pid) throws IOException {
    this.pid = pid;
    this.shell =
        new ProcessBuilder("/bin/sh", "-c", SCRIPT, Long.toString(pid))
            .redirectErrorStream(true)
            .start();
    this.signals = shell.outputWriter(StandardCharsets.US_ASCII);
    this.answers = shell.inputReader(StandardCharsets.US_ASCII);
  }

  void halt() throws IOException {
    send("STOP");
  }

  void resume() throws IOException {
    send("CONT");
  }

  private void send(String signal) throws IOException {
    signals.write(signal + "\n");
    signals.flush();
    if (!"0".equals(answers.readLine())) {
      throw new IOException("the server with process id " + pid + " has ended by itself");
    }
  }

  /** Leaves the server as it is. */
  @Override
  public void close() {
    // Process.destroyForcibly would close the input, too, before the shell is gone.
    var _ = shell.toHandle().destroyForcibly();
    var _ = shell.onExit().join();
  }
}
