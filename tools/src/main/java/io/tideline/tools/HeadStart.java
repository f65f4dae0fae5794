package io.tideline.tools;

import io.tideline.client.TidelineClient;
import java.util.List;
import java.util.Set;
import org.slf4j.LoggerFactory;

/**
 * Gets logging and the network's library ready on another processor while picocli reads the
 * arguments. Each of the two takes about a fifth of a short command's time.
 */
final class HeadStart {

  /** The commands that call a node and end; others would pay for what they do not use. */
  private static final Set<String> CALLERS =
      Set.of(
          "store",
          "timeline",
          "meta",
          "cursor",
          "messenger",
          "search",
          "node",
          "partition",
          "cluster",
          "operator",
          "job",
          "account",
          "token",
          "access-key",
          "issuer",
          "access");

  private final Thread thread;

  private HeadStart(Thread thread) {
    this.thread = thread;
  }

  /** Does nothing that the command of these arguments would not do. */
  static HeadStart begin(List<String> arguments) {
    Thread thread = Thread.ofPlatform().name("head-start").unstarted(HeadStart::run);
    if (!arguments.isEmpty()
        && CALLERS.contains(arguments.getFirst())
        && !arguments.contains("--help")) {
      thread.start();
    }
    return new HeadStart(thread);
  }

  private static void run() {
    var _ = LoggerFactory.getILoggerFactory();
    // It connects at its first call, so never.
    TidelineClient.builder().addresses("localhost").build().close();
  }

  /** Before the command runs: who logs while logging is set up is warned of it. */
  void await() throws InterruptedException {
    thread.join();
  }
}
