package io.tideline.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.client.IdentifierType;
import io.tideline.client.Message;
import io.tideline.client.StoreSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TimelineKey;
import io.tideline.it.harness.NodeConfig;
import io.tideline.it.harness.Nodes;
import io.tideline.it.harness.ServerProcess;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The JVM's switch for huge pages also holds for the memory that the engine takes by itself. */
@Tag("slow")
class HugePagesIT {

  @RegisterExtension final Nodes nodes = new Nodes();

  @ParameterizedTest
  @CsvSource({"+, true", "-, false"})
  void nodeAsksForHugePagesUnlessTheyAreSwitchedOff(String sign, boolean asks) throws IOException {
    NodeConfig usual = NodeConfig.shortLived();
    List<String> options = new ArrayList<>(usual.jvmOptions());
    options.add("-XX:" + sign + "UseTransparentHugePages");
    ServerProcess node = nodes.start(new NodeConfig(options, usual.settings()));
    try (TidelineClient client = TidelineClient.connect(node.endpoint())) {
      client
          .stores()
          .create(StoreSpec.builder("s").identifierField("a", IdentifierType.STRING).build());
      client.append(TimelineKey.of("s", "a"), Message.of("text", "fills a memtable's first slab"));
    }

    List<String> mappings =
        Files.readAllLines(Path.of("/proc", "" + node.process().pid(), "smaps"));
    assertThat(mappings.stream().anyMatch(line -> line.matches("VmFlags:.* hg .*")))
        .isEqualTo(asks);
    node.stop();
  }
}
