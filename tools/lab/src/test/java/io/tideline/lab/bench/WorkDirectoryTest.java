package io.tideline.lab.bench;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tideline.tools.cli.TestSurroundings;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.JavaLaunch;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class WorkDirectoryTest {

  @TempDir private Path temporary;
  private final TestSurroundings surroundings = new TestSurroundings();

  @Test
  void aDirectoryThatWasGivenIsMadeAndStays() throws Exception {
    Path given = temporary.resolve("a").resolve("b");
    try (WorkDirectory directory = new WorkDirectory(surroundings.context(), given)) {
      Files.writeString(directory.path().resolve("log"), "text");
    }
    assertThat(given.resolve("log")).exists();
  }

  @Test
  void theRootOfANewDiskCountsAsEmpty() throws Exception {
    Files.createDirectory(temporary.resolve("lost+found"));

    assertThat(WorkDirectory.unused(temporary)).isEqualTo(temporary);
  }

  @Test
  void aTemporaryOneIsRemovedWithWhatIsInIt() throws Exception {
    Path made;
    try (WorkDirectory directory = new WorkDirectory(surroundings.context(), null)) {
      made = directory.path();
      Files.writeString(made.resolve("log"), "text");
    }
    assertThat(made).doesNotExist();
  }

  @Test
  void aTemporaryOneInAGivenPlaceLeavesOnlyThatPlace() throws Exception {
    Path parent = temporary.resolve("disk");
    try (WorkDirectory directory = WorkDirectory.temporaryIn(surroundings.context(), parent)) {
      assertThat(directory.path()).hasParent(parent);
      Files.writeString(directory.path().resolve("log"), "text");
    }
    assertThat(parent).isEmptyDirectory();
  }

  /** After Ctrl-C a benchmark fails for its dead nodes, and closes what it has open. */
  @Tag("long")
  @Test
  void oneThatIsClosedWhileTheProcessEndsIsRemovedAllTheSame() throws Exception {
    JavaLaunch launch = JavaLaunch.likeThisProcess(Interrupted.class.getName(), "64m");
    Process process =
        new ProcessBuilder(launch.command(List.of(temporary.toString())))
            .redirectErrorStream(true)
            .start();

    assertThat(process.inputReader().lines()).contains("closed");
    assertThat(process.waitFor()).isZero();
    assertThat(temporary).isEmptyDirectory();
  }

  /** A process that closes its directory when its end has begun. */
  static final class Interrupted {
    private Interrupted() {}

    static void main(String[] arguments) throws IOException {
      ToolContext context = ToolContext.ofProcess();
      WorkDirectory directory = WorkDirectory.temporaryIn(context, Path.of(arguments[0]));
      Files.writeString(directory.path().resolve("log"), "text");
      Runtime.getRuntime().addShutdownHook(new Thread(() -> close(directory, context)));
    }

    private static void close(WorkDirectory directory, ToolContext context) {
      try {
        directory.close();
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
      context.err().println("closed");
    }
  }

  @Test
  void whatWouldNotFitIsRefusedWithWhatIsThere() throws Exception {
    try (WorkDirectory directory = new WorkDirectory(surroundings.context(), temporary)) {
      assertThatCode(() -> directory.requireRoom(1)).doesNotThrowAnyException();
      assertThatThrownBy(() -> directory.requireRoom(Long.MAX_VALUE))
          .isInstanceOf(ToolException.class)
          .hasMessageContaining("of disk")
          .hasMessageContaining(temporary.toString());
    }
  }

  @Test
  void aSettingOfTheUserCannotReplaceOneThatTheBenchmarkReports() throws Exception {
    try (WorkDirectory directory = new WorkDirectory(surroundings.context(), null)) {
      directory.giveNodes(List.of("log.segment_bytes=4MiB"));
      WorkDirectory part = directory.below("part");

      assertThat(part.withGiven(List.of("raft.lease_reads=true")))
          .containsExactly("raft.lease_reads=true", "log.segment_bytes=4MiB");
      assertThatThrownBy(() -> part.withGiven(List.of("log.segment_bytes=8MiB")))
          .hasMessageContainingAll("--set", "log.segment_bytes=8MiB");
      part.close();
      assertThat(part.path()).doesNotExist();
    }
  }
}
