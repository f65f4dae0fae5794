package io.tideline.tools.messenger;

import io.tideline.client.Messenger;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.util.concurrent.Callable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** What all commands of {@code messenger} take: the node, the form of the answer, and PREFIX. */
abstract class MessengerCommand implements Callable<Integer> {
  final ToolContext context;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;
  @Spec private CommandSpec spec;

  @Parameters(
      index = "0",
      paramLabel = "PREFIX",
      description = "What the names of the messenger's three stores begin with.")
  private String prefix;

  MessengerCommand(ToolContext context) {
    this.context = context;
  }

  /** Returns the exit code. */
  abstract int run(Messenger chat, Output output) throws InterruptedException;

  @Override
  public final Integer call() throws InterruptedException {
    try (TidelineClient client = connection.connect()) {
      return run(client.messenger(prefix), outputOptions.output(context));
    } catch (IllegalArgumentException wrong) {
      throw new ParameterException(spec.commandLine(), wrong.getMessage(), wrong);
    }
  }

  final String prefix() {
    return prefix;
  }

  /** A client for other stores than the messenger's. The caller closes it. */
  final TidelineClient connect() {
    return connection.connect();
  }

  /** Says that something was typed wrong. */
  final ParameterException wrong(String message) {
    return new ParameterException(spec.commandLine(), message);
  }
}
