package io.tideline.lab.torture;

import io.tideline.server.node.ServerMain;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.ServerCommand;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine;
import picocli.CommandLine.Option;

/**
 * The process of a node whose time of day {@link Clocks} sets. It takes the arguments that {@link
 * LocalCluster} gives to {@code tideline}.
 */
public final class SteeredNode {

  private static final long LOOK_MILLIS = 100;

  @Option(names = "--data", required = true)
  private Path data;

  @Option(names = "--parent", required = true)
  private long parent;

  @Option(names = "--set")
  private List<String> settings = new ArrayList<>();

  private volatile long aheadMillis;

  private SteeredNode() {}

  public static void main(String[] args) throws IOException {
    Main.setUpProcess();
    String[] options = Arrays.copyOfRange(args, 1, args.length);
    System.exit(CommandLine.populateCommand(new SteeredNode(), options).run());
  }

  private int run() throws IOException {
    ToolContext context = ToolContext.ofProcess();
    aheadMillis = Clocks.aheadMillis(data);
    Thread.ofPlatform().daemon().name("steering").start(this::follow);
    InstantSource clock = () -> Instant.ofEpochMilli(context.nowMillis() + aheadMillis);
    return ServerMain.run(ServerCommand.ownConfiguration(data, settings), clock);
  }

  /** Until the parent is gone, which cannot stop its nodes if it is killed. */
  private void follow() {
    Optional<ProcessHandle> steering = ProcessHandle.of(parent);
    try {
      while (steering.filter(ProcessHandle::isAlive).isPresent()) {
        aheadMillis = Clocks.aheadMillis(data);
        Thread.sleep(LOOK_MILLIS);
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
    System.exit(ExitCode.OK);
  }
}
