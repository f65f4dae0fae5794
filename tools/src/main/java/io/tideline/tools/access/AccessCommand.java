package io.tideline.tools.access;

import io.tideline.client.AccessClient;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.ToolContext;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;

/** A command that asks a cluster about access and prints the answer. */
abstract class AccessCommand implements Callable<Integer> {
  private final ToolContext context;

  @Mixin private ClusterCall cluster;

  AccessCommand(ToolContext context) {
    this.context = context;
  }

  /** Refuses options that name what the cluster lacks. */
  void check(TidelineClient client) {}

  /** Does the work; it fails by an exception. */
  abstract void run(AccessClient access, Output output);

  @Override
  public final Integer call() {
    return cluster.judge(
        context,
        this::check,
        (access, output) -> {
          run(access, output);
          return ExitCode.OK;
        });
  }
}
