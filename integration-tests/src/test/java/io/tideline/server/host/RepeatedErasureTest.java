package io.tideline.server.host;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.lsm.testing.CrashFileSystem;
import io.tideline.manager.PartitionDescriptor;
import io.tideline.server.command.Command;
import io.tideline.server.command.result.CommandResult;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** The node that was called and the catalog's leader may both deliver an erasure. */
@Tag("slow")
final class RepeatedErasureTest {

  @Test
  void aRepetitionDoesNotBringTheIdentifierBackIntoTheLog() throws Exception {
    Path directory = Path.of("/data");
    CrashFileSystem disk = new CrashFileSystem(CrashFileSystem.Order.ORDERED);
    disk.createDirectories(directory);
    try (HostFixture node = new HostFixture(disk, HostFixture.settings(directory), 1_000_000)) {
      PartitionDescriptor partition =
          node.create("chat", HostFixture.DENSE).partitions().getFirst();
      node.append("chat", "ana", "", "text");
      Command erase = new Command.Erase(1, new byte[16], List.of(HostFixture.bytes("ana")));
      HostFixture.applied(node.host.router().routed(partition).execute(erase));
      assertThat(node.read("chat", "ana")).isEmpty();
      long applied = node.replica("chat", "ana").status().appliedIndex();

      assertThat(HostFixture.applied(node.host.router().routed(partition).execute(erase)))
          .isEqualTo(CommandResult.Done.INSTANCE);

      assertThat(node.replica("chat", "ana").status().appliedIndex()).isEqualTo(applied);
    }
  }
}
