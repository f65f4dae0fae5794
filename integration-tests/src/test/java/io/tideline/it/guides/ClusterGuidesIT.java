package io.tideline.it.guides;

import io.tideline.it.harness.Nodes;
import java.io.IOException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.extension.RegisterExtension;

/** The operators' part of {@link GuidesIT}, in a class of its own so that both run at once. */
@Tag("slow")
final class ClusterGuidesIT {

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  @EnabledOnOs(value = OS.LINUX, disabledReason = "needs 127.0.0.2 and more")
  void threeMachinesAndTheirSecondDay() throws IOException {
    Tally tally = new Tally();
    try (Reader reader = new Reader(nodes.directory(), tally)) {
      reader.follow("three-machines.md");
      reader.follow("day-2.md");
    }
    tally.print("blocks of commands");
  }
}
