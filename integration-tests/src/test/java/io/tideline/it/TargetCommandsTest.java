package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.TidelineClient;
import io.tideline.it.harness.InProcessCli;
import io.tideline.server.node.TestNode;
import io.tideline.tools.cli.ExitCode;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The commands of {@code tideline backup} that work on a target without a cluster. */
class TargetCommandsTest {
  @TempDir Path directory;

  @Test
  void encryptedBackupsAreListedVerifiedAndPruned() throws Exception {
    Path key = directory.resolve("key");
    Path folder = directory.resolve("backups");
    String from = " --from " + folder + " --key-file " + key;
    run("keygen " + key, ExitCode.OK);
    assertThat(run("keygen " + key, ExitCode.CANNOT_CREATE)).contains("exists already");
    assertThat(run("list" + from, ExitCode.NO_INPUT)).contains("does not exist");
    List<String> ids;
    try (TestNode node =
            TestNode.start(
                TestNode.config(directory.resolve("data")).with("backup.key_file=" + key),
                InstantSource.offset(InstantSource.system(), Duration.ofDays(-1)));
        TidelineClient client =
            TidelineClient.builder()
                .addresses(node.server().info().address().grpcAddress())
                .build()) {
      ids =
          Stream.generate(() -> client.backups().create(folder.toString()).backupId())
              .limit(3)
              .toList();
    }

    assertThat(run("list --from " + folder, ExitCode.CONFIG)).contains("are encrypted");
    assertThat(run("list" + from, ExitCode.OK)).contains(ids).contains("can be restored");
    assertThat(run("list -o json" + from, ExitCode.OK).lines()).hasSize(3);
    assertThat(run("verify" + from, ExitCode.OK)).contains("3 backups", "all intact");

    Path progress = Files.createDirectories(folder.resolve("archive")).resolve("progress");
    Files.writeString(progress, "x");
    assertThat(run("list" + from, ExitCode.DATA)).contains(ids).contains(progress + " is damaged");
    assertThat(run("verify" + from, ExitCode.DATA)).doesNotContain("--discard-damaged");
    Files.delete(progress);

    Path damaged = Files.writeString(folder.resolve("backups").resolve(ids.getFirst()), "x");
    assertThat(run("verify" + from, ExitCode.DATA)).contains(damaged + " is damaged");
    String delete = "prune --delete " + ids.getFirst() + from;
    assertThat(run(delete, ExitCode.USAGE)).contains("needs --yes");
    assertThat(run(delete + " --yes", ExitCode.OK)).contains("Kept 2 backups");
    assertThat(run("prune --keep-within 1h --yes -o json" + from, ExitCode.OK))
        .contains("\"kept\":[\"" + ids.getLast() + "\"]");
    assertThat(run("verify -o json" + from, ExitCode.OK)).contains("\"problems\":[]");
  }

  private static String run(String command, int exitCode) {
    return InProcessCli.run(exitCode, "backup " + command);
  }
}
