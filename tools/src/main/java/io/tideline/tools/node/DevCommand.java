package io.tideline.tools.node;

import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.console.ConsoleAddress;
import io.tideline.server.node.StartException;
import io.tideline.server.node.TidelineServer;
import io.tideline.server.tls.CertificateFolder;
import io.tideline.tools.certs.Issuing;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.PathHint;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

/** {@code tideline dev}. */
@Command(
    name = "dev",
    description = "Run one node or a small cluster for development; says what to try.",
    footer = {
      "",
      "The same node as 'tideline server', with defaults for a laptop: quiet, on localhost only, data",
      "in ./tideline-data. With --nodes 3 or 5 each node is a process of its own, with 512 MiB of heap,",
      "data in DIR/node-N/data, on ports 7420, 7430, ... or free ones. Ctrl-C stops it.",
      "With --secure the certificates are in DIR/certs. Only --set configures the nodes: no file and no",
      "environment variable does.",
      "",
      "Examples:",
      "  tideline dev",
      "  tideline dev --ephemeral",
      "  tideline dev --nodes 3 --ephemeral",
      "  tideline dev --nodes 3 --secure",
      "  tideline dev --data /tmp/t1 --set grpc.port=7430 --set raft.port=0 --set http.port=0",
    })
public final class DevCommand implements Callable<Integer> {

  private final ToolContext context;
  private final String mainClass;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Data directory (default: ./tideline-data).")
  private @Nullable Path data;

  @Option(
      names = "--nodes",
      paramLabel = "N",
      defaultValue = "1",
      description = "How many nodes: 1, 3 or 5 (default: ${DEFAULT-VALUE}).")
  private int nodes;

  @Option(
      names = "--ephemeral",
      description = "Use a temporary directory that is removed when the node stops.")
  private boolean ephemeral;

  @Option(
      names = "--secure",
      description = "Make certificates, and serve only by TLS and only callers with permissions.")
  private boolean secure;

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "A key of the configuration, for example grpc.port=7430; repeat for more.")
  private List<String> settings = new ArrayList<>();

  /**
   * @param mainClass of this program, for the processes of a cluster
   */
  public DevCommand(ToolContext context, String mainClass) {
    this.context = context;
    this.mainClass = mainClass;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    if (ephemeral && data != null) {
      throw new ParameterException(spec.commandLine(), "give --data or --ephemeral, not both");
    }
    if (nodes != 1 && nodes != 3 && nodes != 5) {
      throw new ParameterException(
          spec.commandLine(), "--nodes " + nodes + " is neither 1 nor 3 nor 5");
    }
    Path directory =
        ephemeral
            ? Files.createTempDirectory("tideline-dev-")
            : data == null ? DevDirectory.DEFAULT : data;
    DevDirectory.requireFor(nodes, directory);
    DevDirectory.requireSecure(secure, directory);
    if (nodes != 1) {
      new DevCluster(
              context,
              outputOptions.output(context),
              mainClass,
              directory,
              ephemeral,
              secure,
              nodes,
              settings)
          .run();
      return ExitCode.OK;
    }
    int grpcPort = ServerCommand.ownConfiguration(directory, settings).count(ConfigKey.GRPC_PORT);
    settings.addFirst(DevGateway.setting(0, grpcPort));
    NodeConfig config = ServerCommand.ownConfiguration(directory, settings);
    if (secure) {
      config = closed(directory, config.text(ConfigKey.NODE_ID));
    }
    TidelineServer server = start(config);
    Thread onSignal = new Thread(() -> stop(server, directory), "tideline-dev-stop");
    Runtime.getRuntime().addShutdownHook(onSignal);
    boolean hasTls = !config.text(ConfigKey.TLS_DIRECTORY).isEmpty();
    greet(
        server.info().address().grpcAddress(),
        ConsoleAddress.of(server.info().address().httpAddress(), hasTls),
        server.tablestoreAddress().map(it -> DevGateway.endpoint(it, hasTls)),
        directory);
    Throwable fatal = server.awaitFatal();
    throw new ToolException(
        ExitCode.SOFTWARE,
        "the node stopped: " + fatal.getMessage(),
        "'tideline doctor --data " + directory + "' looks for causes.",
        fatal);
  }

  /** A node begins only in an empty directory, so its data is beside the certificates. */
  private NodeConfig closed(Path directory, String nodeId) {
    Path certificates = DevDirectory.certificates(directory);
    Issuing.forLoopback(List.of(nodeId), certificates, context);
    List<String> all = new ArrayList<>(settings);
    all.addFirst("tls.directory=" + CertificateFolder.nodeFolder(certificates, nodeId));
    return ServerCommand.ownConfiguration(DevDirectory.secureData(directory), all);
  }

  private static TidelineServer start(NodeConfig config) throws IOException, InterruptedException {
    try {
      return TidelineServer.start(config);
    } catch (ConfigException | StartException cannotStart) {
      throw new ToolException(
          ExitCode.CONFIG,
          String.valueOf(cannotStart.getMessage()),
          LeftNodes.ofDemo(config.count(ConfigKey.GRPC_PORT))
              .orElse(
                  "'tideline doctor --data "
                      + config.dataDirectory()
                      + "' looks at ports and directories."),
          cannotStart);
    }
  }

  private void stop(TidelineServer server, Path directory) {
    server.stop();
    if (ephemeral) {
      FileTrees.deleteTreeAtLast(directory, context);
    }
  }

  private void greet(String endpoint, String console, Optional<String> gateway, Path directory) {
    PrintWriter out = context.out();
    String option = EndpointHint.option(endpoint);
    out.println("Tideline serves on " + endpoint + "; data in " + directory.toAbsolutePath() + ".");
    out.println("Console: " + console);
    gateway.ifPresent(it -> out.println(DevGateway.line(List.of(it), secure)));
    out.println();
    out.println("In another terminal:");
    PathHint.lines().forEach(out::println);
    EndpointHint.lines(context.environment()).forEach(out::println);
    if (secure) {
      Path admin = CertificateFolder.adminFolder(DevDirectory.certificates(directory));
      out.println("  tideline login " + endpoint + " --certs " + admin.toAbsolutePath());
    }
    out.println("  tideline store create inbox --id user:string --ttl 14d" + option);
    out.println("  tideline timeline append inbox ana --field text=hello" + option);
    out.println("  tideline timeline scan inbox ana" + option);
    if (secure) {
      ConsoleHint.signIn(option).forEach(out::println);
    }
    out.println();
    out.println("Ctrl-C stops it" + (ephemeral ? " and removes its data." : "."));
    out.flush();
  }
}
