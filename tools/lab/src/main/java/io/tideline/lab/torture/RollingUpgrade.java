package io.tideline.lab.torture;

import io.tideline.client.ClusterVersions;
import io.tideline.client.ErrorCode;
import io.tideline.client.PartitionInfo;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.lab.bench.ToolsJar;
import io.tideline.manager.ClusterVersion;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import java.io.File;
import java.io.IOException;
import java.net.URISyntaxException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Takes the nodes from the previous release to this program, a step between each two faults. One
 * node goes back on the way. An {@link EarlierClient} works beside it throughout.
 *
 * <p>Threading: confined. Lifetime: {@link #close} ends the client's process.
 */
final class RollingUpgrade implements Torture.Errand, AutoCloseable {

  private static final Duration STOP_MAX = Duration.ofSeconds(60);
  private static final Duration DEADLINE = Duration.ofSeconds(120);

  /** So that each mix of versions takes writes, also in a run without faults. */
  private static final long MIXED_MILLIS = 2_000;

  private static final long LOOK_MILLIS = 100;

  private interface Step {
    void take() throws IOException, InterruptedException;
  }

  private final TortureCluster cluster;
  private final LocalCluster processes;
  private final JavaLaunch present;
  private final JavaLaunch earlier;
  private final Path clientLog;
  private final Consumer<String> diary;
  private final Deque<Step> steps = new ArrayDeque<>();
  private final List<String> findings = new ArrayList<>();
  private @Nullable Process client;

  /**
   * Has the nodes start with the previous release.
   *
   * @param toolsJar its {@link #toolsJar}
   * @param diary told what happens, for people
   */
  RollingUpgrade(TortureCluster cluster, Path toolsJar, Consumer<String> diary) {
    this.cluster = cluster;
    this.processes = cluster.processes();
    this.diary = diary;
    this.present = processes.launch();
    this.earlier =
        new JavaLaunch(
            present.java(),
            // A cache fits only the jars with which it was recorded.
            present.jvmOptions().stream().filter(o -> !o.startsWith("-XX:AOTCache=")).toList(),
            toolsJar.toAbsolutePath().toString(),
            Main.class.getName());
    this.clientLog = processes.log(0).resolveSibling("earlier-client.log");
    for (int node = 0; node < cluster.size(); node++) {
      processes.install(node, earlier);
    }
    steps.add(this::startClient);
    steps.add(() -> replace(0, present));
    steps.add(() -> replace(1, present));
    steps.add(() -> replace(0, earlier));
    IntStream.range(2, cluster.size()).forEach(node -> steps.add(() -> replace(node, present)));
    steps.add(this::upgradeLastNode);
  }

  /** The jar of an unpacked release that names all others; empty if the folder is no release. */
  static Optional<Path> toolsJar(Path release) throws IOException {
    return ToolsJar.in(release.resolve("lib"));
  }

  /** Whether that jar's release can be upgraded while it serves. */
  static boolean servesBesideThis(Path toolsJar) {
    String name = toolsJar.getFileName().toString();
    return Stream.of(ClusterVersion.values())
        .filter(version -> !version.isBelowFloor())
        .anyMatch(version -> name.startsWith("tideline-tools-" + version + "."));
  }

  @Override
  public boolean goesOn() {
    return !steps.isEmpty();
  }

  @Override
  public void step() throws IOException, InterruptedException {
    steps.remove().take();
    TimeUnit.MILLISECONDS.sleep(MIXED_MILLIS);
  }

  private void replace(int node, JavaLaunch program) throws IOException, InterruptedException {
    diary.accept(
        LocalCluster.nodeId(node) + (program.equals(present) ? " is upgraded" : " goes back"));
    stop(node);
    start(node, program);
  }

  private void stop(int node) throws IOException, InterruptedException {
    if (cluster.dead().contains(node)) {
      findings.add(LocalCluster.nodeId(node) + " had ended by itself");
    }
    processes.stop(node, STOP_MAX);
  }

  private void start(int node, JavaLaunch program) throws IOException, InterruptedException {
    processes.install(node, program);
    cluster.start(node);
    cluster.awaitServing(node);
    cluster.awaitCaughtUp(node);
  }

  /** A release that has this program's cluster version leaves nothing to finalize. */
  private void upgradeLastNode() throws IOException, InterruptedException {
    try (TidelineClient admin = connect(1)) {
      if (admin.admin().versions().isUpgrading()) {
        expectRefusedFinalize(0);
        steps.add(this::finalizeUpgrade);
        steps.add(() -> expectRefusedReturn(1));
      }
    }
    replace(0, present);
  }

  private void expectRefusedFinalize(int oldNode) {
    String expected = LocalCluster.nodeId(oldNode) + " supports only";
    try (TidelineClient admin = connect((oldNode + 1) % cluster.size())) {
      findings.add("version " + admin.admin().finalizeUpgrade() + " was activated too early");
    } catch (TidelineException e) {
      diary.accept("finalize is refused: " + e.getMessage());
      if (e.code() != ErrorCode.CONDITION_FAILED
          || !String.valueOf(e.getMessage()).contains(expected)) {
        findings.add("finalize does not say that " + expected + " an old version: " + e);
      }
    }
  }

  private void finalizeUpgrade() throws InterruptedException {
    try (TidelineClient admin = connect(0)) {
      ClusterVersions versions = cluster.awaitAllVersions(admin);
      if (!versions.isFinalizeDue()) {
        findings.add("finalize is not due: " + versions);
      }
      diary.accept("cluster version " + admin.admin().finalizeUpgrade() + " is active");
    }
  }

  private void expectRefusedReturn(int node) throws IOException, InterruptedException {
    String id = LocalCluster.nodeId(node);
    stop(node);
    processes.install(node, earlier);
    cluster.start(node);
    try {
      cluster.awaitServing(node);
      findings.add(id + " serves with the previous release after finalize");
      stop(node);
    } catch (ToolException refused) {
      diary.accept(id + " cannot go back any more");
      if (!String.valueOf(refused.getMessage()).contains("start the program that wrote it")) {
        findings.add(id + " does not say why it cannot go back: " + refused.getMessage());
      }
      cluster.kill(node);
    }
    start(node, present);
  }

  private TidelineClient connect(int node) {
    return processes.client().addresses(cluster.endpoint(node)).deadline(DEADLINE).build();
  }

  /** Returns when the client has begun its work, so that it sees all steps. */
  private void startClient() throws IOException, InterruptedException {
    // The release's jars come first, so they have all classes but the client's own.
    JavaLaunch launch =
        new JavaLaunch(
            earlier.java(),
            earlier.withQuickCompiler().jvmOptions(),
            earlier.classPath() + File.pathSeparator + ownClasses(),
            EarlierClient.class.getName());
    ProcessBuilder command =
        new ProcessBuilder(launch.command(cluster.endpoints()))
            .redirectErrorStream(true)
            .redirectOutput(clientLog.toFile());
    cluster
        .adminFolder()
        .ifPresent(it -> command.environment().put(EarlierClient.CERTIFICATES, it.toString()));
    Process started = command.start();
    client = started;
    while (started.isAlive() && !clientOutput().contains(EarlierClient.BEGUN)) {
      TimeUnit.MILLISECONDS.sleep(LOOK_MILLIS);
    }
  }

  private static Path ownClasses() throws IOException {
    try {
      return Path.of(
          EarlierClient.class.getProtectionDomain().getCodeSource().getLocation().toURI());
    } catch (URISyntaxException e) {
      throw new IOException("the classes of the lab cannot be found", e);
    }
  }

  private String clientOutput() throws IOException {
    return Files.readString(clientLog, StandardCharsets.ISO_8859_1);
  }

  @Override
  public List<String> finish() throws IOException, InterruptedException {
    Process running = client;
    if (running == null || goesOn()) {
      findings.add("the upgrade was not completed");
      return findings;
    }
    running.getOutputStream().close();
    boolean hasPassed =
        running.waitFor(DEADLINE.toSeconds(), TimeUnit.SECONDS) && running.exitValue() == 0;
    if (hasPassed) {
      clientOutput().lines().filter(line -> line.startsWith(EarlierClient.PASSED)).forEach(diary);
    } else {
      findings.add("the client of the previous release has failed: " + clientOutput());
    }
    return findings;
  }

  @Override
  public List<Long> partitions() {
    try (TidelineClient admin = connect(0)) {
      return Stream.of(EarlierClient.CHAT, EarlierClient.NUMBERED)
          .flatMap(store -> admin.stores().describe(store).partitions().stream())
          .map(PartitionInfo::partitionId)
          .toList();
    }
  }

  @Override
  public void close() {
    if (client != null) {
      client.destroyForcibly();
    }
  }
}
