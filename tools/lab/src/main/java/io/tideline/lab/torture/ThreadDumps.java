package io.tideline.lab.torture;

import io.tideline.lab.bench.Shell;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Saves what the threads of a node are doing. */
final class ThreadDumps {

  private ThreadDumps() {}

  /**
   * Writes two files whose names begin as {@code prefix}. The first has the platform threads with
   * their locks, and the virtual threads that hold carriers. The second has all virtual threads. If
   * a dump fails, its file says why.
   */
  static void save(long pid, Path prefix) throws IOException, InterruptedException {
    Path file = Path.of(prefix + ".threads.txt");
    try {
      Files.writeString(file, Shell.jcmd(pid, "Thread.print -l"));
      file = Path.of(prefix + ".virtual-threads.txt").toAbsolutePath();
      var _ = Shell.jcmd(pid, "Thread.dump_to_file -overwrite \"" + file + '"');
    } catch (IOException | ToolException failed) {
      Files.writeString(file, "no thread dump: " + failed.getMessage());
    }
  }
}
