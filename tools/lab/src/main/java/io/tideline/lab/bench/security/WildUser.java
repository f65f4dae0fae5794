package io.tideline.lab.bench.security;

import io.tideline.client.ErrorCode;
import io.tideline.client.RetryPolicy;
import io.tideline.client.SyncSpec;
import io.tideline.client.TidelineClient;
import io.tideline.client.TidelineException;
import io.tideline.client.TlsOptions;
import io.tideline.tools.cli.ToolContext;
import io.tideline.tools.node.JavaLaunch;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Scanner;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The user of a {@link Flood} who calls far too often. His device is not that of the others, nor
 * the node's machine. So he is a process of his own, which gives way to any other: what the others
 * feel of him is the node's work.
 *
 * <p>Threading: confined. Lifetime: until {@link #close}, or the end of this process.
 */
final class WildUser implements AutoCloseable {
  /** Begins the lines of his process that are meant for its parent; a JVM prints others. */
  private static final String MARK = "wild ";

  /** On a busy machine, a process that gives way to all others hardly runs. */
  private static final Duration DEADLINE = Duration.ofMinutes(10);

  /** Where and as whom he calls. */
  record Login(String endpoint, Path caFile, int user, String token) {}

  /**
   * How his calls were answered.
   *
   * @param refused as RATE_LIMITED
   * @param hinted those of them with a time to wait
   */
  record Answers(long served, long refused, long hinted) {
    static final Answers NONE = new Answers(0, 0, 0);

    Answers plus(Answers more) {
      return new Answers(served + more.served, refused + more.refused, hinted + more.hinted);
    }
  }

  private final Process process;
  private final PrintStream orders;
  private final BufferedReader reports;

  private WildUser(Process process) {
    this.process = process;
    this.orders = new PrintStream(process.getOutputStream(), true, StandardCharsets.UTF_8);
    this.reports = process.inputReader(StandardCharsets.UTF_8);
  }

  static WildUser start(Login login) throws IOException {
    List<String> command = new ArrayList<>(List.of("chrt", "--idle", "0"));
    command.addAll(
        JavaLaunch.likeThisProcess(WildUser.class.getName(), "256m")
            .withQuickCompiler()
            .command(
                List.of(
                    login.endpoint(), login.caFile().toString(), Integer.toString(login.user()))));
    WildUser wild =
        new WildUser(
            new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.INHERIT).start());
    wild.orders.println(login.token());
    return wild;
  }

  /** Returns when he begins to call for so long. */
  void begin(Duration length, int callsPerSecond) throws IOException {
    orders.println(length.toNanos() + " " + callsPerSecond);
    var _ = report();
  }

  /** Returns when the calls that he has begun are answered. */
  Answers await() throws IOException {
    Scanner counts = new Scanner(report());
    return new Answers(counts.nextLong(), counts.nextLong(), counts.nextLong());
  }

  private String report() throws IOException {
    for (String line = reports.readLine(); line != null; line = reports.readLine()) {
      if (line.startsWith(MARK)) {
        return line.substring(MARK.length());
      }
    }
    throw new IOException("the process of the user beyond his limit has ended; it says why above");
  }

  @Override
  public void close() {
    orders.close();
    process.destroy();
  }

  /** His process: reads the token, and then of each turn the nanoseconds and the rate. */
  static void main(String[] args) throws IOException {
    ToolContext context = ToolContext.ofProcess();
    BufferedReader orders =
        new BufferedReader(new InputStreamReader(context.in(), StandardCharsets.UTF_8));
    SyncSpec poll = Flood.poll(Integer.parseInt(args[2]));
    Random random = new Random(1);
    try (TidelineClient client =
        TidelineClient.builder()
            .addresses(args[0])
            .tls(TlsOptions.trusting(Path.of(args[1])))
            .token(orders.readLine())
            .deadline(DEADLINE)
            .build()) {
      var _ = client.sync(poll); // Connecting is not measured.
      TidelineClient heedless = client.withRetryPolicy(RetryPolicy.never());
      for (String line = orders.readLine(); line != null; line = orders.readLine()) {
        tell(context, "begins");
        Answers answers = call(heedless, poll, new Scanner(line), random, context.nanoClock());
        tell(context, answers.served() + " " + answers.refused() + " " + answers.hinted());
      }
    }
  }

  private static void tell(ToolContext context, String what) {
    context.out().println(MARK + what);
    context.out().flush();
  }

  private static Answers call(
      TidelineClient client, SyncSpec poll, Scanner order, Random random, LongSupplier nanoClock) {
    long nanos = order.nextLong();
    long meanGap = TimeUnit.SECONDS.toNanos(1) / order.nextInt();
    List<CompletableFuture<Answers>> calls = new ArrayList<>();
    long due = nanoClock.getAsLong();
    for (long end = due + nanos; due < end; ) {
      Flood.parkUntil(due, nanoClock);
      calls.add(client.syncAsync(poll).handle((_, failure) -> count(failure)));
      // By chance, or his calls would always meet the others' at the same point.
      due += random.nextLong(2 * meanGap);
    }
    return calls.stream().map(CompletableFuture::join).reduce(Answers.NONE, Answers::plus);
  }

  private static Answers count(@Nullable Throwable failure) {
    if (failure == null) {
      return new Answers(1, 0, 0);
    }
    Throwable cause = failure instanceof CompletionException ? failure.getCause() : failure;
    if (!(cause instanceof TidelineException refusal) || refusal.code() != ErrorCode.RATE_LIMITED) {
      throw new CompletionException(cause);
    }
    return new Answers(0, 1, refusal.retryAfter().isPresent() ? 1 : 0);
  }
}
