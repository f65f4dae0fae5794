package io.tideline.tools.access;

import io.tideline.client.AccessClient;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.ToIntBiFunction;
import picocli.CommandLine.Mixin;

/** The options of a command that asks a cluster about access and prints the answer. */
final class ClusterCall {
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  /** Connects, has the work done, and closes. */
  int run(ToolContext context, BiConsumer<AccessClient, Output> work) {
    return judge(
        context,
        (access, output) -> {
          work.accept(access, output);
          return ExitCode.OK;
        });
  }

  /** The same for work that tells the exit code. */
  int judge(ToolContext context, ToIntBiFunction<AccessClient, Output> work) {
    return judge(context, _ -> {}, work);
  }

  /**
   * @param check may refuse before the work begins
   */
  int judge(
      ToolContext context,
      Consumer<TidelineClient> check,
      ToIntBiFunction<AccessClient, Output> work) {
    try (TidelineClient client = connection.connect()) {
      check.accept(client);
      return work.applyAsInt(client.access(), outputOptions.output(context));
    }
  }
}
