package io.tideline.it.packages;

import static org.assertj.core.api.Assertions.assertThat;

import io.tideline.it.harness.ChildProcess;
import io.tideline.it.harness.Nodes;
import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.NullMarked;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;

/** Processes with the commands and settings of the Compose file. */
@NullMarked
@Tag("long")
class ComposeIT {

  private static final Duration PATIENCE = Duration.ofMinutes(3);
  private static final String READY = " ready: ";

  @RegisterExtension final Nodes nodes = new Nodes();

  @Test
  void theClusterIsFoundedOnceGrowsAndRenewsItsCertificate() throws IOException {
    List<String> founders = List.of("node-1", "node-2", "node-3");
    try (ComposeProject project = new ComposeProject(nodes.directory())) {
      succeeded(project.start("certs"));
      assertThat(project.volume("tls").resolve("ca.key")).doesNotExist();
      List<ChildProcess> running = up(project, founders, READY);
      succeeded(project.checkHealth("node-2"));
      succeeded(project.onHost("store create inbox --id user:string --replicas 3 --timeout 1m"));
      succeeded(project.onHost("timeline append inbox ana --field text=hello --timeout 1m"));

      succeeded(project.start("cli", "certs", "renew"));
      succeeded(project.start("certs"));
      ChildProcess fourth = up(project, List.of("node-4"), READY).getFirst();
      running.forEach(node -> node.awaitOutput("new certificates are in use", PATIENCE));
      assertThat(succeeded(project.start("cli", "node", "list"))).contains("node-4");
      assertThat(
              succeeded(project.start("cli", "timeline", "scan", "inbox", "ana", "--timeout=1m")))
          .contains("hello");

      // No node that runs knows of the cluster, and `up` runs the service certs again.
      running.forEach(ChildProcess::kill9);
      fourth.kill9();
      for (String founder : founders) {
        Files.move(project.volume(founder), project.volume("lost-" + founder));
      }
      succeeded(project.start("certs"));
      up(project, founders, "not joined yet");
      for (String founder : founders) {
        assertThat(project.volume(founder).resolve("node/IDENTITY")).doesNotExist();
      }
    }
  }

  private static List<ChildProcess> up(
      ComposeProject project, List<String> services, String awaited) throws IOException {
    List<ChildProcess> started = new ArrayList<>();
    for (String service : services) {
      started.add(project.start(service));
    }
    started.forEach(node -> node.awaitOutput(awaited, PATIENCE));
    return started;
  }

  private static String succeeded(ChildProcess command) {
    assertThat(command.awaitExit(PATIENCE)).as(command::output).isZero();
    return command.output();
  }
}
