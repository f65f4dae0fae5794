package io.tideline.tools.changes;

import io.tideline.client.ChangeClient;
import io.tideline.client.ChangeJson;
import io.tideline.client.ChangePage;
import io.tideline.client.ChangePosition;
import io.tideline.client.ChangeWorker;
import io.tideline.client.TidelineClient;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.Json;
import io.tideline.tools.cli.Output;
import io.tideline.tools.cli.OutputFormat;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.data.ConnectionOptions;
import java.util.Base64;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code tideline changes}: prints a store's change stream. */
@Command(
    name = "changes",
    description = "Print the changes of a store as JSON Lines, until Ctrl-C.",
    footer = {
      "",
      "The store needs `store alter STORE --changes DURATION`. Without --consumer, a line of kind",
      "\"position\" follows each page of events; give the last one to --position to go on.",
      "",
      "Examples:",
      "  tideline changes conversations",
      "  tideline changes conversations --snapshot --no-follow",
      "  tideline changes conversations --consumer push",
    })
public final class ChangesCommand implements Callable<Integer> {

  private static final long POLL_MILLIS = 100;

  private final ToolContext context;
  private final Output output;

  @Mixin private ConnectionOptions connection;
  @Spec private CommandSpec spec;

  @Parameters(index = "0", paramLabel = "STORE", description = "Name of the store.")
  private String store;

  @Option(
      names = "--snapshot",
      description =
          "Begin with all that the store has, instead of now. Ignored if the consumer exists.")
  private boolean snapshot;

  @Option(
      names = "--position",
      paramLabel = "POSITION",
      description = "Go on after a position that was printed.")
  private @Nullable String position;

  @Option(
      names = "--consumer",
      paramLabel = "NAME",
      description = "Be a worker of this consumer, whose position the cluster keeps.")
  private @Nullable String consumer;

  @Option(names = "--no-follow", description = "End when nothing more is new.")
  private boolean noFollow;

  public ChangesCommand(ToolContext context) {
    this.context = context;
    this.output = new Output(context, OutputFormat.JSON);
  }

  @Override
  public Integer call() throws InterruptedException, ExecutionException {
    ChangePosition start = start();
    try (TidelineClient client = connection.connect()) {
      if (consumer == null) {
        follow(client.changes(store), start);
      } else {
        consume(client.changes(store), consumer, start);
      }
    }
    return ExitCode.OK;
  }

  private ChangePosition start() {
    if (position == null) {
      return snapshot ? ChangePosition.SNAPSHOT : ChangePosition.NOW;
    }
    if (snapshot || consumer != null) {
      throw new ParameterException(
          spec.commandLine(), "--position cannot be given with --snapshot or --consumer");
    }
    try {
      return ChangePosition.fromBytes(Base64.getDecoder().decode(position));
    } catch (IllegalArgumentException malformed) {
      throw new ParameterException(
          spec.commandLine(),
          "--position is not one that was printed: " + malformed.getMessage(),
          malformed);
    }
  }

  private void follow(ChangeClient changes, ChangePosition start) {
    for (ChangePage page : changes.follow(start)) {
      print(page);
      output.done(
          "",
          Json.object().put("kind", "position").put("position", base64(page.position().toBytes())));
      if (noFollow && page.isCaughtUp()) {
        return;
      }
    }
  }

  private void consume(ChangeClient changes, String name, ChangePosition start)
      throws InterruptedException, ExecutionException {
    ChangeWorker worker = changes.consume(name, start, this::print);
    CompletableFuture<Void> done = worker.done();
    try (worker) {
      while (!done.isDone() && !(noFollow && worker.isCaughtUp())) {
        Thread.sleep(POLL_MILLIS);
      }
    }
    try {
      done.get();
    } catch (ExecutionException e) {
      if (e.getCause() instanceof RuntimeException cause) {
        throw cause;
      }
      throw e;
    }
  }

  private void print(ChangePage page) {
    page.events().forEach(event -> context.out().println(ChangeJson.write(event)));
    context.out().flush();
  }

  private static String base64(byte[] bytes) {
    return Base64.getEncoder().encodeToString(bytes);
  }
}
