package io.tideline.lab.bench.peers;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.util.stream.Collectors;

/**
 * Halts a server and its child processes between its turns. It then uses no processor while another
 * is measured, and what it has put off, such as compaction, is left for its own next turn.
 *
 * <p>A shell sends the signals, which Java cannot. It kills the server when its input ends: also if
 * this process is killed, which a halted server would never notice.
 *
 * <p>Threading: confined. Lifetime: close it no later than the server, whose process id may be
 * reused.
 */
public final class Reins implements AutoCloseable {

  private static final String SCRIPT =
      """
      trap '' INT HUP PIPE TERM
      while read -r signal children; do
        last=$children
        kill -s "$signal" $children 2>/dev/null
        kill -s "$signal" "$0" 2>/dev/null; echo $?
      done
      kill -s "$1" "$0"
      kill -s CONT "$0" $last 2>/dev/null
      """;

  private final long pid;
  private final Process shell;
  private final Writer signals;
  private final BufferedReader answers;
  private String children = "";

  public Reins(long pid) throws IOException {
    this(pid, "KILL");
  }

  /** With the name of another signal that ends the server. */
  public Reins(long pid, String lastSignal) throws IOException {
    this.pid = pid;
    this.shell =
        new ProcessBuilder("/bin/sh", "-c", SCRIPT, Long.toString(pid), lastSignal)
            .redirectErrorStream(true)
            .start();
    this.signals = shell.outputWriter(StandardCharsets.US_ASCII);
    this.answers = shell.inputReader(StandardCharsets.US_ASCII);
  }

  public void halt() throws IOException {
    send("STOP");
    // Only now can it start no more of them.
    children =
        ProcessHandle.of(pid).stream()
            .flatMap(ProcessHandle::children)
            .map(child -> " " + child.pid())
            .collect(Collectors.joining());
    send("STOP" + children);
  }

  public void resume() throws IOException {
    send("CONT" + children);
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
