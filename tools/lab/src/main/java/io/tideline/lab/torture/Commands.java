package io.tideline.lab.torture;

import io.tideline.client.ErrorCode;
import io.tideline.client.TidelineException;
import io.tideline.tools.Main;
import io.tideline.tools.cli.ExitCode;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.cli.ToolException;
import io.tideline.tools.node.LocalCluster;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/**
 * Runs commands of {@code tideline} in this process, as an operator would: through any one node,
 * and again through another if a fault has ended them.
 *
 * <p>Threading: safe for many threads.
 */
final class Commands {

  /** Far longer than the faults that one command meets. */
  private static final Duration REPEAT_MAX = Duration.ofMinutes(6);

  /** Each attempt to restore makes a store, and slows the erasure that it waits for. */
  private static final int PAUSE_SECONDS_MAX = 5;

  /**
   * Refusals that a fault explains: a node is away, a job has ended with its node, or the job of an
   * earlier attempt still has the name of its store.
   */
  private static final Set<ErrorCode> PASSING =
      Set.of(ErrorCode.ERASURE_BLOCKED, ErrorCode.BACKUP_FAILED, ErrorCode.STORE_ALREADY_EXISTS);

  private final TortureCluster cluster;
  private final Path directory;
  private final Consumer<String> diary;
  private final ToolContext context;

  /**
   * @param directory of the run; also the operator's home, so that no login of this machine counts
   */
  Commands(TortureCluster cluster, Path directory, Consumer<String> diary, ToolContext context) {
    this.cluster = cluster;
    this.directory = directory.toAbsolutePath();
    this.diary = diary;
    this.context = context;
  }

  /** A folder that all nodes reach. */
  Path backups() {
    return directory.resolve("backups");
  }

  /**
   * Returns once the command has succeeded. An option {@code --from} without a value gets any node.
   *
   * @throws IllegalStateException if it fails as no fault explains, or for too long
   */
  void run(Random random, String... words) throws InterruptedException {
    long begun = context.nanoClock().getAsLong();
    for (int attempt = 1; ; attempt++) {
      int node = anyNode(random);
      String what = String.join(" ", words) + " through " + LocalCluster.nodeId(node);
      Optional<Exception> failure = execute(arguments(words, node, random));
      if (failure.isEmpty()) {
        diary.accept(what + " is done");
        return;
      }
      String why = failure.get().getMessage();
      if (!isPassing(failure.get())
          || context.nanoClock().getAsLong() - begun > REPEAT_MAX.toNanos()) {
        throw new IllegalStateException(what + " has failed: " + why, failure.get());
      }
      diary.accept(what + " must be repeated: " + why);
      TimeUnit.SECONDS.sleep(Math.min(attempt, PAUSE_SECONDS_MAX));
    }
  }

  private int anyNode(Random random) {
    List<Integer> members = cluster.members();
    return members.get(random.nextInt(members.size()));
  }

  private List<String> arguments(String[] words, int node, Random random) {
    List<String> arguments = new ArrayList<>(List.of(words));
    if (arguments.getLast().equals("--from")) {
      arguments.add(cluster.endpoint(anyNode(random)));
      cluster.adminFolder().ifPresent(folder -> arguments.add("--from-certs=" + folder));
    }
    arguments.add("--endpoint=" + cluster.endpoint(node));
    cluster.adminFolder().ifPresent(folder -> arguments.add("--certs=" + folder));
    return arguments;
  }

  private Optional<Exception> execute(List<String> arguments) {
    StringWriter printed = new StringWriter();
    PrintWriter output = new PrintWriter(printed);
    CommandLine line =
        Main.commandLine(
            new ToolContext(
                InputStream.nullInputStream(),
                OutputStream.nullOutputStream(),
                output,
                output,
                false,
                context.columns(),
                Map.of("HOME", directory.toString()),
                cluster.clocks().right(context.wallClock()),
                context.nanoClock()),
            List.of());
    AtomicReference<@Nullable Exception> thrown = new AtomicReference<>();
    line.setExecutionExceptionHandler(
        (failure, _, _) -> {
          thrown.set(failure);
          return ExitCode.FAILED;
        });
    int exitCode = line.execute(arguments.toArray(String[]::new));
    return exitCode == ExitCode.OK
        ? Optional.empty()
        : Optional.ofNullable(thrown.get())
            .or(() -> Optional.of(new IllegalStateException("exit " + exitCode + ": " + printed)));
  }

  /** A restore in place could bring back what was erased meanwhile, so it must begin again. */
  private static boolean hasMetErasure(TidelineException call) {
    return call.code() == ErrorCode.CONDITION_FAILED && call.field().equals("prepared_time_ms");
  }

  private static boolean isPassing(Exception failure) {
    return Stream.<Throwable>iterate(failure, Objects::nonNull, Throwable::getCause)
        .anyMatch(
            cause ->
                switch (cause) {
                  case TidelineException call ->
                      ChatCalls.isTrouble(call)
                          || PASSING.contains(call.code())
                          || hasMetErasure(call);
                  case ToolException command -> command.exitCode() == ExitCode.UNAVAILABLE;
                  default -> false;
                });
  }
}
