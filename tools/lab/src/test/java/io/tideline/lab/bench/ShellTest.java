package io.tideline.lab.bench;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShellTest {

  /** A process that was ended by signal 9. */
  private static final int EXIT_KILLED = 128 + 9;

  /** A minimal Debian has no program {@code kill}: that is in the package procps. */
  @Test
  void signalsNeedNoProgramOnThePath(@TempDir Path empty) throws Exception {
    ProcessBuilder builder =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                SelfKiller.class.getName())
            .redirectErrorStream(true);
    builder.environment().put("PATH", empty.toString());

    Process process = builder.start();
    String said = new String(process.getInputStream().readAllBytes(), UTF_8);

    assertThat(process.waitFor()).as(said).isEqualTo(EXIT_KILLED);
  }

  @Test
  void aCommandThatCtrlCEndsIsRunOnceMore(@TempDir Path directory) throws Exception {
    String endsAtFirst = "test -e \"$0\" || { : > \"$0\"; exit $1; }; echo done";

    assertThat(Shell.run("/bin/sh", "-c", endsAtFirst, directory + "/a", "130"))
        .isEqualTo("done\n");
    assertThat(Shell.run("/bin/sh", "-c", endsAtFirst, directory + "/hung-up", "129"))
        .isEqualTo("done\n");
    assertThatIOException()
        .isThrownBy(() -> Shell.run("/bin/sh", "-c", endsAtFirst, directory + "/b", "1"))
        .withMessageContaining("ended with 1");
    assertThatIOException()
        .isThrownBy(() -> Shell.run("/bin/sh", "-c", "exit 130"))
        .withMessageContaining("ended with 130");
  }

  static final class SelfKiller {

    private SelfKiller() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
      Shell.signal(ProcessHandle.current().pid(), "KILL");
    }
  }
}
