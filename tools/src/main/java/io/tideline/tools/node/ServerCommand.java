package io.tideline.tools.node;

import io.tideline.server.config.ConfigException;
import io.tideline.server.config.ConfigKey;
import io.tideline.server.config.NodeConfig;
import io.tideline.server.node.Recovery;
import io.tideline.server.node.ServerMain;
import io.tideline.tools.certs.Issuing;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code tideline server}. */
@Command(
    name = "server",
    description = "Run a node in this process, until a signal ends it.",
    footer = {
      "",
      "Each key of the configuration can be given in the file, as an environment variable"
          + " (grpc.port is",
      "TIDELINE_GRPC_PORT) or with --set; --set overrides the environment, which overrides the"
          + " file.",
      "conf/tideline.yaml explains every key. Unknown keys are refused.",
      "",
      "When the node serves, it writes tideline.ready with its ports into the data directory.",
      "SIGTERM and Ctrl-C stop it in order. What it logs goes to standard error.",
      "",
      "A member of a cluster refuses to start if its log is damaged in the middle or data is",
      "missing. With --rejoin it checks that the other members have everything, sets its own data",
      "aside in the data directory and copies theirs. If its data is complete, --rejoin changes",
      "nothing.",
      "",
      "A node on its own has no other copy of its log. If the log is lost or damaged,",
      "--accept-loss continues from the last flush. ALL LATER WRITES ARE LOST: mount the log's",
      "disk if possible. Both options refuse a data directory that no node has used.",
      "",
      "A member refuses an empty disk while its last one has the only copy of a partition. After",
      "that refusal, --accept-loss gives those partitions up. It cannot replace a lost majority:",
      "see 'tideline cluster unsafe-recover'.",
      "",
      "Examples:",
      "  tideline server --data /var/lib/tideline",
      "  tideline server --config conf/tideline.yaml --set grpc.port=7430",
      "  tideline server --data ./data --set node.id=node-4 --join 127.0.0.1:7420 \\",
      "      --set grpc.port=7450 --set raft.port=7451 --set http.port=7452",
      "  TIDELINE_GRPC_PORT=7430 tideline server --data ./data",
    })
public final class ServerCommand implements Callable<Integer> {
  /** The option that the demo starts its node with. */
  public static final String ONLY_OPTIONS = "--only-options";

  private final ToolContext context;

  @Option(
      names = "--config",
      paramLabel = "FILE",
      description = "Configuration file, YAML (default: conf/tideline.yaml beside this program).")
  private @Nullable Path config;

  @Option(
      names = "--data",
      paramLabel = "DIR",
      description = "Data directory; the same as --set node.data_directory=DIR.")
  private @Nullable Path data;

  @Option(
      names = "--join",
      split = ",",
      paramLabel = "ADDRESS",
      description =
          "Join the cluster of these running nodes, by their gRPC addresses; the same as --set"
              + " cluster.join=ADDRESS.")
  private List<String> join = new ArrayList<>();

  @Option(
      names = "--set",
      paramLabel = "KEY=VALUE",
      description = "A key of the configuration, for example grpc.port=7430; repeat for more.")
  private List<String> settings = new ArrayList<>();

  @Option(
      names = "--own-certs",
      paramLabel = "DIR",
      description =
          "For a node on its own without tls.directory: use the certificates in this folder, and"
              + " make them if it has none. Does nothing with security.mode: open.")
  private @Nullable Path ownCertificates;

  @Option(
      names = "--rejoin",
      description = "If data is damaged or gone, set the rest aside and copy the other members'.")
  private boolean rejoin;

  @Option(
      names = "--accept-loss",
      description = "Go on without lost data that no other node has; see below.")
  private boolean acceptLoss;

  @Option(
      names = ONLY_OPTIONS,
      hidden = true,
      description = "Read neither the default file nor the environment.")
  private boolean onlyOptions;

  @Option(
      names = "--parent",
      paramLabel = "PID",
      hidden = true,
      description = "Stop when this process has ended; implies --only-options.")
  private @Nullable Long parent;

  public ServerCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() {
    if (rejoin && acceptLoss) {
      throw new ToolException(
          ExitCode.USAGE,
          "--rejoin and --accept-loss exclude each other; nothing was done",
          "Give the one that the node has asked for.");
    }
    // Who starts nodes for a purpose of its own says all that counts. The default file and the
    // environment may be those of a cluster's member, whose place such a node would take.
    boolean isOwn = onlyOptions || parent != null;
    Path file = isOwn ? config : configurationFile(config);
    List<String> all = new ArrayList<>();
    if (!join.isEmpty()) {
      all.add("cluster.join=" + String.join(",", join));
    }
    all.addAll(settings);
    NodeConfig configuration =
        configuration(file, isOwn ? Map.of() : context.environment(), data, all);
    // Collectors of logs join both outputs.
    if (file != null && !configuration.text(ConfigKey.LOGGING_FORMAT).equals("json")) {
      context.err().println("configuration file: " + file);
    }
    if (ownCertificates != null) {
      configuration = Issuing.withOwn(configuration, ownCertificates, context);
    }
    if (parent != null) {
      stopWith(parent);
    }
    return ServerMain.run(
        configuration,
        acceptLoss ? Recovery.ACCEPT_LOSS : rejoin ? Recovery.REJOIN : Recovery.NONE);
  }

  /** The file that is given, or else the one that the distribution of this program has, if any. */
  public static @Nullable Path configurationFile(@Nullable Path given) {
    return configurationFile(given, System.getProperty("tideline.home"));
  }

  static @Nullable Path configurationFile(@Nullable Path given, @Nullable String home) {
    if (given != null || home == null) {
      return given;
    }
    Path own = Path.of(home, "conf", "tideline.yaml");
    return Files.exists(own) ? own : null;
  }

  /** A parent that is killed cannot stop its nodes, so they look after it. */
  private static void stopWith(long parent) {
    var _ =
        ProcessHandle.of(parent)
            .map(ProcessHandle::onExit)
            .orElseGet(() -> CompletableFuture.completedFuture(null))
            .thenRunAsync(
                () -> System.exit(ExitCode.OK),
                stop -> new Thread(stop, "tideline-parent-ended").start());
  }

  /** The configuration of a node that a command starts for itself: only what that says. */
  public static NodeConfig ownConfiguration(Path data, List<String> settings) {
    return configuration(null, Map.of(), data, settings);
  }

  /**
   * The configuration from all its sources.
   *
   * @throws ToolException if it is wrong
   */
  public static NodeConfig configuration(
      @Nullable Path file,
      Map<String, String> environment,
      @Nullable Path data,
      List<String> settings) {
    List<String> all = new ArrayList<>();
    if (data != null) {
      all.add("node.data_directory=" + data);
    }
    all.addAll(settings);
    try {
      return NodeConfig.load(file, environment, all);
    } catch (ConfigException wrong) {
      throw new ToolException(
          ExitCode.CONFIG,
          String.valueOf(wrong.getMessage()),
          "conf/tideline.yaml explains every key; 'tideline doctor --config FILE' checks a file.",
          wrong);
    }
  }
}
