package io.tideline.lab.bench;

import io.tideline.lab.LabMain;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.FileTrees;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.ShutdownHooks;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.JavaLaunch;
import io.tideline.tools.node.LocalCluster;
import io.tideline.tools.node.NodePorts;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Where a benchmark keeps its nodes' data: an empty directory that was given and stays, or a
 * temporary one that is removed in the end, also after Ctrl-C.
 *
 * <p>Lifetime: {@link #close} ends the nodes that were made here.
 */
public final class WorkDirectory implements AutoCloseable {

  /** Of each server process. */
  public static final String NODE_HEAP = "1g";

  private static final String PREFIX = "tideline-bench-";

  /** What the root of an empty file system has. */
  private static final String OF_EVERY_DISK = "lost+found";

  private final ToolContext context;
  private final Path path;
  private final @Nullable Thread removalHook;
  private final List<String> givenSettings = new ArrayList<>();
  private final List<LocalCluster> clusters = new ArrayList<>();
  private final List<WorkDirectory> parts = new ArrayList<>();
  private boolean isTemporaryPart;

  /**
   * @param given by the user, made if it is not there; null for a temporary one
   * @throws ToolException as {@link #unused}
   */
  public WorkDirectory(ToolContext context, @Nullable Path given) throws IOException {
    this(context, given == null ? Files.createTempDirectory(PREFIX) : unused(given), given == null);
  }

  /**
   * @param path of a directory that is there
   * @param temporary whether it is removed in the end
   */
  public WorkDirectory(ToolContext context, Path path, boolean temporary) {
    this.context = context;
    this.path = path;
    if (temporary) {
      removalHook =
          new Thread(() -> FileTrees.deleteTreeAtLast(path, context), "tideline-bench-remove");
      Runtime.getRuntime().addShutdownHook(removalHook);
    } else {
      removalHook = null;
    }
  }

  /**
   * A temporary one.
   *
   * @param parent made if it is not there, and stays; null for the system's temporary directory
   */
  public static WorkDirectory temporaryIn(ToolContext context, @Nullable Path parent)
      throws IOException {
    return parent == null
        ? new WorkDirectory(context, null)
        : new WorkDirectory(context, Files.createTempDirectory(made(parent), PREFIX), true);
  }

  /**
   * The directory of {@code --directory}, made if it is not there.
   *
   * @throws ToolException if something is in it: that may be a cluster's data, on which nodes would
   *     be started, and wiped
   */
  public static Path unused(Path given) throws IOException {
    Path directory = made(given);
    try (Stream<Path> files = Files.list(directory)) {
      if (files.anyMatch(file -> !file.endsWith(OF_EVERY_DISK))) {
        throw new ToolException(
            ExitCode.USAGE,
            "--directory " + given + " is not empty",
            "Name a new or an empty one: what is in it could be changed or deleted.");
      }
    }
    return directory;
  }

  private static Path made(Path directory) throws IOException {
    return Files.createDirectories(directory.toAbsolutePath());
  }

  public Path path() {
    return path;
  }

  /** Gives all nodes that are made here these settings of the user. */
  void giveNodes(List<String> settings) {
    givenSettings.addAll(settings);
  }

  /**
   * A benchmark's own settings, and those of the user.
   *
   * @throws ToolException if both have the same key, for the report would name the wrong value
   */
  public List<String> withGiven(List<String> own) {
    for (String setting : own) {
      String key = setting.substring(0, setting.indexOf('=') + 1);
      if (givenSettings.stream().anyMatch(given -> given.startsWith(key))) {
        throw new ToolException(
            ExitCode.USAGE,
            "--set cannot change " + setting + ", which the benchmark sets itself",
            "See --help for an option that changes it.");
      }
    }
    return Stream.concat(own.stream(), givenSettings.stream()).toList();
  }

  /** A new directory in this one, for further nodes. It ends with this one at the latest. */
  public WorkDirectory below(String name) throws IOException {
    WorkDirectory part = new WorkDirectory(context, path.resolve(name));
    part.giveNodes(givenSettings);
    part.isTemporaryPart = isTemporaryPart || removalHook != null;
    parts.add(part);
    return part;
  }

  /**
   * Nodes on loopback that keep their data here; not started yet. Partitions stay as they were
   * made, unless {@code settings} say otherwise.
   */
  public LocalCluster cluster(int nodes, List<String> settings) throws IOException {
    return cluster(nodes, settings, launch());
  }

  /**
   * As {@link #cluster(int, List)}, for measuring waits under little load.
   *
   * @param compiler of the nodes' JVMs
   */
  public LocalCluster cluster(int nodes, List<String> settings, JitOption compiler)
      throws IOException {
    return cluster(nodes, settings, compiler.applyTo(launch(), nodes));
  }

  private static JavaLaunch launch() {
    return JavaLaunch.likeThisProcess(LabMain.class.getName(), NODE_HEAP);
  }

  /** As {@link #cluster(int, List)}, for nodes that are started in another way. */
  public LocalCluster cluster(int nodes, List<String> settings, JavaLaunch launch)
      throws IOException {
    LocalCluster cluster =
        new LocalCluster(
            launch,
            path,
            LocalCluster.Hosts.loopback(nodes),
            NodePorts.free(nodes),
            Stream.concat(Stream.of("partition.split_load=0"), withGiven(settings).stream())
                .toList(),
            context.nanoClock());
    clusters.add(cluster);
    return cluster;
  }

  /**
   * Refuses to begin what would fill the disk.
   *
   * @param bytes what is needed at most
   * @throws ToolException if there is less room
   */
  public void requireRoom(long bytes) {
    long free = path.toFile().getUsableSpace();
    if (free < bytes) {
      throw new ToolException(
          ExitCode.CONFIG,
          "this needs "
              + Humans.size(bytes)
              + " of disk, and "
              + path
              + " has "
              + Humans.size(free)
              + " free",
          "Name another place with --directory, or measure less.");
    }
  }

  @Override
  public void close() throws IOException {
    for (WorkDirectory part : parts) {
      part.close();
    }
    for (LocalCluster cluster : clusters) {
      cluster.close();
    }
    boolean isRemoved =
        isTemporaryPart || (removalHook != null && ShutdownHooks.forget(removalHook));
    if (isRemoved && Files.exists(path)) {
      FileTrees.deleteTree(path);
    }
  }
}
