package io.tideline.lab.torture;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tideline.lab.LabMain;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.node.JavaLaunch;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs that do not come to a verdict, on a machine without any programs. */
@Tag("long")
final class TortureCommandTest {

  @TempDir private Path directory;

  private Process torture;

  @AfterEach
  void stop() {
    torture.destroy();
  }

  /** A user may not cut lines, and root lacks the program for it. */
  @Test
  void aRunWhoseOnlyFaultIsImpossibleDoesNotPass() throws Exception {
    start("--faults=cut", "--seconds=1");

    assertThat(printedInTheEnd()).contains("--faults: nothing is left");
    assertThat(torture.exitValue()).isEqualTo(ExitCode.USAGE);
    assertThat(directory.resolve("run").toFile().list()).isNullOrEmpty();
  }

  @Test
  void oneThatIsInterruptedSaysWhatItLeaves() throws Exception {
    start("--faults=kill");
    await().atMost(Duration.ofMinutes(1)).until(() -> torture.children().findAny().isPresent());

    torture.destroy();

    assertThat(printedInTheEnd()).contains("kept in " + directory.resolve("run"));
  }

  private void start(String... options) throws IOException {
    JavaLaunch launch = JavaLaunch.likeThisProcess(LabMain.class.getName(), "256m");
    ProcessBuilder builder =
        new ProcessBuilder(
                launch.command(List.of("torture", "--directory=" + directory.resolve("run"))))
            .redirectErrorStream(true)
            .redirectOutput(directory.resolve("printed").toFile());
    builder.command().addAll(List.of(options));
    builder.environment().put("PATH", directory.toString());
    torture = builder.start();
  }

  private String printedInTheEnd() throws Exception {
    assertThat(torture.waitFor(2, TimeUnit.MINUTES)).isTrue();
    return Files.readString(directory.resolve("printed"));
  }
}
