package io.tideline.tools.copy;

import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Humans;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import io.tideline.tools.data.Login;
import java.io.IOException;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code tideline messenger copy}. */
@Command(
    name = "copy",
    description =
        "Move a messenger from another cluster, with its members, options and change streams.",
    footer = {
      "",
      "Run it with --prepare while the application serves, as often as you like. Then stop the application's",
      "writes, and run it without. Repeat it if it is interrupted.",
      "",
      "Examples:",
      "  tideline messenger copy chat --from old.example:7420 --prepare",
      "  tideline messenger copy chat --from old.example:7420",
    })
public final class MessengerCopyCommand implements Callable<Integer> {

  private final ToolContext context;

  @Mixin private SourceOptions from;
  @Mixin private ConnectionOptions connection;
  @Mixin private OutputOptions outputOptions;

  @Parameters(
      paramLabel = "PREFIX",
      description = "What the names of its stores begin with in the source.")
  private String prefix;

  @Option(
      names = "--as",
      paramLabel = "PREFIX",
      description = "Its prefix here (default: the same).")
  private @Nullable String as;

  @Option(
      names = "--prepare",
      description = "Only copy or catch up the conversations, and leave the copy closed.")
  private boolean onlyPrepares;

  @Option(
      names = "--replicas",
      paramLabel = "N",
      description = "1, 3 or 5 (default: 5 if the source has 5, else following the cluster).")
  private @Nullable Integer replicas;

  public MessengerCopyCommand(ToolContext context) {
    this.context = context;
  }

  @Override
  public Integer call() throws IOException, InterruptedException {
    Output output = outputOptions.output(context);
    Login login = from.login(context.environment());
    String target = as == null ? prefix : as;
    try (TidelineClient client = connection.connect()) {
      MessengerCopy copy =
          new MessengerCopy(
              context,
              name -> Source.open(login, connection, name),
              client,
              prefix,
              target,
              replicas,
              output::warn);
      long entries = onlyPrepares ? copy.prepare() : copy.move();
      output.done(
          onlyPrepares
              ? "Copied %s entries. Stop the application's writes, and run the command without --prepare."
                  .formatted(Humans.count(entries))
              : "Moved messenger %s from %s. Start the application with this cluster's address."
                  .formatted(target, login),
          Json.object()
              .put("store", client.messenger(target).store())
              .put("written_entries", entries)
              .put("delivers", !onlyPrepares));
    }
    return ExitCode.OK;
  }
}
