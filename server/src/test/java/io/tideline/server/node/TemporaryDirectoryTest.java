package io.tideline.server.node;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.proto.v1.SequenceMode;
import io.tideline.server.config.NodeConfig;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Native code is unpacked once in a process, so these nodes have processes of their own. */
final class TemporaryDirectoryTest {

  @TempDir private Path directory;

  @Test
  void aNodeThatCouldNotWriteZstdDoesNotStart() throws Exception {
    assertThat(runWithout("engine.compression=zstd"))
        .contains("StartException", "engine.compression", "java.io.tmpdir", "no-such-directory");
  }

  @Test
  @Tag("long")
  void onlyZstdNeedsIt() throws Exception {
    assertThat(runWithout("engine.cold_after_ms=1000")).contains("StartException");
    assertThat(runWithout("engine.compression=lz4")).contains("read 1 after a restart");
  }

  /** What a node prints that has no temporary directory. */
  private String runWithout(String setting) throws Exception {
    Path output = directory.resolve("output");
    Process node =
        new ProcessBuilder(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-Xmx1g",
                "-Djava.io.tmpdir=" + directory.resolve("no-such-directory"),
                "-cp",
                System.getProperty("java.class.path"),
                Child.class.getName(),
                directory.resolve("data").toString(),
                setting)
            .redirectErrorStream(true)
            .redirectOutput(output.toFile())
            .start();
    try {
      assertThat(node.waitFor(60, TimeUnit.SECONDS)).as("the node has ended").isTrue();
    } finally {
      node.destroyForcibly();
    }
    return Files.readString(output);
  }

  /** Writes a table and reads it. */
  static final class Child {

    private Child() {}

    public static void main(String[] args) throws Exception {
      NodeConfig config = TestNode.config(Path.of(args[0])).with(args[1]);
      try (TestNode node = TestNode.start(config, InstantSource.system())) {
        node.createStore("im", SequenceMode.SEQUENCE_MODE_DENSE);
        node.append("im", "a", "x".repeat(1_000));
      }
      try (TestNode node = TestNode.start(config, InstantSource.system())) {
        System.out.println("read " + node.scanned("im", "a") + " after a restart");
      }
      System.exit(0);
    }
  }
}
